package service

import (
	"context"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// ListUnapplied returns this agent's changes that partners have not applied.
func (s *HistoryService) ListUnapplied(_ context.Context, req *adminv1.ListUnappliedRequest) (*adminv1.ListUnappliedResponse, error) {
	pacts, err := s.selectPacts(req.Pact)
	if err != nil {
		return nil, err
	}
	return Read(s.Env, func(tx store.Tx) (*adminv1.ListUnappliedResponse, error) {
		resp := &adminv1.ListUnappliedResponse{Site: string(s.Site)}
		for _, p := range pacts {
			changes, more, err := s.Summaries.Unapplied(tx, p, crdt.RecordID{})
			if err != nil {
				return nil, err
			}
			resp.Changes, resp.More = append(resp.Changes, changes...), resp.More || more
		}
		slices.SortStableFunc(resp.Changes, func(a, b *adminv1.UnappliedChange) int { return a.Since.AsTime().Compare(b.Since.AsTime()) })
		return resp, nil
	})
}

// unapplied returns the unapplied changes of a record, or those that concern its field if key has one.
func (s *HistoryService) unapplied(tx store.Tx, key crdt.Key) ([]*adminv1.UnappliedChange, error) {
	changes, _, err := s.Summaries.Unapplied(tx, s.Pact(key.Pact), key.Record)
	return slices.DeleteFunc(changes, func(c *adminv1.UnappliedChange) bool {
		return key.Field != "" && c.Field != "" && c.Field != string(key.Field)
	}), err
}
