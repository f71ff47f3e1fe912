package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles person fields, such as the assignee, when a system does not know the person. The rules start at planPerson.
//
// Each company has people whom the other company's system does not know. A person field has one register, with the latest
// assignment. A system that cannot store that person keeps its own assignee. Its shadow still gets the version, so that the write
// is not repeated. The shadow also gets a shadow.PersonState, so that removing the assignee on one side does not remove the other
// side's own assignee.
//
// Connectors need not tell an unknown person from an inactive or unassignable person. If a system rejects the write of a person as
// invalid, or ignores the write, the agent opens the quiet hold CodePersonUnknown. The next Update applies the binding's
// model.PersonPolicy and closes the hold. The policy may name a fallback user, who is assigned in place of an unknown person.
//
// A substitute is whatever the agent writes in place of an unknown person: the fallback user, the previous assignee, or nobody. An
// unassignment is a version that empties the field.

// codeUnidentified marks, in the journal, a local person who cannot be sent.
const codeUnidentified = "person.unidentified"

func isPerson(p *FieldPlanner, f crdt.Field) bool {
	return p.PactField(f).Type == pact.TypePerson
}

// isUnidentified reports whether local has a person whom the binding cannot map, and who is therefore not sent to other sites.
func isUnidentified(p *FieldPlanner, f crdt.Field, local model.Tuple) bool {
	if !isPerson(p, f) {
		return false
	}
	_, problem := p.Sys.Binding.Get(f, local)
	return problem != nil && problem.UnknownPerson
}

// isUnknownPerson reports whether h says that the system does not know the person of a version.
func isUnknownPerson(h *model.Hold, version crdt.OpID) bool {
	return h.Code == model.CodePersonUnknown && h.Version == version
}

// personPolicy returns the policy of a person field in a system.
func personPolicy(p *FieldPlanner, f crdt.Field) model.PersonPolicy {
	if b, ok := p.BindingOf(p.System).(model.PersonBinding); ok {
		return b.PersonPolicy(f)
	}
	return model.PersonPolicy{Hold: true}
}

// putUser returns the write that assigns a local user, or nil if the binding forbids that.
func putUser(p *FieldPlanner, f crdt.Field, user string, local map[string]value.Value) model.Tuple {
	b, ok := p.BindingOf(p.System).(model.PersonBinding)
	if !ok {
		return nil
	}
	writes, _ := b.PutUser(f, user, local) // with a problem, the field stays as it is
	return writes
}

// setPersonState sets [shadow.Field.Person] and [shadow.Field.PartnerHasOwn].
func setPersonState(p *FieldPlanner, f crdt.Field, state shadow.PersonState, partnerHasOwn bool) {
	sh := editField(p, f)
	sh.Person, sh.PartnerHasOwn = state, partnerHasOwn
}

// reportUnknownPerson opens h as a quiet hold with CodePersonUnknown. It opens no hold, and returns false, if the binding's
// policy asks for an ordinary hold.
//
// If the version has that quiet hold already, then the failed write was the write of a substitute, such as the fallback user. The
// new hold then alerts an operator. It is not retried, because a retry would begin with the unknown person again.
func reportUnknownPerson(p *FieldPlanner, h model.Hold) (opened bool) {
	if personPolicy(p, h.Field).Hold {
		return false
	}
	old, _ := fieldHold(p, h.Field)
	if h.Code, h.Quiet = model.CodePersonUnknown, true; isUnknownPerson(&old, h.Version) {
		h.Code, h.Quiet, h.Value = model.CodeInvalid, false, ""
		h.Message = "the system does not know the received person, and refused the substitute; check the fallback user: " + h.Message
	}
	openFieldHold(p, h)
	return true
}

