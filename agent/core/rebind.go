package core

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// rebindRecord compares a record again that was compared under another revision of the
// binding: what the system showed may mean something else now. An op is made only
// where it does; what merely could be spelled otherwise stays.
func (s *step) rebindRecord(v *recordCtx, in *intent) error {
	revision := v.sys.Binding.Revision()
	if v.shadow.Binding == revision {
		return nil
	}
	known := v.shadow.Binding != 0
	v.shadow.Binding = revision
	s.markShadowDirty(v.system, v.shadow)
	for _, f := range v.sys.Binding.Fields() {
		if in != nil {
			if _, open := in.Fields[f]; open {
				continue // the write settles it, and the next read compares
			}
		}
		if err := s.closeMappingHold(v, f); err != nil {
			return err
		}
		if known {
			if err := s.remapField(v, f); err != nil {
				return err
			}
		}
	}
	return nil
}

// closeMappingHold lets go of what another rule held: it may cross now, or is held again.
// What a brake holds waits for a person's word.
func (s *step) closeMappingHold(v *recordCtx, f crdt.Field) error {
	h, ok, err := s.loadHold(v.system, v.shadow.ID, f)
	if err != nil || !ok || h.Outgoing && !strings.HasPrefix(h.Code, "value.") {
		return err
	}
	if _, braked := brakeKindOf(&h); braked {
		return nil
	}
	return s.closeHold(v.system, v.shadow.ID, f)
}

// remapField compares what one field showed with the version that it is an image of.
func (s *step) remapField(v *recordCtx, f crdt.Field) error {
	b, sh := v.sys.Binding, v.shadow.Fields[f]
	observed, complete := tupleOf(sh.Observed, b.Locals(f))
	if sh.Observed == nil || !complete { // the rule reads other local fields now: as at a first meeting
		if sh.Observed != nil {
			v.shadow.Fields[f] = shadow.Field{}
		}
		return nil
	}
	if isCounter(v.pact, f) {
		return nil // a number is bound as it is
	}
	want, err := s.desiredRegister(v.key(f))
	if err != nil || want.IsZero() && (!b.Sends(f) || v.isSystemDefault(f)) {
		return err
	}
	wanted, ok := readableValue(v.pact, &want)
	if want.Op.ID() != sh.Version.ID || !ok && !want.IsZero() {
		return nil // another version comes in anyway, or none that may be acted on
	}
	val, problem := b.Get(f, observed)
	if problem != nil && problem.Clear {
		return nil // it was sent as empty, or is a person with a hidden address whom we wrote
	}
	if problem != nil && problem.Code == codeRefUnresolved {
		return nil // which no rule says
	}
	if problem != nil {
		return s.openHold(Hold{ // it names the version: nothing was edited that could be taken back
			System: v.system, Record: v.shadow.ID, Field: f, Key: v.shadow.Key, Code: problem.Code, Message: problem.Message,
			Outgoing: true, Quiet: problem.Keep, Version: sh.Version.ID,
		})
	}
	if val.Equal(wanted) || s.isTruncationOf(v, f, wanted, observed) {
		return nil
	}
	if writes, problem := b.Put(f, wanted, observed); problem == nil && len(changedValues(writes, observed)) == 0 {
		return nil // it is how wanted is written
	}
	if !b.Sends(f) {
		s.setShadowField(v, f, observed, shadow.Version{}) // and reconcile writes it
		return nil
	}
	return s.captureEdit(v, f, observed, val, editBase{version: sh.Version}, editTime{class: crdt.EvidencePoll})
}

// isSystemDefault reports whether the history proves that no person ever set a field of a record
// that we created.
func (v *recordCtx) isSystemDefault(f crdt.Field) bool {
	locals := v.sys.Binding.Locals(f)
	return v.rec.CreatedBy.Self && !v.sys.Binding.UsesNumberOrURL(f) && historyCovers(&v.sys.Capabilities, locals) &&
		!slices.ContainsFunc(v.rec.History, func(c connectors.Change) bool {
			return slices.Contains(locals, c.Field) && !c.Actor.Self && !c.Actor.Automation
		})
}

// isRebound reports whether a rebind has nothing to do with a linked record any
// more: it was compared under the binding in force.
func (s *step) isRebound(system string, j *Job, key connectors.Key) (bool, error) {
	if j.Kind != JobRebind {
		return false, nil
	}
	id, ok, err := s.recordByKey(system, key)
	if err != nil || !ok {
		return false, err
	}
	sh, err := s.loadShadow(system, id)
	return sh != nil && sh.Binding == s.cfg.Systems[system].Binding.Revision(), err
}
