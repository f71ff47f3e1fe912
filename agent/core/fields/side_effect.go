package fields

import (
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/history"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// maxReverts limits how often a field is written back between two other writes.
const maxReverts = 3

// withoutSideEffects returns the record as it was before the newest changes of f, as long
// as these were made by automations in response to the agent's writes. It goes back no
// further than the values in stop, which may be nil. If the changes only normalized a
// text, or there are none, it returns rc.Rec.
func withoutSideEffects(rc *record.Context, f crdt.Field, observed, stop model.Tuple) *connectors.Record {
	locals := rc.Sys.Binding.Locals(f)
	if !history.Covers(&rc.Sys.Capabilities, locals) {
		return rc.Rec
	}
	before, undone := maps.Clone(observed), []int{}
	for i, c := range slices.Backward(rc.Rec.History) {
		if !slices.Contains(locals, c.Field) {
			continue
		}
		if model.EqualTuple(before, stop) || !c.Actor.Automation || !c.New.Equal(before[c.Field]) || !history.FollowsOwnWrite(rc.Rec, i) {
			break
		}
		before[c.Field], undone = c.Old, append(undone, i)
	}
	if differsOnlyInForm(rc, f, before, observed) {
		return rc.Rec
	}
	rec := withFields(rc, before)
	rec.History = slices.Clone(rec.History)
	for _, i := range undone {
		rec.History = slices.Delete(rec.History, i, i+1)
	}
	return rec
}

// withFields returns a copy of the record in which some fields have other values.
func withFields(rc *record.Context, fields model.Tuple) *connectors.Record {
	rec := *rc.Rec
	rec.Fields = model.Overlay(rec.Fields, fields)
	return &rec
}

// beforeSideEffects returns the record as users last left field f, or rc.Rec if no side
// effect has changed it since.
func beforeSideEffects(rc *record.Context, f crdt.Field, observed model.Tuple) *connectors.Record {
	sh, locals := rc.Shadow.Fields.Get(f), rc.Sys.Binding.Locals(f)
	if rc.Released || !rc.Sys.Binding.Receives(f) || !history.Covers(&rc.Sys.Capabilities, locals) {
		return rc.Rec
	}
	stop := sh.Observed.Tuple()
	if changedByUser(rc, locals) { // the side effect may have undone an edit that was never read
		stop = nil
	}
	if model.EqualTuple(observed, stop) {
		return rc.Rec
	}
	rec := withoutSideEffects(rc, f, observed, stop)
	// Some systems record an automation's change under the account that triggered it.
	before, _ := model.TupleOf(rec.Fields, locals)
	last, changed := history.LastChange(rec.History, locals)
	_, comparable := model.TupleOf(sh.Observed.Tuple(), locals)
	isOwn := changed && last.Actor.Self && !siblingMayHaveWritten(rc, f, before)
	if isOwn && last.New.Equal(before[last.Field]) && comparable && sh.Debounce == nil && !differsOnlyInForm(rc, f, before, sh.Observed.Tuple()) {
		return withFields(rc, sh.Observed.Tuple())
	}
	return rec
}

// captureSideEffect captures a field that a side effect has changed, and reports whether
// f is one.
func captureSideEffect(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) (found bool, err error) {
	actual, rec := rc.Rec, beforeSideEffects(rc, f, observed)
	if rec == actual {
		return false, nil
	}
	want, err := t.DesiredRegister(rc.Key(f))
	if err != nil {
		return false, err
	}
	if want.Op.ID() != rc.Shadow.Fields.Get(f).Version.ID && MapsTo(t, rc, f, observed, &want) {
		return false, nil // the pact has a newer version with this very value
	}
	before, _ := model.TupleOf(rec.Fields, rc.Sys.Binding.Locals(f))
	if rc.Reverts == nil {
		rc.Reverts = map[crdt.Field]model.Tuple{}
	}
	rc.Reverts[f], rc.Rec = before, rec
	err = captureValue(t, rc, f, before)
	rc.Rec = actual
	if err != nil {
		return true, err
	}
	if !rc.Shadow.Fields.Get(f).Observed.Equal(before) {
		return true, nil // a user's edit is held or debounced
	}
	return true, shareIfUnset(t, rc, f, observed)
}

// shareIfUnset sends a value that the system set by itself, if the pact never had one for
// f. The op is dated at the record's creation, so that any user's edit wins over it.
func shareIfUnset(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) error {
	want, err := t.DesiredRegister(rc.Key(f))
	if err != nil {
		return err
	}
	if field, ok := rc.Pact.FieldForRegister(f); !ok || !want.IsZero() || !rc.Sys.Binding.Sends(f) || !field.MayWrite(t.Config.Site) {
		return nil
	}
	val, problem := outgoingValue(rc, f, observed)
	if problem != nil {
		return refs.HoldUnmappableEdit(t, rc, f, problem)
	}
	if val.IsNull() {
		record.SetShadowField(t, rc, f, observed, shadow.Version{})
		return nil
	}
	life, err := t.DesiredRegister(rc.Key(crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	delete(rc.Reverts, f)
	return emitEdit(t, rc, f, observed, val, editBase{}, history.EditTime{At: life.Op.Stamp.Time().Add(rc.ClockAhead), Class: crdt.EvidenceHistory})
}

// setBySystem reports whether a field that a create left out was then set by an automation, or has
// a default assignee. Other defaults count as the system's form of an empty field.
func setBySystem(rc *record.Context, f crdt.Field) bool {
	field, ok := rc.Pact.Field(f)
	_, changed := history.LastChange(rc.Rec.History, rc.Sys.Binding.Locals(f))
	return ok && (changed || field.Type == pact.TypePerson)
}

// planRevert returns the write that undoes a side effect on f; ok is false if there is none. r is
// the register whose value the field had before.
func planRevert(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, r *crdt.Register) (w intents.Field, ok bool, err error) {
	sh, b := rc.Shadow.Fields.Get(f), rc.Sys.Binding
	if _, held, err := holds.Load(t, rc.System, rc.Shadow.ID, f); err != nil || held {
		return w, false, err
	}
	hold := holds.Hold{System: rc.System, Record: rc.Shadow.ID, Field: f, Key: rc.Shadow.Key, Version: r.Op.ID()}
	if sh.Reverts >= maxReverts {
		sh.Reverts = maxReverts - 1 // a retry writes once more
		rc.Shadow.Fields.Set(f, sh)
		hold.Code, hold.Message = holds.CodeOverridden, "a rule of the system changes this field again each time the agent writes it back"
		return w, false, holds.Open(t, hold)
	}
	// Put supplies the fields that go along with a status. The field itself gets its previous
	// local value, because several of them can map to one value of the pact.
	writes := model.Tuple{}
	if val, ok := txn.ReadableValue(t, rc.Pact, r); ok {
		extras, _ := b.Put(f, val, rc.Rec.Fields)
		maps.Copy(writes, extras)
	}
	maps.Copy(writes, rc.Reverts[f])
	writes, problem := nextTransition(t, rc, f, r.Op.ID(), model.ChangedValues(writes, rc.Rec.Fields))
	if problem != nil {
		hold.Code, hold.Message = problem.Code, problem.Message
		return w, false, holds.Open(t, hold)
	}
	rc.JournalField(t, f, journal.Echo, r.Op.ID(), "echo.reverted")
	return intents.Field{Before: observed, Writes: writes, Version: sh.Version}, true, nil
}

// isRevert reports whether w wrote back the version that the field already had.
func isRevert(rc *record.Context, f crdt.Field, w intents.Field) bool {
	return !w.Version.ID.IsZero() && w.Version.ID == rc.Shadow.Fields.Get(f).Version.ID
}

// countWrite counts a completed write of f toward maxReverts.
func countWrite(rc *record.Context, f crdt.Field, w intents.Field) {
	if !isRevert(rc, f, w) {
		ResetReverts(rc)
		return
	}
	sh := rc.Shadow.Fields.Get(f)
	sh.Reverts, sh.Transition = sh.Reverts+1, nil
	rc.Shadow.Fields.Set(f, sh)
}

// ResetReverts restarts the count toward maxReverts, after a write that may have side effects of
// its own.
func ResetReverts(rc *record.Context) {
	for f, sh := range rc.Shadow.Fields.All() {
		if sh.Reverts != 0 {
			sh.Reverts = 0
			rc.Shadow.Fields.Set(f, sh)
		}
	}
}

// closeRevertHold closes the hold of a failed revert once a user has set the field back.
func closeRevertHold(t *txn.Txn, rc *record.Context, h *holds.Hold) error {
	sh := rc.Shadow.Fields.Get(h.Field)
	if h.Outgoing || h.Version.IsZero() || h.Version != sh.Version.ID || rc.Reverts[h.Field] != nil {
		return nil
	}
	sh.Transition = nil
	rc.Shadow.Fields.Set(h.Field, sh)
	return holds.Close(t, rc.System, rc.Shadow.ID, h.Field)
}

// storedValue returns the local values that a write of f left, before any side effects.
func storedValue(rc *record.Context, f crdt.Field, w intents.Field, observed model.Tuple) model.Tuple {
	locals := rc.Sys.Binding.Locals(f)
	if !history.Covers(&rc.Sys.Capabilities, locals) {
		return observed
	}
	if actual, _ := model.TupleOf(rc.Rec.Fields, locals); !model.EqualTuple(observed, actual) {
		return observed
	}
	stored, _ := model.TupleOf(withoutSideEffects(rc, f, observed, model.Overlay(observed, w.Writes)).Fields, locals)
	return stored
}

// replacedOnWrite reports whether the system stored another choice than the one that was
// written. Texts, numbers and times are left out, because systems normalize them.
func replacedOnWrite(rc *record.Context, f crdt.Field, w intents.Field, stored model.Tuple) bool {
	field, ok := rc.Pact.Field(f)
	choice := ok && (len(field.Choices()) > 0 || field.Type == pact.TypePerson || field.Type == pact.TypeBool)
	return choice && valueIgnored(rc, f, stored, model.Overlay(stored, w.Writes))
}

// holdReplaced holds a field for which the system stored another value. Writing it again
// would have the same result.
func holdReplaced(t *txn.Txn, rc *record.Context, f crdt.Field, w intents.Field, observed model.Tuple) error {
	record.SetShadowField(t, rc, f, observed, versionBefore(rc, f, w))
	return holds.Open(t, holds.Hold{
		System: rc.System, Record: rc.Shadow.ID, Field: f, Key: rc.Shadow.Key, Code: holds.CodeOverridden, Version: w.Version.ID,
		Message: "the system accepted the write but stored another value",
	})
}

// versionBefore returns the version that f has if the write w had no effect.
func versionBefore(rc *record.Context, f crdt.Field, w intents.Field) shadow.Version {
	if isRevert(rc, f, w) {
		return shadow.Version{}
	}
	return rc.Shadow.Fields.Get(f).Version
}
