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
func (t *step) rebindRecord(rc *recordCtx, in *intent) error {
	revision := rc.sys.Binding.Revision()
	if rc.shadow.Binding == revision {
		return nil
	}
	known := rc.shadow.Binding != 0
	rc.shadow.Binding = revision
	t.markShadowDirty(rc.system, rc.shadow)
	for _, f := range rc.sys.Binding.Fields() {
		if in != nil {
			if _, open := in.Fields[f]; open {
				continue // left to the write's confirmation and the next read
			}
		}
		if err := t.closeMappingHold(rc, f); err != nil {
			return err
		}
		if known {
			if err := t.remapField(rc, f); err != nil {
				return err
			}
		}
	}
	return nil
}

// closeMappingHold closes a field's hold that the new binding may fix. If it does not, the hold
// opens again. Holds of brakes stay until an operator resolves them.
func (t *step) closeMappingHold(rc *recordCtx, f crdt.Field) error {
	h, ok, err := t.loadHold(rc.system, rc.shadow.ID, f)
	if err != nil || !ok || h.Outgoing && !strings.HasPrefix(h.Code, "value.") {
		return err
	}
	if _, braked := brakeKindOf(&h); braked {
		return nil
	}
	return t.closeHold(rc.system, rc.shadow.ID, f)
}

// remapField maps a field's shadow with the new binding, and emits an edit if the result differs
// from the shared version.
func (t *step) remapField(rc *recordCtx, f crdt.Field) error {
	b, sh := rc.sys.Binding, rc.shadow.Fields[f]
	observed, complete := tupleOf(sh.Observed, b.Locals(f))
	if sh.Observed == nil || !complete { // the rule now reads other local fields: do an initial sync
		if sh.Observed != nil {
			rc.shadow.Fields[f] = shadow.Field{}
		}
		return nil
	}
	if isCounter(rc.pact, f) {
		return nil // counters are not transformed by bindings
	}
	want, err := t.desiredRegister(rc.key(f))
	if err != nil || want.IsZero() && (!b.Sends(f) || rc.isSystemDefault(f)) {
		return err
	}
	wanted, ok := readableValue(rc.pact, &want)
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
		return t.openHold(Hold{ // with the version, since there is no local edit to revert
			System: rc.system, Record: rc.shadow.ID, Field: f, Key: rc.shadow.Key, Code: problem.Code, Message: problem.Message,
			Outgoing: true, Quiet: problem.Keep, Version: sh.Version.ID,
		})
	}
	if val.Equal(wanted) || t.isTruncationOf(rc, f, wanted, observed) {
		return nil
	}
	if writes, problem := b.Put(f, wanted, observed); problem == nil && len(changedValues(writes, observed)) == 0 {
		return nil // writing wanted would change nothing
	}
	if !b.Sends(f) {
		t.setShadowField(rc, f, observed, shadow.Version{}) // reconcile writes it
		return nil
	}
	return t.captureEdit(rc, f, observed, val, editBase{version: sh.Version}, editTime{class: crdt.EvidencePoll})
}

// isSystemDefault reports whether the history proves that no user ever set a field of a record that
// the agent created.
func (rc *recordCtx) isSystemDefault(f crdt.Field) bool {
	locals := rc.sys.Binding.Locals(f)
	return rc.rec.CreatedBy.Self && !rc.sys.Binding.UsesNumberOrURL(f) && historyCovers(&rc.sys.Capabilities, locals) &&
		!slices.ContainsFunc(rc.rec.History, func(c connectors.Change) bool {
			return slices.Contains(locals, c.Field) && !c.Actor.Self && !c.Actor.Automation
		})
}

// isRebound reports whether j is a rebind job and the record has already been synced under the
// active binding.
func (t *step) isRebound(system string, j *Job, key connectors.Key) (bool, error) {
	if j.Kind != JobRebind {
		return false, nil
	}
	id, ok, err := t.recordByKey(system, key)
	if err != nil || !ok {
		return false, err
	}
	sh, err := t.loadShadow(system, id)
	return sh != nil && sh.Binding == t.cfg.Systems[system].Binding.Revision(), err
}
