package fields

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/loops"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// ConfirmWrite determines whether one field of a write was stored, not stored, edited since,
// or overwrote a user's edit. It leaves the shadow different from the record where capture must
// emit an edit.
func ConfirmWrite(t *txn.Txn, rc *record.Context, in *intents.Intent, f crdt.Field) error {
	if model.IsCounter(rc.Pact, f) {
		return confirmCounterWrite(t, rc, in, f)
	}
	w := in.Fields[f]
	locals := rc.Sys.Binding.Locals(f)
	observed, ok := model.TupleOf(rc.Rec.Fields, locals)
	if !ok {
		return nil
	}
	want := model.Overlay(observed, w.Writes)
	if w.Before != nil {
		want = model.Overlay(w.Before, w.Writes)
	}
	c := &rc.Sys.Capabilities
	trace := model.TraceWrite(c, rc.Rec.History, in.Mark, locals, w.Before)
	done := in.State == intents.StateDone || in.Kind == connectors.WriteCreate
	if done && transitionReverted(rc, f, observed, trace) {
		return holdStuckTransition(t, rc, f, w, observed)
	}
	if done && !trace.EditedBefore && !trace.EditedAfter && personWasDropped(rc, f, w, observed, want) {
		return holdDroppedPerson(t, rc, in, f, observed)
	}
	if trace.Complete {
		if in.Kind == connectors.WriteCreate && (trace.EditedBefore || trace.EditedAfter) {
			return recordReadBack(t, rc, f, w, storedBeforeEdit(t, rc, f, want), t.SystemNow(rc.ClockAhead)) // capture finds the edit
		}
		if in.Kind == connectors.WriteCreate && !trace.Wrote && valueIgnored(t, rc, f, observed, want) {
			record.SetShadowField(t, rc, f, observed, shadow.Version{}) // reconcile writes it
			return nil
		}
		return confirmByHistory(t, rc, f, w, trace, observed, want, done)
	}
	confirmed := done && in.Receipt.Revision != "" && in.Receipt.Revision == rc.Rec.Revision
	switch {
	case !done && model.EqualTuple(observed, w.Before) && !model.EqualTuple(observed, want):
		return nil // not written; reconcile writes it again
	case confirmed && in.Kind == connectors.WriteCreate && valueIgnored(t, rc, f, observed, want):
		record.SetShadowField(t, rc, f, observed, shadow.Version{}) // reconcile writes it
		return nil
	case confirmed || model.EqualNormalized(observed, want, c.Normalizes):
		return recordReadBack(t, rc, f, w, observed, t.SystemNow(rc.ClockAhead))
	case sameRichText(rc, f, observed, want), truncatedBySystem(t, rc, f, want, observed):
		return recordReadBack(t, rc, f, w, observed, t.SystemNow(rc.ClockAhead))
	case !done:
		return captureAmbiguousEdit(t, rc, f, w, observed)
	}
	return confirmUnexplained(t, rc, f, w, observed, want)
}

// sameRichText reports whether f is rich text and both local values convert to the
// same pact value. A system that parses rich text returns it in its own encoding.
func sameRichText(rc *record.Context, f crdt.Field, a, b model.Tuple) bool {
	if field, ok := rc.Pact.Field(f); !ok || field.Type != pact.TypeRichText {
		return false
	}
	first, problem := rc.Sys.Binding.Get(f, a)
	if problem != nil {
		return false
	}
	second, problem := rc.Sys.Binding.Get(f, b)
	return problem == nil && first.Equal(second)
}

// valueIgnored reports whether the system stored a different value from the written one, not just a
// normalized form. For example, some systems give every new record the initial status and accept
// another one only in an update.
func valueIgnored(t *txn.Txn, rc *record.Context, f crdt.Field, observed, want model.Tuple) bool {
	field, ok := rc.Pact.FieldForRegister(f)
	if !ok || field.Type == pact.TypeText || field.Type == pact.TypeRichText {
		return false
	}
	wanted, problem := rc.Sys.Binding.Get(f, want)
	if problem != nil {
		return false
	}
	val, problem := rc.Sys.Binding.Get(f, observed)
	return problem != nil && !problem.Keep || problem == nil && !val.Equal(wanted)
}