// RejectPerson handles a create or update that the system has rejected with fault, and reports whether the cause is a person. The
// caller must then retry the write, which leaves out that person.
func RejectPerson(p *FieldPlanner, in *Intent, fault *model.Fault) (handled bool) {
	// Taken means that another record has a value that must be unique, so the system does know that value.
	if fault.Class != connectors.ClassInvalid || fault.Taken {
		return false
	}
	p = newPass(p)
	onlyField := fault.Field == "" && in.Kind == connectors.WriteUpdate && in.Fields.Len() == 1
	for f, w := range in.Fields.All() {
		_, named := w.Writes.Lookup(fault.Field)
		isBlamed := named || onlyField
		if !isPerson(p, f) || isEmpty(w.Writes) || !isBlamed {
			continue
		}
		if reportUnknownPerson(p, model.Hold{Field: f, Key: in.Key, Version: w.Version.ID, Message: fault.Message}) {
			return true
		}
	}
	return false
}

// planPerson plans a person field whose local value differs from the version in r. It handles two cases: the version names a
// person whom the system does not know, or it names nobody. problem is the result of converting the version.
//
// planned is false if the ordinary rules for fields apply instead. ok is true if w is to be written.
func planPerson(p *FieldPlanner, f crdt.Field, observed model.Tuple, r *Register, problem *model.Problem) (w FieldWrite, ok, planned bool) {
	if hasValue(r, value.Null()) {
		if unassignmentClears(p, f, observed, r) {
			return w, false, false
		}
		keepPerson(p, f, observed, r, false)
		return w, false, true
	}
	h, _ := fieldHold(p, f)
	if !isUnknownPerson(&h, r.Op.ID()) {
		if problem == nil || !problem.UnknownPerson {
			return w, false, false
		}
		h = model.Hold{Field: f, Version: r.Op.ID(), Message: problem.Message}
		reportUnknownPerson(p, h)
	}
	var writes model.Tuple
	// The hold's Value is the user whom the system removed when it ignored the write; see holdDroppedPerson.
	switch user, write := (UnknownPerson{Policy: personPolicy(p, f), Empty: isEmpty(observed), Removed: h.Value}).Decide(); {
	case write && user == "":
		writes, _ = p.Sys.Binding.Put(f, value.Null(), p.Rec.Fields) // with a problem, the field stays as it is
	case write:
		writes = putUser(p, f, user, p.Rec.Fields)
	}
	if len(writes) == 0 {
		keepPerson(p, f, observed, r, true)
		return w, false, true
	}
	w, ok = admitWrite(p, f, observed, writes, r)
	return w, ok, true
}

// UnknownPerson describes a field for which the system does not know the received person.
type UnknownPerson struct {
	Policy model.PersonPolicy
	// Empty is true if the local field is empty.
	Empty bool
	// Removed is the local user whom the system removed when the agent wrote the unknown person, or "".
	Removed string
}

// Decide returns the local user to write instead, or "" for nobody. write is false if the field stays
// as it is.
func (u UnknownPerson) Decide() (user string, write bool) {
	switch {
	case u.Policy.Clear:
		return "", !u.Empty
	case !u.Empty:
		return "", false
	case u.Removed != "":
		return u.Removed, true
	}
	return u.Policy.Fallback, u.Policy.Fallback != ""
}

// unassignmentClears reports whether the empty version in r removes the local person.
func unassignmentClears(p *FieldPlanner, f crdt.Field, observed model.Tuple, r *Register) bool {
	sh := p.Shadow.Fields.Get(f)
	seen := seenByAuthor(p, r, sh.Version.ID)
	return Unassignment{
		Fallback: sh.Person == shadow.PersonFallback, Kept: sh.Person == shadow.PersonKept, Received: sh.WroteMillis > 0,
		Seen: seen && !isUnidentified(p, f, observed),
	}.Clears()
}

// Unassignment describes a person field that is set here, and that another site has emptied.
type Unassignment struct {
	// Fallback is true if the local person is the fallback user that the agent wrote.
	Fallback bool
	// Kept is true if the local person stayed when an earlier version arrived.
	Kept bool
	// Received is true if the agent wrote the local person.
	Received bool
	// Seen is true if the other site's users have seen the local person in their system.
	Seen bool
}

