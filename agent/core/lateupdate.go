package core

import (
	"maps"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// An update sets values, so it is retried at once. If the first attempt takes effect later, it
// can overwrite a newer value. The shadow then gets the old version back, and reconcile writes
// the current one again.

// equivalent reports whether two local values of f differ at most by a system's normalization.
func (rc *recordCtx) equivalent(f crdt.Field, a, b tuple) bool {
	return equalNormalized(a, b, slices.Collect(maps.Keys(a))) || rc.sameRichText(f, a, b)
}

// writerOf returns the update among writes that sets f to observed, or nil. An exact match is
// preferred, and then the first one. Elements of writes may be nil.
func (rc *recordCtx) writerOf(f crdt.Field, observed tuple, writes ...*intent) (match *intent) {
	for _, in := range writes {
		if !in.updates(f) {
			continue
		}
		want := overlay(observed, in.Fields[f].Writes)
		if equalTuple(observed, want) {
			return in
		}
		if match == nil && rc.equivalent(f, observed, want) {
			match = in
		}
	}
	return match
}

// updates reports whether in, which may be nil, is an update of f.
func (in *intent) updates(f crdt.Field) bool {
	if in == nil || in.Kind != connectors.WriteUpdate {
		return false
	}
	_, ok := in.Fields[f]
	return ok
}

// unconfirmedUpdate returns the oldest unconfirmed update of f, or nil.
func (rc *recordCtx) unconfirmedUpdate(f crdt.Field) *intent {
	if i := slices.IndexFunc(rc.unconfirmed, func(in *intent) bool { return in.updates(f) }); i >= 0 {
		return rc.unconfirmed[i]
	}
	return nil
}

// conditionFails reports whether the system would now reject an unconfirmed update because of its
// Write.IfRevision. With a history the update is kept, because a system may check the revision long
// before it commits, and the history distinguishes a late write from an edit.
func (rc *recordCtx) conditionFails(late *intent) bool {
	c := &rc.sys.Capabilities
	return late.Kind == connectors.WriteUpdate && c.Conditional && !c.History &&
		late.Revision != "" && rc.rec.Revision != "" && late.Revision != rc.rec.Revision
}

// newChanges returns the history since the record was last captured. ok is false if the
// history does not have all changes of locals in that time.
func (rc *recordCtx) newChanges(locals []string) (changes []connectors.Change, ok bool) {
	at := -1
	if rc.shadow.HistoryID != "" {
		at = slices.IndexFunc(rc.rec.History, func(h connectors.Change) bool { return h.ID == rc.shadow.HistoryID })
	}
	return rc.rec.History[at+1:], historyCovers(&rc.sys.Capabilities, locals) && (at >= 0 || rc.shadow.HistoryID == "")
}

// saveUnconfirmedUpdate keeps the fields of an ambiguous update whose new values are not
// visible. except lists fields that count as not visible in any case.
func (t *step) saveUnconfirmedUpdate(rc *recordCtx, in *intent, except []crdt.Field) error {
	late := *in
	late.Fields = maps.Clone(in.Fields)
	maps.DeleteFunc(late.Fields, func(f crdt.Field, w intentField) bool {
		locals := rc.sys.Binding.Locals(f)
		if slices.Contains(except, f) {
			return false
		}
		if trace := traceWrite(&rc.sys.Capabilities, rc.rec.History, in.Mark, locals, w.Before); trace.complete {
			return trace.wrote
		}
		observed, complete := tupleOf(rc.rec.Fields, locals)
		return complete && !equalTuple(observed, w.Before) && rc.writerOf(f, observed, in) != nil
	})
	if len(late.Fields) == 0 {
		return nil
	}
	return t.saveUnconfirmed(rc.system, &late)
}

// detectLateUpdates looks for the effects of unconfirmed updates. It runs before the open write in,
// which may be nil, is confirmed, and removes the fields that it decides from in.
func (t *step) detectLateUpdates(rc *recordCtx, in *intent) error {
	if in != nil && in.awaitsDriver() {
		return nil
	}
	var overwritten []crdt.Field
	for _, f := range rc.sys.Binding.Fields() {
		if rc.unconfirmedUpdate(f) == nil || isCounter(rc.pact, f) || rc.shadow.Fields[f].Observed == nil {
			continue
		}
		detect := t.captureLateByValue
		if _, ok := rc.newChanges(rc.sys.Binding.Locals(f)); ok {
			detect = t.captureLateByHistory
		}
		found, err := detect(rc, in, f)
		if err != nil {
			return err
		}
		if found && in.updates(f) {
			overwritten = append(overwritten, f)
		}
	}
	if in == nil || in.Kind != connectors.WriteUpdate || in.appliesDelete() {
		return nil
	}
	if in.ambiguous() {
		if err := t.saveUnconfirmedUpdate(rc, in, overwritten); err != nil {
			return err
		}
	}
	for _, f := range overwritten {
		delete(in.Fields, f)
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
func afterChanges(before tuple, changes []connectors.Change) tuple {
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
func (t *step) captureLateByHistory(rc *recordCtx, in *intent, f crdt.Field) (bool, error) {
	locals, observed := rc.sys.Binding.Locals(f), rc.shadow.Fields[f].Observed
	changes, _ := rc.newChanges(locals)
	runs := ownWrites(changes, locals)
	if len(runs) == 0 {
		return false, nil
	}
	writes := append([]*intent{in}, rc.unconfirmed...)
	if len(runs) == 1 && in.updates(f) {
		if writer := rc.writerOf(f, afterChanges(observed, runs[0]), writes...); writer == nil || writer == in {
			return false, nil
		}
	}
	late := rc.unconfirmedUpdate(f)
	for _, run := range runs {
		trace := traceWrite(&rc.sys.Capabilities, run, "", locals, observed)
		if trace.overwritten != nil {
			if err := t.captureOverwritten(rc, f, trace); err != nil {
				return false, err
			}
		}
		observed = afterChanges(observed, run)
		var w intentField // without a version, reconcile writes the register again
		if writer := rc.writerOf(f, observed, writes...); writer != nil {
			w = writer.Fields[f]
			if writer != in {
				late = writer
			}
		}
		if err := t.recordReadBack(rc, f, w, observed, millis(trace.at)); err != nil {
			return false, err
		}
	}
	return true, t.confirmLateField(rc, late, f)
}

// captureLateByValue reports whether f has the value of an unconfirmed update instead of the one
// that the open write sets. captureLateValue then decides the field.
func (t *step) captureLateByValue(rc *recordCtx, in *intent, f crdt.Field) (bool, error) {
	observed, complete := tupleOf(rc.rec.Fields, rc.sys.Binding.Locals(f))
	if !complete || !in.updates(f) {
		return false, nil
	}
	if writer := rc.writerOf(f, observed, append([]*intent{in}, rc.unconfirmed...)...); writer == nil || writer == in {
		return false, nil
	}
	w := in.Fields[f]
	if in.State != stateDone {
		return !equalTuple(observed, w.Before), nil
	}
	return true, t.recordReadBack(rc, f, w, overlay(w.Before, w.Writes), t.systemNow(rc.clockAhead))
}

// captureLateValue handles a changed field without a history that has the value of an
// unconfirmed update, and reports whether f is one. Equal free text identifies the late write.
// Any other value could also be a user's choice, and is held.
func (t *step) captureLateValue(rc *recordCtx, f crdt.Field, observed tuple) (bool, error) {
	if _, ok := rc.newChanges(rc.sys.Binding.Locals(f)); ok || rc.shadow.Fields[f].Observed == nil {
		return false, nil // Observed is nil after the hold was released
	}
	late := rc.writerOf(f, observed, rc.unconfirmed...)
	if late == nil {
		return false, nil
	}
	field, _ := rc.pact.Field(f)
	if rc.sys.Binding.Sends(f) && (field == nil || field.Type != pact.TypeText && field.Type != pact.TypeRichText) {
		// The next read must find the write again, or it would export the value.
		late.Revision, late.SinceMillis = "", t.now
		if err := t.saveUnconfirmed(rc.system, late); err != nil {
			return false, err
		}
		return true, t.holdLocalEdit(rc, f, codeUnrecognized,
			"the field has the value of an earlier write that timed out, and the system does not record who set it; it is not exported", false)
	}
	if err := t.recordReadBack(rc, f, late.Fields[f], observed, t.systemNow(rc.clockAhead)); err != nil {
		return false, err
	}
	return true, t.confirmLateField(rc, late, f)
}

// confirmLateField removes a field that took effect from an unconfirmed update.
func (t *step) confirmLateField(rc *recordCtx, late *intent, f crdt.Field) error {
	t.reportLateWrite(rc, rc.shadow.ID, f, "a write that had timed out took effect")
	if delete(late.Fields, f); len(late.Fields) == 0 {
		return t.dropUnconfirmed(rc, late)
	}
	return t.saveUnconfirmed(rc.system, late)
}

// holdLateDelete keeps the deletion of a record that was restored at another site from being
// exported if an unconfirmed delete may have caused it.
func (t *step) holdLateDelete(rc *recordCtx) (held bool, err error) {
	writes, err := t.unconfirmedWrites(rc.system, rc.shadow.ID)
	if err != nil {
		return false, err
	}
	return t.holdUnrecognized(Hold{
		System: rc.system, Record: rc.shadow.ID, Key: rc.shadow.Key,
		Message: "the record was deleted here, possibly by an earlier delete of the agent that timed out; the deletion is not exported",
	}, slices.ContainsFunc(writes, func(in *intent) bool { return in.Kind == connectors.WriteDelete && !t.unconfirmedExpired(rc, in) }))
}

// mayBeLateDelta reports whether an unconfirmed update moves the counter f by the given amount.
func (rc *recordCtx) mayBeLateDelta(f crdt.Field, delta int64) bool {
	return slices.ContainsFunc(rc.unconfirmed, func(late *intent) bool {
		if !late.updates(f) {
			return false
		}
		before, _ := rc.sys.Binding.Get(f, late.Fields[f].Before)
		after, _ := rc.sys.Binding.Get(f, late.Fields[f].Writes)
		return after.AsInt()-before.AsInt() == delta
	})
}
