package plan

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file handles the first read after the agent has created or updated a record. A field may not have the written value then:
// the system may have normalized or ignored the value, a user may have edited the field since, or a write that timed out may not
// have happened. [Confirm] is the entry point. For each written field, inspectReadBack gathers the facts, and [ReadBack.Decide]
// tells these cases apart.
//
// The parameter w is the part of the intent that concerns the field f.

// Confirm updates the shadow from the first read after a create or an update, whose intent is in. replaced lists the fields for
// which a rule of the system has stored another value than the agent wrote.
func Confirm(p *FieldPlanner, in *Intent) (replaced []crdt.Field) {
	p = newPass(p)
	created := in.Kind == connectors.WriteCreate
	for f := range in.Fields.All() {
		KindOf(p.Pact, f).confirm(p, f, in)
	}
	if created {
		confirmUnsetFields(p, in)
		keepDefaultPeople(p)
	}
	return p.pass.replaced
}

func (scalar) confirm(p *FieldPlanner, f crdt.Field, in *Intent) {
	w, locals := in.Fields.Get(f), p.Locals(f)
	observed, ok := model.TupleOf(p.Rec.Fields, locals)
	if !ok {
		return
	}
	want := writtenValues(w, observed)
	trace := TraceWrite(p, p.Rec.History, in.Mark, locals, w.Before)
	facts := inspectReadBack(p, f, in, &trace, observed, want)
	lacksEvidence := !facts.History && !facts.SameRevision
	if facts.Create && lacksEvidence && !isRanked(p, f) && isPromptReadBack(p, in) && replacedOnWrite(p, f, w, observed) {
		// A create has stored another choice than was written, such as another status, and neither a history nor a revision shows
		// why. The read came within seconds. No user edits the records of a backfill so quickly, so such a record counts as
		// unchanged since its create. A consent (isRanked) is excepted.
		facts.SameRevision = backfilledUntil(p) > 0
	}
	action := facts.Decide()
	at := p.systemNow()
	if facts.SameRevision { // ClockAhead is an estimate, so at may be earlier than the write itself
		at = max(at, model.Millis(p.Rec.Updated))
	}
	// A user may have edited the field between the agent's read and its write. The agent sends that overwritten edit, or writes
	// it back if sending would not restore it.
	restores := action == ConfirmStored && overwroteFinerStatus(p, f, w, &trace)
	if (action == ConfirmStored || action == ConfirmEdited) && trace.Wrote && !facts.EditedSinceCreate() {
		if at = model.Millis(trace.At); !restores {
			captureOverwritten(p, f, trace)
		}
	}
	switch action {
	case ConfirmStored:
		recordReadBack(p, f, w, observed, at)
		if restores {
			restoreOverwritten(p, f, observed, trace.Overwritten)
		}
	case ConfirmEcho:
		p.Note(f, journal.Echo, w.Version.ID, "echo.repeated")
		recordReadBack(p, f, w, observed, at)
	case ConfirmEdited:
		recordReadBack(p, f, w, storedBeforeEdit(p, f, want), at) // Capture finds the edit
	case ConfirmUnexplained:
		confirmUnexplained(p, f, w, observed, want)
	case ConfirmAmbiguousEdit:
		captureAmbiguousEdit(p, f, w, observed)
	case ConfirmHoldStuck:
		holdStuckTransition(p, f, w, observed)
	case ConfirmHoldPerson:
		holdDroppedPerson(p, in, f, observed)
	case ConfirmHoldReplaced:
		holdReplaced(p, f, w, observed)
	case ConfirmHoldKept:
		holdOverridden(p, f, w, observed, "the system accepted the write but kept the old value; check that Entente's account may edit the field")
	case ConfirmIgnored:
		why := shadow.UnsharedAutomation // a rule or a default has replaced the value
		if isStatus(p, f) {
			why = ""
		}
		setFirstValue(p, f, observed, why) // Update writes the pact's value
	case ConfirmNotWritten: // Update writes the value again
	}
}

// Match is how closely a read-back matches the written value.
type Match int

// Degrees of a match, from worst to best.
const (
	MatchNone       Match = iota
	MatchConverted        // the same rich text in another encoding, or a truncated text
	MatchNormalized       // equal except for the normalization that the system declares
	MatchExact
)

