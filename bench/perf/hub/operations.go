package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/nodes"
	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/store"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

// measureContested measures throughput when some changes are concurrent with the current version. Each
// of their fields creates a conflict record.
func measureContested(ctx context.Context, r *report.Run, b *testbed) error {
	for _, p := range b.publishers {
		p.Writer().Contest(b.s.Contested)
	}
	got, err := b.throughput(ctx, b.s.Window)
	for _, p := range b.publishers {
		p.Writer().Contest(0)
	}
	if err == nil {
		r.Add(fmt.Sprintf("merged, 1 change in %d concurrent", b.s.Contested), "fields/s", got.rate)
	}
	return err
}

// measureFanOut spreads subscribers over all nodes. It measures the latency of single ops at 1,000
// per second, and then the rate at which a burst reaches all subscribers.
func measureFanOut(ctx context.Context, r *report.Run, b *testbed) error {
	for _, n := range []int{1, 10, 100} {
		if err := b.fanOut(ctx, r, n); err != nil {
			return fmt.Errorf("%d subscribers: %w", n, err)
		}
	}
	return nil
}

// burstDeliveries is the approximate number of entries that a burst delivers, summed over all
// subscribers.
const burstDeliveries = 2_000_000

func (b *testbed) fanOut(ctx context.Context, r *report.Run, n int) error {
	ctx, cancel := context.WithTimeout(ctx, b.s.Window+setupTimeout)
	defer cancel()
	streams, end := context.WithCancel(b.streams)
	defer end()
	subscribers, err := b.subscribeMany(streams, n)
	if err != nil {
		return err
	}
	waitForAll := func() error {
		for _, s := range subscribers {
			if err := s.WaitFor(ctx, b.publishers.Head()); err != nil {
				return err
			}
		}
		return nil
	}
	sending, stop := b.publishers.Start(ctx, client.PaceFor(1_000, 1, len(b.publishers)))
	var got client.Latencies
	err = errors.Join(nodes.Sleep(ctx, b.s.warmUp), waitForAll())
	recordLatencies(subscribers, &got)
	if err == nil {
		err = waitForSamples(sending, b.s.Window, &got)
	}
	recordLatencies(subscribers, nil)
	if err := errors.Join(err, stop(), waitForAll()); err != nil {
		return err
	}
	q := quantilesOf(&got)
	r.Add(fmt.Sprintf("p50 at 1 k ops/s, %d subscribers on all nodes", n), "ms", q.p50)
	r.Add(fmt.Sprintf("p99 at 1 k ops/s, %d subscribers on all nodes", n), "ms", q.p99)

	// Send a burst and wait until every subscriber has it.
	each := min(burstDeliveries/n, b.s.Registers) / len(b.publishers)
	target := map[*client.Publisher]int64{}
	for _, p := range b.publishers {
		target[p] = int64(p.Writer().Seq()) + int64(each)
	}
	before, began := b.publishers.Acked(), time.Now()
	err = b.publishers.Send(ctx, client.FullSpeed(), func(p *client.Publisher) bool { return int64(p.Writer().Seq()) < target[p] })()
	if err := errors.Join(err, waitForAll()); err != nil {
		return err
	}
	took := time.Since(began).Seconds()
	r.Add(fmt.Sprintf("burst to %d subscribers", n), "fields/s", float64(b.publishers.Acked()-before)/took)
	return nil
}

func recordLatencies(subscribers []*client.Subscriber, to *client.Latencies) {
	for _, s := range subscribers {
		s.Record(to)
	}
}

// subscribeMany opens n feeds over one connection per node. Real agents would each have their own
// connection.
func (b *testbed) subscribeMany(streams context.Context, n int) ([]*client.Subscriber, error) {
	var clients []*wire.Client
	for _, node := range b.cluster.Nodes {
		c, err := b.client(node, identity.Agent{Site: reader.Site, Name: crdt.AgentName(node.Name)})
		if err != nil {
			return nil, err
		}
		clients = append(clients, c)
	}
	var out []*client.Subscriber
	for i := range n {
		s, err := client.Subscribe(streams, clients[i%len(clients)], workload.Pact, b.position(), b.clock)
		if err != nil {
			return nil, err
		}
		out = append(out, s)
	}
	return out, nil
}

func measureCatchUp(ctx context.Context, r *report.Run, b *testbed) error {
	rate, err := b.catchUp(ctx)
	if err == nil {
		r.Add("catch-up of a new subscriber", "registers/s", rate)
	}
	return err
}

// measureRestart kills a follower and times its restart until it is ready, that is, until it has
// loaded its checkpoint and replayed the log.
func measureRestart(ctx context.Context, r *report.Run, b *testbed) error {
	ctx, cancel := context.WithTimeout(ctx, setupTimeout)
	defer cancel()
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
	r.Add("restart after kill -9 until ready", "s", time.Since(began).Seconds())
	rss, err := rig.RSS(b.follower.PID())
	if err == nil {
		r.Add("memory after the restart", "MB", float64(rss)/1e6)
		r.Add("memory per register, after the restart", "B", (float64(rss)-slices.Max(b.emptyRSS))/float64(b.s.Registers))
	}
	return err
}

