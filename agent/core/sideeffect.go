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
func (rc *recordCtx) withoutSideEffects(f crdt.Field, observed, stop tuple) *connectors.Record {
	locals := rc.sys.Binding.Locals(f)
	if !historyCovers(&rc.sys.Capabilities, locals) {
		return rc.rec
	}
	before, undone := maps.Clone(observed), []int{}
	for i, c := range slices.Backward(rc.rec.History) {
		if !slices.Contains(locals, c.Field) {
			continue
		}
		if equalTuple(before, stop) || !c.Actor.Automation || !c.New.Equal(before[c.Field]) || !followsOwnWrite(rc.rec, i) {
			break
		}
		before[c.Field], undone = c.Old, append(undone, i)
	}
	if rc.normalized(f, before, observed) {
		return rc.rec
	}
	rec := rc.withFields(before)
	rec.History = slices.Clone(rec.History)
	for _, i := range undone {
		rec.History = slices.Delete(rec.History, i, i+1)
	}
	return rec
}

// normalized reports whether two local values of f differ at most in case, spacing or markup.
func (rc *recordCtx) normalized(f crdt.Field, a, b tuple) bool {
	return equalNormalized(a, b, rc.sys.Binding.Locals(f)) || rc.sameRichText(f, a, b)
}

// withFields returns a copy of the record in which some fields have other values.
func (rc *recordCtx) withFields(fields tuple) *connectors.Record {
	rec := *rc.rec
	rec.Fields = overlay(rec.Fields, fields)
	return &rec
}

// beforeSideEffects returns the record as users last left field f, or v.rec if no side
// effect has changed it since.
func (rc *recordCtx) beforeSideEffects(f crdt.Field, observed tuple) *connectors.Record {
	sh, locals := rc.shadow.Fields[f], rc.sys.Binding.Locals(f)
	if rc.released || !rc.sys.Binding.Receives(f) || !historyCovers(&rc.sys.Capabilities, locals) {
		return rc.rec
	}
	stop := sh.Observed
	if changedByUser(rc, locals) { // the side effect may have undone an edit that was never read
		stop = nil
	}
	if equalTuple(observed, stop) {
		return rc.rec
	}
	rec := rc.withoutSideEffects(f, observed, stop)
	// Some systems record a rule's change under the account that triggered it.
	before, _ := tupleOf(rec.Fields, locals)
	last, changed := lastChange(rec.History, locals)
	_, comparable := tupleOf(sh.Observed, locals)
	if changed && last.Actor.Self && last.New.Equal(before[last.Field]) && comparable && sh.Debounce == nil && !rc.normalized(f, before, sh.Observed) {
		return rc.withFields(sh.Observed)
	}
	return rec
}

// captureSideEffect captures a field that a side effect has changed, and reports whether
// f is one.
func (t *step) captureSideEffect(rc *recordCtx, f crdt.Field, observed tuple) (found bool, err error) {
	actual, rec := rc.rec, rc.beforeSideEffects(f, observed)
	if rec == actual {
		return false, nil
	}
	want, err := t.desiredRegister(rc.key(f))
	if err != nil {
		return false, err
	}
	if wanted, ok := readableValue(rc.pact, &want); ok && want.Op.ID() != rc.shadow.Fields[f].Version.ID {
		if val, problem := rc.sys.Binding.Get(f, observed); problem == nil && val.Equal(wanted) {
			return false, nil // the pact has a newer version with this very value
		}
	}
	before, _ := tupleOf(rec.Fields, rc.sys.Binding.Locals(f))
	if rc.reverts == nil {
		rc.reverts = map[crdt.Field]tuple{}
	}
	rc.reverts[f], rc.rec = before, rec
	err = t.captureValue(rc, f, before)
	rc.rec = actual
	if err != nil {
		return true, err
	}
	if !equalTuple(rc.shadow.Fields[f].Observed, before) {
		return true, nil // a user's edit is held or debounced
	}
	return true, t.shareIfUnset(rc, f, observed)
}

