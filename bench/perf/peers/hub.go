package main

import (
	"errors"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/nodes"
)

const (
	hubName  = "Entente, batches of 256"
	majority = "fsync on a majority"
)

func hubSystems() []system {
	return []system{
		{name: hubName, nodes: 3, durability: majority, short: true, measure: measureHub},
	}
}

// measureHub counts the ops that were acked and have reached the subscriber.
func measureHub(t *trial) result {
	c := nodes.Start(t.Step, 3, nodes.NoLimits)
	l := c.ConnectLoad(t.Step, t.s.shape())
	t.Must(l.Fill(t))
	window := l.Throughput(t.Step, l.Subscriber, warmUp, t.s.Window, nil)
	sending, stop := l.Start(t)
	latencies, err := recordLatencies(sending, t.s, l.Subscriber.Record)
	t.Must(errors.Join(err, stop()))
	_, _, err = client.CatchUp(t, c.Client(t.Step, c.Leading, nodes.Reader), l.Publishers)
	t.Must(err)
	return result{window.Rate(), latencies}
}
