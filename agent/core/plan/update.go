package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file decides which fields of a linked record get the pact's values. It starts at [Update], and decides each scalar field in
// two steps. [Pending] says whether the pact's version may be applied now, and [Write] says whether its value needs a write.

// FieldWrites has the planned write of each field of a create or an update.
type FieldWrites = shadow.SortedMap[crdt.Field, FieldWrite]

// Update plans the write of the fields that need the pact's values, and returns it. unsettled has the debounced edits and the
// reverts that [Capture] has found in the same read. The deferred fields are left out.
func Update(p *FieldPlanner, unsettled Unsettled, deferred []crdt.Field) FieldWrites {
	p = newPass(p)
	p.pass.unsettled = unsettled
	return updateFields(p, deferred)
}

// updateFields plans the write of all fields but the deferred fields. A field that depends on a status, such as a resolution, is
// planned last, and waits until the write reaches that status. While the shadow has SplitWrites, the write gets only one field,
// which shows the field that made the system refuse a write.
func updateFields(p *FieldPlanner, deferred []crdt.Field) (write FieldWrites) {
	update := func(f crdt.Field) {
		if w, ok := KindOf(p.Pact, f).update(p, f); ok && (write.Len() == 0 || !p.Shadow.SplitWrites) {
			write.Set(f, w)
		}
	}
	var dependents []crdt.Field
	for _, f := range p.Sys.Binding.Fields() {
		switch {
		case slices.Contains(deferred, f):
		case statusOf(p, f) != "":
			dependents = append(dependents, f)
		default:
			update(f)
		}
	}
	for _, f := range dependents {
		if !awaitsStatus(p, f, &write) {
			update(f)
		}
	}
	if write.Len() == 0 && p.Shadow.SplitWrites {
		p.EditShadow().SplitWrites = false
	}
	return write
}

// update implements [Kind].
func (scalar) update(p *FieldPlanner, f crdt.Field) (w FieldWrite, ok bool) {
	// The local value was discarded, and the field is to be emptied.
	if awaitsClearing(p, f) {
		return planClearing(p, f)
	}
	if keepLostVersion(p, f) {
		return w, false
	}
	if isDerived(p, f) {
		refreshDerived(p, f)
	} else if isCurrent(p, f) || !isWritten(p, f) {
		return w, false
	}
	r := sourceRegister(p, f)
	pending, awaited := inspectPending(p, f, r)
	action := pending.Decide()
	// A refresh gives images the URLs of the record's attachments, so it needs an attachment.
	if action == PlanSkip || action == PlanRefresh && len(p.Rec.Attachments()) == 0 {
		return w, false
	}
	observed, _ := p.Observed(f)
	switch action {
	case PlanAwaitHub:
		p.Do(AwaitHub{awaited.Op.ID()})
		return w, false
	case PlanRevert:
		return planRevert(p, f, observed, r)
	case PlanRefresh:
		return planImageLinks(p, f, observed, r)
	}
	return planVersion(p, f, observed, r)
}

// isWritten reports whether the system gets the pact's version of f. A field that it only sends is written to restore its old value.
func isWritten(p *FieldPlanner, f crdt.Field) bool {
	return p.Sys.Binding.Receives(f) || restoredLocals(p, f) != nil
}

// IsCurrent reports whether [Update] has nothing to do for a record whose fields are all scalars, and not derived.
func IsCurrent(p *FieldPlanner, unsettled Unsettled) bool {
	return len(unsettled.Reverts) == 0 && !slices.ContainsFunc(p.Sys.Binding.Fields(), func(f crdt.Field) bool { return !isCurrent(p, f) })
}

// isCurrent reports whether f has the pact's version, and no other write of f can be due: a revert, the clearing of a discarded
// value, or a refresh of image links. That is true of most fields.
func isCurrent(p *FieldPlanner, f crdt.Field) bool {
	if isOutdated(p, f) || p.pass.unsettled.Reverts[f] != nil || awaitsClearing(p, f) {
		return false
	}
	return len(p.Rec.Attachments()) == 0 || p.PactField(f).Type != pact.TypeRichText
}

// Pending describes a field that may need a write. It leaves out the values, because converting a reference has a side effect:
// the record then waits for the reference's target. See [Write] for the second step.
type Pending struct {
	// Receives is true if the binding writes the field, and the system can do so safely.
	Receives bool
	// Observed is true if the read has returned the field.
	Observed bool
	// Version compares the pact's version with the shadow's version.
	Version Version
	// Debounced is true if a local edit is being debounced.
	Debounced bool
	// Revert is true if the local value is to be set back.
	Revert bool
	// Held is true if a hold blocks the pact's version.
	Held bool
	// AwaitsHub is true if the hub has not yet accepted a local edit that the write would replace.
	AwaitsHub bool
}

