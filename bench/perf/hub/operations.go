package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/nodes"
	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

// measureFill writes every register once. The time includes encrypting and signing the ops, and ends when the
// subscriber has them all. The memory includes the garbage that the load has left.
func (b *testbed) measureFill(ctx context.Context) error {
	began := time.Now()
	if err := b.Fill(ctx); err != nil {
		return err
	}
	if err := b.Subscriber.WaitFor(ctx, b.Head()); err != nil {
		return err
	}
	b.r.Add("fill", "fields/s", float64(b.Acked())/time.Since(began).Seconds())
	full, err := b.memory()
	if err != nil {
		return err
	}
	var most float64
	for i := range full {
		most = max(most, full[i]-b.emptyRSS[i])
	}
	b.r.Add("memory", "MB", full[slices.Index(b.cluster.Nodes, b.cluster.Leading)]/1e6)
	b.r.Add("memory per register", "B", most/float64(b.s.Registers))
	return nil
}

// throughput adds the rate of one window at full load as a figure. It returns the CPU time in µs per field, in the
// order of the method cpu.
func (b *testbed) throughput(ctx context.Context, figure string) (perField [3]float64, err error) {
	var before [3]time.Duration
	var errBefore error
	got, err := b.Throughput(ctx, b.Subscriber, b.s.warmUp, b.s.Window, func() {
		before, errBefore = b.cpu()
	})
	if err != nil {
		return perField, err
	}
	after, err := b.cpu()
	for i := range after {
		perField[i] = (after[i] - before[i]).Seconds() * 1e6 / float64(got.Ops)
	}
	b.r.Add(figure, "fields/s", got.Rate())
	return perField, errors.Join(errBefore, err)
}

func (b *testbed) measureThroughput(ctx context.Context) error {
	cpu, err := b.throughput(ctx, "merged")
	for i, name := range []string{"leader CPU", "follower CPU", "client CPU"} {
		b.r.Add(name, "µs/field", cpu[i])
	}
	return err
}

// measureContested measures throughput when some changes are concurrent with the current version. Each
// of their fields creates a conflict record.
func (b *testbed) measureContested(ctx context.Context) error {
	for _, p := range b.Publishers {
		p.Writer.Contest(contestedOneIn)
		defer p.Writer.Contest(0)
	}
	_, err := b.throughput(ctx, fmt.Sprintf("merged, 1 change in %d concurrent", contestedOneIn))
	return err
}

// measureFanOut spreads subscribers over all nodes. It measures the latency of single ops at 1,000
// per second, and then the rate at which a burst reaches all subscribers.
func (b *testbed) measureFanOut(ctx context.Context) error {
	for _, n := range []int{1, 10, 100} {
		if err := b.fanOut(ctx, n); err != nil {
			return fmt.Errorf("%d subscribers: %w", n, err)
		}
	}
	return nil
}

// burstDeliveries is the approximate number of entries that a burst delivers, summed over all
// subscribers.
const burstDeliveries = 2_000_000

func (b *testbed) fanOut(ctx context.Context, n int) error {
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()
	subscribers, err := b.subscribeMany(ctx, n)
	if err != nil {
		return err
	}
	waitForAll := func() error {
		for _, s := range subscribers {
			if err := s.WaitFor(ctx, b.Head()); err != nil {
				return err
			}
		}
		return nil
	}
	sending, stop := b.Start(ctx, client.PaceFor(1_000, 1, len(b.Publishers)))
	var got *client.Latencies
	if err = errors.Join(rig.Sleep(ctx, b.s.warmUp), waitForAll()); err == nil {
		got, err = client.RecordLatencies(sending, b.s.Window, func(to *client.Latencies) {
			for _, s := range subscribers {
				s.Record(to)
			}
		})
	}
	if err := errors.Join(err, stop(), waitForAll()); err != nil {
		return err
	}
	addLatencies(b.r, fmt.Sprintf("at 1 k ops/s, %d subscribers on all nodes", n), got)

	// Send a burst and wait until every subscriber has it.
	each := min(burstDeliveries/n, b.s.Registers) / len(b.Publishers)
	target := map[*client.Publisher]uint64{}
	for _, p := range b.Publishers {
		target[p] = p.Writer.Seq() + uint64(each)
	}
	before, began := b.Acked(), time.Now()
	err = b.Send(ctx, client.FullSpeed(), func(p *client.Publisher) bool { return p.Writer.Seq() < target[p] })()
	if err := errors.Join(err, waitForAll()); err != nil {
		return err
	}
	took := time.Since(began).Seconds()
	b.r.Add(fmt.Sprintf("burst to %d subscribers", n), "fields/s", float64(b.Acked()-before)/took)
	return nil
}

// subscribeMany opens n feeds over one connection per node. Real agents would each have their own
// connection.
func (b *testbed) subscribeMany(ctx context.Context, n int) ([]*client.Subscriber, error) {
	var clients []*wire.Client
	for _, node := range b.cluster.Nodes {
		c, err := b.cluster.Client(ctx, node, crdt.AgentName(node.Name))
		if err != nil {
			return nil, err
		}
		clients = append(clients, c)
	}
	from := crdt.Position{Epoch: b.Publishers[0].Epoch, Offset: b.Subscriber.Cursor()}
	var out []*client.Subscriber
	for i := range n {
		s, err := client.Subscribe(ctx, clients[i%len(clients)], workload.Pact, from, b.Clock)
		if err != nil {
			return nil, err
		}
		out = append(out, s)
	}
	return out, nil
}

// measureCatchUp reads the whole feed from the leader as a new subscriber, and verifies it.
func (b *testbed) measureCatchUp(ctx context.Context) error {
	c, err := b.cluster.Client(ctx, b.cluster.Leading, nodes.Reader)
	if err != nil {
		return err
	}
	entries, took, err := client.CatchUp(ctx, c, b.Publishers)
	b.r.Add("catch-up of a new subscriber", "registers/s", float64(entries)/took.Seconds())
	return err
}

// measureRestart kills a follower and times its restart until it is ready, that is, until it has
// loaded its checkpoint and replayed the log.
func (b *testbed) measureRestart(ctx context.Context) error {
	if err := b.follower.Kill(); err != nil {
		return err
	}
	began := time.Now()
	if err := b.follower.Start(); err != nil {
		return err
	}
	if err := b.follower.WaitReady(ctx); err != nil {
		return err
	}
	b.r.Add("restart after kill -9 until ready", "s", time.Since(began).Seconds())
	rss, err := rig.RSS(b.follower.PID())
	if err == nil {
		b.r.Add("memory after the restart", "MB", float64(rss)/1e6)
		b.r.Add("memory per register, after the restart", "B", (float64(rss)-slices.Max(b.emptyRSS))/float64(b.s.Registers))
	}
	return err
}

// measureIdle measures the memory of the largest node when all values are on disk and there is no
// load, and the leader's disk use.
func (b *testbed) measureIdle(ctx context.Context) error {
	for _, n := range b.cluster.Nodes {
		if err := nodes.WaitCheckpoint(ctx, n); err != nil {
			return err
		}
	}
	if err := rig.Sleep(ctx, b.s.idle); err != nil {
		return err
	}
	all, err := b.memory()
	if err != nil {
		return err
	}
	b.r.Add("memory per register at rest", "B", (slices.Max(all)-slices.Max(b.emptyRSS))/float64(b.s.Registers))
	disk, err := rig.DiskBytes(filepath.Join(b.cluster.Leading.Dir, "data", "state")) // without the log, whose size does not depend on the state
	b.r.Add("disk per register", "B", float64(disk)/float64(b.s.Registers))
	return err
}