// shareIfUnset sends a value that the system set by itself, if the pact never had one for
// f. The op is dated at the record's creation, so that any user's edit wins over it.
func (t *step) shareIfUnset(rc *recordCtx, f crdt.Field, observed tuple) error {
	want, err := t.desiredRegister(rc.key(f))
	if err != nil {
		return err
	}
	if field, ok := rc.pact.FieldForRegister(f); !ok || !want.IsZero() || !rc.sys.Binding.Sends(f) || !field.MayWrite(t.cfg.Site) {
		return nil
	}
	val, problem := rc.outgoingValue(f, observed)
	if problem != nil {
		return t.holdUnmappableEdit(rc, f, problem)
	}
	if val.IsNull() {
		t.setShadowField(rc, f, observed, shadow.Version{})
		return nil
	}
	life, err := t.desiredRegister(rc.key(crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	delete(rc.reverts, f)
	return t.captureEdit(rc, f, observed, val, editBase{}, editTime{at: life.Op.Stamp.Time().Add(rc.clockAhead), class: crdt.EvidenceHistory})
}

// setBySystem reports whether a field that a create left out was then set by a rule, or
// has a default assignee. Other defaults count as the system's form of an empty field.
func (rc *recordCtx) setBySystem(f crdt.Field) bool {
	field, ok := rc.pact.Field(f)
	_, changed := lastChange(rc.rec.History, rc.sys.Binding.Locals(f))
	return ok && (changed || field.Type == pact.TypePerson)
}

// planRevert returns the write that undoes a side effect on f; ok is false if there is none. r is
// the register whose value the field had before.
func (t *step) planRevert(rc *recordCtx, f crdt.Field, observed tuple, r *crdt.Register) (w intentField, ok bool, err error) {
	sh, b := rc.shadow.Fields[f], rc.sys.Binding
	if _, held, err := t.loadHold(rc.system, rc.shadow.ID, f); err != nil || held {
		return w, false, err
	}
	hold := Hold{System: rc.system, Record: rc.shadow.ID, Field: f, Key: rc.shadow.Key, Version: r.Op.ID()}
	if sh.Reverts >= maxReverts {
		sh.Reverts = maxReverts - 1 // a retry writes once more
		rc.shadow.Fields[f] = sh
		hold.Code, hold.Message = codeOverridden, "a rule of the system changes this field again each time the agent writes it back"
		return w, false, t.openHold(hold)
	}
	// Put supplies the fields that go along with a status. The field itself gets its previous
	// local value, because several of them can map to one value of the pact.
	writes := tuple{}
	if val, ok := readableValue(rc.pact, r); ok {
		extras, _ := b.Put(f, val, rc.rec.Fields)
		maps.Copy(writes, extras)
	}
	maps.Copy(writes, rc.reverts[f])
	writes, problem := t.nextTransition(rc, f, r.Op.ID(), changedValues(writes, rc.rec.Fields))
	if problem != nil {
		hold.Code, hold.Message = problem.Code, problem.Message
		return w, false, t.openHold(hold)
	}
	rc.journalField(t, f, journal.Echo, r.Op.ID(), "echo.reverted")
	return intentField{Before: observed, Writes: writes, Version: sh.Version}, true, nil
}

// isRevert reports whether w wrote back the version that the field already had.
func (rc *recordCtx) isRevert(f crdt.Field, w intentField) bool {
	return !w.Version.ID.IsZero() && w.Version.ID == rc.shadow.Fields[f].Version.ID
}

// countWrite counts a completed write of f toward maxReverts.
func (rc *recordCtx) countWrite(f crdt.Field, w intentField) {
	if !rc.isRevert(f, w) {
		rc.resetReverts()
		return
	}
	sh := rc.shadow.Fields[f]
	sh.Reverts, sh.Transition = sh.Reverts+1, nil
	rc.shadow.Fields[f] = sh
}

// resetReverts notes a write that may have side effects of its own.
func (rc *recordCtx) resetReverts() {
	for f, sh := range rc.shadow.Fields { // in any order
		sh.Reverts = 0
		rc.shadow.Fields[f] = sh
	}
}

// closeRevertHold closes the hold of a failed revert once a user has set the field back.
func (t *step) closeRevertHold(rc *recordCtx, h *Hold) error {
	sh := rc.shadow.Fields[h.Field]
	if h.Outgoing || h.Version.IsZero() || h.Version != sh.Version.ID || rc.reverts[h.Field] != nil {
		return nil
	}
	sh.Transition = nil
	rc.shadow.Fields[h.Field] = sh
	return t.closeHold(rc.system, rc.shadow.ID, h.Field)
}

// storedValue returns the local values that a write of f left, before any side effects.
func (rc *recordCtx) storedValue(f crdt.Field, w intentField, observed tuple) tuple {
	locals := rc.sys.Binding.Locals(f)
	if actual, _ := tupleOf(rc.rec.Fields, locals); !equalTuple(observed, actual) {
		return observed
	}
	stored, _ := tupleOf(rc.withoutSideEffects(f, observed, overlay(observed, w.Writes)).Fields, locals)
	return stored
}

// replacedOnWrite reports whether the system stored another choice than the one that was
// written. Texts, numbers and times are left out, because systems normalize them.
func (t *step) replacedOnWrite(rc *recordCtx, f crdt.Field, w intentField, stored tuple) bool {
	field, ok := rc.pact.Field(f)
	choice := ok && (field.Type == pact.TypeEnum || field.Type == pact.TypePerson || field.Type == pact.TypeBool)
	return choice && t.valueIgnored(rc, f, stored, overlay(stored, w.Writes))
}

// holdReplaced holds a field for which the system stored another value. Writing it again
// would have the same result.
func (t *step) holdReplaced(rc *recordCtx, f crdt.Field, w intentField, observed tuple) error {
	t.setShadowField(rc, f, observed, rc.versionBefore(f, w))
	return t.openHold(Hold{
		System: rc.system, Record: rc.shadow.ID, Field: f, Key: rc.shadow.Key, Code: codeOverridden, Version: w.Version.ID,
		Message: "the system accepted the write but stored another value",
	})
}

// versionBefore returns the version that f has if the write w had no effect.
func (rc *recordCtx) versionBefore(f crdt.Field, w intentField) shadow.Version {
	if rc.isRevert(f, w) {
		return shadow.Version{}
	}
	return rc.shadow.Fields[f].Version
}

// writeEntriesFirst opens the write of a pending comment or file ahead of a pending enum,
// and reports whether it did. The enum is often a status: an entry may reopen the ticket,
// or a closed ticket may refuse it. After a failed write, fields go first again, so that
// one bad entry does not block them.
func (t *step) writeEntriesFirst(rc *recordCtx) (opened bool, err error) {
	if t.attempts > 0 || rc.entryFailed || len(rc.sys.Binding.Collections()) == 0 {
		return false, nil
	}
	pending := len(rc.reverts) > 0
	for _, f := range rc.sys.Binding.Fields() {
		if field, ok := rc.pact.Field(f); pending || !ok || field.Type != pact.TypeEnum {
			continue
		}
		r, err := t.desiredRegister(rc.key(f))
		if err != nil {
			return false, err
		}
		pending = r.Op.ID() != rc.shadow.Fields[f].Version.ID
	}
	if !pending {
		return false, nil
	}
	if err := t.reconcileCollections(rc); err != nil {
		return false, err
	}
	in, err := t.loadIntent(rc.system, rc.shadow.ID)
	return in != nil, err
}
