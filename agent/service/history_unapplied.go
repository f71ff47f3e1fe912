package service

import (
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// unapplied returns the unapplied changes of a record, or those that concern its field if key has one.
func (s *HistoryService) unapplied(tx store.Tx, key crdt.Key) ([]*adminv1.UnappliedChange, error) {
	changes, _, err := s.Summaries.Unapplied(tx, s.Pact(key.Pact), key.Record)
	return slices.DeleteFunc(changes, func(c *adminv1.UnappliedChange) bool {
		return key.Field != "" && c.Field != "" && c.Field != string(key.Field)
	}), err
}
