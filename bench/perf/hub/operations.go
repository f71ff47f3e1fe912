package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/nodes"
	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

// measureFill writes every register once. The time includes encrypting and signing the ops, and ends when the
// subscriber has them all. The memory includes the garbage that the load has left.
func (b *testbed) measureFill(t *report.Step) {
	began := time.Now()
	t.Must(b.Fill(t))
	t.Must(b.Subscriber.WaitFor(t, b.Head()))
	t.Add("fill", "fields/s", float64(b.Acked())/time.Since(began).Seconds())
	full := b.memory(t)
	var most float64
	for i := range full {
		most = max(most, full[i]-b.emptyRSS[i])
	}
	t.Add("memory", "MB", full[slices.Index(b.cluster.Nodes, b.cluster.Leading)]/1e6)
	t.Add("memory per register", "B", most/float64(b.s.Registers))
}

func (b *testbed) measureThroughput(t *report.Step) {
	var before []float64
	got := b.Throughput(t, b.Subscriber, b.s.warmUp, b.s.Window, func() { before = b.cpu(t) })
	after := b.cpu(t)
	t.Add("merged", "fields/s", got.Rate())
	for i, name := range []string{"leader CPU", "follower CPU", "client CPU"} {
		t.Add(name, "µs/field", (after[i]-before[i])*1e6/float64(got.Ops))
	}
}

// measureContested measures throughput when some changes are concurrent with the current version. Each
// of their fields creates a conflict record.
func (b *testbed) measureContested(t *report.Step) {
	for _, p := range b.Publishers {
		p.Writer.Contest(b.s.Contested)
		defer p.Writer.Contest(0)
	}
	got := b.Throughput(t, b.Subscriber, b.s.warmUp, b.s.Window, nil)
	t.Add(fmt.Sprintf("merged, 1 change in %d concurrent", b.s.Contested), "fields/s", got.Rate())
}

// measureFanOut spreads subscribers over all nodes. It measures the latency of single ops at 1,000
// per second, and then the rate at which a burst reaches all subscribers.
func (b *testbed) measureFanOut(t *report.Step) {
	for _, n := range []int{1, 10, 100} {
		t.Phase = fmt.Sprint(n, " subscribers")
		t.Must(t.Try(t, func(t *report.Step) { b.fanOut(t, n) }))
	}
}

// burstDeliveries is the approximate number of entries that a burst delivers, summed over all
// subscribers.
const burstDeliveries = 2_000_000

func (b *testbed) fanOut(t *report.Step, n int) {
	subscribers := b.subscribeMany(t, n)
	waitForAll := func() {
		for _, s := range subscribers {
			t.Must(s.WaitFor(t, b.Head()))
		}
	}
	sending, stop := b.Start(t)
	t.Cleanup(stop) // after an early failure, it reports whether the hub was disturbed
	t.Must(rig.Sleep(t, b.s.warmUp))
	waitForAll()
	got, err := client.RecordLatencies(sending, b.s.Window, func(to *client.Latencies) {
		for _, s := range subscribers {
			s.Record(to)
		}
	})
	t.Must(errors.Join(err, stop()))
	waitForAll()
	got.AddTo(t, fmt.Sprintf("at 1 k ops/s, %d subscribers on all nodes", n))

	// Send a burst and wait until every subscriber has it.
	each := min(burstDeliveries/n, b.s.Registers) / len(b.Publishers)
	target := map[*client.Publisher]uint64{}
	for _, p := range b.Publishers {
		target[p] = p.Writer.Seq() + uint64(each)
	}
	before, began := b.Acked(), time.Now()
	t.Must(b.Send(t, func(p *client.Publisher) bool { return p.Writer.Seq() < target[p] }))
	waitForAll()
	took := time.Since(began).Seconds()
	t.Add(fmt.Sprintf("burst to %d subscribers", n), "fields/s", float64(b.Acked()-before)/took)
}

// subscribeMany opens n feeds over one connection per node. Real agents would each have their own
// connection.
func (b *testbed) subscribeMany(t *report.Step, n int) []*client.Subscriber {
	var clients []*wire.Client
	for _, node := range b.cluster.Nodes {
		clients = append(clients, b.cluster.Client(t, node, crdt.AgentName(node.Name)))
	}
	from := crdt.Position{Epoch: b.Publishers[0].Epoch, Offset: b.Subscriber.Cursor()}
	var out []*client.Subscriber
	for i := range n {
		s, err := client.Subscribe(t, clients[i%len(clients)], workload.Pact, from, b.Clock)
		t.Must(err)
		out = append(out, s)
	}
	return out
}

// measureCatchUp reads the whole feed from the leader as a new subscriber, and verifies it.
func (b *testbed) measureCatchUp(t *report.Step) {
	c := b.cluster.Client(t, b.cluster.Leading, nodes.Reader)
	entries, took, err := client.CatchUp(t, c, b.Publishers)
	t.Must(err)
	t.Add("catch-up of a new subscriber", "registers/s", float64(entries)/took.Seconds())
}

// measureRestart kills a follower and times its restart until it is ready, that is, until it has
// loaded its checkpoint and replayed the log.
func (b *testbed) measureRestart(t *report.Step) {
	t.Must(b.follower.Kill())
	began := time.Now()
	t.Must(b.follower.Start())
	t.Must(b.follower.WaitReady(t))
	t.Add("restart after kill -9 until ready", "s", time.Since(began).Seconds())
	rss := residentBytes(t, b.follower)
	t.Add("memory after the restart", "MB", rss/1e6)
	t.Add("memory per register, after the restart", "B", (rss-slices.Max(b.emptyRSS))/float64(b.s.Registers))
}

// measureIdle measures the memory of the largest node when all values are on disk and there is no
// load, and the leader's disk use.
func (b *testbed) measureIdle(t *report.Step) {
	for _, n := range b.cluster.Nodes {
		t.Must(n.WaitFor(t, func() error {
			m, err := n.Scrape(t)
			if applied := m["entente_hub_raft_applied_index"]; err == nil && (applied == 0 || applied != m["entente_hub_checkpoint_index"]) {
				return fmt.Errorf("node %s did not checkpoint", n.Name)
			}
			return err
		}))
	}
	t.Must(rig.Sleep(t, b.s.idle))
	t.Add("memory per register at rest", "B", (slices.Max(b.memory(t))-slices.Max(b.emptyRSS))/float64(b.s.Registers))
	disk, err := rig.DiskBytes(filepath.Join(b.cluster.Leading.Dir, "data", "state")) // without the log, whose size does not depend on the state
	t.Must(err)
	t.Add("disk per register", "B", float64(disk)/float64(b.s.Registers))
}
