package agent

import (
	"context"
	"time"

	"github.com/entente-sync/entente/agent/lag"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/retry"
)

const (
	// probeInterval is the default of Config.probeInterval.
	probeInterval = time.Minute
	// probesPerRetry is the number of probe intervals within which a failed write is retried.
	probesPerRetry = 6
)

// watchLag keeps the lag trackers current until ctx ends.
func (a *Agent) watchLag(ctx context.Context) error {
	for retry.Sleep(ctx, lag.CheckInterval) {
		for _, s := range a.systems {
			if err := s.Lag.Check(a.engine.ViewRecent); err != nil {
				a.config.Log.Debug("cannot measure the lag", "system", s.Name, "error", err)
			}
		}
	}
	return nil
}

// probe finds out whether a write-only system is up while nothing is written to it. Polls do that
// for the other systems.
func (a *Agent) probe(ctx context.Context, s *system) {
	var call func(context.Context) error
	switch object := s.Object.(type) {
	case connectors.Source:
		return
	case connectors.Pinger:
		call = object.Ping
	case connectors.Checker:
		call = func(ctx context.Context) error {
			err := object.Check(ctx)
			s.Gate.Report(err)
			return err
		}
	default:
		return
	}
	interval := a.config.probeInterval
	var probed time.Time
	for wait := interval / 6; retry.Sleep(ctx, wait); wait = interval {
		// A system that answers probes but fails writes is down.
		if last := s.Reach.LastResult(); !s.Reach.Up() && last.After(probed) && a.config.Now().Sub(last) < probesPerRetry*interval {
			continue
		}
		s.Gate.Wait(ctx)
		s.Reach.Begin()
		s.Reach.End(call(connectors.WithPriority(ctx, connectors.PrioritySweep)))
		probed = s.Reach.LastResult()
	}
}
