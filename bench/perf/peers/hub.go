package main

import (
	"context"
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
func measureHub(ctx context.Context, s *settings, p *processes) (got result, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	c, err := nodes.Start(ctx, p.dir, 3, nodes.NoLimits)
	if err != nil {
		return result{}, err
	}
	defer func() { err = errors.Join(err, c.Kill()) }()
	l, err := c.ConnectLoad(ctx, s.shape())
	if err != nil {
		return result{}, err
	}
	if err := l.Fill(ctx); err != nil {
		return result{}, err
	}
	window, err := l.Throughput(ctx, l.Subscriber, warmUp, s.Window, nil)
	if err != nil {
		return result{}, err
	}
	sending, stop := l.Start(ctx, client.PaceFor(latencyRate, 1, len(l.Publishers)))
	latencies, err := recordLatencies(sending, s, l.Subscriber.Record)
	if err := errors.Join(err, stop()); err != nil {
		return result{}, err
	}
	reader, err := c.Client(ctx, c.Leading, nodes.Reader)
	if err != nil {
		return result{}, err
	}
	_, _, err = client.CatchUp(ctx, reader, l.Publishers)
	return result{window.Rate(), latencies}, err
}