func confirmByHistory(t *txn.Txn, rc *record.Context, f crdt.Field, w intents.Field, trace model.WriteTrace, observed, want model.Tuple, done bool) error {
	same := model.EqualNormalized(observed, want, rc.Sys.Capabilities.Normalizes)
	if !done && model.EqualTuple(observed, w.Before) { // an unchanged value is not a normalized form of the new one
		same = model.EqualTuple(observed, want)
	}
	switch {
	case trace.Wrote:
		if trace.Overwritten != nil {
			if err := captureOverwritten(t, rc, f, trace); err != nil {
				return err
			}
		}
		if trace.EditedAfter && !same {
			return recordReadBack(t, rc, f, w, storedBeforeEdit(t, rc, f, want), model.Millis(trace.At)) // capture finds the edit
		}
		return recordReadBack(t, rc, f, w, observed, model.Millis(trace.At))
	case trace.EditedBefore && done && !same: // the write changed nothing when it arrived
		return captureAmbiguousEdit(t, rc, f, w, observed)
	case done || same:
		return recordReadBack(t, rc, f, w, observed, t.SystemNow(rc.ClockAhead))
	}
	return nil // not written; any difference is an edit of the old version
}

// recordReadBack stores observed in the shadow as the local form of the written version.
func recordReadBack(t *txn.Txn, rc *record.Context, f crdt.Field, w intents.Field, observed model.Tuple, atMillis int64) error {
	if atIntermediateStatus(rc, f, w.Writes) {
		recordIntermediateStatus(t, rc, f, observed, atMillis)
		return nil
	}
	stored := storedValue(rc, f, w, observed) // capture finds the side effects
	if replacedOnWrite(t, rc, f, w, stored) {
		return holdReplaced(t, rc, f, w, observed)
	}
	version, err := t.FillVersionOrigin(rc.Key(f), w.Version)
	if err != nil {
		return err
	}
	countWrite(rc, f, w)
	record.SetShadowField(t, rc, f, stored, version)
	rc.JournalField(t, f, journal.Confirmed, version.ID, "")
	sh := rc.Shadow.Fields[f]
	sh.WroteMillis = atMillis
	rc.Shadow.Fields[f] = sh
	return record.CloseIncomingHold(t, rc, f)
}

// captureOverwritten emits a user's edit that the agent's write overwrote, based on the version
// that the user saw.
func captureOverwritten(t *txn.Txn, rc *record.Context, f crdt.Field, trace model.WriteTrace) error {
	b := rc.Sys.Binding
	val, problem := OutgoingValue(rc, f, trace.Overwritten)
	old := rc.Shadow.Fields[f]
	if problem != nil && problem.Code == holds.CodeRefUnresolved && b.Sends(f) {
		return holds.Open(t, holds.Hold{
			System: rc.System, Record: rc.Shadow.ID, Field: f, Key: rc.Shadow.Key, Code: holds.CodeRefOverwritten,
			Message: "somebody set a link here to a record that is not shared (yet), and a write from elsewhere replaced it: set it again if it is to stand",
		})
	}
	if problem != nil || !b.Sends(f) {
		return nil // it cannot be sent; the system's history keeps it
	}
	if before, problem := b.Get(f, old.Observed); old.Observed != nil && problem == nil && before.Equal(val) {
		return nil
	}
	val, err := restoreTruncatedEnd(t, rc, f, trace.Overwritten, val)
	if err != nil {
		return err
	}
	_, _, err = EmitEdit(t, rc, f, val, EditBase{Version: old.Version}, trace.OverwrittenAt)
	return err
}

// captureAmbiguousEdit emits an edit whose base version is uncertain.
func captureAmbiguousEdit(t *txn.Txn, rc *record.Context, f crdt.Field, w intents.Field, observed model.Tuple) error {
	b := rc.Sys.Binding
	val, problem := OutgoingValue(rc, f, observed)
	if problem != nil || !b.Sends(f) {
		return nil // capture holds it
	}
	val, err := restoreTruncatedEnd(t, rc, f, observed, val)
	if err != nil {
		return err
	}
	if want, err := t.DesiredRegister(rc.Key(f)); err != nil {
		return err
	} else if wanted, ok := txn.ReadableValue(rc.Pact, &want); ok && wanted.Equal(val) {
		return record.AdoptRegister(t, rc, f, observed, &want)
	}
	old := rc.Shadow.Fields[f].Version
	when := model.EstimateEditTime(&rc.Sys.Capabilities, rc.Rec, b.Locals(f), observed, rc.Shadow.Updated)
	return captureEdit(t, rc, f, observed, val, EditBase{Version: old, inDoubt: true, Above: w.Version.Stamp}, when)
}

