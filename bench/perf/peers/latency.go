package main

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/bench/rig"
)

const latencyNote = "Latency is from sending a single op until a subscriber has it, at 1,000 ops/s from four writers. All are connected " +
	"to the leader. Its window begins one second after the burst, which is the system's throughput window"

// watchedStore is a store whose latency is measured.
type watchedStore interface {
	store
	// Watch calls seen with each value that is written after Watch has returned, until ctx ends.
	Watch(ctx context.Context, seen func(value []byte)) error
}

// recordLatencies passes record a destination for samples after the warm-up, and nil after the window.
func recordLatencies(ctx context.Context, s *settings, record func(*client.Latencies)) (*client.Latencies, error) {
	if err := rig.Sleep(ctx, warmUp); err != nil {
		return nil, err
	}
	return client.RecordLatencies(ctx, s.Window, record)
}

// measureLatency sends single ops on the schedule of the hub's publishers. No op waits for an earlier one.
func measureLatency(ctx context.Context, s *settings, writers []*writer, to watchedStore) (*client.Latencies, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var sent sync.Map // from workload.Version to time.Time
	var samples atomic.Pointer[client.Latencies]
	err := to.Watch(ctx, func(value []byte) {
		version, _ := decode(value) // the zero version is never sent
		began, ok := sent.LoadAndDelete(version)
		if got := samples.Load(); ok && got != nil {
			got.Add(time.Since(began.(time.Time)))
		}
	})
	if err != nil {
		return nil, err
	}
	var stopped atomic.Bool
	group, sending := errgroup.WithContext(ctx)
	for i, w := range writers {
		schedule := client.NewSchedule(i, len(writers))
		group.Go(func() error {
			for !stopped.Load() && sending.Err() == nil {
				ops := w.next(make([]workload.Op, 1))
				began, err := schedule.Wait(sending)
				if err != nil {
					return err
				}
				sent.Store(workload.Version{Stamp: ops[0].Stamp, Writer: i}, began)
				group.Go(func() error { return to.Apply(sending, ops) })
			}
			return nil
		})
	}
	got, err := recordLatencies(sending, s, samples.Store)
	stopped.Store(true)
	return got, errors.Join(err, group.Wait())
}
