package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/nodes"
	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/proto/platform/lists"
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

// round measures every part once. Each hub starts with an empty directory.
func round(ctx context.Context, s *settings, r *report.Run, dir string) error {
	if err := measureFilled(ctx, s, r, dir); err != nil {
		return err
	}
	return measureSites(ctx, s, r, dir)
}

// measureFilled fills a hub and measures it.
func measureFilled(ctx context.Context, s *settings, r *report.Run, dir string) (err error) {
	config := nodes.NoLimits
	if s.checkpoint > 0 {
		config += fmt.Sprintf("timing: {checkpoint_interval: %s}\n", s.checkpoint)
	}
	c, err := nodes.Start(ctx, dir, nodeCount, config)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Kill(), os.RemoveAll(dir)) }()
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()
	b := &testbed{s: s, r: r, cluster: c, follower: lists.Find(c.Nodes, func(n *rig.Node) bool { return n != c.Leading })}
	if b.Load, err = c.ConnectLoad(ctx, s.shape()); err != nil {
		return err
	}
	if b.emptyRSS, err = b.memory(); err != nil {
		return err
	}
	const perRegister = 50 * time.Microsecond
	limit := setupTimeout + 3*s.Window + s.idle + perRegister*time.Duration(s.Registers)
	for _, part := range []struct {
		name    string
		measure func(context.Context) error
	}{
		{"fill", b.measureFill},
		{"throughput", b.measureThroughput},
		{"fanout", b.measureFanOut},
		{"contested", b.measureContested},
		{"catchup", b.measureCatchUp},
		{"restart", b.measureRestart},
		{"idle", b.measureIdle},
	} {
		ctx, cancel := context.WithTimeout(ctx, limit)
		err := part.measure(ctx)
		cancel()
		if err != nil {
			return fmt.Errorf("%s: %w", part.name, err)
		}
	}
	return nil
}
