package core

import (
	"errors"
	"maps"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// reconcileRecord brings a local record in line with its registers. It adopts the versions that the
// record already has, and starts at most one write for the rest.
func (t *step) reconcileRecord(rc *recordCtx) error {
	life, err := t.desiredRegister(rc.key(crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	if life.IsZero() { // only partly shared before the outbox was lost
		_, _, err := t.emitOp(opSpec{
			key: rc.key(crdt.FieldLifecycle), value: crdt.Lifecycle{}.Value(), system: rc.system, ahead: rc.clockAhead,
			when: editTime{at: rc.rec.Created, class: crdt.EvidenceHistory},
		})
		return errors.Join(err, t.enqueueNow(rc.system, keyItem(rc.rec.Key)))
	}
	if l, err := crdt.DecodeLifecycle(life.Op.Value); err == nil && l.Deleted {
		if rc.pact.CheckFeedOp(&life.Op) != "" || len(rc.debounced) > 0 { // debounced edits are emitted first
			return nil
		}
		return t.applyRemoteDelete(rc, &life, &l)
	}
	if rc.restored {
		rc.shadow.Detached = false
		t.markShadowDirty(rc.system, rc.shadow)
	}
	if h, ok, err := t.loadHold(rc.system, rc.shadow.ID, ""); err != nil {
		return err
	} else if ok && h.Code == codeDeletedElsewhere { // undeleted
		if err := t.closeHold(rc.system, rc.shadow.ID, ""); err != nil {
			return err
		}
	}
	if err := t.applyConflictPolicies(rc); err != nil {
		return err
	}
	if opened, err := t.writeEntriesFirst(rc); err != nil || opened {
		return err
	}
	in := &intent{
		Kind: connectors.WriteUpdate, Record: rc.shadow.ID, Key: rc.rec.Key,
		Revision: rc.rec.Revision, Mark: lastMark(rc.rec.History), Fields: map[crdt.Field]intentField{},
	}
	writes := tuple{}
	for _, f := range rc.sys.Binding.Fields() {
		w, ok, err := t.planFieldWrite(rc, f)
		if err != nil {
			return err
		}
		if !ok || rc.shadow.SplitWrites && len(in.Fields) > 0 {
			continue
		}
		in.Fields[f] = w
		maps.Copy(writes, w.Writes)
	}
	if len(in.Fields) == 0 {
		if rc.shadow.SplitWrites {
			rc.shadow.SplitWrites = false
			t.markShadowDirty(rc.system, rc.shadow)
		}
		return t.reconcileCollections(rc)
	}
	w := connectors.Write{Kind: connectors.WriteUpdate, Key: rc.rec.Key, Fields: writes}
	if rc.sys.Capabilities.Conditional {
		w.IfRevision = rc.rec.Revision
	}
	sets, numbers := collapseSets(rc, &w), convertToDeltas(rc, &w)
	if (sets || numbers) && w.IfRevision == "" { // without a revision, replacing a set or counter could lose an edit
		return t.retryLater(rc.system, keyItem(rc.rec.Key), t.attempts, 0)
	}
	return t.startUnguardedWrite(rc.system, in, w, rc.unguardedFields(&w))
}

// planFieldWrite returns the write that gives a field the value of its register. ok is false if
// there is nothing to write, or the field is held or must wait.
func (t *step) planFieldWrite(rc *recordCtx, f crdt.Field) (w intentField, ok bool, err error) {
	if isCounter(rc.pact, f) {
		return t.planCounterUpdate(rc, f)
	}
	b := rc.sys.Binding
	if !b.Receives(f) || slices.Contains(rc.debounced, f) {
		return w, false, nil
	}
	r, err := t.desiredRegister(rc.key(f))
	if err != nil || r.IsZero() {
		return w, false, err
	}
	sh := rc.shadow.Fields[f]
	observed, complete := tupleOf(rc.rec.Fields, b.Locals(f))
	if r.Op.ID() == sh.Version.ID && rc.reverts[f] != nil {
		return t.planRevert(rc, f, observed, &r)
	}
	if r.Op.ID() == sh.Version.ID && complete {
		return t.planImageLinks(rc, f, observed, &r)
	}
	if !complete || isOlderThan(&r, sh.Version.Stamp, sh.Version.ID.Author) {
		return w, false, nil
	}
	if h, held, err := t.loadHold(rc.system, rc.shadow.ID, f); err != nil {
		return w, false, err
	} else if held && h.Code != codeDeferred {
		if waits, err := t.holdBlocksVersion(&h, r.Op.ID()); err != nil || waits {
			return w, false, err
		}
	}
	hold := func(code, message string, quiet bool) error {
		return t.openHold(Hold{
			System: rc.system, Record: rc.shadow.ID, Field: f, Key: rc.shadow.Key,
			Code: code, Message: message, Quiet: quiet, Version: r.Op.ID(),
		})
	}
	if awaits, err := t.awaitHubDecision(rc, f, &r); err != nil || awaits {
		return w, false, err
	}
	val, code, message := checkRegister(rc.pact, &r)
	if code != "" {
		return w, false, hold(code, message, false)
	}
	if current, problem := b.Get(f, observed); problem == nil && current.Equal(val) && len(outdatedRefItems(b, f)) == 0 {
		return w, false, errors.Join(t.adoptRegister(rc, f, observed, &r), t.closeIncomingHold(rc, f)) // an equivalent local value is kept
	}
	writes, problem := b.Put(f, val, rc.rec.Fields)
	if problem != nil {
		return w, false, hold(problem.Code, problem.Message, problem.Keep)
	}
	changed := changedValues(writes, rc.rec.Fields)
	if len(changed) == 0 {
		return w, false, errors.Join(t.adoptRegister(rc, f, observed, &r), t.closeIncomingHold(rc, f))
	}
	if stopped, err := t.applyBrake(BrakeChangeIn, Hold{
		System: rc.system, Record: rc.shadow.ID, Field: f, Key: rc.shadow.Key, Version: r.Op.ID(),
		Message: "more fields were to be changed here within an hour than the brake allows",
	}); err != nil || stopped {
		return w, false, err
	}
	if changed, problem = t.nextTransition(rc, f, r.Op.ID(), changed); problem != nil {
		return w, false, hold(problem.Code, problem.Message, problem.Keep)
	}
	version, err := t.shadowVersionOf(&r)
	return intentField{Before: observed, Writes: changed, Version: version}, err == nil, err
}

// isOlderThan reports whether r precedes the version with the given stamp and author. That happens
// when a restored hub has not yet received that version again.
func isOlderThan(r *crdt.Register, stamp crdt.Stamp, author crdt.Author) bool {
	return r.Op.Stamp < stamp || r.Op.Stamp == stamp && r.Op.Author.Compare(author) < 0
}

// changedValues returns the writes that differ from the observed values.
func changedValues(writes, observed map[string]value.Value) tuple {
	out := tuple{}
	for name, w := range writes {
		if current, ok := observed[name]; !ok || !current.Equal(w) {
			out[name] = w
		}
	}
	return out
}
