// Package refs finds the targets of references between records, and orders the records that depend on each other.
//
// A reference field identifies another record, its target. The record with the field is the referrer. The pact identifies the
// target by record ID, and a system identifies it by local key. Bindings know only local keys, so [LoadTargets] loads what
// package plan needs to translate between IDs and keys. A target of another record type is linked in another system; see
// model.System.Targets.
//
// A new record waits for some of its targets:
//
//   - It waits for the targets whose type precedes its own type (pact.Pact.Precedes), as an order waits for its customer.
//     [UnsharedTargets] finds those targets at the site that has the record, and [MissingTarget] at the other sites.
//   - A create also waits for the target of a required reference.
//   - A ticket waits for its parent, at every site, while the parent is on its way.
//
// Any other unresolved reference holds only its own field. So two records that refer to each other are created first and
// updated later. Each unresolved reference is stored, and [WakeReferrers] enqueues the referrer once the target is synced.
// Deletes follow the reverse order; see [FindReferrer].
//
// A [plan.Place] names a record in one system, either as a shared record by its ID, or as a local record by its key. A merge joins
// two shared records that describe the same thing, such as two contacts for one person.
//
// The package owns table.Referrers and table.UnlinkMarks.
//
// Within agent, it may import store/..., effect, intents, model, plan, record, txn and waits.
package refs

