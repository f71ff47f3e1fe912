package pipeline

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// This file loads the old local values that a restoration brings back; see [plan.IsRestoration].

// loadRestored loads the old values for the fields of a linked record.
func loadRestored(r *run, p *plan.FieldPlanner) {
	r.fields.Restored = nil
	if r.err != nil || r.Shadow == nil {
		return
	}
	for _, op := range plan.DueRestorations(p) {
		// An overwritten value that was never shared has no version, so it is kept under the ID of its restoration.
		old := get(journal.LocalValues(r.t.Tx, r.System, op.Key, op.ID()))(r)
		if old == "" && op.Base.Pred != r.Shadow.Field(op.Key.Field).Version.ID {
			old = get(journal.LocalValues(r.t.Tx, r.System, op.Key, op.Base.Pred))(r)
		}
		plan.SetInMap(&r.fields.Restored, op.Key.Field, shadow.Values(old))
	}
}

// loadDeletedRow returns all columns that a row had when the agent deleted it, if the lifecycle life restores that row.
func loadDeletedRow(r *run, life *crdt.Register) shadow.Tuple {
	if !r.Sys.Capabilities.Table || !plan.IsRestoration(&life.Op) {
		return nil
	}
	return shadow.Values(get(journal.LocalValues(r.t.Tx, r.System, life.Op.Key, life.Op.Base.Pred))(r)).Tuple()
}