// measureIdle measures the memory of the largest node when all values are on disk and there is no
// load, and the leader's disk use.
func measureIdle(ctx context.Context, r *report.Run, b *testbed) error {
	each, err := b.memoryAtRest(ctx)
	if err != nil {
		return err
	}
	r.Add("memory per register at rest", "B", each)
	disk, err := rig.DiskBytes(filepath.Join(b.leader.Dir, "data", "state")) // without the log, whose size does not depend on the state
	r.Add("disk per register", "B", float64(disk)/float64(b.s.Registers))
	return err
}

func (b *testbed) memoryAtRest(ctx context.Context) (float64, error) {
	ctx, cancel := context.WithTimeout(ctx, b.s.idle+setupTimeout)
	defer cancel()
	for _, n := range b.cluster.Nodes {
		if err := nodes.WaitCheckpoint(ctx, n); err != nil {
			return 0, err
		}
	}
	if err := nodes.Sleep(ctx, b.s.idle); err != nil {
		return 0, err
	}
	all, err := b.memory()
	if err != nil {
		return 0, err
	}
	return (slices.Max(all) - slices.Max(b.emptyRSS)) / float64(b.s.Registers), nil
}

// measureSnapshot stops a follower and times two operations on its data: writing a snapshot to a
// synced file, and restoring that file into a new store and memory.
func measureSnapshot(ctx context.Context, r *report.Run, b *testbed) error {
	stopping, cancel := context.WithTimeout(ctx, setupTimeout)
	defer cancel()
	if err := nodes.WaitCheckpoint(stopping, b.follower); err != nil {
		return err
	}
	if err := b.follower.Stop(setupTimeout); err != nil {
		return err
	}
	dir := b.follower.Dir
	file := filepath.Join(dir, "snapshot")
	from, err := store.Open(filepath.Join(dir, "data", "state"), store.Options{})
	if err != nil {
		return err
	}
	began := time.Now()
	registers, err := writeSnapshot(from, file)
	took := time.Since(began)
	if err := errors.Join(err, from.Close()); err != nil {
		return err
	}
	r.Add("snapshot, from disk to a synced file", "registers/s", float64(registers)/took.Seconds())
	began = time.Now()
	if err := readSnapshot(file, filepath.Join(dir, "restored")); err != nil {
		return err
	}
	r.Add("restore, from the file to disk and memory", "registers/s", float64(registers)/time.Since(began).Seconds())
	return nil
}

func writeSnapshot(from *store.Store, file string) (registers int, err error) {
	f, err := os.Create(file)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	out := bufio.NewWriterSize(f, 1<<20)
	if err := errors.Join(from.Stream(out), out.Flush(), f.Sync()); err != nil {
		return 0, err
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return 0, err
	}
	meta, err := state.ReadMeta(store.SnapshotRows(f))
	for _, p := range meta.Pacts {
		registers += int(p.Registers.Count())
	}
	return registers, err
}

func readSnapshot(file, dir string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	to, err := store.Open(dir, store.Options{})
	if err != nil {
		return err
	}
	return errors.Join(to.Restore(store.SnapshotRows(f), state.New()), to.Close())
}

// Sizes above largeRegisters are measured only in the first round, because filling the hub takes
// minutes.
const largeRegisters = 2_000_000

// withoutLarge removes the sizes above largeRegisters from a -scale value.
func withoutLarge(scale string) string {
	sizes := slices.DeleteFunc(strings.Split(scale, ","), func(text string) bool {
		registers, err := strconv.Atoi(text)
		return err == nil && registers > largeRegisters
	})
	return strings.Join(sizes, ",")
}

// measureScale measures throughput and memory with other numbers of registers, each on a new hub.
// Sizes that would not fit into memory are skipped with a note.
func measureScale(ctx context.Context, s *settings, r *report.Run, dir string) error {
	for text := range strings.SplitSeq(s.scale, ",") {
		if text == "" {
			continue
		}
		registers, err := strconv.Atoi(text)
		if err != nil {
			return fmt.Errorf("-scale: %w", err)
		}
		if each := r.Figure("memory per register"); each != nil {
			need := each.Median * float64(registers*s.Nodes) * 1.5
			if free := float64(report.Meminfo("MemAvailable") << 10); need > free {
				r.Note("%s registers were not measured: %d nodes would need about %s GB of memory, %s GB are free",
					report.Short(float64(registers)), s.Nodes, report.Short(need/1e9), report.Short(free/1e9))
				continue
			}
		}
		other := *s
		other.Registers = registers
		if err := measureSize(ctx, &other, r, filepath.Join(dir, "scale")); err != nil {
			return fmt.Errorf("%d registers: %w", registers, err)
		}
	}
	return nil
}

func measureSize(ctx context.Context, s *settings, r *report.Run, dir string) (err error) {
	b, err := newTestbed(ctx, s, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.close(), os.RemoveAll(dir)) }()
	if _, err := b.fill(ctx); err != nil {
		return err
	}
	full, err := b.memory()
	if err != nil {
		return err
	}
	got, err := b.throughput(ctx, s.Window)
	if err != nil {
		return err
	}
	size := report.Short(float64(s.Registers))
	r.Add("merged, "+size+" registers", "fields/s", got.rate)
	r.Add("memory per register, "+size+" registers", "B", (full[0]-b.emptyRSS[0])/float64(s.Registers))
	if s.Registers <= largeRegisters {
		return nil
	}
	each, err := b.memoryAtRest(ctx)
	if err == nil {
		r.Add("memory per register at rest, "+size+" registers", "B", each)
	}
	return err
}
