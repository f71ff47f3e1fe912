package main

import (
	"context"
	"errors"

	"github.com/entente-sync/entente/bench/perf/client"
	"github.com/entente-sync/entente/bench/perf/nodes"
	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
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
	c, err := nodes.New(p.dir, 3, 0)
	if err != nil {
		return result{}, err
	}
	if err := c.Start(ctx); err != nil {
		return result{}, err
	}
	defer func() { err = errors.Join(err, c.Kill()) }()
	leader, err := c.Leader(ctx)
	if err != nil {
		return result{}, err
	}
	clock := client.NewClock()
	publishers, err := c.Publishers(ctx, leader, s.shape(), clock)
	if err != nil {
		return result{}, err
	}
	w, err := c.Client(ctx, leader, identity.Agent{Site: workload.Author(0).Site, Name: "reader"})
	if err != nil {
		return result{}, err
	}
	subscriber, err := client.Subscribe(ctx, w, workload.Pact, crdt.Position{}, clock)
	if err != nil {
		return result{}, err
	}
	if got, err = drivePublishers(ctx, s, publishers, subscriber); err != nil {
		return result{}, err
	}
	_, _, err = client.CatchUp(ctx, w, publishers)
	return got, err
}

func drivePublishers(ctx context.Context, s *settings, publishers client.Publishers, subscriber *client.Subscriber) (result, error) {
	if err := publishers.Fill(ctx); err != nil {
		return result{}, err
	}
	window, err := publishers.Throughput(ctx, subscriber, warmUp, s.Window, nil)
	if err != nil {
		return result{}, err
	}
	sending, stop := publishers.Start(ctx, client.PaceFor(latencyRate, 1, len(publishers)))
	latencies, err := recordLatencies(sending, s, subscriber.Record)
	return result{window.Rate(), latencies}, errors.Join(err, stop())
}