// ReadBack describes a scalar or set element in the first read after its write.
type ReadBack struct {
	// Create is true if the write created the record.
	Create bool
	// Done is true if the write is known to have happened. Otherwise the write is in doubt.
	Done bool
	// SameRevision is true if the record has the revision that the write returned, so that nobody has changed the record since.
	SameRevision bool
	// Match is how closely the field matches the written value.
	Match Match
	// Unchanged is true if the field has the same value as before the write.
	Unchanged bool

	// History is true if the field's history reaches back to the read before the write.
	History bool
	// Wrote is true if that history includes the write.
	Wrote bool
	// EditedBefore is true if that history has a user's edit before the write, or has a user's edit and lacks the write.
	EditedBefore bool
	// EditedAfter is true if that history has a user's edit after the write.
	EditedAfter bool

	// Revisited is true if a status is back at an earlier step of the workflow transitions that the agent is making.
	Revisited bool
	// PersonDropped is true if a person was written, but the field is empty or unchanged.
	PersonDropped bool
	// Kept is true if an update to a new version has left the old text or date, and the old value is not merely another form of
	// the written value.
	Kept bool
	// Replaced is true if a create has stored another value, and not merely another form of the written value.
	Replaced bool
	// Resubscribed is true if an unsubscribe was written, but the field has another consent value.
	Resubscribed bool
	// Repeated is true if the last write of the same value had the same read-back.
	Repeated bool
}

// ConfirmAction is the decision about a [ReadBack].
type ConfirmAction string

// Confirm actions.
const (
	ConfirmStored        ConfirmAction = "stored"         // the read-back represents the written version
	ConfirmEcho          ConfirmAction = "echo"           // like ConfirmStored, because the read-back repeats
	ConfirmEdited        ConfirmAction = "edited"         // the value was stored, and a user then edited it
	ConfirmUnexplained   ConfirmAction = "unexplained"    // the value was stored; the difference counts as an edit
	ConfirmAmbiguousEdit ConfirmAction = "ambiguous edit" // a user edited either the old or the written version
	ConfirmNotWritten    ConfirmAction = "not written"    // any difference is an edit of the old version
	ConfirmIgnored       ConfirmAction = "ignored"        // the create ignored the value; an update sets it
	ConfirmHoldStuck     ConfirmAction = "hold stuck"     // the system reverted a transition
	ConfirmHoldReplaced  ConfirmAction = "hold replaced"  // the system may have ignored an unsubscribe
	ConfirmHoldKept      ConfirmAction = "hold kept"      // the system ignored an update
	ConfirmHoldPerson    ConfirmAction = "hold person"    // the system has no such account
)

// Decide returns the outcome of the write. The history is the best evidence, then the revision,
// then the value.
func (r ReadBack) Decide() ConfirmAction {
	edited := r.EditedBefore || r.EditedAfter
	switch {
	case r.Done && !edited && r.Revisited:
		return ConfirmHoldStuck
	case r.Done && !edited && r.PersonDropped:
		return ConfirmHoldPerson
	case r.Done && !edited && r.Kept && !r.Wrote && (r.History || r.SameRevision):
		// The history or the revision must prove that the write changed nothing. Otherwise a user may have set the old value
		// again.
		return ConfirmHoldKept
	case r.History:
		return r.decideByHistory()
	case r.looksUnwritten():
		return ConfirmNotWritten
	case r.SameRevision && r.Replaced, r.Create && r.Resubscribed:
		return ConfirmIgnored
	case r.SameRevision, r.Match != MatchNone:
		return ConfirmStored
	case !r.Done:
		return ConfirmAmbiguousEdit
	case r.Resubscribed:
		return ConfirmHoldReplaced // nothing shows that a person opted in
	case r.Repeated:
		return ConfirmEcho
	}
	return ConfirmUnexplained
}

// decideByHistory is Decide for a field whose history reaches back to the read before the write.
func (r ReadBack) decideByHistory() ConfirmAction {
	matches := r.Match >= MatchNormalized && !r.looksUnwritten()
	switch {
	case r.EditedSinceCreate():
		return ConfirmEdited
	case r.Replaced && !r.Wrote:
		return ConfirmIgnored
	case r.Wrote && r.EditedAfter && !matches:
		return ConfirmEdited
	case r.Wrote, matches:
		return ConfirmStored
	case r.Done && r.EditedBefore:
		return ConfirmAmbiguousEdit // the write changed nothing when it arrived
	case r.Done:
		return ConfirmStored
	}
	return ConfirmNotWritten
}

// EditedSinceCreate reports whether a user edited the field of a newly created record.
func (r ReadBack) EditedSinceCreate() bool { return r.Create && (r.EditedBefore || r.EditedAfter) }

// looksUnwritten reports whether a write in doubt has left the old value. The old value never counts as a normalized form of the
// written value.
func (r ReadBack) looksUnwritten() bool { return !r.Done && r.Unchanged && r.Match != MatchExact }

