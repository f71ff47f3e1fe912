package plan

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file handles an update that timed out, and then takes effect after all. It starts at [DetectLateUpdates].
//
// An update is idempotent, so the agent retries an ambiguous update at once. It keeps the first attempt as an unconfirmed update.
// If the first attempt takes effect later, this late update can overwrite a newer value. For example, the write of the priority
// High times out, the agent later writes Low, and then the system stores High. The shadow then gets the old version back, and
// Update writes the current version again.

// writerOf returns the update among writes that sets f to the values observed, or nil. It prefers an exact match. Otherwise it
// returns the first update whose values differ only by the system's normalization. Elements of writes may be nil.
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

// newChanges returns the history since the record was last captured. ok is false if the history may lack a change of the local
// fields locals in that time.
func newChanges(p *FieldPlanner, locals []string) (changes []connectors.Change, ok bool) {
	return changesAfter(p, p.Shadow.HistoryID, locals)
}

// changesAfter is newChanges for the time since the history mark, or since the record's creation if mark is empty.
func changesAfter(p *FieldPlanner, mark string, locals []string) (changes []connectors.Change, ok bool) {
	at := indexOfMark(p.Rec.History, mark)
	return p.Rec.History[at+1:], p.HasHistory(locals) && (at >= 0 || mark == "")
}

// saveUnconfirmedUpdate stores the intent in, an ambiguous update, as an unconfirmed update. It leaves out the fields for which
// the read shows that the update has taken effect. The fields in except are stored in any case.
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
	// Overwritten lists the fields of the open write that a late update has set. The caller must not confirm these fields.
	Overwritten []crdt.Field
	// Replaced lists the fields for which a rule of the system has stored another value than the agent wrote; see [Confirm].
	Replaced []crdt.Field
}

// DetectLateUpdates looks in a read for the effects of unconfirmed updates. The intent in is the record's open write, or nil. If
// the open write is an ambiguous update, its fields that show no effect yet are stored as a further unconfirmed update.
//
// Call DetectLateUpdates before [Confirm].
func DetectLateUpdates(p *FieldPlanner, in *Intent) (found LateUpdates) {
	updates := in != nil && in.Kind == connectors.WriteUpdate && !in.AppliesDelete()
	awaitsDriver := in != nil && in.AwaitsDriver()
	isAmbiguousUpdate := updates && in.Ambiguous()
	// While a call is in flight, the read cannot show its outcome.
	if awaitsDriver || len(p.Unconfirmed()) == 0 && !isAmbiguousUpdate {
		return found
	}
	p = newPass(p)
	for _, f := range p.Sys.Binding.Fields() {
		// Counters have their own rule for late writes. A field that was never compared has no values to start from.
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

// ownWrites splits a history into runs, each of which ends with a change of locals by the agent's account. Consecutive changes by
// the agent's account belong to one run, and a user's change of locals starts the next run. For example, the changes "user,
// agent, agent, user, agent, user" give two runs. The changes after the last run are dropped.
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

// afterChanges returns a copy of the local values before, with changes applied to it.
func afterChanges(before model.Tuple, changes []connectors.Change) model.Tuple {
	out := slices.Clone(before)
	for _, c := range changes {
		if _, ok := out.Lookup(c.Field); ok {
			out.Set(c.Field, c.New)
		}
	}
	return out
}

// captureLateByHistory reports whether the history has a change of f by the agent's account that the open write does not explain.
// Such a change is a late update. The function then captures the users' edits that were overwritten, gives the shadow the written
// values, and removes f from the unconfirmed update.
func captureLateByHistory(p *FieldPlanner, in *Intent, f crdt.Field) bool {
	locals, observed := p.Locals(f), p.Shadow.Field(f).Observed.Tuple()
	changes, _ := newChanges(p, locals)
	runs := ownWrites(changes, locals)
	if len(runs) == 0 {
		return false
	}
	writes := append([]*Intent{in}, p.Unconfirmed()...)
	// A single run is the open write itself, unless it has the value of an unconfirmed update.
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
		// If no write matches the run, w has no version, and Update writes the pact's value again.
		var w FieldWrite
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

// captureLateByValue takes the place of captureLateByHistory for a field without a complete history. It reports whether f has the
// value of an unconfirmed update instead of the value that the open write sets. Capture then decides what that value means.
func captureLateByValue(p *FieldPlanner, in *Intent, f crdt.Field) bool {
	observed, complete := p.Observed(f)
	if !complete || !in.Updates(f) {
		return false
	}
	if writer := writerOf(p, f, observed, append([]*Intent{in}, p.Unconfirmed()...)...); writer == nil || writer == in {
		return false
	}
	w := in.Fields.Get(f)
	// The open write is in doubt. If the field still has its old value, there is no sign that any write has happened.
	if in.State != IntentDone {
		return !model.EqualTuple(observed, w.Before)
	}
	// The open write has succeeded, so the shadow gets its values. Capture then finds the late value as a difference.
	recordReadBack(p, f, w, model.Overlay(w.Before, w.Writes), p.systemNow())
	return true
}

// lateWriterOf returns the unconfirmed update that would set the changed field f to observed, or nil. It returns nil for a field
// with a complete history, because captureLateByHistory has already handled that field.
func lateWriterOf(p *FieldPlanner, f crdt.Field, observed model.Tuple) *Intent {
	if _, ok := newChanges(p, p.Locals(f)); ok || p.Shadow.Field(f).Observed == "" {
		// The shadow's Observed is empty after the hold of holdLateValue was released.
		return nil
	}
	return writerOf(p, f, observed, p.Unconfirmed()...)
}

// holdLateValue holds a value that either a user or the unconfirmed update late has set.
func holdLateValue(p *FieldPlanner, f crdt.Field, late *Intent) {
	// The next read must find the write again, or it would send the value as an edit.
	next := *late
	// An unconfirmed update expires with age, or when the record's revision has changed. So both are reset.
	next.Revision, next.SinceMillis = "", p.Now
	p.SaveUnconfirmed(&next)
	holdLocalEdit(p, f, model.CodeUnrecognized,
		"the field has the value of an earlier write that timed out, and the system does not record who set it; it is not sent", false)
}

// removeLateField reports that the unconfirmed update late has taken effect for f, and removes f from the update. An update
// without further fields is deleted.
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
