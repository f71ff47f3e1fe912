package fields

import (
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/history"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// An update is idempotent, so an ambiguous one is retried at once. If the first attempt takes
// effect later, this late update can overwrite a newer value. The shadow then gets the old version
// back, and Plan writes the current one again.

// writerOf returns the update among writes that sets f to observed, or nil. An exact match is
// preferred, and then the first one. Elements of writes may be nil.
func writerOf(rc *record.Context, f crdt.Field, observed model.Tuple, writes ...*intents.Intent) (match *intents.Intent) {
	for _, in := range writes {
		if !in.Updates(f) {
			continue
		}
		want := model.Overlay(observed, in.Fields.Get(f).Writes)
		if model.EqualTuple(observed, want) {
			return in
		}
		if match == nil && Equivalent(rc, f, observed, want) {
			match = in
		}
	}
	return match
}

// unconfirmedUpdate returns the oldest unconfirmed update of f, or nil.
func unconfirmedUpdate(rc *record.Context, f crdt.Field) *intents.Intent {
	if i := slices.IndexFunc(rc.Unconfirmed, func(in *intents.Intent) bool { return in.Updates(f) }); i >= 0 {
		return rc.Unconfirmed[i]
	}
	return nil
}

// newChanges returns the history since the record was last captured. ok is false if the
// history does not have all changes of locals in that time.
func newChanges(rc *record.Context, locals []string) (changes []connectors.Change, ok bool) {
	return changesAfter(rc, rc.Shadow.HistoryID, locals)
}

// changesAfter is newChanges for the time since the history entry mark, or since the record's creation if
// mark is empty.
func changesAfter(rc *record.Context, mark string, locals []string) (changes []connectors.Change, ok bool) {
	at := -1
	if mark != "" {
		at = slices.IndexFunc(rc.Rec.History, func(h connectors.Change) bool { return h.ID == mark })
	}
	return rc.Rec.History[at+1:], history.Covers(&rc.Sys.Capabilities, locals) && (at >= 0 || mark == "")
}

// saveUnconfirmedUpdate keeps the fields of an ambiguous update whose new values are not
// visible. except lists fields that count as not visible in any case.
func saveUnconfirmedUpdate(t *txn.Txn, rc *record.Context, in *intents.Intent, except []crdt.Field) error {
	late := *in
	late.Fields = in.Fields.Clone()
	late.Fields.DeleteFunc(func(f crdt.Field, w intents.Field) bool {
		locals := rc.Sys.Binding.Locals(f)
		if slices.Contains(except, f) {
			return false
		}
		if trace := history.TraceWrite(&rc.Sys.Capabilities, rc.Rec.History, in.Mark, locals, w.Before); trace.Complete {
			return trace.Wrote
		}
		observed, complete := model.TupleOf(rc.Rec.Fields, locals)
		return complete && !model.EqualTuple(observed, w.Before) && writerOf(rc, f, observed, in) != nil
	})
	if late.Fields.Len() == 0 {
		return nil
	}
	return intents.SaveUnconfirmed(t, rc.System, &late)
}

// DetectLateUpdates looks for the effects of unconfirmed updates. in is the record's open write, or
// nil. DetectLateUpdates runs before that write is confirmed, and removes from it the fields that a
// late update has set.
func DetectLateUpdates(t *txn.Txn, rc *record.Context, in *intents.Intent) error {
	if in != nil && in.AwaitsDriver() {
		return nil
	}
	var overwritten []crdt.Field
	for _, f := range rc.Sys.Binding.Fields() {
		if unconfirmedUpdate(rc, f) == nil || !KindOf(rc.Pact, f).Versioned() || rc.Shadow.Fields.Get(f).Observed == "" {
			continue
		}
		detect := captureLateByValue
		if _, ok := newChanges(rc, rc.Sys.Binding.Locals(f)); ok {
			detect = captureLateByHistory
		}
		found, err := detect(t, rc, in, f)
		if err != nil {
			return err
		}
		if found && in.Updates(f) {
			overwritten = append(overwritten, f)
		}
	}
	if in == nil || in.Kind != connectors.WriteUpdate || in.AppliesDelete() {
		return nil
	}
	if in.Ambiguous() {
		if err := saveUnconfirmedUpdate(t, rc, in, overwritten); err != nil {
			return err
		}
	}
	for _, f := range overwritten {
		in.Fields.Delete(f)
	}
	return nil
}

// ownWrites splits the changes of locals after each run of changes by the agent's account,
// and drops what follows the last run.
func ownWrites(changes []connectors.Change, locals []string) (runs [][]connectors.Change) {
	start, end := 0, 0
	for i, c := range changes {
		switch {
		case !slices.Contains(locals, c.Field), c.Actor.Automation:
		case c.Actor.Self:
			end = i + 1
		case end > start:
			runs, start = append(runs, changes[start:end]), end
		}
	}
	if end > start {
		runs = append(runs, changes[start:end])
	}
	return runs
}

// afterChanges returns before with the new values of changes.
func afterChanges(before model.Tuple, changes []connectors.Change) model.Tuple {
	out := maps.Clone(before)
	for _, c := range changes {
		if _, ok := out[c.Field]; ok {
			out[c.Field] = c.New
		}
	}
	return out
}

// captureLateByHistory reports whether the history has a change of f by the agent's account that
// the open write does not explain. If so, it captures the edits that were overwritten.
func captureLateByHistory(t *txn.Txn, rc *record.Context, in *intents.Intent, f crdt.Field) (bool, error) {
	locals, observed := rc.Sys.Binding.Locals(f), rc.Shadow.Fields.Get(f).Observed.Tuple()
	changes, _ := newChanges(rc, locals)
	runs := ownWrites(changes, locals)
	if len(runs) == 0 {
		return false, nil
	}
	writes := append([]*intents.Intent{in}, rc.Unconfirmed...)
	if len(runs) == 1 && in.Updates(f) {
		if writer := writerOf(rc, f, afterChanges(observed, runs[0]), writes...); writer == nil || writer == in {
			return false, nil
		}
	}
	late := unconfirmedUpdate(rc, f)
	for _, run := range runs {
		trace := history.TraceWrite(&rc.Sys.Capabilities, run, "", locals, observed)
		if err := captureOverwritten(t, rc, f, trace); err != nil {
			return false, err
		}
		observed = afterChanges(observed, run)
		var w intents.Field // without a version, Plan writes the register again
		if writer := writerOf(rc, f, observed, writes...); writer != nil {
			w = writer.Fields.Get(f)
			if writer != in {
				late = writer
			}
		}
		if err := recordReadBack(t, rc, f, w, observed, model.Millis(trace.At)); err != nil {
			return false, err
		}
	}
	return true, removeLateField(t, rc, late, f)
}

// captureLateByValue reports whether f has the value of an unconfirmed update instead of the one
// that the open write sets. Capture then decides the field.
func captureLateByValue(t *txn.Txn, rc *record.Context, in *intents.Intent, f crdt.Field) (bool, error) {
	observed, complete := model.TupleOf(rc.Rec.Fields, rc.Sys.Binding.Locals(f))
	if !complete || !in.Updates(f) {
		return false, nil
	}
	if writer := writerOf(rc, f, observed, append([]*intents.Intent{in}, rc.Unconfirmed...)...); writer == nil || writer == in {
		return false, nil
	}
	w := in.Fields.Get(f)
	if in.State != intents.StateDone {
		return !model.EqualTuple(observed, w.Before), nil
	}
	return true, recordReadBack(t, rc, f, w, model.Overlay(w.Before, w.Writes), t.SystemNow(rc.ClockAhead))
}

// lateWriterOf returns the unconfirmed update that has the observed value of a changed field, or
// nil. If the field has a history, captureLateByHistory has already decided.
func lateWriterOf(rc *record.Context, f crdt.Field, observed model.Tuple) *intents.Intent {
	if _, ok := newChanges(rc, rc.Sys.Binding.Locals(f)); ok || rc.Shadow.Fields.Get(f).Observed == "" {
		return nil // Observed is empty after the hold was released
	}
	return writerOf(rc, f, observed, rc.Unconfirmed...)
}

// confirmLateValue records that the unconfirmed update late set f to observed.
func confirmLateValue(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple, late *intents.Intent) error {
	if err := recordReadBack(t, rc, f, late.Fields.Get(f), observed, t.SystemNow(rc.ClockAhead)); err != nil {
		return err
	}
	return removeLateField(t, rc, late, f)
}

// holdLateValue holds a value that either a user or the unconfirmed update late has set.
func holdLateValue(t *txn.Txn, rc *record.Context, f crdt.Field, late *intents.Intent) error {
	// The next read must find the write again, or it would send the value as an edit.
	late.Revision, late.SinceMillis = "", t.Now
	if err := intents.SaveUnconfirmed(t, rc.System, late); err != nil {
		return err
	}
	return record.HoldLocalEdit(t, rc, f, holds.CodeUnrecognized,
		"the field has the value of an earlier write that timed out, and the system does not record who set it; it is not sent", false)
}

// removeLateField removes a field that took effect from an unconfirmed update.
func removeLateField(t *txn.Txn, rc *record.Context, late *intents.Intent, f crdt.Field) error {
	record.ReportLateWrite(t, rc, rc.Shadow.ID, f, "a write that had timed out took effect")
	if late.Fields.Delete(f); late.Fields.Len() == 0 {
		return record.DropUnconfirmed(t, rc, late)
	}
	return intents.SaveUnconfirmed(t, rc.System, late)
}