// Clears reports whether the local field is emptied too. The fallback user is always removed, because that user only stood in for
// the other site's person. A person who was kept before is this site's own, and stays. Any other person is removed if the agent
// wrote that person, or if the other site's users saw whom they were removing.
func (u Unassignment) Clears() bool { return u.Fallback || !u.Kept && (u.Received || u.Seen) }

// seenByAuthor reports whether the system in which the unassignment r was made had shown the person of an earlier version.
//
// The feed may have skipped the versions between the earlier version and r. So a site that could not store a person signals that
// fact: it sends its unassignments with a base that has no origin.
func seenByAuthor(p *FieldPlanner, r *Register, version crdt.OpID) bool {
	base := r.Op.Base
	// base.Pred is the version that the unassignment has directly replaced, or zero if its author had seen none.
	if version.IsZero() || version == base.Pred {
		return !base.Pred.IsZero()
	}
	// The author of the next version had seen version, unless version has lost a conflict or is still in the outbox.
	concurrent := pendingEntry(p, version) != nil || conflictLostBy(p, r.Op.Key.Field, version) != nil
	return !concurrent && !base.Origin.IsZero()
}

// keepPerson gives the shadow of f the version in r, and leaves the local value as it is. unknown is true if the system does not
// know the person of that version.
func keepPerson(p *FieldPlanner, f crdt.Field, observed model.Tuple, r *Register, unknown bool) {
	version := p.VersionOf(&r.Register)
	sh := p.Shadow.Fields.Get(f)
	setUnshared(p, f, observed, version, sh.Unshared)
	// max turns PersonShared into PersonKept, and leaves PersonFallback as it is.
	setPersonState(p, f, max(sh.Person, shadow.PersonKept), unknown)
	p.Note(f, journal.KeptPerson, version.ID, "")
	if len(p.Conflicts) > 0 {
		p.Requeue()
	}
	closeIncomingHold(p, f)
}

// planFallbackInCreate returns the part of a create that writes the fallback user in place of an unknown person. It is empty if the
// binding has no fallback.
func planFallbackInCreate(p *FieldPlanner, f crdt.Field, r *Register, h *model.Hold, problem *model.Problem) FieldWrite {
	user := personPolicy(p, f).Fallback
	if user == "" || h.Version == r.Op.ID() && h.Code == model.CodeInvalid {
		// The binding has no fallback user, or the system has rejected the fallback user too.
		return FieldWrite{}
	}
	if !isUnknownPerson(h, r.Op.ID()) {
		reportUnknownPerson(p, model.Hold{Field: f, Version: r.Op.ID(), Message: problem.Message})
	}
	writes := putUser(p, f, user, nil)
	if len(writes) == 0 {
		return FieldWrite{}
	}
	return writeInCreate(p, f, writes, r)
}

// confirmSubstitute handles the confirmed write w. If w wrote a substitute in place of an unknown person, the shadow notes that.
func confirmSubstitute(p *FieldPlanner, f crdt.Field, w FieldWrite) {
	if !isPerson(p, f) {
		return
	}
	h, _ := fieldHold(p, f)
	if !isUnknownPerson(&h, w.Version.ID) {
		return
	}
	state := shadow.PersonKept
	if user := personPolicy(p, f).Fallback; user != "" && w.Writes.Get(p.Locals(f)[0]).AsText() == user {
		state = shadow.PersonFallback
	}
	setPersonState(p, f, state, true)
	if len(p.Conflicts) > 0 {
		p.Requeue()
	}
}

// captureOwnPerson gives the shadow of a person field an edit that is not sent. The local person then counts as this site's own.
func captureOwnPerson(p *FieldPlanner, f crdt.Field, observed model.Tuple) {
	sh := p.Shadow.Fields.Get(f)
	if !isEmpty(observed) {
		p.Note(f, journal.KeptPerson, sh.Version.ID, codeUnidentified)
	}
	setSynced(p, f, observed, sh.Version)
	setPersonState(p, f, shadow.PersonKept, sh.PartnerHasOwn)
	closeHoldIfReverted(p, f)
}