import (
	"cmp"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// localKeyOf returns the shared record that id stands for, and that record's local key in a system. The shared record is id
// itself, or the record that id was merged into. The key is "" if the record does not exist in the system, or if a second local
// record has its natural key; see rivalOf.
func localKeyOf(t *txn.Txn, system string, id crdt.RecordID) (crdt.RecordID, connectors.Key, error) {
	mergeTarget, _, err := t.MergeTargetOf(t.PactOf(system), id)
	if err != nil {
		return id, "", err
	}
	id = cmp.Or(mergeTarget, id)
	if rival, err := rivalOf(t, system, id); err != nil || rival != "" {
		return id, "", err
	}
	key, err := liveKeyOf(t, system, id)
	return id, key, err
}

// refTargetOf returns the record ID to use in a reference to a local key, or zero if the local record is not shared. A local
// record that a merge has unlinked keeps the ID of its merged record, because the merge may be undone.
func refTargetOf(t *txn.Txn, system string, key connectors.Key) (id crdt.RecordID, err error) {
	id, ok, err := t.RecordByKey(system, key)
	if err != nil || ok {
		return id, err
	}
	if id, ok, err = shadow.UnlinkedFrom(t.Tx, system, key); err != nil || !ok {
		return id, err
	}
	if mergeTarget, _, err := t.MergeTargetOf(t.PactOf(system), id); err != nil || mergeTarget.IsZero() {
		return crdt.RecordID{}, err
	}
	return id, nil
}

// liveKeyOf returns a record's local key, or "" if it is unlinked, or the local record is gone or
// being deleted.
func liveKeyOf(t *txn.Txn, system string, id crdt.RecordID) (connectors.Key, error) {
	sh, err := t.LoadShadow(system, id)
	if err != nil || sh == nil {
		return "", err
	}
	if gone, err := IsLocalRecordGone(t, system, sh); err != nil || gone {
		return "", err
	}
	if in, err := intents.Load(t, system, id); err != nil || in != nil && in.Kind == connectors.WriteDelete {
		return "", err
	}
	return sh.Key, nil
}

// IsLocalRecordGone reports whether a linked local record is known to be deleted or missing.
func IsLocalRecordGone(t *txn.Txn, system string, sh *shadow.Record) (bool, error) {
	h, ok, err := waits.LoadHold(t, system, sh.ID, "")
	// The two holds mean that the record is missing, or that its delete waits because it may have moved.
	return sh.State().IsDetached() || ok && (h.Code == model.CodeNotFound || h.Code == model.CodeMaybeMoved), err
}

// localTargets returns the records that r points to in the local values of a record in system.
func localTargets(t *txn.Txn, system string, r plan.MappedRef, local map[string]value.Value) (targets []plan.Place) {
	b := t.BindingOf(system)
	observed, complete := model.TupleOf(local, b.Locals(r.Field.Name))
	if !complete {
		return nil
	}
	v, _ := b.Get(r.Field.Name, observed) // null if there is a problem
	for _, key := range r.ValuesIn(v) {
		targets = append(targets, plan.LocalPlace(plan.TargetSystem(&t.Env, t.PactOf(system), system, r.Ref), connectors.Key(key.AsText())))
	}
	return targets
}

// Resolve returns what a reference from referrer resolves to. The argument at names the reference's target. A local record that
// is not shared counts as underway (about to be linked) if [Request] would have it read.
func Resolve(t *txn.Txn, at, referrer plan.Place) (target plan.Target, err error) {
	if at.IsShared() {
		if target.ID, target.Key, err = localKeyOf(t, at.System, at.ID()); err != nil {
			return target, err
		}
		at = plan.SharedPlace(at.System, target.ID)
		if target.Unshared, err = isUnshared(t, at.System, target.ID); err != nil || target.Key != "" && !target.Unshared {
			return target, err
		}
	} else if target.ID, err = resolveKey(t, at.System, at.Item.Key()); err != nil || !target.ID.IsZero() {
		return target, err
	}
	// The reference does not resolve. The rest finds out why, and whether waiting will help.
	if target.Ambiguity, err = whyAmbiguous(t, at); err != nil {
		return target, err
	}
	if target.Underway, err = isUnderway(t, at); err != nil || target.Underway || at.IsShared() {
		return target, err
	}
	target.Underway, err = needsRead(t, plan.RequestTarget{Target: at, Referrer: referrer})
	return target, err
}

// resolveKey returns the record ID for a local key of a system. It returns zero if the local record is not shared, is
// restricted, or is ambiguous.
func resolveKey(t *txn.Txn, system string, key connectors.Key) (none crdt.RecordID, err error) {
	id, err := refTargetOf(t, system, key)
	if err != nil || id.IsZero() {
		return none, err
	}
	if sh, err := t.ShadowByKey(system, key); err != nil || sh != nil && sh.State().IsRestricted() {
		return none, err
	}
	if rival, err := rivalOf(t, system, id); err != nil || rival != "" {
		return none, err
	}
	return id, nil
}

// needsRead reports whether the unshared local record r.Target must be read for r.Referrer. The target must be read if it is
// the referrer's parent or is in another system, because it may be that no listing will show it.
//
// Each referrer has a target read only once. An ambiguous target is not read, because the read would wake the referrer again.
func needsRead(t *txn.Txn, r plan.RequestTarget) (bool, error) {
	known, err := r.Target.Until(wait.Linked).At(0, subjectOf(r.Referrer)).Exists(t.Tx)
	if err != nil {
		return false, err
	}
	if known || r.Target.System == r.Referrer.System && !r.IsParent {
		return false, nil
	}
	ambiguity, err := whyAmbiguous(t, r.Target)
	return ambiguity == "", err
}

// Request makes r.Referrer wait until r.Target is linked, and enqueues a read of the target if needsRead says so. See
// [plan.RequestTarget].
func Request(t *txn.Txn, r plan.RequestTarget) error {
	target := r.Target
	read, err := needsRead(t, r)
	if err != nil {
		return err
	}
	if err := Await(t, target.Until(wait.Linked), r.Referrer); err != nil || !read {
		return err
	}
	if r.IsParent {
		// A second wait notes that the referrer is a child of the target; see [IsAwaited].
		if err := target.Until(wait.Linked).At(childOrder, subjectOf(r.Referrer)).Put(t.Tx, nil); err != nil {
			return err
		}
	}
	state, queued, err := waits.LoadWork(t, target.System, target.Item)
	// Issued means that a read of the target is in flight already.
	if err != nil || state.Issued {
		return err
	}
	if !queued {
		// With CauseHint, a read that does not find the record is not repeated.
		state.Cause = model.CauseHint
	}
	return waits.EnqueueItem(t, target.System, target.Item, t.Now, true, state.Cause)
}

// isUnshared reports whether the local record of the shared record id is out of scope or restricted; see
// [plan.Target.Unshared].
func isUnshared(t *txn.Txn, system string, id crdt.RecordID) (bool, error) {
	sh, err := t.LoadShadow(system, id)
	return sh != nil && (sh.State().IsOutOfScope() || sh.State().IsRestricted()), err
}
