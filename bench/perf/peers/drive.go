package main

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/bench/rig"
)

// store is a running system under test. It is safe for concurrent use.
type store interface {
	// Apply writes ops of one writer, and returns when they have the system's stated durability.
	Apply(ctx context.Context, ops []workload.Op) error
}

// mergingStore is a store that keeps the winning version regardless of arrival order.
type mergingStore interface {
	store
	Read(ctx context.Context, register uint32) (workload.Version, error)
}

// load is the concurrency and batch size for a store.
type load struct {
	clients int // goroutines, each with one Apply in flight
	batch   int // ops per Apply
}

const (
	warmUp     = time.Second
	readSample = 500
)

// writer shares one op generator between clients.
type writer struct {
	mu sync.Mutex
	w  *workload.Writer
}

// next fills ops and returns them. The last batch of the fill may be shorter.
func (w *writer) next(ops []workload.Op) []workload.Op {
	w.mu.Lock()
	defer w.mu.Unlock()
	filling := !w.w.Filled()
	for n := range ops {
		if filling && w.w.Filled() {
			return ops[:n]
		}
		ops[n] = w.w.Next()
	}
	return ops
}

func (w *writer) filled() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.w.Filled()
}

// drive fills the store, measures one window at full load and, for a watchedStore, one of latency. It
// then verifies a sample of registers.
func drive(ctx context.Context, s *settings, to store, l load) (result, error) {
	shape := s.shape()
	writers := make([]*writer, shape.Writers)
	for i := range writers {
		writers[i] = &writer{w: shape.Writer(i)}
	}
	var acked atomic.Int64
	// The context that apply returns is canceled when a client fails.
	apply := func(more func(w *writer) bool) (context.Context, func() error) {
		group, ctx := errgroup.WithContext(ctx)
		for i := range l.clients {
			w := writers[i%len(writers)]
			group.Go(func() error {
				ops := make([]workload.Op, l.batch)
				for more(w) {
					batch := w.next(ops)
					if err := to.Apply(ctx, batch); err != nil {
						return err
					}
					acked.Add(int64(len(batch)))
				}
				return nil
			})
		}
		return ctx, group.Wait
	}
	_, filled := apply(func(w *writer) bool { return !w.filled() })
	if err := filled(); err != nil {
		return result{}, fmt.Errorf("fill: %w", err)
	}
	var stopped atomic.Bool
	applying, wait := apply(func(*writer) bool { return !stopped.Load() })
	rate, err := measureWindow(applying, s.Window, &acked)
	stopped.Store(true)
	if err := cmp.Or(wait(), err); err != nil {
		return result{}, err
	}
	got := result{rate: rate}
	if watched, ok := to.(watchedStore); ok {
		if got.latencies, err = measureLatency(ctx, s, writers, watched); err != nil {
			return result{}, fmt.Errorf("latency: %w", err)
		}
	}
	return got, verify(ctx, shape, writers, to)
}

// measureWindow returns the fields per second over d, extended until an op is acked.
func measureWindow(ctx context.Context, d time.Duration, acked *atomic.Int64) (float64, error) {
	if err := rig.Sleep(ctx, warmUp); err != nil {
		return 0, err
	}
	began, before := time.Now(), acked.Load()
	err := client.AwaitWindow(ctx, d, func() bool { return acked.Load() > before })
	return float64(acked.Load()-before) / time.Since(began).Seconds(), err
}

// verify reads back a sample of registers if the store is a mergingStore.
func verify(ctx context.Context, shape workload.Shape, writers []*writer, to store) error {
	m, ok := to.(mergingStore)
	if !ok {
		return nil
	}
	var all []*workload.Writer
	for _, w := range writers {
		all = append(all, w.w)
	}
	random := rand.New(rand.NewPCG(shape.Seed, 1))
	for range readSample {
		register := uint32(random.IntN(shape.Registers))
		got, err := m.Read(ctx, register)
		if err != nil {
			return fmt.Errorf("read back: %w", err)
		}
		if want := workload.Winner(all, register); got != want {
			return fmt.Errorf("register %s has %+v, want %+v", shape.Key(register), got, want)
		}
	}
	return nil
}

// versionBytes is the length of the stamp and writer that start each stored value. With this
// prefix, values sort in version order.
const versionBytes = 9

func encode(op *workload.Op) []byte {
	b := make([]byte, 0, versionBytes+len(op.Value))
	b = binary.BigEndian.AppendUint64(b, op.Stamp)
	b = append(b, byte(op.Writer))
	return append(b, op.Value...)
}

func decode(b []byte) (workload.Version, error) {
	if len(b) != versionBytes+workload.ValueBytes {
		return workload.Version{}, fmt.Errorf("unexpected value length %d", len(b))
	}
	return workload.Version{Stamp: binary.BigEndian.Uint64(b), Writer: int(b[8])}, nil
}
