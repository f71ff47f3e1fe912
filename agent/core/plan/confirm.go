package plan

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Confirm updates the shadow from the first read after the write in, a create or an update. replaced lists the
// fields for which a rule of the system has stored another value than the written one.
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
	if facts.Create && !facts.History && !facts.SameRevision && !isRanked(p, f) && isPromptReadBack(p, in) && replacedOnWrite(p, f, w, observed) {
		facts.SameRevision = backfilledUntil(p) > 0 // no user edits the records of a backfill so quickly
	}
	action := facts.Decide()
	at := p.systemNow()
	if facts.SameRevision { // ClockAhead is an estimate, which may put now before the write itself
		at = max(at, model.Millis(p.Rec.Updated))
	}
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
		setFirstValue(p, f, observed, why) // Update writes it
	case ConfirmNotWritten: // Update writes it again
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
	Create       bool // the write created the record
	Done         bool // the write is known to have happened; otherwise it is ambiguous
	SameRevision bool // the record has the revision that the write returned
	Match        Match
	Unchanged    bool // the field has the same value as before the write

	History      bool // the history reaches back to the read before the write
	Wrote        bool // it includes the write
	EditedBefore bool // it includes a user's edit before the write, or without a write
	EditedAfter  bool // it includes a user's edit after the write

	Revisited     bool // a status is back at an earlier step of its transition path
	PersonDropped bool // a person was written, but the field is empty or unchanged
	Kept          bool // the update to a new version left the old text or date, which is no form of the written one
	Replaced      bool // a create stored another value, not merely another form of it
	Resubscribed  bool // an unsubscribe was written, but the field has another consent
	Repeated      bool // the same written value had the same read-back last time
}

// ConfirmAction is the decision about a [ReadBack].
type ConfirmAction string

// Confirm actions.
const (
	ConfirmStored        ConfirmAction = "stored"         // the read-back represents the written version
	ConfirmEcho          ConfirmAction = "echo"           // the same, inferred from its repetition
	ConfirmEdited        ConfirmAction = "edited"         // stored, and then edited by a user
	ConfirmUnexplained   ConfirmAction = "unexplained"    // stored; the difference counts as an edit
	ConfirmAmbiguousEdit ConfirmAction = "ambiguous edit" // an edit of the old or of the written version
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

// looksUnwritten reports whether an ambiguous write left the old value. That value never counts as
// a normalized form of the new one.
func (r ReadBack) looksUnwritten() bool { return !r.Done && r.Unchanged && r.Match != MatchExact }

// inspectReadBack gathers the facts about a field that a write set to want, and that has the values
// observed now.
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

// recordReadBack stores observed in the shadow as the local form of the written version.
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
	p.Note(f, journal.Confirmed, version.ID, "")
	editField(p, f).WroteMillis = atMillis
	confirmSubstitute(p, f, w)
	closeIncomingHold(p, f)
}

// overwroteFinerStatus reports whether w has overwritten a user's status that stands for the written version too, as
// On Hold may for in progress. Sending that edit would not bring it back.
func overwroteFinerStatus(p *FieldPlanner, f crdt.Field, w FieldWrite, trace *WriteTrace) bool {
	if trace.Overwritten == nil || trace.Automated || !isStatus(p, f) || atIntermediateStatus(p, f, w.Writes) {
		return false
	}
	r := desiredRegister(p, f)
	return r.Op.ID() == w.Version.ID && mapsTo(p, f, trace.Overwritten, r)
}

// captureOverwritten emits the user's edit that the agent's write overwrote, if there is one, based
// on the version that the user saw.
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
	if trace.Automated { // it would win as the newer edit, although no user made it
		keepOverwritten(p, f, trace.Overwritten, automationReason(p))
		return
	}
	val = restoreTruncatedEnd(p, f, trace.Overwritten, val)
	emitFieldOp(p, f, val, editBase{version: old.Version}, trace.OverwrittenAt)
}

// captureAmbiguousEdit emits an edit whose base version is uncertain.
func captureAmbiguousEdit(p *FieldPlanner, f crdt.Field, w FieldWrite, observed model.Tuple) {
	val, problem := outgoingValue(p, f, observed)
	if problem != nil || !sendsField(p, f) {
		return // Capture holds it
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

// keepEchoPair returns next, the shadow of an edit. If the edit is the read-back that
// confirmUnexplained recorded, next keeps that pair of written and observed values. That applies
// only to free text, because a user may well pick the same enum value twice.
func keepEchoPair(p *FieldPlanner, f crdt.Field, next shadow.Field) shadow.Field {
	was := p.Shadow.Fields.Get(f)
	if was.EchoObserved != "" && was.EchoObserved == next.Observed.Tuple().Digest() && isFreeText(p, f) {
		next.EchoWritten, next.EchoObserved = was.EchoWritten, was.EchoObserved
	}
	return next
}

// ConfirmMayEmit reports whether confirming a create or an update of fields may emit local values.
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
