package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/entente-sync/entente/bench/perf/nodes"
	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/rig"
)

// pollInterval is the agent's default. The benchmark also triggers a poll after each edit.
const pollInterval = 5 * time.Second

// testbed is a source agent that captures edits and a target agent that applies them.
type testbed struct {
	s      *settings
	r      *report.Run
	hub    *nodes.Cluster
	source *process
	target *process
	dirs   [2]string
	bulk   bool // see stub.bulk

	emptyHub int64 // bytes on disk before the first record
}

// open starts a hub and the source agent. With plain, the agents have no keyring.
func (b *testbed) open(ctx context.Context, dir string, plain bool) (err error) {
	if b.hub, err = nodes.New(filepath.Join(dir, "hub"), 1, 0); err != nil {
		return err
	}
	if err := b.hub.Start(ctx); err != nil {
		return err
	}
	sites := []string{"acme", "aida"}
	l, err := nodes.NewLedger(pactName, sites, fieldNames(b.s.fields), "main")
	if err != nil {
		return err
	}
	if err := b.hub.Found(ctx, l); err != nil {
		return err
	}
	if b.emptyHub, err = rig.DiskBytes(b.hub.Nodes[0].Dir); err != nil {
		return err
	}
	for i, site := range sites {
		b.dirs[i] = filepath.Join(dir, site)
		cfg := childConfig{
			Site: site, Hub: b.hub.Nodes[0].Agents, Fields: b.s.fields, PollMillis: int(pollInterval.Milliseconds()),
			Profile: b.s.profile, Plain: plain, Bulk: b.bulk,
		}
		if err := createAgentDir(b.hub, l, b.dirs[i], cfg); err != nil {
			return err
		}
	}
	b.source, err = start(ctx, b.dirs[0])
	return err
}

// close kills all processes.
func (b *testbed) close() {
	for _, p := range []*process{b.source, b.target} {
		if p != nil {
			p.kill()
		}
	}
	if b.hub != nil {
		_ = b.hub.Kill() // a cleanup failure does not affect the figures
	}
}

func round(ctx context.Context, s *settings, r *report.Run, dir string) error {
	b := &testbed{s: s, r: r}
	defer b.close()
	if err := b.open(ctx, dir, false); err != nil {
		return err
	}
	tenth := s.Records / 10
	for _, part := range []func() error{
		func() error { return b.capture("first capture of new records", "fill", tenth) },
		func() error { return b.capture("captured with changes at a tenth of the records", "edit", tenth/2) },
		func() error { return b.apply(ctx, tenth) },
		func() error { return b.capture("first capture of the remaining records", "fill", s.Records-tenth) },
		func() error { return b.capture("captured with changes", "edit", tenth/2) },
		b.scan,
		func() error { return b.atRest(ctx, s.Records) },
		func() error { return b.disk(s.Records, tenth) },
	} {
		if err := part(); err != nil {
			return err
		}
	}
	return nil
}

// capture measures the rate at which changed records become ops in the agent's store, the rate at
// which the hub acks them, and the source's traffic.
func (b *testbed) capture(name, action string, n int) error {
	before, err := b.source.call("idle", 1)
	if err != nil {
		return err
	}
	a, err := b.source.call(action, n)
	if err != nil {
		return err
	}
	b.r.Add(name, "records/s", float64(n)/a.Seconds)
	b.r.Add(name+", until acked", "records/s", float64(n)/a.Acked)
	b.addTraffic(name, a.Sent-before.Sent, a.Received-before.Received, n)
	return nil
}

func (b *testbed) addTraffic(name string, sent, received int64, records int) {
	b.r.Add(name+", to the hub", "B/record", float64(sent)/float64(records))
	b.r.Add(name+", from the hub", "B/record", float64(received)/float64(records))
}

// disk records the space that each store takes for a record. The hub's includes its Raft log and its
// history, but not the reserve that an empty hub has too.
func (b *testbed) disk(linked, applied int) error {
	source, errSource := rig.DiskBytes(filepath.Join(b.dirs[0], "store"))
	target, errTarget := rig.DiskBytes(filepath.Join(b.dirs[1], "store"))
	hub, errHub := rig.DiskBytes(b.hub.Nodes[0].Dir)
	b.r.Add("disk of the source agent", "B/record", float64(source)/float64(linked))
	b.r.Add("disk of the target agent", "B/record", float64(target)/float64(applied))
	b.r.Add("disk of the hub", "B/record", float64(hub-b.emptyHub)/float64(linked))
	return errors.Join(errSource, errTarget, errHub)
}

func (b *testbed) scan() error {
	a, err := b.source.call("scan", 0)
	if err != nil {
		return err
	}
	b.r.Add("scanned without changes", "records/s", float64(b.s.Records)/a.Seconds)
	return nil
}

// apply measures the target agent as it creates n records, as it applies edits that were made while
// it was stopped, and on single edits.
func (b *testbed) apply(ctx context.Context, n int) error {
	for _, part := range []struct{ name, before string }{{"applied: created", ""}, {"applied: changed", "edit"}} {
		if part.before != "" {
			if _, err := b.source.call(part.before, n); err != nil {
				return err
			}
		}
		var err error
		if b.target, err = start(ctx, b.dirs[1]); err != nil {
			return err
		}
		a, err := b.target.call("apply", n)
		if err != nil {
			return err
		}
		b.r.Add(part.name, "records/s", float64(n)/a.Seconds)
		b.addTraffic(part.name, a.Sent, a.Received, n)
		if part.before != "" {
			if err := b.singles(); err != nil {
				return err
			}
		}
		if err := b.target.stop(); err != nil {
			return err
		}
	}
	return nil
}

// singles measures latencies. Each edit waits until the previous one is written, because two
// pending edits would be combined into one write.
func (b *testbed) singles() error {
	var acked, fromFeed, written []float64
	for range b.s.Singles {
		ack, err := b.source.call("time-ack", 1)
		if err != nil {
			return err
		}
		write, err := b.target.call("time-write", 1)
		if err != nil {
			return err
		}
		acked, written, fromFeed = append(acked, ack.Latencies[0]), append(written, write.Latencies[0]), append(fromFeed, write.Latencies[1])
	}
	for _, f := range []struct {
		name string
		each []float64
	}{
		{"from an edit to the hub's ack", acked},
		{"from the feed to the system's write", fromFeed},
		{"from an edit to the other system's write", written},
	} {
		slices.Sort(f.each)
		b.r.Add(f.name+", p50", "ms", 1e3*f.each[len(f.each)/2])
		b.r.Add(f.name+", p99", "ms", 1e3*f.each[len(f.each)*99/100])
	}
	return nil
}

func (b *testbed) atRest(ctx context.Context, linked int) error {
	if err := b.memory(linked, ", right after linking"); err != nil {
		return err
	}
	idle, err := b.source.idleCPU(ctx, b.s.Window)
	if err != nil {
		return err
	}
	b.r.Add("idle", "ms of CPU per second", idle)
	return b.memory(linked, "")
}

// memory records the source agent's resident memory, with and without mapped files, which the
// kernel can reclaim.
func (b *testbed) memory(linked int, when string) error {
	all, mapped, err := b.source.memory()
	name := fmt.Sprintf("memory at %s linked records%s", report.Short(float64(linked)), when)
	b.r.Add(name, "MB", all/1e6)
	b.r.Add(name+", without mapped files", "MB", (all-mapped)/1e6)
	return err
}
