package lifecycle

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file creates a deleted local record again, after its shared record was undeleted.

// Recreate has the shared record p.ID, which is live again, created in a system that has deleted its copy or never had a copy. A
// copy that still exists is read, which ends a hold about the delete.
func Recreate(p *plan.Planner) {
	switch {
	case p.Shadow == nil:
		p.Enqueue(model.RecordItem(p.ID))
	case !p.Shadow.State().IsDetached():
		p.Do(plan.EndBackoff{Item: model.KeyItem(p.Shadow.Key)})
		p.Enqueue(model.KeyItem(p.Shadow.Key))
	case p.Sys.Creates():
		recreateRow(p)
	}
}

// RecreateUnsent has a record created again whose local delete was not sent.
func RecreateUnsent(p *plan.Planner) {
	p.CloseHoldWithCode(p.ID, model.CodeDeletedHere)
	p.Do(plan.RewriteReferrers)
	recreateRow(p)
}

// awaitsOldKey reports whether an undo may be changing the primary key of a row back. The row is then still present, although its
// absence register reports the change.
func awaitsOldKey(p *plan.Planner) bool {
	if !p.Pact.PrimaryKey || p.Shadow.State().IsDetached() {
		return false
	}
	life := p.Life(p.ID)
	return plan.IsRestoration(&life.Op) && plan.IsDeleted(&life)
}

// recreateIfUndeleted handles a record that is gone, and reports whether an undelete has overtaken the agent's own delete of it. The
// record is then created again. Sending its absence as a delete would undo the undelete.
func recreateIfUndeleted(p *plan.Planner) bool {
	in := p.Record(p.ID).Write
	if in == nil || in.Kind != connectors.WriteDelete || in.AwaitsDriver() || p.Shadow == nil || !p.Sys.Creates() {
		return false
	}
	if life := p.Life(p.ID); life.IsZero() || plan.IsDeleted(&life) {
		return false
	}
	recreateRow(p)
	return true
}

// restoreUnsyncedColumns adds to writes the columns of a deleted row that the create does not get from the pact. It leaves out a
// consent, and a column that the table no longer has.
func restoreUnsyncedColumns(p *CreateInput, writes map[string]value.Value) {
	b := p.BindingOf(p.System)
	for name, v := range p.Shared.DeletedRow.All() {
		isShared := func(f crdt.Field) bool {
			return (b.Receives(f) || p.PactField(f).Type == pact.TypeConsent) && slices.Contains(b.Locals(f), name)
		}
		exists := true
		if p.Sys.Columns != nil {
			_, exists = p.Sys.Columns.Types[name]
		}
		if exists && !slices.ContainsFunc(b.Fields(), isShared) {
			writes[name] = v
		}
	}
}