// inspectReadBack gathers the facts about the field f after the write of the intent in. want has the local values that were
// written, and observed has the values that the read has returned. trace summarizes the field's history.
func inspectReadBack(p *FieldPlanner, f crdt.Field, in *Intent, trace *WriteTrace, observed, want model.Tuple) ReadBack {
	w, sh, create := in.Fields.Get(f), p.Shadow.Field(f), in.Kind == connectors.WriteCreate
	done := create || in.State == IntentDone
	r := ReadBack{
		Create: create, Done: done, SameRevision: done && hasWrittenRevision(p, in), Unchanged: model.EqualTuple(observed, w.Before),
		History: trace.Complete, Wrote: trace.Wrote, EditedBefore: trace.EditedBefore, EditedAfter: trace.EditedAfter,
		Revisited: isVisitedStatus(p, f, observed),
	}
	switch {
	case model.EqualTuple(observed, want):
		r.Match = MatchExact
		return r
	case model.EqualNormalized(observed, want, p.Sys.Capabilities.Normalizes):
		r.Match = MatchNormalized
	case sameConverted(p, f, observed, want), truncatedBySystem(p, f, want, observed):
		r.Match = MatchConverted
	}
	r.Resubscribed = prevails(p, f, want) && !prevails(p, f, observed)
	stored := storedValue(p, f, w, observed)
	r.PersonDropped = personWasDropped(p, f, w, stored, want)
	r.Kept = !create && !isRevert(p, f, w) && r.Unchanged && r.Match == MatchNone && differsInSubstance(p, f, observed, want)
	r.Replaced = create && (valueIgnored(p, f, stored, want) && !replacedByRule(p, f, w, stored) || textWasDropped(p, f, stored, want))
	r.Repeated = sh.EchoWritten == want.Digest() && sh.EchoObserved == observed.Digest()
	return r
}

// writtenValues returns the local values that w leaves if the system stores them unchanged.
func writtenValues(w FieldWrite, observed model.Tuple) model.Tuple {
	switch {
	case w.Before != nil:
		return model.Overlay(w.Before, w.Writes)
	case model.EqualTuple(observed, w.Writes):
		return observed
	}
	return model.Overlay(observed, w.Writes) // a create
}

// hasWrittenRevision reports whether the record has the revision that a write returned.
func hasWrittenRevision(p *FieldPlanner, in *Intent) bool {
	return in.Receipt.Revision != "" && in.Receipt.Revision == p.Rec.Revision
}

// recordReadBack stores observed in the shadow as the local form of the version that w wrote. atMillis is the time of the write,
// on the system's clock. If the system has stored another choice than was written, such as another status, and no rule explains
// that, the field is held instead.
func recordReadBack(p *FieldPlanner, f crdt.Field, w FieldWrite, observed model.Tuple, atMillis int64) {
	if atIntermediateStatus(p, f, w.Writes) {
		recordIntermediateStatus(p, f, observed, atMillis)
		return
	}
	stored := storedValue(p, f, w, observed) // Capture finds the changes of automations
	if replacedByRule(p, f, w, stored) {
		stored, p.pass.replaced = model.Overlay(stored, w.Writes), append(p.pass.replaced, f)
	} else if replacedOnWrite(p, f, w, stored) {
		holdReplaced(p, f, w, observed)
		return
	}
	version := sharedRegisters(p).WithOrigin(f, w.Version)
	countWrite(p, f, w)
	setSynced(p, f, stored, version)
	markRestoredUnshared(p, f, stored)
	p.Note(f, journal.Confirmed, version.ID, "")
	editField(p, f).WroteMillis = atMillis
	confirmSubstitute(p, f, w)
	closeIncomingHold(p, f)
}

// overwroteFinerStatus reports whether w has overwritten a user's status that also stands for the written version. For example, a
// user chose On Hold just before the agent wrote In Progress, and both mean "in progress". Sending the user's edit would not
// bring On Hold back.
func overwroteFinerStatus(p *FieldPlanner, f crdt.Field, w FieldWrite, trace *WriteTrace) bool {
	if trace.Overwritten == nil || trace.Automated || !isStatus(p, f) || atIntermediateStatus(p, f, w.Writes) {
		return false
	}
	r := desiredRegister(p, f)
	return r.Op.ID() == w.Version.ID && mapsTo(p, f, trace.Overwritten, r)
}

