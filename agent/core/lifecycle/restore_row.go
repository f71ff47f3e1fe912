package lifecycle

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file handles the rows of a database that has gone back in time, after a failover to a lagging replica or a restore from a
// backup. Such a database has missed some inserts, updates and deletes that were already synced. Users may also have written to
// it since. The two must be told apart: a missed change is held and can be written again, while a later write is an ordinary
// edit. It starts at detectRestoredRow.
//
// The database's mark shows which changes it has missed; see plan.Rollback. When the agent notices that a table has gone back, it
// compares all rows with their shadows, and then decides on all missed changes together.
//
// A change that the database has missed is held with the code of model.BrakeRestored. Approving that hold shares the database's
// state, and skipping it writes the missed change again. A row's existence is its last insert or delete that was synced. A field is
// superseded if the pact has a newer version than the version that the database has missed. [plan.Cause] lists the reasons why a
// field may have its value.

// The messages of the holds of missed changes.
const (
	missedInsert   = "the database went back in time, and lacks this row"
	missedUpdate   = "the database went back in time, and has an earlier value of this field"
	missedDelete   = "the database went back in time, and has this deleted row again"
	missingUnknown = "the database went back in time, and does not show whether it has lost this row or the row was deleted since"
	missedUnknown  = "the database went back in time, and does not show whether this value is an earlier one or was written since"
)

// detectRestoredRow is [DetectRestore] for a row. It holds the changes that the database has missed, and lets every later write
// pass as an edit. While the table is being compared, the holds are quiet. Afterward, waits.AdvanceRestoreCheck decides on all of
// the holds.
func detectRestoredRow(p *RestoreInput) RestoreResult {
	holds := &p.Record(p.ID).Holds
	isRestored := func(code string) bool { return code == model.BrakeRestored.Code() }
	suspect := isComparing(p.Planner) || plan.IsOlderThanShadow(p.Context)
	// The usual case: nothing suggests a restore, and no hold or approval remains from an earlier restore.
	if !suspect && !slices.ContainsFunc(holds.Open, func(h *model.Hold) bool { return isRestored(h.Code) }) &&
		!slices.ContainsFunc(holds.Approvals, func(d model.Decision) bool { return isRestored(d.Code) }) {
		return RestoreNone
	}
	row := restoredRow{RestoreInput: p, suspect: suspect, marked: suspect || plan.IsRowHeldAsMissed(p.Fields) || isRestoreApproved(p.Planner)}
	if isComparing(p.Planner) {
		row.rollback = plan.Rollback{RestoreCheck: p.State.Restore}
	}
	life := p.Life(p.ID)
	row.deleted, row.lifeMillis = !life.IsZero() && plan.IsDeleted(&life), life.Op.Stamp.Millis()
	switch {
	case p.Rec.Deleted:
		return row.checkMissing()
	case row.deleted && (p.Shadow.State().IsDetached() || isBackAfterOwnDelete(p.Planner)):
		return row.checkUndeleted()
	}
	return row.checkPresent()
}

// isComparing reports whether the rows of a table that has gone back in time are being compared with their shadows.
func isComparing(p *plan.Planner) bool {
	return p.State.GetRestore() != nil && !p.State.Restore.Compared
}

// isBackAfterOwnDelete reports whether a row is back before a read has confirmed the agent's delete.
func isBackAfterOwnDelete(p *plan.Planner) bool {
	in := p.OpenWrite()
	return in != nil && in.Kind == connectors.WriteDelete && in.State == plan.IntentDone && in.Revision != p.Rec.Revision
}

// restoredRow is a row of a table that may have gone back in time.
type restoredRow struct {
	*RestoreInput
	// rollback says how far the table has gone back. It is zero if that is unknown.
	rollback plan.Rollback
	// suspect is true if any value of the row may be old. Otherwise only the fields that are held already may be old.
	suspect bool
	// marked is true if the database may have missed the row's insert or delete.
	marked bool
	// deleted is true if the shared record is deleted.
	deleted bool
	// lifeMillis is when the shared record was created or deleted.
	lifeMillis int64
}

// mayBeLoading reports whether a dump may still be loading into the database: the table is being compared, but the mark does not
// show how far it has gone back.
func (r *restoredRow) mayBeLoading() bool { return isComparing(r.Planner) && !r.rollback.IsKnown() }

// keptExistence reports whether the database is known to have seen the row's last insert or delete that was synced.
func (r *restoredRow) keptExistence() bool {
	if plan.IsRowHeldAsMissed(r.Fields) || isRestoreApproved(r.Planner) {
		return false
	}
	return !r.marked || r.rollback.HasKeptExistence(r.Shadow)
}

