package refs

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// RefusalCause states whether a reference that a create lacked may have caused its refusal.
type RefusalCause uint8

// Values of RefusalCause.
const (
	Unrelated     RefusalCause = iota
	TargetMissing              // the system asks for the reference, or its target is about to be created
	TargetArrived              // the target was linked while the create was in flight
)

// ExplainRefusal checks the optional references that the refused create in left out. A system may require
// one for some records, such as the parent of a subtask. blamed is the local field that its error names.
func ExplainRefusal(t *txn.Txn, system string, in *plan.Intent, blamed string) (RefusalCause, error) {
	p, b := t.PactOf(system), t.Config.Systems[system].Binding
	cause := Unrelated
	for _, r := range mappedRefs(t, p, system) {
		h, _, err := waits.LoadHold(t, system, in.Record, r.field.Name)
		if err != nil {
			return cause, err
		}
		if r.field.Type != pact.TypeRef || in.Fields.Has(r.field.Name) || h.Code == model.CodeDeferred {
			continue
		}
		if slices.Contains(b.Locals(r.field.Name), blamed) {
			cause = TargetMissing
		}
		ids, err := sharedTargets(t, p, in.Record, r)
		if err != nil {
			return cause, err
		}
		if len(ids) == 0 || h.Code != model.CodeRefUnresolved {
			continue
		}
		switch state, err := targetState(t, targetSystem(t, p, system, r.ref), ids[0]); {
		case err != nil:
			return cause, err
		case state == TargetArrived:
			return state, waits.CloseHold(t, system, in.Record, h.Field)
		case state == TargetMissing:
			cause = state
		}
	}
	return cause, nil
}

func targetState(t *txn.Txn, system string, id crdt.RecordID) (RefusalCause, error) {
	id, key, err := localKeyOf(t, system, id)
	if err != nil {
		return Unrelated, err
	}
	if unshared, err := isUnshared(t, system, id); err != nil || unshared {
		return Unrelated, err
	}
	if key != "" {
		return TargetArrived, nil
	}
	if underway, err := isUnderway(t, sharedPlace(system, id)); err != nil || !underway {
		return Unrelated, err
	}
	return TargetMissing, nil
}

// ReleaseTargets retries the refused writes of the records that the changed record id refers to. A system
// may refuse to close a parent, for example, until its child is closed.
func ReleaseTargets(t *txn.Txn, system string, id crdt.RecordID) error {
	p := t.PactOf(system)
	for _, r := range mappedRefs(t, p, system) {
		ids, err := sharedTargets(t, p, id, r)
		if err != nil {
			return err
		}
		for _, target := range ids {
			if err := waits.ReleaseRecord(t, targetSystem(t, p, system, r.ref), target); err != nil {
				return err
			}
		}
	}
	return nil
}
