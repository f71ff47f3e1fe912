package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// An update is idempotent, so an ambiguous one is retried at once. If the first attempt takes
// effect later, this late update can overwrite a newer value. The shadow then gets the old version
// back, and Update writes the current one again.

// writerOf returns the update among writes that sets f to observed, or nil. An exact match is
// preferred, and then the first one. Elements of writes may be nil.
func writerOf(p *FieldPlanner, f crdt.Field, observed model.Tuple, writes ...*Intent) (match *Intent) {
	for _, in := range writes {
		if !in.Updates(f) {
			continue
		}
		want := model.Overlay(observed, in.Fields.Get(f).Writes)
		if model.EqualTuple(observed, want) {
			return in
		}
		if match == nil && equivalent(p, f, observed, want) {
			match = in
		}
	}
	return match
}

// unconfirmedUpdate returns the oldest unconfirmed update of f, or nil.
func unconfirmedUpdate(p *FieldPlanner, f crdt.Field) *Intent {
	return lists.Find(p.Unconfirmed(), func(in *Intent) bool { return in.Updates(f) })
}

// newChanges returns the history since the record was last captured. ok is false if the
// history does not have all changes of locals in that time.
func newChanges(p *FieldPlanner, locals []string) (changes []connectors.Change, ok bool) {
	return changesAfter(p, p.Shadow.HistoryID, locals)
}

// changesAfter is newChanges for the time since the history entry mark, or since the record's creation if
// mark is empty.
func changesAfter(p *FieldPlanner, mark string, locals []string) (changes []connectors.Change, ok bool) {
	at := indexOfMark(p.Rec.History, mark)
	return p.Rec.History[at+1:], p.HasHistory(locals) && (at >= 0 || mark == "")
}

// saveUnconfirmedUpdate keeps the fields of an ambiguous update whose new values are not
// visible. except lists fields that count as not visible in any case.
func saveUnconfirmedUpdate(p *FieldPlanner, in *Intent, except []crdt.Field) {
	late := *in
	late.Fields = in.Fields.Clone()
	late.Fields.DeleteFunc(func(f crdt.Field, w FieldWrite) bool {
		locals := p.Locals(f)
		if slices.Contains(except, f) {
			return false
		}
		if trace := TraceWrite(p, p.Rec.History, in.Mark, locals, w.Before); trace.Complete {
			return trace.Wrote
		}
		observed, complete := model.TupleOf(p.Rec.Fields, locals)
		return complete && !model.EqualTuple(observed, w.Before) && writerOf(p, f, observed, in) != nil
	})
	if late.Fields.Len() > 0 {
		p.SaveUnconfirmed(&late)
	}
}

// LateUpdates is the result of [DetectLateUpdates].
type LateUpdates struct {
	Overwritten []crdt.Field // the fields of the open write that a late update has set, and that are not to be confirmed
	Replaced    []crdt.Field // as for Confirm
}

// DetectLateUpdates looks for the effects of unconfirmed updates. in is the record's open write, or nil.
// It precedes [Confirm] for that write.
func DetectLateUpdates(p *FieldPlanner, in *Intent) (found LateUpdates) {
	updates := in != nil && in.Kind == connectors.WriteUpdate && !in.AppliesDelete()
	if in != nil && in.AwaitsDriver() || len(p.Unconfirmed()) == 0 && !(updates && in.Ambiguous()) {
		return found
	}
	p = newPass(p)
	for _, f := range p.Sys.Binding.Fields() {
		if unconfirmedUpdate(p, f) == nil || !KindOf(p.Pact, f).Versioned() || p.Shadow.Field(f).Observed == "" {
			continue
		}
		detect := captureLateByValue
		if _, ok := newChanges(p, p.Locals(f)); ok {
			detect = captureLateByHistory
		}
		if detect(p, in, f) && updates && in.Updates(f) {
			found.Overwritten = append(found.Overwritten, f)
		}
	}
	if updates && in.Ambiguous() {
		saveUnconfirmedUpdate(p, in, found.Overwritten)
	}
	found.Replaced = p.pass.replaced
	return found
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
	out := slices.Clone(before)
	for _, c := range changes {
		if _, ok := out.Lookup(c.Field); ok {
			out.Set(c.Field, c.New)
		}
	}
	return out
}