// captureOverwritten handles a change of f that was made between the agent's read and its write, and that the write overwrote. A
// user's edit is emitted, based on the version that the user saw. An automation's change, or an edit that cannot be sent, is only
// kept for a restore.
func captureOverwritten(p *FieldPlanner, f crdt.Field, trace WriteTrace) {
	if trace.Overwritten == nil {
		return
	}
	b := p.Sys.Binding
	val, problem := outgoingValue(p, f, trace.Overwritten)
	old := p.Shadow.Fields.Get(f)
	if problem != nil || !b.Sends(f) {
		keepOverwritten(p, f, trace.Overwritten, shadow.UnsharedUnsendable)
		if problem != nil && problem.Code == model.CodeRefUnresolved && b.Sends(f) {
			openFieldHold(p, model.Hold{
				Field: f, Code: model.CodeRefOverwritten,
				Message: "a change from another side overwrote a local reference to a record that is not shared; set the reference again to keep it",
			})
		}
		return
	}
	if old.Observed != "" && keepsMeaning(p, f, old.Observed.Tuple(), trace.Overwritten, val) {
		return
	}
	if trace.Automated { // as an op, the change would win as the newer edit, although no user made it
		keepOverwritten(p, f, trace.Overwritten, automationReason(p))
		return
	}
	val = restoreTruncatedEnd(p, f, trace.Overwritten, val)
	if emitted, ok := emitFieldOp(p, f, val, editBase{version: old.Version}, trace.OverwrittenAt); ok && KeepsLocals(p.Env, p.Context, f) {
		// No shadow ever has these values, and an operator may restore them if the edit loses.
		p.Journal(p.Shadow.ID, journal.Line{Kind: journal.ReplacedLocal, Field: f, Base: emitted.ID, Old: string(shadow.ValuesOf(trace.Overwritten))})
	}
}

// captureAmbiguousEdit emits an edit for which it is unknown whether the user saw the old version or the version that w wrote.
func captureAmbiguousEdit(p *FieldPlanner, f crdt.Field, w FieldWrite, observed model.Tuple) {
	val, problem := outgoingValue(p, f, observed)
	if problem != nil || !sendsField(p, f) {
		return // Capture handles the value
	}
	val = restoreTruncatedEnd(p, f, observed, val)
	want := desiredRegister(p, f)
	if hasValue(want, val) || mapsTo(p, f, observed, want) {
		adoptRegister(p, f, observed, want)
		return
	}
	old := p.Shadow.Field(f).Version
	when := EstimateEditTime(p, p.Rec, f, observed, p.Shadow.Updated)
	emitEdit(p, f, observed, val, editBase{version: old, inDoubt: true, above: w.Version.Stamp}, when)
}

// confirmUnexplained handles a read-back that differs from the written value, without evidence of
// whether normalization or a user caused that. Capture treats it as an edit of the written version.
// The pair of values is stored, so that its next occurrence counts as an echo.
func confirmUnexplained(p *FieldPlanner, f crdt.Field, w FieldWrite, observed, want model.Tuple) {
	recordReadBack(p, f, w, want, p.systemNow())
	sh := editField(p, f)
	sh.EchoWritten, sh.EchoObserved = want.Digest(), observed.Digest()
}

// keepEchoPair returns next, the shadow of an edit. If the edit is the read-back that confirmUnexplained recorded, next keeps
// that pair of written and observed values. The pair is kept only for free text, because a user may well pick the same enum value
// twice.
func keepEchoPair(p *FieldPlanner, f crdt.Field, next shadow.Field) shadow.Field {
	was := p.Shadow.Fields.Get(f)
	if was.EchoObserved != "" && was.EchoObserved == next.Observed.Tuple().Digest() && isFreeText(p, f) {
		next.EchoWritten, next.EchoObserved = was.EchoWritten, was.EchoObserved
	}
	return next
}

// ConfirmMayEmit reports whether [Confirm] may send local values for the intent in, which is a create or an update of fields.
// That is so for every create, for an update that has overwritten a change, and for an edit with an uncertain base.
func ConfirmMayEmit(p *FieldPlanner, in *Intent) bool {
	p = newPass(p)
	for f, w := range in.Fields.All() {
		locals := p.Locals(f)
		observed, ok := model.TupleOf(p.Rec.Fields, locals)
		if !ok || !KindOf(p.Pact, f).Versioned() {
			continue
		}
		trace := TraceWrite(p, p.Rec.History, in.Mark, locals, w.Before)
		facts := inspectReadBack(p, f, in, &trace, observed, writtenValues(w, observed))
		if trace.Overwritten != nil || facts.Decide() == ConfirmAmbiguousEdit {
			return true
		}
	}
	return in.Kind == connectors.WriteCreate
}
