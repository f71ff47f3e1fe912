package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"

	"github.com/entente-sync/entente/bench/perf/workload"
)

func etcdSystems() []system {
	row := func(name string, with func(*etcd) store, l load) system {
		return system{
			name: "etcd, " + name, nodes: 3, durability: majority, short: true,
			measure: func(t *trial) result { return measureEtcd(t, with, l) },
		}
	}
	return []system{
		row("put, 256 clients", func(e *etcd) store { return etcdPut{e} }, load{clients: 256, batch: 1}),
		row("compare and put (last writer wins), 256 clients", func(e *etcd) store { return etcdSwap{e} }, load{clients: 256, batch: 1}),
		row("transactions of 128 puts", func(e *etcd) store { return etcdPut{e} }, load{clients: 16, batch: 128}),
	}
}

// etcdNode runs one member until it fails.
func etcdNode(n node) error {
	at := func(port int) url.URL { return url.URL{Scheme: "http", Host: fmt.Sprintf("127.0.0.1:%d", port)} }
	cfg := embed.NewConfig()
	cfg.Name, cfg.Dir = n.name(), n.name()
	cfg.LogLevel, cfg.LogOutputs = "error", []string{"stderr"}
	cfg.QuotaBackendBytes = 8 << 30
	cfg.ListenClientUrls = []url.URL{at(n.Clients[n.Number])}
	cfg.AdvertiseClientUrls = cfg.ListenClientUrls
	cfg.ListenPeerUrls = []url.URL{at(n.Peers[n.Number])}
	cfg.AdvertisePeerUrls = cfg.ListenPeerUrls
	var members []string
	for i, port := range n.Peers {
		u := at(port)
		members = append(members, fmt.Sprintf("n%d=%s", i+1, u.String()))
	}
	cfg.InitialCluster = strings.Join(members, ",")
	server, err := embed.StartEtcd(cfg)
	if err != nil {
		return err
	}
	return <-server.Err()
}

type etcd struct {
	shape  workload.Shape
	client *clientv3.Client
}

func measureEtcd(t *trial, with func(*etcd) store, l load) result {
	var endpoints []string
	for _, port := range t.startThree("etcd", true) {
		endpoints = append(endpoints, fmt.Sprintf("http://127.0.0.1:%d", port))
	}
	c, err := clientv3.New(clientv3.Config{Endpoints: endpoints, DialTimeout: 10 * time.Second, Context: t})
	t.Must(err)
	defer c.Close()
	var leader string
	t.await(func(ctx context.Context) (err error) {
		leader, err = etcdLeader(ctx, c)
		return err
	})
	direct, err := clientv3.New(clientv3.Config{Endpoints: []string{leader}, DialTimeout: 10 * time.Second, Context: t})
	t.Must(err)
	defer direct.Close()
	return t.drive(with(&etcd{t.s.shape(), direct}), l)
}

// etcdLeader returns the leader's endpoint. The hub's clients use the leader too, which saves a hop.
func etcdLeader(ctx context.Context, c *clientv3.Client) (string, error) {
	for _, endpoint := range c.Endpoints() {
		status, err := c.Status(ctx, endpoint)
		if err != nil {
			return "", err
		}
		if status.Leader == status.Header.MemberId {
			return endpoint, nil
		}
	}
	return "", errors.New("etcd has no leader")
}

// etcdPut writes unconditionally, so the last op to arrive wins.
type etcdPut struct{ *etcd }

func (e etcdPut) Watch(ctx context.Context, seen func(value []byte)) error {
	responses := e.client.Watch(ctx, workload.Pact, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	if first := <-responses; !first.Created {
		return errors.Join(errors.New("the watch was not created"), first.Err())
	}
	go func() {
		for response := range responses {
			for _, event := range response.Events {
				seen(event.Kv.Value)
			}
		}
	}()
	return nil
}

func (e etcdPut) Apply(ctx context.Context, ops []workload.Op) error {
	if len(ops) == 1 {
		_, err := e.client.Put(ctx, e.shape.Key(ops[0].Register), string(encode(&ops[0])))
		return err
	}
	var puts []clientv3.Op
	at := map[uint32]int{} // etcd allows each key only once per transaction
	for i := range ops {
		op := &ops[i]
		put := clientv3.OpPut(e.shape.Key(op.Register), string(encode(op)))
		if j, ok := at[op.Register]; ok {
			puts[j] = put
			continue
		}
		at[op.Register] = len(puts)
		puts = append(puts, put)
	}
	_, err := e.client.Txn(ctx).Then(puts...).Commit()
	return err
}

// etcdSwap writes only if the stored value is older; values sort in version order. A comparison
// with a missing key is false, so a nested transaction handles that case.
type etcdSwap struct{ *etcd }

func (e etcdSwap) Apply(ctx context.Context, ops []workload.Op) error {
	for i := range ops {
		op := &ops[i]
		key, value := e.shape.Key(op.Register), string(encode(op))
		put := clientv3.OpPut(key, value)
		_, err := e.client.Txn(ctx).If(clientv3.Compare(clientv3.Value(key), "<", value)).Then(put).
			Else(clientv3.OpTxn([]clientv3.Cmp{clientv3.Compare(clientv3.Version(key), "=", 0)}, []clientv3.Op{put}, nil)).Commit()
		if err != nil {
			return err
		}
	}
	return nil
}

func (e etcdSwap) Read(ctx context.Context, register uint32) (workload.Version, error) {
	resp, err := e.client.Get(ctx, e.shape.Key(register))
	if err != nil {
		return workload.Version{}, err
	}
	if len(resp.Kvs) != 1 {
		return workload.Version{}, errors.New("key not found")
	}
	return decode(resp.Kvs[0].Value)
}