// confirmUnexplained handles a read-back that differs from the written value, without evidence of
// whether normalization or a user caused that. The first time, it is an edit of the written
// version. If the same pair of values recurs, it is an echo.
func confirmUnexplained(t *txn.Txn, rc *record.Context, f crdt.Field, w intents.Field, observed, want model.Tuple) error {
	wrote, readBack := model.Digest(want), model.Digest(observed)
	sh := rc.Shadow.Fields[f]
	if sh.EchoWritten == wrote && sh.EchoObserved == readBack {
		rc.JournalField(t, f, journal.Echo, w.Version.ID, "echo.repeated")
		return recordReadBack(t, rc, f, w, observed, t.SystemNow(rc.ClockAhead))
	}
	if held, err := loops.CountReadBackMismatch(t, rc, f, w); err != nil {
		return err
	} else if held {
		return recordReadBack(t, rc, f, w, observed, t.SystemNow(rc.ClockAhead))
	}
	if err := recordReadBack(t, rc, f, w, want, t.SystemNow(rc.ClockAhead)); err != nil {
		return err
	}
	sh = rc.Shadow.Fields[f]
	sh.EchoWritten, sh.EchoObserved = wrote, readBack
	rc.Shadow.Fields[f] = sh
	return nil
}

// keepEchoPair returns next, the shadow of an edit. If the edit is the read-back that
// confirmUnexplained recorded, the pair is kept. That applies only to free text, because a user may
// well pick the same enum value twice.
func keepEchoPair(rc *record.Context, f crdt.Field, next shadow.Field) shadow.Field {
	was := rc.Shadow.Fields[f]
	if was.EchoObserved == "" || was.EchoObserved != model.Digest(next.Observed) {
		return next
	}
	if field, ok := rc.Pact.Field(f); ok && (field.Type == pact.TypeText || field.Type == pact.TypeRichText) {
		next.EchoWritten, next.EchoObserved = was.EchoWritten, was.EchoObserved
	}
	return next
}

// ConfirmUnsetFields initializes the shadow of the fields that a create did not set. Values that
// the system filled in are not edits, except for the record's number and URL, which capture emits.
func ConfirmUnsetFields(t *txn.Txn, rc *record.Context, in *intents.Intent) error {
	for _, f := range rc.Sys.Binding.Fields() {
		if _, set := in.Fields[f]; set || model.IsCounter(rc.Pact, f) || rc.Sys.Binding.UsesNumberOrURL(f) {
			continue
		}
		locals := rc.Sys.Binding.Locals(f)
		observed, ok := model.TupleOf(rc.Rec.Fields, locals)
		if !ok || rc.Shadow.Fields[f].Observed != nil {
			continue
		}
		trace := model.TraceWrite(&rc.Sys.Capabilities, rc.Rec.History, "", locals, nil)
		deferred, err := IsFieldDeferred(t, rc.System, rc.Shadow.ID, f)
		if err != nil {
			return err
		}
		switch confirmed := in.Receipt.Revision != "" && in.Receipt.Revision == rc.Rec.Revision; {
		case trace.Complete && (trace.EditedBefore || trace.EditedAfter):
			observed = model.InitialValues(rc.Rec.History, locals, observed) // capture finds the edit
		case (trace.Complete || confirmed) && setBySystem(rc, f):
			record.SetShadowField(t, rc, f, observed, shadow.Version{})
			if err := shareIfUnset(t, rc, f, observed); err != nil {
				return err
			}
			continue
		case !trace.Complete && !confirmed && !isInitialStatus(rc, f, observed) && !deferred:
			val, problem := rc.Sys.Binding.Get(f, observed)
			if problem != nil && problem.Code == holds.CodeRefUnresolved {
				continue // no system sets a reference by default; capture holds the edit
			}
			if problem == nil && !val.IsNull() && rc.Sys.Binding.Sends(f) {
				// This may be a user's edit or the system's default. Send it, so that no edit is
				// lost.
				when := model.EstimateEditTime(&rc.Sys.Capabilities, rc.Rec, locals, observed, 0)
				if err := captureEdit(t, rc, f, observed, val, EditBase{}, when); err != nil {
					return err
				}
				continue
			}
		}
		record.SetShadowField(t, rc, f, observed, shadow.Version{})
	}
	return nil
}

// ElementsWrittenTo returns those of fields that are elements of the set that is
// bound to a local field.
func ElementsWrittenTo(t *txn.Txn, system string, names []crdt.Field, local string) []crdt.Field {
	return slices.DeleteFunc(slices.Clone(names), func(f crdt.Field) bool {
		set, ok := t.PactOf(system).FieldForRegister(f)
		return !ok || !set.Type.IsSet() || !slices.Contains(t.Config.Systems[system].Binding.Locals(set.Name), local)
	})
}