// PlanAction is the decision about a [Pending] field.
type PlanAction string

// Plan actions.
const (
	PlanSkip     PlanAction = "skip"      // nothing to write, or not now
	PlanAwaitHub PlanAction = "await hub" // read the record again when the hub has answered
	PlanRevert   PlanAction = "revert"    // write the previous local value back
	PlanRefresh  PlanAction = "refresh"   // the version is current, but its images may lack URLs
	PlanApply    PlanAction = "apply"     // convert the value and decide by [Write]
)

// Decide returns whether the pact's version may be applied now.
func (p Pending) Decide() PlanAction {
	switch {
	case !p.Receives, p.Debounced:
		return PlanSkip
	case p.Version == VersionSame && p.Revert:
		return PlanRevert
	case p.Version == VersionSame && p.Observed:
		return PlanRefresh
	case p.Version != VersionNewer, !p.Observed, p.Held:
		return PlanSkip
	case p.AwaitsHub:
		return PlanAwaitHub
	}
	return PlanApply
}

// inspectPending gathers the facts about a field whose version in the pact is r. If facts.AwaitsHub is true, awaited is the local
// edit that the write waits for.
func inspectPending(p *FieldPlanner, f crdt.Field, r *Register) (facts Pending, awaited *outbox.Entry) {
	b := p.Sys.Binding
	facts = Pending{
		Receives: isWritten(p, f), Observed: model.HasAll(p.Rec.Fields, b.Locals(f)), Version: compareVersion(r, p.Shadow.Field(f).Version),
		Debounced: slices.Contains(p.pass.unsettled.Debounced, f), Revert: p.pass.unsettled.Reverts[f] != nil,
	}
	if facts.Version == VersionNone && facts.Revert && p.Sys.Capabilities.Table { // see revertUnversioned
		facts.Version = VersionSame
	}
	if facts.Version != VersionNewer {
		return facts, nil
	}
	h, held := fieldHold(p, f)
	awaited = undecidedEdit(p, f, r)
	// awaited is a local edit on which the hub has not decided. Overwriting it now could lose it, because it exists only in the
	// system and in the outbox.
	facts.Held, facts.AwaitsHub = held && h.Code != model.CodeDeferred && blocksVersion(p, &h, r.Op.ID()), awaited != nil
	return facts, awaited
}

// Version compares the pact's version of a field with the version in its shadow.
type Version int

// Results of the comparison.
const (
	VersionNone  Version = iota // the pact has no value
	VersionOlder                // the pact's version is older than the shadow's version
	VersionSame                 // the shadow has the pact's version
	VersionNewer                // the pact's version is newer than the shadow's version
)

// compareVersion compares the pact's version in r with the version v of a shadow.
func compareVersion(r *Register, v shadow.Version) Version {
	switch {
	case r.IsZero():
		return VersionNone
	case r.Op.ID() == v.ID:
		return VersionSame
	case r.Op.Stamp < v.Stamp, r.Op.Stamp == v.Stamp && r.Op.Author.Compare(v.ID.Author) < 0:
		// This happens if the hub was restored from a backup, and lacks v.
		return VersionOlder
	}
	return VersionNewer
}

// planVersion converts the value in r, and returns the write that gives the value to f. ok is false if there is no write: the
// field already has the value, is held, or must wait.
func planVersion(p *FieldPlanner, f crdt.Field, observed model.Tuple, r *Register) (w FieldWrite, ok bool) {
	problem := r.Problem
	// The write waits without a hold for an encryption key, or for the paired status that another system is about to send.
	if awaitsKey(problem) || awaitsKey(p.Inputs[f].Problem) || awaitsPair(p, f, r) {
		return w, false
	}
	if old := restoredLocals(p, f); old != nil {
		return planRestoration(p, f, observed, old, r)
	}
	var writes model.Tuple
	equivalent := problem == nil && isEquivalentTo(p, f, observed, r.Value)
	if !equivalent && !isDerived(p, f) && keepsValueFromGuess(observed, r) {
		setUnshared(p, f, observed, p.VersionOf(&r.Register), shadow.UnsharedInitial)
		return w, false
	}
	if equivalent && p.Shadow.Field(f).WroteMillis > 0 && len(meaningsOf(p, f, observed)) > 1 {
		// The local value has several meanings. The agent may have written it for a pair of statuses that has since been removed.
		equivalent = needsNoWrite(p, f, r.Value, observed)
	}
	if problem == nil && !equivalent {
		writes, problem = put(p, f, r.Value, p.Rec.Fields)
	}
	if !equivalent && isPerson(p, f) {
		if w, ok, planned := planPerson(p, f, observed, r, problem); planned {
			return w, ok
		}
	}
	changed := model.ChangedValues(writes, p.Rec.Fields)
	decision := Write{Equivalent: equivalent, Unmappable: problem != nil, Changes: len(changed) > 0}.Decide()
	if p.pass.fromShadow && decision != WriteValue {
		// The record was not read, and only a write would show whether the shadow is current.
		return w, false
	}
	switch decision {
	case WriteHold:
		holdIncoming(p, f, r.Op.ID(), problem)
		return w, false
	case WriteAdopt:
		adoptRegister(p, f, observed, r)
		closeIncomingHold(p, f)
		return w, false
	}
	return admitWrite(p, f, observed, changed, r)
}