// captureLateByHistory reports whether the history has a change of f by the agent's account that
// the open write does not explain. If so, it captures the edits that were overwritten.
func captureLateByHistory(p *FieldPlanner, in *Intent, f crdt.Field) bool {
	locals, observed := p.Locals(f), p.Shadow.Field(f).Observed.Tuple()
	changes, _ := newChanges(p, locals)
	runs := ownWrites(changes, locals)
	if len(runs) == 0 {
		return false
	}
	writes := append([]*Intent{in}, p.Unconfirmed()...)
	if len(runs) == 1 && in.Updates(f) {
		if writer := writerOf(p, f, afterChanges(observed, runs[0]), writes...); writer == nil || writer == in {
			return false
		}
	}
	late := unconfirmedUpdate(p, f)
	for _, run := range runs {
		trace := TraceWrite(p, run, "", locals, observed)
		captureOverwritten(p, f, trace)
		observed = afterChanges(observed, run)
		var w FieldWrite // without a version, Update writes the register again
		if writer := writerOf(p, f, observed, writes...); writer != nil {
			w = writer.Fields.Get(f)
			if writer != in {
				late = writer
			}
		}
		recordReadBack(p, f, w, observed, model.Millis(trace.At))
	}
	removeLateField(p, late, f)
	return true
}

// captureLateByValue reports whether f has the value of an unconfirmed update instead of the one
// that the open write sets. Capture then decides the field.
func captureLateByValue(p *FieldPlanner, in *Intent, f crdt.Field) bool {
	observed, complete := p.Observed(f)
	if !complete || !in.Updates(f) {
		return false
	}
	if writer := writerOf(p, f, observed, append([]*Intent{in}, p.Unconfirmed()...)...); writer == nil || writer == in {
		return false
	}
	w := in.Fields.Get(f)
	if in.State != IntentDone {
		return !model.EqualTuple(observed, w.Before)
	}
	recordReadBack(p, f, w, model.Overlay(w.Before, w.Writes), p.systemNow())
	return true
}

// lateWriterOf returns the unconfirmed update that has the observed value of a changed field, or
// nil. If the field has a history, captureLateByHistory has already decided.
func lateWriterOf(p *FieldPlanner, f crdt.Field, observed model.Tuple) *Intent {
	if _, ok := newChanges(p, p.Locals(f)); ok || p.Shadow.Field(f).Observed == "" {
		return nil // Observed is empty after the hold was released
	}
	return writerOf(p, f, observed, p.Unconfirmed()...)
}

// holdLateValue holds a value that either a user or the unconfirmed update late has set.
func holdLateValue(p *FieldPlanner, f crdt.Field, late *Intent) {
	// The next read must find the write again, or it would send the value as an edit.
	next := *late
	next.Revision, next.SinceMillis = "", p.Now
	p.SaveUnconfirmed(&next)
	holdLocalEdit(p, f, model.CodeUnrecognized,
		"the field has the value of an earlier write that timed out, and the system does not record who set it; it is not sent", false)
}

// removeLateField removes a field that took effect from an unconfirmed update.
func removeLateField(p *FieldPlanner, late *Intent, f crdt.Field) {
	ReportLateWrite(p.Planner, p.Shadow.ID, f, "a write that had timed out took effect")
	next := *late
	next.Fields = late.Fields.Clone()
	next.Fields.Delete(f)
	if next.Fields.Len() == 0 {
		p.DropUnconfirmed(late)
	} else {
		p.SaveUnconfirmed(&next)
	}
}
