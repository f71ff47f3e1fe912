package main

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/entente-sync/entente/bench/perf/hub/nodes"
	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/crdt"
)

// pollEvery is how often the agents list by themselves, as by default; the source
// is told of edits besides.
const pollEvery = 5 * time.Second

// bed is a hub with the agent of the site that edits, and the one that applies.
type bed struct {
	s              *settings
	r              *report.Run
	source, target *process
	dirs           [2]string
}

func round(ctx context.Context, s *settings, r *report.Run, dir string, last bool) error {
	cluster, err := nodes.New(filepath.Join(dir, "hub"), 1, 0)
	if err != nil {
		return err
	}
	if err := cluster.Start(ctx); err != nil {
		return err
	}
	defer cluster.Kill() //nolint:errcheck // the figures are there, or another error is
	b := &bed{s: s, r: r}
	for i, site := range []crdt.Site{"acme", "aida"} {
		b.dirs[i] = filepath.Join(dir, string(site))
		if err := settle(cluster, b.dirs[i], site, pollEvery, s.profile); err != nil {
			return err
		}
	}
	if b.source, err = start(b.dirs[0]); err != nil {
		return err
	}
	defer b.source.kill()
	stop := context.AfterFunc(ctx, b.source.kill)
	defer stop()
	few := s.Records / 10
	for _, part := range []func() error{
		func() error { return b.capture("first capture of new records", "fill", few) },
		func() error { return b.capture("captured with changes, a tenth of the records", "edit", few/2) },
		func() error { return b.apply(few) },
		func() error { return b.capture("first capture of new records, the rest", "fill", s.Records-few) },
		func() error { return b.capture("captured with changes", "edit", few/2) },
		b.scan,
		func() error { return b.rest(ctx, s.Records, "idle") },
	} {
		if err := part(); err != nil {
			return err
		}
	}
	if !last || s.Large <= s.Records {
		return nil
	}
	return b.large(ctx, few/2)
}

// large links records until there are settings.Large, in portions that each end within
// orderMax, and measures again what must not grow with them.
func (b *bed) large(ctx context.Context, edits int) error {
	for linked := b.s.Records; linked < b.s.Large; linked += b.s.Records {
		if _, err := b.source.ask("fill", min(b.s.Records, b.s.Large-linked)); err != nil {
			return err
		}
	}
	at := fmt.Sprintf(" at %s linked records", report.Short(float64(b.s.Large)))
	if err := b.rest(ctx, b.s.Large, "idle"+at); err != nil {
		return err
	}
	return b.capture("captured with changes"+at, "edit", edits)
}

// capture measures records that a listing found changed: until their ops are on the
// agent's disk, and until the hub has them.
func (b *bed) capture(name, do string, n int) error {
	a, err := b.source.ask(do, n)
	if err != nil {
		return err
	}
	b.r.Add(name, "records/s", float64(n)/a.Seconds)
	b.r.Add(name+", until acked", "records/s", float64(n)/a.Acked)
	return nil
}

func (b *bed) scan() error {
	a, err := b.source.ask("scan", 0)
	if err != nil {
		return err
	}
	b.r.Add("scanned without changes", "records/s", float64(b.s.Records)/a.Seconds)
	return nil
}

// apply lets the other agent come to a full hub, then to changes that were made
// while it was away, and then follow single edits.
func (b *bed) apply(n int) error {
	for _, part := range []struct{ name, before string }{{"applied: created", ""}, {"applied: changed", "edit"}} {
		if part.before != "" {
			if _, err := b.source.ask(part.before, n); err != nil {
				return err
			}
		}
		var err error
		if b.target, err = start(b.dirs[1]); err != nil {
			return err
		}
		a, err := b.target.ask("apply", n)
		if err != nil {
			b.target.kill()
			return err
		}
		b.r.Add(part.name, "records/s", float64(n)/a.Seconds)
		if part.before != "" {
			if err := b.singles(); err != nil {
				b.target.kill()
				return err
			}
		}
		if err := b.target.stop(); err != nil {
			return err
		}
	}
	return nil
}

// singles makes each edit when the one before is written: two that wait together
// become one write.
func (b *bed) singles() error {
	var acked, fed, written []float64
	for range b.s.Singles {
		ack, err := b.source.ask("singles", 1)
		if err != nil {
			return err
		}
		write, err := b.target.ask("written", 1)
		if err != nil {
			return err
		}
		acked, written, fed = append(acked, ack.Each[0]), append(written, write.Each[0]), append(fed, write.Each[1])
	}
	for _, f := range []struct {
		name string
		each []float64
	}{
		{"from an edit to the hub's ack", acked},
		{"from the feed to the system's write", fed},
		{"from an edit to the other system's write", written},
	} {
		slices.Sort(f.each)
		b.r.Add(f.name+", p50", "ms", 1e3*f.each[len(f.each)/2])
		b.r.Add(f.name+", p99", "ms", 1e3*f.each[len(f.each)*99/100])
	}
	return nil
}

func (b *bed) rest(ctx context.Context, linked int, idleName string) error {
	if err := b.memory(linked, ", as soon as they are"); err != nil {
		return err
	}
	idle, err := b.source.idle(ctx, b.s.Window)
	if err != nil {
		return err
	}
	b.r.Add(idleName, "ms of CPU a second", idle)
	return b.memory(linked, "")
}

// memory tells the resident memory of the agent that captures, and how much of it is
// its own: the rest is files that it maps, which the kernel takes back when it wants.
func (b *bed) memory(linked int, when string) error {
	all, mapped, err := b.source.memory()
	name := fmt.Sprintf("memory at %s linked records%s", report.Short(float64(linked)), when)
	b.r.Add(name, "MB", all/1e6)
	b.r.Add(name+", without mapped files", "MB", (all-mapped)/1e6)
	return err
}
