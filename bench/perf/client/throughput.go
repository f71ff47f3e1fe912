package client

import (
	"runtime"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/perf/workload"
)

// NominalRate converts the duration of a throughput measurement into a number of ops, which are
// prepared before it begins. It is in ops per second.
const NominalRate = 100_000

// SealingNote describes the load of a throughput measurement, for reports.
const SealingNote = "A change sets four of a record's eight fields, and each field counts. Entente's changes are encrypted and signed " +
	"as agents do it, and its pact keeps 30 days of history. " +
	"For throughput, they are prepared before the window, which has 100,000 fields for each of its seconds. " +
	"As in production, the hub authenticates the sender and checks the pact, and leaves signatures to the receivers"

// Window is a measurement of throughput.
type Window struct {
	Ops  int64
	Took time.Duration
}

// Rate returns the fields per second.
func (w Window) Rate() float64 { return float64(w.Ops) / w.Took.Seconds() }

// Throughput prepares the ops for warmUp and window at NominalRate, and sends them at full speed. The
// result covers the time from the ack of the warm-up until the subscriber has received the last op.
// onBegin, which may be nil, is called when that time begins.
func (ps Publishers) Throughput(t *report.Step, s *Subscriber, warmUp, window time.Duration, onBegin func()) Window {
	batches := func(d time.Duration) int { return 1 + int(d.Seconds()*NominalRate)/len(ps)/workload.Batch }
	var preparing errgroup.Group
	for _, p := range ps {
		preparing.Go(func() error { return p.prepare(batches(warmUp)+batches(window), workload.Batch) })
	}
	t.Must(preparing.Wait())
	runtime.GC() // otherwise the garbage of the preparation is collected during the window

	// The warm-up is complete before the window begins, so that no work of the window precedes it.
	sendUntil := func(left int) {
		t.Must(ps.Send(t, func(p *Publisher) bool { return len(p.prepared) > left }))
		t.Must(s.WaitFor(t, ps.Head()))
	}
	sendUntil(batches(window))
	if onBegin != nil {
		onBegin()
	}
	before, began := ps.Acked(), time.Now()
	sendUntil(0)
	return Window{ps.Acked() - before, time.Since(began)}
}
