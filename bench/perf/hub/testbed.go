package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/nodes"
	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
)

// testbed is a running hub with publishers and one subscriber, all connected to the leader.
type testbed struct {
	s                *settings
	r                *report.Run
	cluster          *nodes.Cluster
	leader, follower *rig.Node
	clock            *client.Clock
	publishers       client.Publishers
	subscriber       *client.Subscriber
	emptyRSS         []float64 // resident bytes of each node before the fill
}

// startTestbed starts the nodes of a new cluster, without clients. The caller must kill them.
func startTestbed(ctx context.Context, s *settings, r *report.Run, c *nodes.Cluster) (*testbed, error) {
	ctx, cancel := context.WithTimeout(ctx, setupTimeout)
	defer cancel()
	if err := c.Start(ctx); err != nil {
		return nil, err
	}
	leader, err := c.Leader(ctx)
	return &testbed{s: s, r: r, cluster: c, leader: leader, follower: c.Follower(leader)}, err
}

// connect connects the publishers and the subscriber, until ctx ends.
func (b *testbed) connect(ctx context.Context) (err error) {
	b.clock = client.NewClock()
	if b.publishers, err = b.cluster.Publishers(ctx, b.leader, b.s.shape(), b.clock); err != nil {
		return err
	}
	c, err := b.cluster.Client(ctx, b.leader, reader)
	if err != nil {
		return err
	}
	if b.subscriber, err = client.Subscribe(ctx, c, workload.Pact, crdt.Position{}, b.clock); err != nil {
		return err
	}
	b.emptyRSS, err = b.memory()
	return err
}

// reader is the identity of subscribers.
var reader = identity.Agent{Site: crdt.Site(workload.Sites()[0]), Name: "reader"}

// memory returns the resident bytes of every node.
func (b *testbed) memory() ([]float64, error) {
	var out []float64
	for _, n := range b.cluster.Nodes {
		rss, err := rig.RSS(n.PID())
		if err != nil {
			return nil, err
		}
		out = append(out, float64(rss))
	}
	return out, nil
}

// cpu returns the CPU times of the leader, a follower and this process.
func (b *testbed) cpu() (used [3]time.Duration, err error) {
	for i, pid := range []int{b.leader.PID(), b.follower.PID(), os.Getpid()} {
		if used[i], err = rig.CPUTime(pid); err != nil {
			break
		}
	}
	return used, err
}

// addLatencies adds the figures "p50 NAME" and "p99 NAME".
func (b *testbed) addLatencies(name string, l *client.Latencies) {
	b.r.Add("p50 "+name, "ms", l.Quantile(0.50).Seconds()*1e3)
	b.r.Add("p99 "+name, "ms", l.Quantile(0.99).Seconds()*1e3)
}

// profile starts CPU and heap profiles of all nodes, if -profile is set. done waits until they are
// written.
func (b *testbed) profile(ctx context.Context, window time.Duration) (done func() error) {
	if b.s.profile == "" {
		return func() error { return nil }
	}
	if err := os.MkdirAll(b.s.profile, 0o700); err != nil {
		return func() error { return err }
	}
	group, ctx := errgroup.WithContext(context.WithoutCancel(ctx))
	for _, n := range b.cluster.Nodes {
		role := n.Name
		if n == b.leader {
			role += "-leader"
		}
		group.Go(func() error {
			file := filepath.Join(b.s.profile, role)
			if err := b.cluster.Profile(ctx, n, "profile", window, file+".cpu"); err != nil {
				return err
			}
			return b.cluster.Profile(ctx, n, "heap", 0, file+".heap")
		})
	}
	return group.Wait
}

// waitForSamples waits for window, and then until each of got has a sample. At a low rate, a short
// window can fall between two batches.
func waitForSamples(ctx context.Context, window time.Duration, got ...*client.Latencies) error {
	err := rig.Sleep(ctx, window)
	for _, l := range got {
		for err == nil && l.Count() == 0 {
			if err = rig.Sleep(ctx, 10*time.Millisecond); err != nil {
				err = fmt.Errorf("no op arrived: %w", err)
			}
		}
	}
	return err
}
