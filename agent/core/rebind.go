package core

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// rebindRecord compares a record again if it was last synced under another binding revision,
// because its local values may now map to different pact values. It emits ops only for those
// fields.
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
				continue // left to the write's confirmation and the next read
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

// closeMappingHold closes a field's hold that the new binding may fix. If it does not, the hold
// opens again. Holds of brakes stay until an operator resolves them.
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

// remapField maps a field's shadow with the new binding, and emits an edit if the result differs
// from the shared version.
func (s *step) remapField(v *recordCtx, f crdt.Field) error {
	b, sh := v.sys.Binding, v.shadow.Fields[f]
	observed, complete := tupleOf(sh.Observed, b.Locals(f))
	if sh.Observed == nil || !complete { // the rule now reads other local fields: do an initial sync
		if sh.Observed != nil {
			v.shadow.Fields[f] = shadow.Field{}
		}
		return nil
	}
	if isCounter(v.pact, f) {
		return nil // counters are not transformed by bindings
	}
	want, err := s.desiredRegister(v.key(f))
	if err != nil || want.IsZero() && (!b.Sends(f) || v.isSystemDefault(f)) {
		return err
	}
	wanted, ok := readableValue(v.pact, &want)
	if want.Op.ID() != sh.Version.ID || !ok && !want.IsZero() {
		return nil // another version is pending anyway, or this one is unreadable
	}
	val, problem := b.Get(f, observed)
	if problem != nil && problem.Clear {
		return nil // it was sent as empty, or is a person that the agent wrote and whose address is hidden
	}
	if problem != nil && problem.Code == codeRefUnresolved {
		return nil // not caused by the binding
	}
	if problem != nil {
		return s.openHold(Hold{ // with the version, since there is no local edit to revert
			System: v.system, Record: v.shadow.ID, Field: f, Key: v.shadow.Key, Code: problem.Code, Message: problem.Message,
			Outgoing: true, Quiet: problem.Keep, Version: sh.Version.ID,
		})
	}
	if val.Equal(wanted) || s.isTruncationOf(v, f, wanted, observed) {
		return nil
	}
	if writes, problem := b.Put(f, wanted, observed); problem == nil && len(changedValues(writes, observed)) == 0 {
		return nil // writing wanted would change nothing
	}
	if !b.Sends(f) {
		s.setShadowField(v, f, observed, shadow.Version{}) // reconcile writes it
		return nil
	}
	return s.captureEdit(v, f, observed, val, editBase{version: sh.Version}, editTime{class: crdt.EvidencePoll})
}

// isSystemDefault reports whether the history proves that no user ever set a field of a record that
// the agent created.
func (v *recordCtx) isSystemDefault(f crdt.Field) bool {
	locals := v.sys.Binding.Locals(f)
	return v.rec.CreatedBy.Self && !v.sys.Binding.UsesNumberOrURL(f) && historyCovers(&v.sys.Capabilities, locals) &&
		!slices.ContainsFunc(v.rec.History, func(c connectors.Change) bool {
			return slices.Contains(locals, c.Field) && !c.Actor.Self && !c.Actor.Automation
		})
}

// isRebound reports whether j is a rebind job and the record has already been synced under the
// active binding.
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
