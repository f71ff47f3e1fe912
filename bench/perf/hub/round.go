package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/nodes"
	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/perf/workload"
)

// setupTimeout is the time allowed for a step in addition to its window.
const setupTimeout = 5 * time.Minute

// maxAttempts limits the attempts at a disturbed round.
const maxAttempts = 4

// roundWithRetry measures one round. If the round is disturbed, it discards the figures, adds a
// note and starts over.
func roundWithRetry(ctx context.Context, s *settings, r *report.Run, dir string) error {
	for attempt := 1; ; attempt++ {
		scratch := &report.Run{}
		err := errors.Join(round(ctx, s, scratch, dir), os.RemoveAll(dir))
		if err == nil {
			r.Merge(scratch)
			return nil
		}
		if !errors.Is(err, client.ErrDisturbed) || attempt == maxAttempts || ctx.Err() != nil {
			return err
		}
		fmt.Fprintf(os.Stderr, "repeating the round: %v\n", err)
		r.Note("A round was discarded and repeated: %v", err)
	}
}

// round measures every selected part once. Each hub starts with an empty directory.
func round(ctx context.Context, s *settings, r *report.Run, dir string) error {
	if s.has("core") {
		if err := measureMergeCore(ctx, r); err != nil {
			return fmt.Errorf("core: %w", err)
		}
	}
	if s.has("ceiling") {
		if err := measureCeiling(ctx, s, r, filepath.Join(dir, "ceiling")); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(strings.Split(filledParts, ","), s.has) {
		if err := measureFilled(ctx, s, r, filepath.Join(dir, "hub")); err != nil {
			return err
		}
	}
	if s.has("neighbor") {
		if err := measureNeighbor(ctx, s, r, filepath.Join(dir, "shared")); err != nil {
			return fmt.Errorf("neighbor: %w", err)
		}
	}
	if s.has("sites") {
		if err := measureSites(ctx, s, r, filepath.Join(dir, "sites")); err != nil {
			return err
		}
	}
	if s.has("scale") {
		return measureScale(ctx, s, r, dir)
	}
	return nil
}

func measureCeiling(ctx context.Context, s *settings, r *report.Run, dir string) error {
	ctx, cancel := context.WithTimeout(ctx, s.Window+setupTimeout)
	defer cancel()
	rate, err := nodes.MeasureCeiling(ctx, dir, s.Nodes, s.Window)
	if err != nil {
		return err
	}
	r.Add("ceiling", "fields/s", rate)
	return os.RemoveAll(dir)
}

// measureFilled fills a hub and measures filledParts on it.
func measureFilled(ctx context.Context, s *settings, r *report.Run, dir string) (err error) {
	b, err := newTestbed(ctx, s, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.close(), os.RemoveAll(dir)) }()
	rate, err := b.fill(ctx)
	if err != nil {
		return fmt.Errorf("fill: %w", err)
	}
	r.Add("fill", "fields/s", rate)
	if err := measureMemory(s, r, b); err != nil {
		return err
	}
	half := 100_000.0
	if s.has("throughput") {
		if half, err = measureThroughput(ctx, s, r, b); err != nil {
			return fmt.Errorf("throughput: %w", err)
		}
		half /= 2
	}
	if s.has("latency") {
		if err := measureLatency(ctx, s, r, b, half); err != nil {
			return fmt.Errorf("latency: %w", err)
		}
	}
	return measureOperations(ctx, s, r, b)
}

// measureOperations measures the parts other than throughput and latency. The snapshot part is last
// because it stops a node.
func measureOperations(ctx context.Context, s *settings, r *report.Run, b *testbed) error {
	for _, part := range []struct {
		name    string
		measure func(context.Context, *report.Run, *testbed) error
	}{
		{"fanout", measureFanOut},
		{"contested", measureContested},
		{"catchup", measureCatchUp},
		{"restart", measureRestart},
		{"idle", measureIdle},
		{"snapshot", measureSnapshot},
	} {
		if !s.has(part.name) {
			continue
		}
		if err := part.measure(ctx, r, b); err != nil {
			return fmt.Errorf("%s: %w", part.name, err)
		}
	}
	return nil
}

// measureMemory runs right after the fill, so its figures include the garbage that the load left.
func measureMemory(s *settings, r *report.Run, b *testbed) error {
	full, err := b.memory()
	if err != nil {
		return err
	}
	var most float64
	for i := range full {
		most = max(most, (full[i]-b.emptyRSS[i])/float64(s.Registers))
	}
	r.Add("memory", "MB", full[0]/1e6)
	r.Add("memory per register", "B", most)
	return nil
}

func measureThroughput(ctx context.Context, s *settings, r *report.Run, b *testbed) (float64, error) {
	got, err := b.throughput(ctx, s.Window)
	if err != nil {
		return 0, err
	}
	r.Add("merged", "fields/s", got.rate)
	r.Add("leader CPU", "µs/field", got.leader)
	r.Add("follower CPU", "µs/field", got.follower)
	r.Add("client CPU", "µs/field", got.clients)
	return got.rate, nil
}

// measureLatency sends single ops at 1,000 per second, then batches at half the hub's maximum rate
// and at 200,000 ops per second.
func measureLatency(ctx context.Context, s *settings, r *report.Run, b *testbed, half float64) error {
	for _, load := range []struct {
		name  string
		rate  float64
		batch int
	}{{"1 k ops/s", 1_000, 1}, {"half of maximum", half, workload.Batch}, {"200 k ops/s", 200_000, workload.Batch}} {
		if load.rate > 2*half*0.9 {
			r.Note("latency at %s was not measured: too close to the maximum throughput", load.name)
			continue
		}
		leader, follower, err := b.latency(ctx, load.rate, load.batch, s.Window)
		if err != nil {
			return fmt.Errorf("%s: %w", load.name, err)
		}
		for _, at := range []struct {
			node string
			got  quantiles
		}{{"leader", leader}, {"follower", follower}} {
			r.Add("p50 at "+load.name+", "+at.node, "ms", at.got.p50)
			r.Add("p99 at "+load.name+", "+at.node, "ms", at.got.p99)
		}
	}
	return nil
}
