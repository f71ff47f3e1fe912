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
func (v *recordCtx) equivalent(f crdt.Field, a, b tuple) bool {
	return equalNormalized(a, b, slices.Collect(maps.Keys(a))) || v.sameRichText(f, a, b)
}

// writerOf returns the update among writes that sets f to observed, or nil. An exact match is
// preferred, and then the first one. Elements of writes may be nil.
func (v *recordCtx) writerOf(f crdt.Field, observed tuple, writes ...*intent) (match *intent) {
	for _, in := range writes {
		if !in.updates(f) {
			continue
		}
		want := overlay(observed, in.Fields[f].Writes)
		if equalTuple(observed, want) {
			return in
		}
		if match == nil && v.equivalent(f, observed, want) {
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
func (v *recordCtx) unconfirmedUpdate(f crdt.Field) *intent {
	if i := slices.IndexFunc(v.unconfirmed, func(in *intent) bool { return in.updates(f) }); i >= 0 {
		return v.unconfirmed[i]
	}
	return nil
}

// conditionFails reports whether the system would now reject an unconfirmed update because of its
// Write.IfRevision. With a history the update is kept, because a system may check the revision long
// before it commits, and the history distinguishes a late write from an edit.
func (v *recordCtx) conditionFails(late *intent) bool {
	c := &v.sys.Capabilities
	return late.Kind == connectors.WriteUpdate && c.Conditional && !c.History &&
		late.Revision != "" && v.rec.Revision != "" && late.Revision != v.rec.Revision
}

// newChanges returns the history since the record was last captured. ok is false if the
// history does not have all changes of locals in that time.
func (v *recordCtx) newChanges(locals []string) (changes []connectors.Change, ok bool) {
	at := -1
	if v.shadow.HistoryID != "" {
		at = slices.IndexFunc(v.rec.History, func(h connectors.Change) bool { return h.ID == v.shadow.HistoryID })
	}
	return v.rec.History[at+1:], historyCovers(&v.sys.Capabilities, locals) && (at >= 0 || v.shadow.HistoryID == "")
}

// saveUnconfirmedUpdate keeps the fields of an ambiguous update whose new values are not
// visible. except lists fields that count as not visible in any case.
func (s *step) saveUnconfirmedUpdate(v *recordCtx, in *intent, except []crdt.Field) error {
	late := *in
	late.Fields = maps.Clone(in.Fields)
	maps.DeleteFunc(late.Fields, func(f crdt.Field, w intentField) bool {
		locals := v.sys.Binding.Locals(f)
		if slices.Contains(except, f) {
			return false
		}
		if t := traceWrite(&v.sys.Capabilities, v.rec.History, in.Mark, locals, w.Before); t.complete {
			return t.wrote
		}
		observed, complete := tupleOf(v.rec.Fields, locals)
		return complete && !equalTuple(observed, w.Before) && v.writerOf(f, observed, in) != nil
	})
	if len(late.Fields) == 0 {
		return nil
	}
	return s.saveUnconfirmed(v.system, &late)
}

// detectLateUpdates looks for the effects of unconfirmed updates. It runs before the open write in,
// which may be nil, is confirmed, and removes the fields that it decides from in.
func (s *step) detectLateUpdates(v *recordCtx, in *intent) error {
	if in != nil && in.awaitsDriver() {
		return nil
	}
	var overwritten []crdt.Field
	for _, f := range v.sys.Binding.Fields() {
		if v.unconfirmedUpdate(f) == nil || isCounter(v.pact, f) || v.shadow.Fields[f].Observed == nil {
			continue
		}
		detect := s.captureLateByValue
		if _, ok := v.newChanges(v.sys.Binding.Locals(f)); ok {
			detect = s.captureLateByHistory
		}
		found, err := detect(v, in, f)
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
		if err := s.saveUnconfirmedUpdate(v, in, overwritten); err != nil {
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
func (s *step) captureLateByHistory(v *recordCtx, in *intent, f crdt.Field) (bool, error) {
	locals, observed := v.sys.Binding.Locals(f), v.shadow.Fields[f].Observed
	changes, _ := v.newChanges(locals)
	runs := ownWrites(changes, locals)
	if len(runs) == 0 {
		return false, nil
	}
	writes := append([]*intent{in}, v.unconfirmed...)
	if len(runs) == 1 && in.updates(f) {
		if writer := v.writerOf(f, afterChanges(observed, runs[0]), writes...); writer == nil || writer == in {
			return false, nil
		}
	}
	late := v.unconfirmedUpdate(f)
	for _, run := range runs {
		t := traceWrite(&v.sys.Capabilities, run, "", locals, observed)
		if t.overwritten != nil {
			if err := s.captureOverwritten(v, f, t); err != nil {
				return false, err
			}
		}
		observed = afterChanges(observed, run)
		var w intentField // without a version, reconcile writes the register again
		if writer := v.writerOf(f, observed, writes...); writer != nil {
			w = writer.Fields[f]
			if writer != in {
				late = writer
			}
		}
		if err := s.recordReadBack(v, f, w, observed, millis(t.at)); err != nil {
			return false, err
		}
	}
	return true, s.confirmLateField(v, late, f)
}

// captureLateByValue reports whether f has the value of an unconfirmed update instead of the one
// that the open write sets. captureLateValue then decides the field.
func (s *step) captureLateByValue(v *recordCtx, in *intent, f crdt.Field) (bool, error) {
	observed, complete := tupleOf(v.rec.Fields, v.sys.Binding.Locals(f))
	if !complete || !in.updates(f) {
		return false, nil
	}
	if writer := v.writerOf(f, observed, append([]*intent{in}, v.unconfirmed...)...); writer == nil || writer == in {
		return false, nil
	}
	w := in.Fields[f]
	if in.State != stateDone {
		return !equalTuple(observed, w.Before), nil
	}
	return true, s.recordReadBack(v, f, w, overlay(w.Before, w.Writes), s.systemNow(v.clockAhead))
}

// captureLateValue handles a changed field without a history that has the value of an
// unconfirmed update, and reports whether f is one. Equal free text identifies the late write.
// Any other value could also be a user's choice, and is held.
func (s *step) captureLateValue(v *recordCtx, f crdt.Field, observed tuple) (bool, error) {
	if _, ok := v.newChanges(v.sys.Binding.Locals(f)); ok || v.shadow.Fields[f].Observed == nil {
		return false, nil // Observed is nil after the hold was released
	}
	late := v.writerOf(f, observed, v.unconfirmed...)
	if late == nil {
		return false, nil
	}
	field, _ := v.pact.Field(f)
	if v.sys.Binding.Sends(f) && (field == nil || field.Type != pact.TypeText && field.Type != pact.TypeRichText) {
		// The next read must find the write again, or it would export the value.
		late.Revision, late.SinceMillis = "", s.now
		if err := s.saveUnconfirmed(v.system, late); err != nil {
			return false, err
		}
		return true, s.holdLocalEdit(v, f, codeUnrecognized,
			"the field has the value of an earlier write that timed out, and the system does not record who set it; it is not exported", false)
	}
	if err := s.recordReadBack(v, f, late.Fields[f], observed, s.systemNow(v.clockAhead)); err != nil {
		return false, err
	}
	return true, s.confirmLateField(v, late, f)
}

// confirmLateField removes a field that took effect from an unconfirmed update.
func (s *step) confirmLateField(v *recordCtx, late *intent, f crdt.Field) error {
	s.reportLateWrite(v, v.shadow.ID, f, "a write that had timed out took effect")
	if delete(late.Fields, f); len(late.Fields) == 0 {
		return s.dropUnconfirmed(v, late)
	}
	return s.saveUnconfirmed(v.system, late)
}

// holdLateDelete keeps the deletion of a record that was restored at another site from being
// exported if an unconfirmed delete may have caused it.
func (s *step) holdLateDelete(v *recordCtx) (held bool, err error) {
	writes, err := s.unconfirmedWrites(v.system, v.shadow.ID)
	if err != nil {
		return false, err
	}
	return s.holdUnrecognized(Hold{
		System: v.system, Record: v.shadow.ID, Key: v.shadow.Key,
		Message: "the record was deleted here, possibly by an earlier delete of the agent that timed out; the deletion is not exported",
	}, slices.ContainsFunc(writes, func(in *intent) bool { return in.Kind == connectors.WriteDelete && !s.unconfirmedExpired(v, in) }))
}

// mayBeLateDelta reports whether an unconfirmed update moves the counter f by the given amount.
func (v *recordCtx) mayBeLateDelta(f crdt.Field, delta int64) bool {
	return slices.ContainsFunc(v.unconfirmed, func(late *intent) bool {
		if !late.updates(f) {
			return false
		}
		before, _ := v.sys.Binding.Get(f, late.Fields[f].Before)
		after, _ := v.sys.Binding.Get(f, late.Fields[f].Writes)
		return after.AsInt()-before.AsInt() == delta
	})
}
