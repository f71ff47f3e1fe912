package lifecycle

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/crdt"
)

// This file handles the delete of a row that was never shared, because the sync leaves out old rows until they change; see
// model.System.BackfillBefore. Another database may have the same old row. No shared record could carry the delete there, so the
// row gets a hold. That hold also keeps the row from coming back when the other database shares it.

// LeavesOutOldRows reports whether a table has rows that are not shared until they change, and would send their deletes otherwise.
func LeavesOutOldRows(e *plan.Env, rc *plan.Context) bool {
	return rc.Pact.PrimaryKey && !rc.Sys.BackfillBefore.IsZero() && e.Config.SendsDeletes(rc.System)
}

// ReportUnsharedDelete opens the hold of an unlinked row that was deleted, and closes it once the row is back.
func ReportUnsharedDelete(p *plan.Planner) {
	switch {
	case !p.Rec.Deleted:
		p.CloseHoldWithCode(p.LocalID(), model.CodeDeletedHere)
	case LeavesOutOldRows(p.Env, p.Context):
		p.OpenHold(p.LocalHold(p.LocalID(), model.CodeDeletedHere,
			"the row was deleted before it was ever synced, so the deletion is not sent; if another database has the row, delete it there too"))
	}
}

// holdIfDeletedUnshared holds the create of a row that was deleted here before it was shared, and reports whether it is held.
func holdIfDeletedUnshared(p *CreateInput, life crdt.OpID) bool {
	key := p.Shared.DeletedUnshared
	if key == "" {
		return false
	}
	// The hold of the shared record stands for the row from now on, and closes when the other side deletes the row too.
	p.CloseHoldWithCode(p.DeriveRecordID(p.System, key, p.ErasedAs[key]), model.CodeDeletedHere)
	return p.HoldUnlessApproved(model.Hold{
		Record: p.ID, Number: string(key), Code: model.CodeDeletedHere, Version: life,
		Message: "the row was deleted here before it was synced, but the other side still has it; delete it there too, or skip this to copy it back",
	})
}
