package waits

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/crdt"
)

// EditHoldMessage replaces the message of a field's hold with the result of edit. It does nothing if that hold is not open.
func EditHoldMessage(t *txn.Txn, system string, record crdt.RecordID, f crdt.Field, edit func(string) string) error {
	return changeHolds(t, system, record, f, func(s model.Holds) model.Holds {
		s.Open = slices.Clone(s.Open)
		for i, old := range s.Open {
			if old.Field == f {
				h := *old
				h.Message = edit(h.Message)
				s.Open[i] = &h
			}
		}
		return s
	})
}