// checkMissing handles a linked row that the database lacks. Either the database has missed the row's insert, or a user has
// deleted the row since.
func (r *restoredRow) checkMissing() RestoreResult {
	p := r.RestoreInput
	for _, f := range p.Sys.Binding.Fields() {
		if h, _ := p.Hold(p.ID, f); plan.IsHeldAsMissed(p.Fields, f) {
			// The row that is gone had come with a replaced table, so its delete says nothing about the row that was synced.
			r.marked = r.marked || h.Message == replacedChanged
			p.CloseHold(p.ID, f)
		}
	}
	// The row's absence is no loss: its delete is known already, or the database had seen its insert, so that a user has deleted it
	// since.
	if r.deleted || p.Shadow.State().IsDetached() || r.keptExistence() {
		r.closeRowHold()
		return RestoreNone
	}
	if isReplaced(p.Planner) && p.Sys.RestoresDeletes && p.Sys.Creates() { // the row comes back without a question
		return RestoreNone
	}
	editedElsewhere := slices.ContainsFunc(p.Sys.Binding.Fields(), func(f crdt.Field) bool {
		return p.Sys.Binding.Receives(f) && p.Shadow.Field(f).Observed != "" && plan.IsSuperseded(p.Fields, f)
	})
	// The row is created again if that is the decision on its hold. If another side has edited the row, it needs no decision,
	// because sharing the row's absence would undo that edit.
	if r.isRejected("") || editedElsewhere && p.Sys.Creates() && !r.mayBeLoading() {
		recreateRow(p.Planner)
		return RestorePending
	}
	// The agent read the row's insert only long after it was made, so the mark does not show whether the database has the insert.
	if r.rollback.WasReadLate(plan.Existence(p.Shadow)) {
		return r.holdRow(missingUnknown, true)
	}
	// An operator is asked if the agent may not create rows here, or if the cause is not a failover that has lost only a few minutes.
	return r.holdRow(missedInsert, !p.Sys.Creates() || r.rollback.NeedsQuestion(r.lifeMillis))
}

// checkUndeleted handles a row that exists although its shared record is deleted. Either the database has missed the delete, or a
// user has inserted or changed the row since.
func (r *restoredRow) checkUndeleted() RestoreResult {
	p, fields := r.RestoreInput, r.Sys.Binding.Fields()
	writtenSince := slices.ContainsFunc(fields, func(f crdt.Field) bool {
		cause := plan.ExplainField(p.Fields, r.rollback, f).Cause
		missedNothing := cause == plan.CauseNone && r.rollback.IsKnown() && !plan.IsRowHeldAsMissed(p.Fields)
		return cause == plan.CauseRewritten || missedNothing && plan.HasNewValue(p.Fields, f)
	})
	// A user has written the row since, or the database had seen the delete, so that a user has inserted the row again. Both are
	// ordinary changes.
	if writtenSince || p.Shadow.State().IsDetached() && r.keptExistence() {
		r.closeRowHold()
		return RestoreNone
	}
	hasNewValues := slices.ContainsFunc(fields, func(f crdt.Field) bool { return plan.HasNewValue(p.Fields, f) })
	// The deleted record lacks these values, so an undo could bring the row back only if it is a record of its own.
	if hasNewValues && isReplaced(p.Planner) {
		r.closeRowHold()
		releaseRow(p.Planner, "the table was truncated or replaced, and another row has the primary key of the deleted row")
		return RestorePending
	}
	if r.isRejected("") {
		plan.KeepNewValues(p.Fields)
		if discardRestoredState(p) {
			return RestorePending
		}
		return RestoreNone
	}
	if !plan.IsRowHeldAsMissed(p.Fields) {
		for _, f := range fields {
			// The present value is stored, so that any other value is recognized as a later write.
			plan.NoteRestoredValue(p.Fields, f)
		}
	}
	return r.holdRow(missedDelete, r.rollback.NeedsQuestion(r.lifeMillis))
}

