package lifecycle

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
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

// restoreUnsyncedColumns adds to writes the columns of a deleted row that no field maps. A column that the database no longer has
// makes it refuse the create, which then waits in the inbox.
func restoreUnsyncedColumns(p *CreateInput, writes map[string]value.Value) {
	for name, v := range p.Shared.DeletedRow.All() {
		isMapped := func(f crdt.Field) bool {
			return p.BindingOf(p.System).Receives(f) && slices.Contains(p.BindingOf(p.System).Locals(f), name)
		}
		if !slices.ContainsFunc(p.BindingOf(p.System).Fields(), isMapped) {
			writes[name] = v
		}
	}
}
