package main

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/nodes"
	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/proto/identity"
)

const (
	quietPause = 20 * time.Millisecond // before each op of the quiet pact
	quietTurn  = 50                    // ops per turn; turns alternate between no flood and flood
)

// measureNeighbor measures how a flood in one pact affects a quiet pact, on a hub with default
// limits.
func measureNeighbor(ctx context.Context, s *settings, r *report.Run, dir string) (err error) {
	ctx, cancel := context.WithTimeout(ctx, 4*s.Window+setupTimeout)
	defer cancel()
	b, err := newSharedTestbed(ctx, cancel, s, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.close()) }()
	var senders [2]*client.Sender
	for i, pact := range []string{nodes.OtherPact, workload.Pact} {
		author := workload.Author(i)
		c, err := b.client(b.leader, identity.Agent{Site: author.Site, Name: author.Agent})
		if err != nil {
			return err
		}
		sealer, err := b.cluster.Sealer(pact, i)
		if err != nil {
			return err
		}
		if senders[i], err = client.NewSender(ctx, c, sealer, s.Seed); err != nil {
			return err
		}
	}
	if err := nodes.Sleep(ctx, s.warmUp); err != nil {
		return err
	}
	return compareWithFlood(ctx, r, senders[0], senders[1], max(1, int(s.Window/quietPause)))
}

// compareWithFlood times ops ops of quiet alone, and as many during a flood, including the flood's
// start.
func compareWithFlood(ctx context.Context, r *report.Run, quiet, flooder *client.Sender, ops int) error {
	var alone, duringFlood client.Latencies
	var flooded time.Duration
	for ; ops > 0; ops -= quietTurn {
		if err := quiet.Trickle(ctx, min(ops, quietTurn), quietPause, &alone); err != nil {
			return err
		}
		var stop atomic.Bool
		began, trickled := time.Now(), make(chan error, 1)
		go func() {
			defer stop.Store(true)
			trickled <- quiet.Trickle(ctx, min(ops, quietTurn), quietPause, &duringFlood)
		}()
		if err := errors.Join(flooder.Flood(ctx, func() bool { return !stop.Load() }), <-trickled); err != nil {
			return err
		}
		flooded += time.Since(began)
	}
	a, b := quantilesOf(&alone), quantilesOf(&duringFlood)
	r.Add("p50 of a quiet pact alone", "ms", a.p50)
	r.Add("p99 of a quiet pact alone", "ms", a.p99)
	r.Add("p50 during a flood, relative to alone", "times", b.p50/a.p50)
	r.Add("p99 during a flood, relative to alone", "times", b.p99/a.p99)
	r.Add("flood throughput", "fields/s", float64(flooder.Applied())/flooded.Seconds())
	return nil
}