// checkPresent handles a row that exists, as its shadow says, and checks each of its fields. If the database has missed the row's
// insert and the row has values that were never seen, it is a different row with the same primary key, and loses the link.
func (r *restoredRow) checkPresent() RestoreResult {
	p, fields := r.RestoreInput, r.Sys.Binding.Fields()
	insertMissed := r.rollback.IsKnown() && r.rollback.HasMissed(plan.Existence(p.Shadow).Mark)
	// This may be an earlier row with the same key, whose values the agent has forgotten. It is treated as if the mark were
	// unknown.
	if insertMissed && p.KeyUsedBefore && !plan.IsRowHeldAsMissed(p.Fields) {
		insertMissed, r.rollback = false, plan.Rollback{}
	}
	insertMissed = insertMissed || plan.IsRowHeldAsMissed(p.Fields) && !r.mayBeLoading()
	if insertMissed && !r.deleted && slices.ContainsFunc(fields, func(f crdt.Field) bool { return plan.HasNewValue(p.Fields, f) }) {
		// The new row is then held like any row whose primary key is taken. The lost row is created again once its key is free.
		releaseRow(p.Planner, "the database has lost the row, and another row has its primary key")
		return RestorePending
	}
	// The row is there although its insert was missed, so it was inserted again. The shadow gets the mark of that new insert.
	if r.closeRowHold(); insertMissed {
		plan.NoteExistence(p.Fields)
	}
	// An update that the database may have lost is dropped. forgetWrites does that, and returns true if the update is still in
	// flight.
	if r.suspect && lacksOpenWrite(p.Planner) && forgetWrites(p.Planner) {
		return RestorePending
	}
	for _, f := range fields {
		r.checkField(f)
	}
	if r.suspect {
		excuseRestoreTime(p.Planner)
	}
	return RestoreNone
}

// checkField handles a field for which the database may have missed a change. A value that a user has written since counts as an
// edit. An old value is held until there is a decision. It is overwritten with the pact's value if that is the decision, or if
// the pact has a newer change anyway.
func (r *restoredRow) checkField(f crdt.Field) {
	p := r.RestoreInput
	held, approved := plan.IsHeldAsMissed(p.Fields, f), p.Record(p.ID).Holds.Approval(f).Approves(&model.Hold{Code: model.BrakeRestored.Code()})
	// The field's old value is obsolete if sharing it would undo a newer change.
	obsolete := r.deleted || p.Sys.Binding.Receives(f) && plan.IsSuperseded(p.Fields, f)
	if approved {
		// An approval is used only once. The approved value then passes as an edit, unless it is an old value that has become obsolete.
		if p.DropApproval(p.ID, f); obsolete && !plan.HasNewValue(p.Fields, f) {
			plan.WriteMissedAgain(p.Fields, f, false)
		}
		return
	}
	// A field without a hold needs no check if the row is not suspect, or if the field has the value that the agent has just written.
	if !held && (!r.suspect || showsOpenWrite(p.Planner, f)) {
		return
	}
	// An ALTER that rewrites a table looks like a reload. The migration decides on the values that it has changed.
	if !held && isReplaced(p.Planner) && model.IsRetyped(p.State.GetSchema(), p.Sys.Binding, p.Rec, f) {
		return
	}
	switch found := plan.ExplainField(p.Fields, r.rollback, f); {
	case found.Cause == plan.CauseNone:
	case found.Cause == plan.CauseRewritten:
		plan.RebaseLaterWrite(p.Fields, f, found.Before)
	case found.Cause == plan.CauseUnknownSum:
		plan.HoldAmbiguousCounter(p.Fields, f, crdt.OpID{})
		return
	// The pact's value is written if an operator has decided so, or if the value is certainly old and is obsolete anyway. The last
	// argument says whether the value has synced before. Any other value is kept as a conflict, because no other system has it.
	case r.isRejected(f), obsolete && found.Cause == plan.CauseMissed && (!held || r.isCertain(f)):
		plan.WriteMissedAgain(p.Fields, f, found.Cause == plan.CauseMissed && (!held || r.isEarlier(f)))
	default:
		if !held {
			r.holdField(f, found)
		}
		return
	}
	if held {
		p.CloseHold(p.ID, f)
	}
}

// holdField holds a field that has, or may have, the value from before a missed change.
func (r *restoredRow) holdField(f crdt.Field, found plan.Finding) {
	message := missedUpdate
	if found.Cause == plan.CauseUnknown {
		message = missedUnknown
	}
	plan.NoteRestoredValue(r.Fields, f)
	// An operator is asked if the cause is unknown, if the binding may not write the field, or if the cause is not a failover that
	// has lost only a few minutes.
	r.hold(f, message, found.Cause == plan.CauseUnknown || !r.Sys.Binding.Receives(f) || r.rollback.NeedsQuestion(found.SyncedMillis))
}

// isCertain reports whether a held field is known to have an old or a reloaded value, as opposed to a value that may have been written since.
func (r *restoredRow) isCertain(f crdt.Field) bool {
	h, _ := r.Hold(r.ID, f)
	return h.Message == missedUpdate || h.Message == replacedChanged
}

// isEarlier reports whether a held field is known to have a value that has synced before.
func (r *restoredRow) isEarlier(f crdt.Field) bool {
	h, _ := r.Hold(r.ID, f)
	return h.Message == missedUpdate
}

