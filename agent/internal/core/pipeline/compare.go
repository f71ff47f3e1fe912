package pipeline

import (
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/internal/core/fields"
	"github.com/entente-sync/entente/agent/internal/core/intents"
	"github.com/entente-sync/entente/agent/internal/core/plan"
	"github.com/entente-sync/entente/agent/internal/core/record"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
)

// Compare returns the result of [plan.Compare] for a read of the record whose shadow is sh. The caller must pass a dry
// run, because converting a reference may queue work.
func Compare(t *txn.Txn, system string, sh *shadow.Record, rec *connectors.Record, read record.ReadInfo) ([]plan.Difference, error) {
	rc := newContext(t, system, rec, read)
	rc.Shadow = sh
	if err := fields.ExpandSets(t, rc, sh.ID); err != nil {
		return nil, err
	}
	open, err := intents.Load(t, system, sh.ID)
	if err != nil {
		return nil, err
	}
	if rc.Unconfirmed, err = intents.UnconfirmedWrites(t, system, sh.ID); err != nil {
		return nil, err
	}
	if _, err := fields.Attribute(t, rc, open); err != nil { // an unknown author changes a reason, but hides no difference
		return nil, err
	}
	return fields.Compare(t, rc, open)
}
