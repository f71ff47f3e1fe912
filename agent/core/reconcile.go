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
func (s *step) reconcileRecord(v *recordCtx) error {
	life, err := s.desiredRegister(v.key(crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	if life.IsZero() { // only partly shared before the outbox was lost
		_, _, err := s.emitOp(opSpec{
			key: v.key(crdt.FieldLifecycle), value: crdt.Lifecycle{}.Value(), system: v.system, ahead: v.clockAhead,
			when: editTime{at: v.rec.Created, class: crdt.EvidenceHistory},
		})
		return errors.Join(err, s.enqueueNow(v.system, keyItem(v.rec.Key)))
	}
	if l, err := crdt.DecodeLifecycle(life.Op.Value); err == nil && l.Deleted {
		if v.pact.CheckFeedOp(&life.Op) != "" || len(v.debounced) > 0 { // debounced edits are emitted first
			return nil
		}
		return s.applyRemoteDelete(v, &life, &l)
	}
	if v.restored {
		v.shadow.Detached = false
		s.markShadowDirty(v.system, v.shadow)
	}
	if h, ok, err := s.loadHold(v.system, v.shadow.ID, ""); err != nil {
		return err
	} else if ok && h.Code == codeDeletedElsewhere { // undeleted
		if err := s.closeHold(v.system, v.shadow.ID, ""); err != nil {
			return err
		}
	}
	if err := s.applyConflictPolicies(v); err != nil {
		return err
	}
	if opened, err := s.writeEntriesFirst(v); err != nil || opened {
		return err
	}
	in := &intent{
		Kind: connectors.WriteUpdate, Record: v.shadow.ID, Key: v.rec.Key,
		Revision: v.rec.Revision, Mark: lastMark(v.rec.History), Fields: map[crdt.Field]intentField{},
	}
	writes := tuple{}
	for _, f := range v.sys.Binding.Fields() {
		w, ok, err := s.planFieldWrite(v, f)
		if err != nil {
			return err
		}
		if !ok || v.shadow.SplitWrites && len(in.Fields) > 0 {
			continue
		}
		in.Fields[f] = w
		maps.Copy(writes, w.Writes)
	}
	if len(in.Fields) == 0 {
		if v.shadow.SplitWrites {
			v.shadow.SplitWrites = false
			s.markShadowDirty(v.system, v.shadow)
		}
		return s.reconcileCollections(v)
	}
	w := connectors.Write{Kind: connectors.WriteUpdate, Key: v.rec.Key, Fields: writes}
	if v.sys.Capabilities.Conditional {
		w.IfRevision = v.rec.Revision
	}
	sets, numbers := collapseSets(v, &w), convertToDeltas(v, &w)
	if (sets || numbers) && w.IfRevision == "" { // without a revision, replacing a set or counter could lose an edit
		return s.retryLater(v.system, keyItem(v.rec.Key), s.attempts, 0)
	}
	return s.startUnguardedWrite(v.system, in, w, v.unguardedFields(&w))
}

// planFieldWrite returns the write that gives a field the value of its register. ok is false if
// there is nothing to write, or the field is held or must wait.
func (s *step) planFieldWrite(v *recordCtx, f crdt.Field) (w intentField, ok bool, err error) {
	if isCounter(v.pact, f) {
		return s.planCounterUpdate(v, f)
	}
	b := v.sys.Binding
	if !b.Receives(f) || slices.Contains(v.debounced, f) {
		return w, false, nil
	}
	r, err := s.desiredRegister(v.key(f))
	if err != nil || r.IsZero() {
		return w, false, err
	}
	sh := v.shadow.Fields[f]
	observed, complete := tupleOf(v.rec.Fields, b.Locals(f))
	if r.Op.ID() == sh.Version.ID && v.reverts[f] != nil {
		return s.planRevert(v, f, observed, &r)
	}
	if r.Op.ID() == sh.Version.ID && complete {
		return s.planImageLinks(v, f, observed, &r)
	}
	if !complete || isOlderThan(&r, sh.Version.Stamp, sh.Version.ID.Author) {
		return w, false, nil
	}
	if h, held, err := s.loadHold(v.system, v.shadow.ID, f); err != nil {
		return w, false, err
	} else if held && h.Code != codeDeferred {
		if waits, err := s.holdBlocksVersion(&h, r.Op.ID()); err != nil || waits {
			return w, false, err
		}
	}
	hold := func(code, message string, quiet bool) error {
		return s.openHold(Hold{
			System: v.system, Record: v.shadow.ID, Field: f, Key: v.shadow.Key,
			Code: code, Message: message, Quiet: quiet, Version: r.Op.ID(),
		})
	}
	if awaits, err := s.awaitHubDecision(v, f, &r); err != nil || awaits {
		return w, false, err
	}
	val, code, message := checkRegister(v.pact, &r)
	if code != "" {
		return w, false, hold(code, message, false)
	}
	if current, problem := b.Get(f, observed); problem == nil && current.Equal(val) && len(outdatedRefItems(b, f)) == 0 {
		return w, false, errors.Join(s.adoptRegister(v, f, observed, &r), s.closeIncomingHold(v, f)) // an equivalent local value is kept
	}
	writes, problem := b.Put(f, val, v.rec.Fields)
	if problem != nil {
		return w, false, hold(problem.Code, problem.Message, problem.Keep)
	}
	changed := changedValues(writes, v.rec.Fields)
	if len(changed) == 0 {
		return w, false, errors.Join(s.adoptRegister(v, f, observed, &r), s.closeIncomingHold(v, f))
	}
	if stopped, err := s.applyBrake(BrakeChangeIn, Hold{
		System: v.system, Record: v.shadow.ID, Field: f, Key: v.shadow.Key, Version: r.Op.ID(),
		Message: "more fields were to be changed here within an hour than the brake allows",
	}); err != nil || stopped {
		return w, false, err
	}
	if changed, problem = s.nextTransition(v, f, r.Op.ID(), changed); problem != nil {
		return w, false, hold(problem.Code, problem.Message, problem.Keep)
	}
	version, err := s.shadowVersionOf(&r)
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
