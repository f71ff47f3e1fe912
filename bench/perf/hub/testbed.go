package main

import (
	"os"

	"github.com/entente-sync/entente/bench/perf/nodes"
	"github.com/entente-sync/entente/bench/perf/report"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// testbed is a running hub with publishers and one subscriber, all connected to the leader.
type testbed struct {
	*nodes.Load
	s        *settings
	cluster  *nodes.Cluster
	follower *rig.Node
	emptyRSS []float64 // resident bytes of each node before the fill
}

// memory returns the resident bytes of every node.
func (b *testbed) memory(t *report.Step) []float64 {
	return lists.Map(b.cluster.Nodes, func(n *rig.Node) float64 { return residentBytes(t, n) })
}

// cpu returns the CPU seconds of the leader, a follower and this process.
func (b *testbed) cpu(t *report.Step) []float64 {
	return []float64{cpuSeconds(t, b.cluster.Leading.PID()), cpuSeconds(t, b.follower.PID()), cpuSeconds(t, os.Getpid())}
}

// residentBytes returns the resident memory of a node.
func residentBytes(t *report.Step, n *rig.Node) float64 {
	rss, err := rig.RSS(n.PID())
	t.Must(err)
	return float64(rss)
}

// cpuSeconds returns the CPU time of a process.
func cpuSeconds(t *report.Step, pid int) float64 {
	used, err := rig.CPUTime(pid)
	t.Must(err)
	return used.Seconds()
}