// keepDefaultPeople marks the people whom the system has assigned to a new copy, and who were not sent,
// as this site's own.
func keepDefaultPeople(p *FieldPlanner) {
	for _, f := range p.Sys.Binding.Fields() {
		if sh := p.Shadow.Field(f); sh.Version.ID.IsZero() && isPerson(p, f) && !isEmpty(sh.Observed.Tuple()) {
			setPersonState(p, f, shadow.PersonKept, false)
		}
	}
}

// personWasDropped reports whether a write set a person field, but the field is now empty or
// unchanged. Some systems do that instead of rejecting an unknown account.
func personWasDropped(p *FieldPlanner, f crdt.Field, w FieldWrite, observed, want model.Tuple) bool {
	field, ok := p.Pact.FieldForRegister(f)
	if !ok || field.Type != pact.TypePerson {
		return false
	}
	written, _ := p.Sys.Binding.Get(f, want)
	val, problem := p.Sys.Binding.Get(f, observed)
	isEmptyOrUnchanged := problem == nil && val.IsNull() || model.EqualTuple(observed, w.Before)
	return !written.IsNull() && !val.Equal(written) && isEmptyOrUnchanged
}

// holdDroppedPerson treats a write for which personWasDropped is true as if the system had rejected it. If the empty field were
// captured as an edit, it would remove the person at every site. A person that a create has dropped gets no hold yet, and is
// first retried in an update.
func holdDroppedPerson(p *FieldPlanner, in *Intent, f crdt.Field, observed model.Tuple) {
	w := in.Fields.Get(f)
	setSynced(p, f, observed, versionBefore(p, f, w))
	if in.Kind == connectors.WriteCreate {
		return
	}
	h := model.Hold{
		Field: f, Code: model.CodeInvalid, Version: w.Version.ID,
		Message: "the system accepted the write but did not store the person; check that the account exists",
	}
	unknown := h
	if locals := p.Locals(f); len(locals) == 1 && isEmpty(observed) {
		unknown.Value = w.Before.Get(locals[0]).AsText()
	}
	if reportUnknownPerson(p, unknown) {
		return
	}
	openFieldHold(p, h)
}

// hasUnmappedPerson reports whether a person field is set, but has no value for the pact.
func hasUnmappedPerson(p *FieldPlanner, f crdt.Field, local model.Tuple) bool {
	if !isPerson(p, f) {
		return false
	}
	val, problem := outgoingValue(p, f, local)
	return problem == nil && val.IsNull() && slices.ContainsFunc(p.Locals(f), func(name string) bool {
		return !model.TrimTextValue(local.Get(name)).IsNull()
	})
}

// addressHidden reports whether f still has the same person, whose e-mail address the system has stopped showing. The value then
// differs from the shadow, but the history has no new change. Such a difference is not an edit.
func addressHidden(p *FieldPlanner, f crdt.Field, observed model.Tuple) bool {
	sh, locals := p.Shadow.Fields.Get(f), p.Locals(f)
	// The history decides only if the field has a shadow, no edit is waiting for its user to stop typing, and the system was not
	// restored from a backup.
	historyDecides := sh.Observed != "" && sh.Debounce == nil && !p.RestoreAccepted && p.HasHistory(locals)
	if !historyDecides || !hasUnmappedPerson(p, f, observed) {
		return false
	}
	// HistoryID is the history mark: the newest history entry at the last read. The loop looks for a change of f after it. marked
	// is true if the history reaches back to that entry, so that no change can be missing.
	marked := p.Shadow.HistoryID == ""
	for _, c := range slices.Backward(p.Rec.History) {
		if c.ID == p.Shadow.HistoryID && c.ID != "" {
			marked = true
			break
		}
		if slices.Contains(locals, c.Field) {
			return false
		}
	}
	// A history may leave out a change to a hidden user. So the last change that it shows must have set the present value.
	if last, ok := LastChange(p.Rec.History, locals); !marked || ok && !last.New.Equal(observed.Get(last.Field)) {
		return false
	}
	// A held edit also differs from the shadow without a new change.
	_, held := fieldHold(p, f)
	return !held
}