// isEquivalentTo reports whether the local values of f already represent the pact value v. That is never true of a derived field,
// or of a set element with an item that refers to an outdated record.
func isEquivalentTo(p *FieldPlanner, f crdt.Field, observed model.Tuple, v value.Value) bool {
	return !isDerived(p, f) && convertsTo(p, f, observed, v) && !(f.IsPart() && len(outdatedItems(p.Sys.Binding, f)) > 0)
}

// Write describes the result of converting the pact's value for a system.
type Write struct {
	// Equivalent is true if the local value already converts to the pact's value.
	Equivalent bool
	// Unmappable is true if the pact's value is invalid, or the binding cannot convert it.
	Unmappable bool
	// Changes is true if the converted value differs from the local value.
	Changes bool
}

// WriteAction is the decision about a [Write].
type WriteAction string

// Write actions.
const (
	WriteValue WriteAction = "write"
	WriteAdopt WriteAction = "adopt" // keep the local value as the form of the pact's version
	WriteHold  WriteAction = "hold"
)

// Decide returns whether the value is written. An equivalent local value is never replaced.
func (w Write) Decide() WriteAction {
	switch {
	case w.Equivalent:
		return WriteAdopt
	case w.Unmappable:
		return WriteHold
	case !w.Changes:
		return WriteAdopt
	}
	return WriteValue
}

// admitWrite returns the write of the version in r, or the next transition toward that version. changed has the local values to
// write. If the brake is engaged or no transition is available, admitWrite holds the field and returns false.
func admitWrite(p *FieldPlanner, f crdt.Field, observed, changed model.Tuple, r *Register) (w FieldWrite, ok bool) {
	// Without a read, the brake is skipped here. UpdateFromShadow applies it once it has planned all fields.
	if !p.pass.fromShadow && applyIncomingBrake(p, f, r.Op.ID()) {
		return w, false
	}
	changed, problem := nextTransition(p, f, r.Op.ID(), changed)
	if problem != nil {
		// The write is retried, because the system may offer a transition later, as when a subtask is closed.
		p.Refuse(incomingHold(p, f, r.Op.ID(), problem), model.RefusalCause{Parent: p.Shadow.ID, Subject: string(f)})
		return w, false
	}
	version := p.VersionOf(&r.Register)
	keepUnshared(p, f, observed, changed)
	return FieldWrite{Before: observed, Writes: withDependents(p, f, changed), Version: version}, true
}

// planImageLinks returns the write that adds URLs to the images of a field that already has the
// version in r. Like a revert, it keeps the version and counts toward maxReverts, which ends the
// attempts if the system rejects or ignores it.
func planImageLinks(p *FieldPlanner, f crdt.Field, observed model.Tuple, r *Register) (w FieldWrite, ok bool) {
	sh := p.Shadow.Fields.Get(f)
	if p.PactField(f).Type != pact.TypeRichText || sh.Reverts >= maxReverts || !sh.Observed.Equal(observed) {
		return w, false
	}
	images, ok := model.ForRecord(p.BindingOf(p.System), p.Rec).(model.ImageBinding)
	if !ok {
		return w, false
	}
	val, _ := r.readable() // null if it is unreadable, which has no images
	writes := images.LinkImages(f, val, p.Rec.Fields)
	if len(writes) == 0 {
		return w, false
	}
	if _, held := fieldHold(p, f); held {
		return w, false
	}
	editField(p, f).Reverts++
	return FieldWrite{Before: observed, Writes: writes, Version: sh.Version}, true
}
