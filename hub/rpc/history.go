package rpc

import (
	"context"
	"errors"
	"fmt"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/proto/wire"
)

// History implements wire.Server. Whoever may read a pact's feed may read its
// history.
func (s *Server) History(ctx context.Context, span wire.HistoryQuery) (wire.HistoryPage, error) {
	leave, err := s.reader(ctx, span.Key.Pact)
	if err != nil {
		return wire.HistoryPage{}, err
	}
	defer leave()
	v, err := s.cfg.State.History(state.HistoryQuery{
		Key: span.Key, From: span.FromMillis, To: span.ToMillis, After: span.After,
		Limit: span.Limit, MaxBytes: wire.MaxFeedBytes,
	})
	if err != nil {
		return wire.HistoryPage{}, pastError(span.Key.Pact, err)
	}
	return wire.HistoryPage{Versions: versions(v.Versions), Next: v.Next, Bounds: reach(v.HistoryBounds)}, nil
}

// AsOf implements wire.Server.
func (s *Server) AsOf(ctx context.Context, at wire.AsOfQuery) (wire.AsOfPage, error) {
	leave, err := s.reader(ctx, at.Key.Pact)
	if err != nil {
		return wire.AsOfPage{}, err
	}
	defer leave()
	r, err := s.cfg.State.AsOf(state.AsOfQuery{
		Pact: at.Key.Pact, Type: at.Key.Type, Record: at.Key.Record, Field: at.Key.Field,
		Millis: at.Millis, After: at.After, Limit: at.Limit, MaxBytes: wire.MaxFeedBytes,
	})
	if err != nil {
		return wire.AsOfPage{}, pastError(at.Key.Pact, err)
	}
	return wire.AsOfPage{Versions: versions(r.Versions), Unknown: r.Unknown, Next: r.Next, Bounds: reach(r.HistoryBounds)}, nil
}

// reader admits a caller who is a member of the pact to one more read of history.
func (s *Server) reader(ctx context.Context, pact crdt.Pact) (leave func(), err error) {
	who, leave, err := s.enter(ctx, s.readers)
	if err != nil {
		return nil, err
	}
	if _, refused := s.member(who, pact); refused != nil {
		leave()
		return nil, refused
	}
	return leave, nil
}

// pastError gives an error of the state its code.
func pastError(pact crdt.Pact, err error) error {
	switch {
	case errors.Is(err, state.ErrPactUnknown):
		return wire.Errorf(wire.ReasonPactUnknown, "pact %s", pact)
	case errors.Is(err, state.ErrNoHistory):
		return wire.Errorf(wire.ReasonHistoryDisabled, "pact %s: %w", pact, err)
	case errors.Is(err, state.ErrBeforeHistory):
		return wire.Errorf(wire.ReasonHistoryOutOfRange, "pact %s: %w", pact, err)
	}
	return fmt.Errorf("read the history of pact %s: %w", pact, err)
}

func versions(in []state.TimedVersion) []wire.Version {
	out := make([]wire.Version, len(in))
	for i := range in {
		v := &in[i]
		out[i] = wire.Version{Entry: wire.Entry{Offset: v.Offset, Register: v.Register}, Millis: v.Millis, Replaced: v.Replaced}
	}
	return out
}

func reach(r state.HistoryBounds) wire.HistoryBounds {
	return wire.HistoryBounds{HorizonMillis: r.Horizon, ClockMillis: r.Clock, Head: r.Head}
}
