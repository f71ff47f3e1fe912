package core

import (
	"maps"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// A side effect is a change that a system makes because of the agent's own write, such as
// reopening a ticket that gets a comment. It is not an edit. Capture sees the field as it
// was before the side effect, and reconcile writes that value back. Only a field that
// never had a value in the pact takes the side effect's value.
//
// Side effects are recognized in the record's history, so a lost store does not matter.

const (
	// maxSideEffectDelay is how long after the agent's write an automation's change counts
	// as caused by it. A longer time would revert more automations that have other causes.
	maxSideEffectDelay = 2 * time.Minute
	// maxReverts limits how often a field is written back between two other writes.
	maxReverts = 3
)

// codeOverridden is the code of the hold of a field whose value the system does not keep.
const codeOverridden = "value.overridden"

// followsOwnWrite reports whether the last action of any account before History[i] was a
// recent write by the agent. Timestamps can be equal: an entry then counts as later than a
// field change, and a user's entry as later than the agent's.
func followsOwnWrite(rec *connectors.Record, i int) bool {
	at, own := rec.Created, rec.CreatedBy.Self
	for _, c := range slices.Backward(rec.History[:i]) {
		if !c.Actor.Automation {
			at, own = c.At, c.Actor.Self
			break
		}
	}
	changed, isEntry := rec.History[i].At, false
	for _, name := range append(connectors.StandardCollections(), userNotes) {
		for _, e := range rec.Children[name] {
			later := e.At.After(at) || e.At.Equal(at) && (!isEntry || !e.Author.Self)
			if later && !e.At.After(changed) && !e.Author.Automation {
				at, own, isEntry = e.At, e.Author.Self, true
			}
		}
	}
	return own && changed.Sub(at) <= maxSideEffectDelay
}

// withoutSideEffects returns the record as it was before the newest changes of f, as long
// as these were made by automations in response to the agent's writes. It goes back no
// further than the values in stop, which may be nil. If the changes only normalized a
// text, or there are none, it returns v.rec.
func (v *recordCtx) withoutSideEffects(f crdt.Field, observed, stop tuple) *connectors.Record {
	locals := v.sys.Binding.Locals(f)
	if !historyCovers(&v.sys.Capabilities, locals) {
		return v.rec
	}
	before, undone := maps.Clone(observed), []int{}
	for i, c := range slices.Backward(v.rec.History) {
		if !slices.Contains(locals, c.Field) {
			continue
		}
		if equalTuple(before, stop) || !c.Actor.Automation || !c.New.Equal(before[c.Field]) || !followsOwnWrite(v.rec, i) {
			break
		}
		before[c.Field], undone = c.Old, append(undone, i)
	}
	if v.normalized(f, before, observed) {
		return v.rec
	}
	rec := v.withFields(before)
	rec.History = slices.Clone(rec.History)
	for _, i := range undone {
		rec.History = slices.Delete(rec.History, i, i+1)
	}
	return rec
}

// normalized reports whether two local values of f differ at most in case, spacing or markup.
func (v *recordCtx) normalized(f crdt.Field, a, b tuple) bool {
	return equalNormalized(a, b, v.sys.Binding.Locals(f)) || v.sameRichText(f, a, b)
}

// withFields returns a copy of the record in which some fields have other values.
func (v *recordCtx) withFields(fields tuple) *connectors.Record {
	rec := *v.rec
	rec.Fields = overlay(rec.Fields, fields)
	return &rec
}

// beforeSideEffects returns the record as users last left field f, or v.rec if no side
// effect has changed it since.
func (v *recordCtx) beforeSideEffects(f crdt.Field, observed tuple) *connectors.Record {
	sh, locals := v.shadow.Fields[f], v.sys.Binding.Locals(f)
	if v.released || !v.sys.Binding.Receives(f) || !historyCovers(&v.sys.Capabilities, locals) {
		return v.rec
	}
	stop := sh.Observed
	if changedByUser(v, locals) { // the side effect may have undone an edit that was never read
		stop = nil
	}
	if equalTuple(observed, stop) {
		return v.rec
	}
	rec := v.withoutSideEffects(f, observed, stop)
	// Some systems record a rule's change under the account that triggered it.
	before, _ := tupleOf(rec.Fields, locals)
	last, changed := lastChange(rec.History, locals)
	_, comparable := tupleOf(sh.Observed, locals)
	if changed && last.Actor.Self && last.New.Equal(before[last.Field]) && comparable && sh.Debounce == nil && !v.normalized(f, before, sh.Observed) {
		return v.withFields(sh.Observed)
	}
	return rec
}

// captureSideEffect captures a field that a side effect has changed, and reports whether
// f is one.
func (s *step) captureSideEffect(v *recordCtx, f crdt.Field, observed tuple) (found bool, err error) {
	actual, rec := v.rec, v.beforeSideEffects(f, observed)
	if rec == actual {
		return false, nil
	}
	want, err := s.desiredRegister(v.key(f))
	if err != nil {
		return false, err
	}
	if wanted, ok := readableValue(v.pact, &want); ok && want.Op.ID() != v.shadow.Fields[f].Version.ID {
		if val, problem := v.sys.Binding.Get(f, observed); problem == nil && val.Equal(wanted) {
			return false, nil // the pact has a newer version with this very value
		}
	}
	before, _ := tupleOf(rec.Fields, v.sys.Binding.Locals(f))
	if v.reverts == nil {
		v.reverts = map[crdt.Field]tuple{}
	}
	v.reverts[f], v.rec = before, rec
	err = s.captureValue(v, f, before)
	v.rec = actual
	if err != nil {
		return true, err
	}
	if !equalTuple(v.shadow.Fields[f].Observed, before) {
		return true, nil // a user's edit is held or debounced
	}
	return true, s.shareIfUnset(v, f, observed)
}

// shareIfUnset sends a value that the system set by itself, if the pact never had one for
// f. The op is dated at the record's creation, so that any user's edit wins over it.
func (s *step) shareIfUnset(v *recordCtx, f crdt.Field, observed tuple) error {
	want, err := s.desiredRegister(v.key(f))
	if err != nil {
		return err
	}
	if field, ok := v.pact.FieldForRegister(f); !ok || !want.IsZero() || !v.sys.Binding.Sends(f) || !field.MayWrite(s.cfg.Site) {
		return nil
	}
	val, problem := v.outgoingValue(f, observed)
	if problem != nil {
		return s.holdUnmappableEdit(v, f, problem)
	}
	if val.IsNull() {
		s.setShadowField(v, f, observed, shadow.Version{})
		return nil
	}
	life, err := s.desiredRegister(v.key(crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	delete(v.reverts, f)
	return s.captureEdit(v, f, observed, val, editBase{}, editTime{at: life.Op.Stamp.Time().Add(v.clockAhead), class: crdt.EvidenceHistory})
}

// setBySystem reports whether a field that a create left out was then set by a rule, or
// has a default assignee. Other defaults count as the system's form of an empty field.
func (v *recordCtx) setBySystem(f crdt.Field) bool {
	field, ok := v.pact.Field(f)
	_, changed := lastChange(v.rec.History, v.sys.Binding.Locals(f))
	return ok && (changed || field.Type == pact.TypePerson)
}

// planRevert returns the write that undoes a side effect on f; ok is false if there is none. r is
// the register whose value the field had before.
func (s *step) planRevert(v *recordCtx, f crdt.Field, observed tuple, r *crdt.Register) (w intentField, ok bool, err error) {
	sh, b := v.shadow.Fields[f], v.sys.Binding
	if _, held, err := s.loadHold(v.system, v.shadow.ID, f); err != nil || held {
		return w, false, err
	}
	hold := Hold{System: v.system, Record: v.shadow.ID, Field: f, Key: v.shadow.Key, Version: r.Op.ID()}
	if sh.Reverts >= maxReverts {
		sh.Reverts = maxReverts - 1 // a retry writes once more
		v.shadow.Fields[f] = sh
		hold.Code, hold.Message = codeOverridden, "a rule of the system changes this field again each time the agent writes it back"
		return w, false, s.openHold(hold)
	}
	// Put supplies the fields that go along with a status. The field itself gets its previous
	// local value, because several of them can map to one value of the pact.
	writes := tuple{}
	if val, ok := readableValue(v.pact, r); ok {
		extras, _ := b.Put(f, val, v.rec.Fields)
		maps.Copy(writes, extras)
	}
	maps.Copy(writes, v.reverts[f])
	writes, problem := s.nextTransition(v, f, r.Op.ID(), changedValues(writes, v.rec.Fields))
	if problem != nil {
		hold.Code, hold.Message = problem.Code, problem.Message
		return w, false, s.openHold(hold)
	}
	v.journalField(s, f, journal.Echo, r.Op.ID(), "echo.reverted")
	return intentField{Before: observed, Writes: writes, Version: sh.Version}, true, nil
}

// isRevert reports whether w wrote back the version that the field already had.
func (v *recordCtx) isRevert(f crdt.Field, w intentField) bool {
	return !w.Version.ID.IsZero() && w.Version.ID == v.shadow.Fields[f].Version.ID
}

// countWrite counts a completed write of f toward maxReverts.
func (v *recordCtx) countWrite(f crdt.Field, w intentField) {
	if !v.isRevert(f, w) {
		v.resetReverts()
		return
	}
	sh := v.shadow.Fields[f]
	sh.Reverts, sh.Transition = sh.Reverts+1, nil
	v.shadow.Fields[f] = sh
}

// resetReverts notes a write that may have side effects of its own.
func (v *recordCtx) resetReverts() {
	for f, sh := range v.shadow.Fields { // in any order
		sh.Reverts = 0
		v.shadow.Fields[f] = sh
	}
}

// closeRevertHold closes the hold of a failed revert once a user has set the field back.
func (s *step) closeRevertHold(v *recordCtx, h *Hold) error {
	sh := v.shadow.Fields[h.Field]
	if h.Outgoing || h.Version.IsZero() || h.Version != sh.Version.ID || v.reverts[h.Field] != nil {
		return nil
	}
	sh.Transition = nil
	v.shadow.Fields[h.Field] = sh
	return s.closeHold(v.system, v.shadow.ID, h.Field)
}

// storedValue returns the local values that a write of f left, before any side effects.
func (v *recordCtx) storedValue(f crdt.Field, w intentField, observed tuple) tuple {
	locals := v.sys.Binding.Locals(f)
	if actual, _ := tupleOf(v.rec.Fields, locals); !equalTuple(observed, actual) {
		return observed
	}
	stored, _ := tupleOf(v.withoutSideEffects(f, observed, overlay(observed, w.Writes)).Fields, locals)
	return stored
}

// replacedOnWrite reports whether the system stored another choice than the one that was
// written. Texts, numbers and times are left out, because systems normalize them.
func (s *step) replacedOnWrite(v *recordCtx, f crdt.Field, w intentField, stored tuple) bool {
	field, ok := v.pact.Field(f)
	choice := ok && (field.Type == pact.TypeEnum || field.Type == pact.TypePerson || field.Type == pact.TypeBool)
	return choice && s.valueIgnored(v, f, stored, overlay(stored, w.Writes))
}

// holdReplaced holds a field for which the system stored another value. Writing it again
// would have the same result.
func (s *step) holdReplaced(v *recordCtx, f crdt.Field, w intentField, observed tuple) error {
	s.setShadowField(v, f, observed, v.versionBefore(f, w))
	return s.openHold(Hold{
		System: v.system, Record: v.shadow.ID, Field: f, Key: v.shadow.Key, Code: codeOverridden, Version: w.Version.ID,
		Message: "the system accepted the write but stored another value",
	})
}

// versionBefore returns the version that f has if the write w had no effect.
func (v *recordCtx) versionBefore(f crdt.Field, w intentField) shadow.Version {
	if v.isRevert(f, w) {
		return shadow.Version{}
	}
	return v.shadow.Fields[f].Version
}

// writeEntriesFirst opens the write of a pending comment or file ahead of a pending enum,
// and reports whether it did. The enum is often a status: an entry may reopen the ticket,
// or a closed ticket may refuse it. After a failed write, fields go first again, so that
// one bad entry does not block them.
func (s *step) writeEntriesFirst(v *recordCtx) (opened bool, err error) {
	if s.attempts > 0 || v.entryFailed || len(v.sys.Binding.Collections()) == 0 {
		return false, nil
	}
	pending := len(v.reverts) > 0
	for _, f := range v.sys.Binding.Fields() {
		if field, ok := v.pact.Field(f); pending || !ok || field.Type != pact.TypeEnum {
			continue
		}
		r, err := s.desiredRegister(v.key(f))
		if err != nil {
			return false, err
		}
		pending = r.Op.ID() != v.shadow.Fields[f].Version.ID
	}
	if !pending {
		return false, nil
	}
	if err := s.reconcileCollections(v); err != nil {
		return false, err
	}
	in, err := s.loadIntent(v.system, v.shadow.ID)
	return in != nil, err
}
