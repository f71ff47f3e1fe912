package fields

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core/history"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Rebind compares a record again if it was last synced under another binding revision,
// because its local values may now map to different pact values. It emits ops only for those
// fields, and never for one whose rule is unchanged.
func Rebind(t *txn.Txn, rc *record.Context, in *intents.Intent) error {
	revision := rc.Sys.Binding.Revision()
	if rc.Shadow.Binding == revision {
		return nil
	}
	known, oldRules := rc.Shadow.Binding != 0, rc.Shadow.Rules
	rc.Shadow.Binding, rc.Shadow.Rules = revision, model.RuleDigests(t.Config.Systems[rc.System].Binding)
	t.MarkShadowDirty(rc.System, rc.Shadow)
	for _, f := range rc.Sys.Binding.Fields() {
		if isWriting(in, f) {
			continue // left to the write's confirmation and the next read
		}
		if err := closeMappingHold(t, rc, f); err != nil {
			return err
		}
		if known {
			if err := remapField(t, rc, f, hasNewRule(t, rc, f, oldRules)); err != nil {
				return err
			}
		}
	}
	return nil
}

// hasNewRule reports whether the digest of the rule for f is missing from oldRules.
func hasNewRule(t *txn.Txn, rc *record.Context, f crdt.Field, oldRules string) bool {
	const size = model.RuleDigestBytes
	if set, ok := f.ElementOf(); ok {
		f = set
	}
	i := slices.Index(t.Config.Systems[rc.System].Binding.Fields(), f)
	if i < 0 || rc.Shadow.Rules == "" {
		return true
	}
	for ; len(oldRules) >= size; oldRules = oldRules[size:] {
		if oldRules[:size] == rc.Shadow.Rules[i*size:][:size] {
			return false
		}
	}
	return true
}

// closeMappingHold closes a field's hold that the new binding may fix. If it does not, the hold
// opens again. Holds of brakes stay until an operator resolves them.
func closeMappingHold(t *txn.Txn, rc *record.Context, f crdt.Field) error {
	h, ok, err := holds.Load(t, rc.System, rc.Shadow.ID, f)
	if err != nil || !ok || h.Outgoing && !strings.HasPrefix(h.Code, "value.") {
		return err
	}
	if _, braked := holds.BrakeKindOf(&h); braked {
		return nil
	}
	return holds.CloseForRetry(t, &h)
}

// remapField maps a field's shadow with the new binding. If the field has a new rule, and the result
// differs from the shared version, it emits an edit.
func remapField(t *txn.Txn, rc *record.Context, f crdt.Field, newRule bool) error {
	b, sh := rc.Sys.Binding, rc.Shadow.Fields.Get(f)
	observed, complete := model.TupleOf(sh.Observed.Tuple(), b.Locals(f))
	if sh.Observed == "" || !complete { // the rule now reads other local fields
		if sh.Observed != "" && !followRename(rc, f) {
			rc.Shadow.Fields.Set(f, shadow.Field{}) // forces an initial sync
		}
		return nil
	}
	if !KindOf(rc.Pact, f).Versioned() {
		return nil // counters are not transformed by bindings
	}
	want, err := t.DesiredRegister(rc.Key(f))
	if err != nil || want.IsZero() && (!b.Sends(f) || isSystemDefault(rc, f)) {
		return err
	}
	wanted, ok := txn.ReadableValue(t, rc.Pact, &want)
	if want.Op.ID() != sh.Version.ID || !ok && !want.IsZero() {
		return nil // another version is pending anyway, or this one is unreadable
	}
	val, problem := b.Get(f, observed)
	if newRule && sh.PartnerHasOwn && sh.Person != shadow.PersonShared {
		retryUnknownPerson(t, rc, f, observed)
		return nil
	}
	if problem != nil && problem.UnknownPerson || sh.Person != shadow.PersonShared && (problem != nil || val.IsNull()) {
		return nil // it concerns only this site, or is a person that the agent wrote and whose address is hidden
	}
	if problem != nil && problem.Code == holds.CodeRefUnresolved {
		return nil // not caused by the binding
	}
	if problem != nil {
		return holds.Open(t, holds.Hold{ // with the version, since there is no local edit to revert
			System: rc.System, Record: rc.Shadow.ID, Field: f, Key: rc.Shadow.Key, Code: problem.Code, Message: problem.Message,
			Outgoing: true, Quiet: problem.Keep, Version: sh.Version.ID, Value: problem.Value,
		})
	}
	if !newRule || val.Equal(wanted) || standsFor(t, rc, f, observed, wanted) || isTruncationOf(t, rc, f, wanted, observed) {
		return nil
	}
	if writes, problem := b.Put(f, wanted, observed); problem == nil && len(model.ChangedValues(writes, observed)) == 0 {
		return nil // writing wanted would change nothing
	}
	if !b.Sends(f) {
		record.SetShadowField(t, rc, f, observed, shadow.Version{}) // Plan writes it
		return nil
	}
	if sh.Unshared != "" {
		return nil // it was decided not to send this value
	}
	return emitEdit(t, rc, f, observed, val, editBase{version: sh.Version}, history.EditTime{Class: crdt.EvidencePoll})
}

// isSystemDefault reports whether the history proves that no user ever set a field of a record that
// the agent created.
func isSystemDefault(rc *record.Context, f crdt.Field) bool {
	locals := rc.Sys.Binding.Locals(f)
	return rc.Rec.CreatedBy.Self && !rc.Sys.Binding.UsesNumberOrURL(f) && history.Covers(&rc.Sys.Capabilities, locals) &&
		!slices.ContainsFunc(rc.Rec.History, func(c connectors.Change) bool {
			return slices.Contains(locals, c.Field) && !c.Actor.Self && !c.Actor.Automation
		})
}
