package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/rig"
)

// scalePasses is the number of times that scale changes a tenth of settings.Records at each size.
// Together, the passes write enough to include compactions of the store.
const scalePasses = 5

// scale grows one agent's store to a tenth of settings.Records, to settings.Records and to
// settings.Large. It makes the same number of changes at each size, spread over all records, and
// measures their rate until the hub has acked them. It also measures memory and disk space.
func scale(ctx context.Context, s *settings, r *report.Run, dir string) error {
	b := &testbed{s: s, r: r, bulk: true}
	defer b.close()
	if err := b.open(ctx, dir, false); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var peak atomic.Int64
	go watchMemory(ctx, b.source, &peak)
	tenth, linked, first := s.Records/10, 0, 0.0
	for _, size := range []int{tenth, s.Records, s.Large} {
		if size <= linked {
			continue
		}
		at := fmt.Sprintf(" at %s linked records", report.Short(float64(size)))
		loaded, _, err := b.rate("fill", size-linked, s.Records)
		if err != nil {
			return err
		}
		changed, cpu, err := b.rate("edit", scalePasses*tenth, tenth)
		if err != nil {
			return err
		}
		r.Add("scale: new records, ending"+at, "records/s", loaded)
		r.Add("scale: changes"+at, "records/s", changed)
		r.Add("scale: CPU time per change"+at, "µs", 1e6*cpu)
		if linked = size; size == tenth {
			first = changed
			continue
		}
		r.Add("scale: changes"+at+", ratio to "+report.Short(float64(tenth)), "", changed/first)
		r.Add("scale: peak memory"+at, "MB", float64(peak.Load())/1e6)
		if err := b.footprint(ctx, size, at); err != nil {
			return err
		}
	}
	return nil
}

// rate creates or edits n records, at most step in each request. It returns the records per second,
// and the agent's seconds of CPU time per record.
func (b *testbed) rate(action string, n, step int) (perSecond, cpu float64, err error) {
	seconds := 0.0
	for done := 0; done < n; done += step {
		a, err := b.source.call(action, min(step, n-done))
		if err != nil {
			return 0, 0, err
		}
		seconds, cpu = seconds+a.Acked, cpu+a.CPU
	}
	return float64(n) / seconds, cpu / float64(n), nil
}

// footprint lets the source agent rest, and then records its memory and the size of its store.
func (b *testbed) footprint(ctx context.Context, linked int, at string) error {
	if err := rig.Sleep(ctx, b.s.Window); err != nil {
		return err
	}
	memory, errMemory := rig.AnonymousRSS(b.source.cmd.Process.Pid)
	disk, errDisk := rig.DiskBytes(filepath.Join(b.configs[0].Dir, "store"))
	b.r.Add("scale: memory at rest"+at, "MB", float64(memory)/1e6)
	b.r.Add("scale: disk per record"+at, "B", float64(disk)/float64(linked))
	return errors.Join(errMemory, errDisk)
}

// watchMemory keeps in peak the highest sample of a process's resident memory without mapped files, until ctx ends.
func watchMemory(ctx context.Context, p *process, peak *atomic.Int64) {
	const interval = 20 * time.Millisecond
	for rig.Sleep(ctx, interval) == nil {
		bytes, _ := rig.AnonymousRSS(p.cmd.Process.Pid) // if the process has ended, its next request fails
		peak.Store(max(peak.Load(), bytes))
	}
}
