package main

import (
	"context"
	"errors"
	"time"

	"github.com/entente-sync/entente/bench/perf/hub/client"
	"github.com/entente-sync/entente/bench/perf/hub/nodes"
	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

const (
	hubName  = "Entente, batches of 256"
	majority = "fsync on a majority"
)

func hubSystems() []system {
	return []system{
		{
			name: "ceiling R: Entente's Raft with a no-op state machine", nodes: 3, durability: majority,
			measure: func(ctx context.Context, s *settings, dir string) (float64, error) {
				return nodes.MeasureCeiling(ctx, dir, 3, s.Window)
			},
		},
		{name: hubName, nodes: 3, durability: majority, measure: measureHub},
	}
}

// measureHub counts the ops that were acked and have reached the subscriber.
func measureHub(ctx context.Context, s *settings, dir string) (rate float64, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	c, err := nodes.New(dir, 3, 0)
	if err != nil {
		return 0, err
	}
	if err := c.Start(ctx); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, c.Kill()) }()
	leader, err := c.Leader(ctx)
	if err != nil {
		return 0, err
	}
	var publishers client.Publishers
	connect := func(agent identity.Agent) (*wire.Client, error) {
		conn, err := c.Connect(leader, agent)
		if err != nil {
			return nil, err
		}
		context.AfterFunc(ctx, func() { conn.Close() })
		return wire.NewClient(conn), nil
	}
	shape := s.shape()
	for i := range shape.Writers {
		author := workload.Author(i)
		w, err := connect(identity.Agent{Site: author.Site, Name: author.Agent})
		if err != nil {
			return 0, err
		}
		p, err := client.NewPublisher(ctx, w, shape, i, nil)
		if err != nil {
			return 0, err
		}
		publishers = append(publishers, p)
	}
	w, err := connect(identity.Agent{Site: workload.Author(0).Site, Name: "reader"})
	if err != nil {
		return 0, err
	}
	subscriber, err := client.Subscribe(ctx, w, crdt.Position{}, nil)
	if err != nil {
		return 0, err
	}
	if rate, err = drivePublishers(ctx, s, publishers, subscriber); err != nil {
		return 0, err
	}
	_, _, err = client.CatchUp(ctx, w, publishers)
	return rate, err
}

func drivePublishers(ctx context.Context, s *settings, publishers client.Publishers, subscriber *client.Subscriber) (float64, error) {
	if err := publishers.Fill(ctx); err != nil {
		return 0, err
	}
	_, stop := publishers.Start(ctx, client.FullSpeed())
	sample := func() (ops int64, acked, delivered time.Time, err error) {
		ops, head := publishers.Acked(), publishers.Head()
		acked = time.Now()
		err = subscriber.WaitFor(ctx, head)
		return ops, acked, time.Now(), err
	}
	err := nodes.Sleep(ctx, warmUp)
	before, acked, delivered, err2 := sample()
	err = errors.Join(err, err2, nodes.Sleep(ctx, s.Window))
	after, ackedEnd, deliveredEnd, err2 := sample()
	if err := errors.Join(err, err2, stop()); err != nil {
		return 0, err
	}
	return float64(after-before) / max(ackedEnd.Sub(acked), deliveredEnd.Sub(delivered)).Seconds(), nil
}
