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

// Each company has people whom the other's system does not know. A person field has one register, with
// the latest assignment, and a system that cannot store that person keeps what it has. Its shadow then
// gets the version, so that the write is not repeated, and a shadow.PersonState, so that removing the
// person on one side does not empty the other.
//
// Connectors need not tell an unknown person from an inactive or unassignable one. Any write of a person that
// a system rejects as invalid, or ignores, opens the quiet hold CodePersonUnknown. The next Update applies
// the binding's model.PersonPolicy and closes it.

// codeUnidentified marks, in the journal, a local person who cannot be sent.
const codeUnidentified = "person.unidentified"

func isPerson(p *FieldPlanner, f crdt.Field) bool {
	return p.PactField(f).Type == pact.TypePerson
}

// isUnidentified reports whether local has a person whom the binding cannot map, and keeps to this site.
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

// reportUnknownPerson opens h as a hold with CodePersonUnknown. If the failed write was already that of
// a substitute, it opens one that alerts, and that is not retried, since a retry would begin with the unknown
// person again. It opens none, and returns false, if the binding wants an ordinary hold.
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

// RejectPerson handles a create or update that the system has rejected with fault, if the cause is a person. The
// write must then be repeated, and leaves out that person.
func RejectPerson(p *FieldPlanner, in *Intent, fault *model.Fault) (handled bool) {
	if fault.Class != connectors.ClassInvalid || fault.Taken {
		return false
	}
	p = newPass(p)
	onlyField := fault.Field == "" && in.Kind == connectors.WriteUpdate && in.Fields.Len() == 1
	for f, w := range in.Fields.All() {
		if _, named := w.Writes.Lookup(fault.Field); !isPerson(p, f) || isEmpty(w.Writes) || !named && !onlyField {
			continue
		}
		if reportUnknownPerson(p, model.Hold{Field: f, Key: in.Key, Version: w.Version.ID, Message: fault.Message}) {
			return true
		}
	}
	return false
}

// planPerson plans a person field whose local value differs from the version in r, if that version is
// an unknown person, or nobody. problem is the result of converting it. planned is false if the
// rules for other fields apply.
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
	Policy  model.PersonPolicy
	Empty   bool   // the local field is empty
	Removed string // the local user whom the system removed when the agent wrote the person, or ""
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
	Fallback bool // the local person is the fallback user that the agent wrote
	Kept     bool // the local person stayed when an earlier version arrived
	Received bool // the agent wrote the local person
	Seen     bool // the other site's users have seen the local person in their system
}

// Clears reports whether the local field is emptied too. A site's own person stays.
func (u Unassignment) Clears() bool { return u.Fallback || !u.Kept && (u.Received || u.Seen) }

// seenByAuthor reports whether the system in which r was made had the person of an earlier version. The
// feed may have skipped the versions between the two, so a site that could not store a person sends its
// unassignments with a base that has no origin.
func seenByAuthor(p *FieldPlanner, r *Register, version crdt.OpID) bool {
	base := r.Op.Base
	if version.IsZero() || version == base.Pred {
		return !base.Pred.IsZero()
	}
	// Unless version has lost a conflict or is still in the outbox, the author of the next one had seen it.
	concurrent := pendingEntry(p, version) != nil || conflictLostBy(p, r.Op.Key.Field, version) != nil
	return !concurrent && !base.Origin.IsZero()
}

// keepPerson gives the shadow of f the version in r, and leaves the local value as it is. unknown means
// that the system does not know the person of that version.
func keepPerson(p *FieldPlanner, f crdt.Field, observed model.Tuple, r *Register, unknown bool) {
	version := p.VersionOf(&r.Register)
	sh := p.Shadow.Fields.Get(f)
	setUnshared(p, f, observed, version, sh.Unshared)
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
	if user == "" || h.Version == r.Op.ID() && h.Code == model.CodeInvalid { // the system has rejected that user too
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

// confirmSubstitute notes in the shadow that the confirmed write w stood in for an unknown person, if it did.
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

// captureOwnPerson stores an edit of a person field that is not sent.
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
	return !written.IsNull() && !val.Equal(written) && (problem == nil && val.IsNull() || model.EqualTuple(observed, w.Before))
}

// holdDroppedPerson treats such a write as if the system had rejected it. Captured as an edit, it
// would remove the person at every site. A person that a create dropped is first retried as an
// update.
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

// addressHidden reports whether f still has the same person, whose e-mail address the
// system has stopped showing: the value differs, but the history has no new change.
func addressHidden(p *FieldPlanner, f crdt.Field, observed model.Tuple) bool {
	sh, locals := p.Shadow.Fields.Get(f), p.Locals(f)
	if sh.Observed == "" || sh.Debounce != nil || p.RestoreAccepted || !p.HasHistory(locals) || !hasUnmappedPerson(p, f, observed) {
		return false
	}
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
	// A history may leave out changes to hidden users, so the previous person must be absent too.
	if last, ok := LastChange(p.Rec.History, locals); !marked || ok && !last.New.Equal(observed.Get(last.Field)) {
		return false
	}
	_, held := fieldHold(p, f) // a held edit also differs without a new change
	return !held
}
