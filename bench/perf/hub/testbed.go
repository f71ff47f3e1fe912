package main

import (
	"os"
	"time"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/nodes"
	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/rig"
)

// testbed is a running hub with publishers and one subscriber, all connected to the leader.
type testbed struct {
	*nodes.Load
	s        *settings
	r        *report.Run
	cluster  *nodes.Cluster
	follower *rig.Node
	emptyRSS []float64 // resident bytes of each node before the fill
}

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
	for i, pid := range []int{b.cluster.Leading.PID(), b.follower.PID(), os.Getpid()} {
		if used[i], err = rig.CPUTime(pid); err != nil {
			break
		}
	}
	return used, err
}

// addLatencies adds the figures "p50 NAME" and "p99 NAME".
func addLatencies(r *report.Run, name string, l *client.Latencies) {
	r.Add("p50 "+name, "ms", l.Quantile(0.50).Seconds()*1e3)
	r.Add("p99 "+name, "ms", l.Quantile(0.99).Seconds()*1e3)
}
