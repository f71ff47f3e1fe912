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

// This file handles writes that a system may have refused because of a reference.

// ReleaseTargets retries the refused writes of the records that the changed record id refers to. A system
// may refuse to close a parent, for example, until its child is closed.
func ReleaseTargets(t *txn.Txn, system string, id crdt.RecordID) error {
	p := t.PactOf(system)
	for _, r := range plan.MappedRefs(&t.Env, p, system) {
		ids, err := sharedTargets(t, p, id, r)
		if err != nil {
			return err
		}
		for _, target := range ids {
			if err := waits.ReleaseRecord(t, plan.TargetSystem(&t.Env, p, system, r.Ref), target); err != nil {
				return err
			}
		}
	}
	return nil
}

// ExplainRefusal sets facts.TargetMissing and facts.Arrived for the intent in, a create that the system has refused. It
// examines the optional references that the create left out, because a system may require such a reference for some records,
// such as the parent of a subtask. blamed is the local field that the system's error names.
//
// TargetMissing is true if the error names such a reference, or if its target is about to be created. Arrived is such a
// reference whose target has been linked since the create began.
func ExplainRefusal(t *txn.Txn, system string, in *plan.Intent, blamed string, facts *plan.RefusedReferences) error {
	p, b := t.PactOf(system), t.BindingOf(system)
	for _, r := range plan.MappedRefs(&t.Env, p, system) {
		h, _, err := waits.LoadHold(t, system, in.Record, r.Field.Name)
		if err != nil {
			return err
		}
		// Only a single reference that the create lacked counts. CodeDeferred means that the field was left out on purpose
		// after an earlier refusal, to be written later.
		if r.Field.Type != pact.TypeRef || in.Fields.Has(r.Field.Name) || h.Code == model.CodeDeferred {
			continue
		}
		facts.TargetMissing = facts.TargetMissing || slices.Contains(b.Locals(r.Field.Name), blamed)
		ids, err := sharedTargets(t, p, in.Record, r)
		if err != nil {
			return err
		}
		if len(ids) == 0 || h.Code != model.CodeRefUnresolved {
			continue
		}
		switch target, err := Resolve(t, plan.SharedPlace(plan.TargetSystem(&t.Env, p, system, r.Ref), ids[0]), plan.Place{}); {
		case err != nil:
			return err
		// The target is out of scope or restricted here, so waiting does not help.
		case target.Unshared:
		case target.Key != "":
			facts.Arrived = h.Field
			return nil
		case target.Underway:
			facts.TargetMissing = true
		}
	}
	return nil
}
