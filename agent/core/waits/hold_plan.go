package waits

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
)

// HasNoHolds reports whether the store is known to have no holds and no resolutions.
func HasNoHolds(tx store.Tx) bool { return holdTable.IsKnownEmpty(tx) && resolutions.IsKnownEmpty(tx) }

// LoadHoldForPlan returns the hold of a field and the operator's decision to skip it. Either may be nil.
func LoadHoldForPlan(t *txn.Txn, system string, record crdt.RecordID, field crdt.Field) (hold *plan.Hold, skip *plan.Skip, err error) {
	h, held, err := LoadHold(t, system, record, field)
	if err != nil {
		return nil, nil, err
	}
	if held {
		hold = h.forPlan()
	}
	r, err := resolutionRow(system, record, field).Load(t.Tx) // it may precede its hold
	if r.Skip {
		skip = &plan.Skip{Code: r.Code, Version: r.Version}
	}
	return hold, skip, err
}

func (h *Hold) forPlan() *plan.Hold {
	return &plan.Hold{
		Field: h.Field, Key: h.Key, Code: h.Code, Message: h.Message, Outgoing: h.Outgoing, Quiet: h.Quiet, Version: h.Version, Value: h.Value,
		Refused: h.IsRefusal(), RetryDue: h.Refusal.Due,
	}
}

// HoldFromPlan returns the hold that a plan opens on a record.
func HoldFromPlan(system string, record crdt.RecordID, h *plan.Hold) Hold {
	return Hold{
		System: system, Record: record, Field: h.Field, Key: h.Key, Code: h.Code, Message: h.Message, Outgoing: h.Outgoing, Quiet: h.Quiet,
		Version: h.Version, Value: h.Value,
	}
}
