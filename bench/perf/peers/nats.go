package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/entente-sync/entente/bench/perf/workload"
)

func natsSystems() []system {
	row := func(name string, kind natsKind, syncAlways bool) system {
		suffix, durability := ", default sync", "majority, fsync every 2 minutes (default)"
		if syncAlways {
			suffix, durability = "", "fsync always on a majority"
		}
		return system{
			name: "NATS JetStream, " + name + suffix, nodes: 3, durability: durability,
			short:   syncAlways && kind != natsStream,
			measure: func(t *trial) result { return measureNATS(t, kind, syncAlways) },
		}
	}
	return []system{
		row("stream, 1 op per message", natsStream, true), row("stream, 1 op per message", natsStream, false),
		row("KV, 1 op per message", natsKV, true), row("KV, 1 op per message", natsKV, false),
		row("KV, atomic batches of 256", natsBatches, true), row("KV, atomic batches of 256", natsBatches, false),
	}
}

// natsKind selects how JetStream stores messages.
type natsKind int

const (
	natsStream  natsKind = iota + 1 // append only, without merging
	natsKV                          // latest message per key; the last to arrive wins
	natsBatches                     // like natsKV, in atomic batches of 256
)

// natsNode runs one server until it shuts down.
func natsNode(n node) error {
	opts := &server.Options{
		ServerName: n.name(), Host: "127.0.0.1", Port: n.Clients[n.Number], NoSigs: true,
		JetStream: true, StoreDir: n.name(), JetStreamMaxMemory: 1 << 30, JetStreamMaxStore: 32 << 30, SyncAlways: n.SyncAlways,
		Cluster: server.ClusterOpts{Name: "bench", Host: "127.0.0.1", Port: n.Peers[n.Number]},
	}
	for _, port := range n.Peers {
		opts.Routes = append(opts.Routes, &url.URL{Scheme: "nats", Host: fmt.Sprintf("127.0.0.1:%d", port)})
	}
	s, err := server.NewServer(opts)
	if err != nil {
		return err
	}
	s.Start()
	s.WaitForShutdown()
	return errors.New("the server has shut down")
}

const natsSubject = "$KV.bench."

type natsStore struct {
	shape workload.Shape
	kind  natsKind
	js    jetstream.JetStream
	conn  *nats.Conn
	batch atomic.Uint64
}

func measureNATS(t *trial, kind natsKind, syncAlways bool) result {
	ports := t.startThree("nats", syncAlways)
	first := connectNATS(t, ports[0])
	defer first.conn.Close()
	cfg := jetstream.StreamConfig{
		Name: "KV_bench", Subjects: []string{natsSubject + ">"}, Replicas: 3, Storage: jetstream.FileStorage,
		Discard: jetstream.DiscardNew, AllowAtomicPublish: kind == natsBatches,
	}
	if kind != natsStream {
		cfg.MaxMsgsPerSubject, cfg.AllowDirect, cfg.AllowRollup = 1, true, true
	}
	var stream jetstream.Stream
	t.await(func(ctx context.Context) (err error) { // until the cluster has formed
		stream, err = first.js.CreateStream(ctx, cfg)
		return err
	})
	var leader int
	if _, err := fmt.Sscanf(stream.CachedInfo().Cluster.Leader, "n%d", &leader); err != nil {
		t.Must(fmt.Errorf("find the stream's leader: %w", err))
	}
	n := connectNATS(t, ports[leader-1])
	defer n.conn.Close()
	n.shape, n.kind = t.s.shape(), kind
	var to store = n
	if kind == natsKV && syncAlways {
		to = natsWatched{n}
	}
	got := t.drive(to, load{clients: 16, batch: workload.Batch})
	if kind != natsStream { // a bucket has one message for each key
		bucket, err := n.js.Stream(t, cfg.Name)
		t.Must(err)
		if keys := bucket.CachedInfo().State.Msgs; keys != uint64(t.s.Registers) {
			t.Must(fmt.Errorf("the bucket has %d keys, want %d", keys, t.s.Registers))
		}
	}
	return got
}

func connectNATS(t *trial, port int) *natsStore {
	conn, err := nats.Connect(fmt.Sprintf("nats://127.0.0.1:%d", port), nats.RetryOnFailedConnect(true),
		nats.MaxReconnects(-1), nats.ReconnectWait(100*time.Millisecond))
	t.Must(err)
	js, err := jetstream.New(conn, jetstream.WithPublishAsyncMaxPending(8192))
	if err != nil {
		conn.Close()
		t.Must(err)
	}
	return &natsStore{js: js, conn: conn}
}

// natsWatched is a bucket with a watcher of all keys. NATS chooses the node that serves the watcher.
type natsWatched struct{ *natsStore }

func (n natsWatched) Watch(ctx context.Context, seen func(value []byte)) error {
	bucket, err := n.js.KeyValue(ctx, "bench")
	if err != nil {
		return err
	}
	watcher, err := bucket.WatchAll(ctx, jetstream.UpdatesOnly())
	if err != nil {
		return err
	}
	go func() {
		for entry := range watcher.Updates() {
			if entry != nil {
				seen(entry.Value())
			}
		}
	}()
	return nil
}

func (n *natsStore) Apply(ctx context.Context, ops []workload.Op) error {
	if n.kind == natsBatches {
		return n.publishAtomic(ctx, ops)
	}
	acks := make([]jetstream.PubAckFuture, len(ops))
	for i := range ops {
		var err error
		if acks[i], err = n.js.PublishMsgAsync(n.message(&ops[i])); err != nil {
			return err
		}
	}
	for _, ack := range acks {
		select {
		case <-ack.Ok():
		case err := <-ack.Err():
			return err
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

func (n *natsStore) message(op *workload.Op) *nats.Msg {
	return &nats.Msg{Subject: natsSubject + n.shape.Key(op.Register), Data: encode(op)}
}

// publishAtomic sends a batch. Its last message commits the batch and is acknowledged.
func (n *natsStore) publishAtomic(ctx context.Context, ops []workload.Op) error {
	id := strconv.FormatUint(n.batch.Add(1), 36)
	for i := range ops {
		m := n.message(&ops[i])
		m.Header = nats.Header{"Nats-Batch-Id": {id}, "Nats-Batch-Sequence": {strconv.Itoa(i + 1)}}
		if i < len(ops)-1 {
			if err := n.conn.PublishMsg(m); err != nil {
				return err
			}
			continue
		}
		m.Header.Set("Nats-Batch-Commit", "1")
		ack, err := n.js.PublishMsg(ctx, m)
		if err != nil {
			return fmt.Errorf("atomic batch: %w", err)
		}
		if ack.Stream == "" {
			return errors.New("atomic batch: no acknowledgment")
		}
	}
	return nil
}
