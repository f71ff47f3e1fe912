package plan

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// This file handles reverts. A revert writes the local values in a field's shadow over the values in the system. It undoes an
// automation's change, or restores a user's value that cannot be sent, and that the agent's write has replaced. Capture starts a
// revert with startRevert, and Update plans its write with planRevert.
//
// During a revert, the shadow keeps the values to write back, and its Reverting has a hash of the values that are to be replaced.

// maxReverts limits how often a field is written back between two other writes.
const maxReverts = 3

// startRevert makes Update write the shadow's values of f over observed.
func startRevert(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	editField(p, f).Reverting = observed.Digest()
	SetInMap(&p.pass.unsettled.Reverts, f, p.Shadow.Field(f).Observed.Tuple())
}

// restoreOverwritten makes [Capture] start a revert of f. observed has the values of the agent's own write, and the parameter
// users has the user's values that this write has replaced. The revert writes the user's values back.
func restoreOverwritten(p *FieldPlanner, f crdt.Field, observed, users model.Tuple) {
	sh := p.Shadow.Fields.Get(f)
	if sh.Observed.Equal(observed) && !model.EqualTuple(observed, users) {
		sh.Observed, sh.Reverting = shadow.ValuesOf(users), observed.Digest()
		setShadow(p, f, sh)
	}
}

// continueRevert reports whether a revert of f has begun, and no user has changed the field since. If so, the revert goes on.
func continueRevert(p *FieldPlanner, f crdt.Field, observed model.Tuple) bool {
	sh := p.Shadow.Fields.Get(f)
	if sh.Reverting == "" || sh.Reverting != observed.Digest() || changedByUser(p, p.Locals(f)) {
		return false
	}
	startRevert(p, f, observed)
	return true
}

// planRevert returns the write that sets f back to its values in p.pass.unsettled.Reverts. ok is false if the field is held
// instead. r is the register whose value the field had before.
func planRevert(p *FieldPlanner, f crdt.Field, observed model.Tuple, r *Register) (w FieldWrite, ok bool) {
	sh := p.Shadow.Fields.Get(f)
	if _, held := fieldHold(p, f); held {
		return w, false
	}
	if isUnevenUnsubscribe(p, f) {
		// Several rows stand behind the record, as for a person who is both a lead and a contact, and some lack its unsubscribe.
		// The write changes only these rows. It has no limit, because each new row needs such a write.
		return FieldWrite{Before: observed, Writes: p.pass.unsettled.Reverts[f], Version: sh.Version}, true
	}
	hold := model.Hold{Field: f, Version: r.Op.ID()}
	// The limit applies to a consent, such as a newsletter subscription (isRanked), and in a system that does not share the
	// changes of automations. Other reverts end by themselves; see inspectAutomated.
	if sh.Reverts >= maxReverts && (!sharesAutomations(p) || isRanked(p, f)) {
		sh.Reverts = maxReverts - 1 // a retry writes once more
		setShadow(p, f, sh)
		hold.Code, hold.Message = model.CodeOverridden, "a rule of the system changes this field again each time Entente writes it back"
		openFieldHold(p, hold)
		return w, false
	}
	// Put supplies the fields that go along with a status. The field itself gets its previous local value, because several local
	// values can map to one value of the pact.
	writes := model.Tuple{}
	if val, ok := r.readable(); ok {
		extras, _ := p.Sys.Binding.Put(f, val, p.Rec.Fields)
		writes.SetAll(extras)
	}
	writes.SetAll(p.pass.unsettled.Reverts[f])
	writes, problem := nextTransition(p, f, r.Op.ID(), model.ChangedValues(writes, p.Rec.Fields))
	if problem != nil {
		hold.Code, hold.Message = problem.Code, problem.Message
		openFieldHold(p, hold)
		return w, false
	}
	// The automation's value is kept for an operator. That is needless if it means the same as the pact's value, or is only a
	// status that the revert passes on its way through a workflow.
	if !atIntermediateStatus(p, f, observed) && !mapsTo(p, f, observed, r) {
		p.Note(f, journal.Echo, r.Op.ID(), "echo.reverted")
		keepOverwritten(p, f, observed, automationReason(p))
	}
	return FieldWrite{Before: observed, Writes: writes, Version: sh.Version}, true
}

// isRevert reports whether w wrote back the version that the field already had.
func isRevert(p *FieldPlanner, f crdt.Field, w FieldWrite) bool {
	return !w.Version.ID.IsZero() && w.Version.ID == p.Shadow.Field(f).Version.ID
}

// countWrite counts a completed write of f toward maxReverts.
func countWrite(p *FieldPlanner, f crdt.Field, w FieldWrite) {
	if !isRevert(p, f, w) {
		ResetReverts(p.Planner)
		return
	}
	sh := editField(p, f)
	sh.Reverts, sh.Transition = sh.Reverts+1, nil
}

// ResetReverts restarts the count toward maxReverts for all fields. It follows the write of a new version or an entry, because
// such a write may trigger the system's rules anew.
func ResetReverts(p *Planner) {
	for f, sh := range p.Shadow.Fields.All() {
		if sh.Reverts != 0 {
			p.EditShadow().Fields.Edit(f).Reverts = 0
		}
	}
}

// closeRevertHold closes the hold of a failed revert once a user has set the field back.
func closeRevertHold(p *FieldPlanner, h *model.Hold) {
	sh := p.Shadow.Fields.Get(h.Field)
	// The hold of a revert is incoming, and names the version that the shadow already has. It stays while the revert is still due.
	if h.Outgoing || h.Version.IsZero() || h.Version != sh.Version.ID || p.pass.unsettled.Reverts[h.Field] != nil {
		return
	}
	editField(p, h.Field).Transition = nil
	closeFieldHold(p, h.Field)
}

// holdReplaced holds a field for which the system has stored another value than the agent wrote. Writing the field again would
// have the same result.
func holdReplaced(p *FieldPlanner, f crdt.Field, w FieldWrite, observed model.Tuple) {
	holdOverridden(p, f, w, observed, "the system accepted the write but stored another value")
}

// holdOverridden holds the version that w wrote, and records that f has the values observed instead.
func holdOverridden(p *FieldPlanner, f crdt.Field, w FieldWrite, observed model.Tuple, message string) {
	setSynced(p, f, observed, versionBefore(p, f, w))
	openFieldHold(p, model.Hold{Field: f, Code: model.CodeOverridden, Version: w.Version.ID, Message: message})
}

// versionBefore returns the version that f has if the write w had no effect.
func versionBefore(p *FieldPlanner, f crdt.Field, w FieldWrite) shadow.Version {
	// After a failed revert, the local values no longer represent the shadow's version.
	if isRevert(p, f, w) {
		return shadow.Version{}
	}
	return p.Shadow.Field(f).Version
}