// holdRow holds a missed insert or delete, unless an operator has approved the row's present state. ask is passed on to hold.
func (r *restoredRow) holdRow(message string, ask bool) RestoreResult {
	if isRestoreApproved(r.Planner) {
		r.DropApproval(r.ID, "")
		return RestoreAccepted
	}
	if !plan.IsRowHeldAsMissed(r.Fields) {
		r.hold("", message, ask)
	}
	return RestorePending
}

// hold opens the hold of a missed change of the field f, or of the whole row if f is "". If ask is true, none of the table's
// missed changes is written again before an operator has decided.
func (r *restoredRow) hold(f crdt.Field, message string, ask bool) {
	h := r.OutgoingHold(model.BrakeRestored.Code(), describeMissed(r.Planner, message))
	h.Field, h.Quiet = f, isComparing(r.Planner)
	r.OpenHold(h)
	// Outside a comparison, the row is read again, because a lagging replica may have answered the read.
	if !h.Quiet {
		r.WaitUntil(r.Now+max(r.Sys.Capabilities.MaxStaleness, model.MinRetryDelay).Milliseconds(), "the read that showed an older state may have been stale")
	} else if ask && !r.State.Restore.Ask {
		r.Do(plan.AskAboutRestore)
	}
}

// isRejected reports whether the hold of the field f, or of the row if f is "", was skipped. That is the decision to reject the
// database's state, and to write the missed change again.
func (r *restoredRow) isRejected(f crdt.Field) bool {
	h, _ := r.Hold(r.ID, f)
	return h.Code == model.BrakeRestored.Code() && r.IsSkipped(&h)
}

// closeRowHold closes the hold of a missed insert or delete, and drops its approval.
func (r *restoredRow) closeRowHold() {
	if r.CloseHoldWithCode(r.ID, model.BrakeRestored.Code()); isRestoreApproved(r.Planner) {
		r.DropApproval(r.ID, "")
	}
}

// showsOpenWrite reports whether a field has the value that the open write has set.
func showsOpenWrite(p *plan.Planner, f crdt.Field) bool {
	in := p.OpenWrite()
	return in != nil && in.Fields.Has(f) && len(model.ChangedValues(in.Fields.Get(f).Writes, p.Rec.Fields)) == 0
}

// lacksOpenWrite reports whether the database may have lost the agent's open update. Confirming such an update would take an old
// value for an edit.
func lacksOpenWrite(p *plan.Planner) bool {
	in := p.OpenWrite()
	return in != nil && in.Kind == connectors.WriteUpdate && slices.ContainsFunc(p.Sys.Binding.Fields(), func(f crdt.Field) bool {
		if !in.Fields.Has(f) || showsOpenWrite(p, f) {
			return false
		}
		// A different value alone proves nothing, because the table may have stored the written value in another form.
		if in.State == plan.IntentDone {
			return in.Receipt.Revision != p.Rec.Revision
		}
		// A counter does not count here, because its delta is repeated instead.
		return !model.IsCounter(p.Pact, f) && !p.Shadow.Field(f).Observed.Matches(p.Rec.Fields, p.Locals(f))
	})
}

// releaseRow ends the link of a row that the database has lost. released is false if that must wait for a write in flight. If
// reason is not "", it is added to the journal, and the row with that key is read again.
func releaseRow(p *plan.Planner, reason string) (released bool) {
	if forgetWrites(p) {
		return false
	}
	// An earlier read that did not find the row has marked it as unshared, which would keep it from being created again.
	p.SetUnshared(p.Key(""), false)
	// This forgets that the system has listed the row as deleted.
	p.Do(plan.DropTombstone{Key: p.Shadow.Key})
	p.Do(plan.Unlink{Record: p.ID, Reason: reason})
	return true
}

// recreateRow has a row created again that a restore or an accident has removed.
func recreateRow(p *plan.Planner) {
	if releaseRow(p, "") {
		p.Enqueue(model.RecordItem(p.ID))
	}
}

// NoteRowInserted stores the database's mark in the shadow of a row that is read for the first time since its insert. After a
// failover, that mark shows whether the database has missed the insert.
func NoteRowInserted(p *plan.FieldPlanner) {
	if p.Sys.Capabilities.Table && (p.Shadow.Existence == "" || p.Shadow.State().IsDetached()) {
		plan.NoteExistence(p)
	}
}

// noteDeleted marks the local record as deleted in its shadow.
func noteDeleted(p *plan.FieldPlanner) {
	if p.Transition(shadow.OnLocalDelete); p.Sys.Capabilities.Table {
		plan.NoteExistence(p)
	}
}
