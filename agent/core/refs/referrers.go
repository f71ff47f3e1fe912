package refs

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file delays the delete of a record while other records refer to it. A system that deletes a customer may also delete or
// change the customer's orders, and the agent would send that as a user's change. The order is the referrer, and the customer
// is the target.
//
// So every foreign key and every ordered reference that was read or written is indexed by its target. A reference is ordered if
// its target is created before the referrer; see [plan.IsOrdered]. An entry of the index is checked only when its target is to
// be deleted, and is dropped then if it is outdated.
//
// A reference is indexed under the local key of its target. A foreign key, which is a column with the primary key of another row,
// is indexed under a hash of that key.

// IndexTargets indexes the ordered references and the foreign keys of the linked record in rc.
func IndexTargets(t *txn.Txn, rc *plan.Context) error {
	for _, r := range plan.MappedRefs(&t.Env, rc.Pact, rc.System) {
		for _, target := range orderedTargets(t, rc.System, r, rc.Rec.Fields) {
			if err := AddReferrer(t, target, plan.SharedPlace(rc.System, rc.Shadow.ID)); err != nil {
				return err
			}
		}
	}
	for _, k := range plan.ForeignKeys(&t.Env, rc.System) {
		if natural, ok := k.LocalTarget(&t.Env, rc.System, rc.Rec.Fields); ok {
			if err := AddReferrer(t, plan.SharedPlace(k.System, natural), plan.SharedPlace(rc.System, rc.Shadow.ID)); err != nil {
				return err
			}
		}
	}
	return nil
}

// orderedTargets returns the records that r points to in the local values of a record in system. It returns nil if r is not
// ordered. It also returns nil for a set of references, because a record does not depend on any single element of a set.
func orderedTargets(t *txn.Txn, system string, r plan.MappedRef, local map[string]value.Value) []plan.Place {
	if r.Ref.Type == pact.TypeRefSet || !plan.IsOrdered(t.PactOf(system), r.Ref) {
		return nil
	}
	return localTargets(t, system, r, local)
}

// FindReferrer looks for a synced record that has an ordered reference or a foreign key to the local record in rc. While such a
// referrer exists, the record in rc must not be deleted. description names the referrer, or is "" if no referrer was found.
// more is true if the search stopped early, and must be repeated in a later step.
func FindReferrer(t *txn.Txn, rc *plan.Context) (description string, more bool, err error) {
	description, more, err = findReferrerOf(t, plan.LocalPlace(rc.System, rc.Rec.Key))
	if err != nil || description != "" || more || !IsKeyTarget(t, rc.System) {
		return description, more, err
	}
	key := plan.ForeignKey{Field: rc.PactField(rc.Pact.Key[0]), System: rc.System}
	// Foreign keys are indexed under the natural ID of their target, which is a hash of its primary key.
	if natural, ok := key.LocalTarget(&t.Env, rc.System, rc.Rec.Fields); ok {
		return findReferrerOf(t, plan.SharedPlace(rc.System, natural))
	}
	return "", false, nil
}

// findReferrerOf is FindReferrer for the index entries under target. It drops the outdated entries that it passes.
func findReferrerOf(t *txn.Txn, target plan.Place) (description string, more bool, err error) {
	dropped := 0
	err = table.Referrers.Range(target.System, target.Item.String()).Keys(t.Tx, func(row table.Key) error {
		referrer := plan.SharedPlace(row.Text(2), row.ID(3))
		if more = dropped == maxRefWakeups; more {
			return store.ErrStop
		}
		found, err := findReference(t, referrer, target)
		if err != nil {
			return err
		}
		if found != (plan.Place{}) {
			description = found.Describe(t.PactOf(referrer.System).Record)
			return store.ErrStop
		}
		dropped++
		return t.Tx.Delete(row)
	})
	return description, more, err
}

// findReference checks whether the shared record referrer may still refer to target. If so, it returns the referrer, named by
// its local key unless it has an open write. Otherwise it returns the zero place.
func findReference(t *txn.Txn, referrer, target plan.Place) (none plan.Place, err error) {
	p := t.PactOf(referrer.System)
	if p == nil {
		return none, nil
	}
	// If the two record types may refer to each other in a cycle, a referrer that is deleted in the pact does not count.
	// Otherwise the deletes would wait for each other.
	if !p.Precedes(t.PactOf(target.System).Record) {
		if deleted, err := isDeleted(t, referrer); err != nil || deleted {
			return none, err
		}
	}
	// An open write may be setting a reference that the shadow does not show yet.
	if in, err := intents.Load(t, referrer.System, referrer.ID()); err != nil || in != nil {
		return referrer, err
	}
	sh, err := t.LoadShadow(referrer.System, referrer.ID())
	if err != nil || sh == nil || sh.State() != shadow.Synced {
		return none, err
	}
	if gone, err := IsLocalRecordGone(t, referrer.System, sh); err != nil || gone {
		return none, err
	}
	for _, r := range plan.MappedRefs(&t.Env, p, referrer.System) {
		// The shadow lacks a local edit that is held, so a field with such an edit may refer to any record.
		h, _, err := waits.LoadHold(t, referrer.System, sh.ID, r.Field.Name)
		if err != nil || h.Outgoing || slices.Contains(orderedTargets(t, referrer.System, r, sh.Field(r.Field.Name).Observed.Tuple().Map()), target) {
			return plan.LocalPlace(referrer.System, sh.Key), err
		}
	}
	for _, k := range plan.ForeignKeys(&t.Env, referrer.System) {
		if natural, ok := k.LocalTarget(&t.Env, referrer.System, sh.Field(k.Field.Name).Observed.Tuple().Map()); ok && plan.SharedPlace(k.System, natural) == target {
			return plan.LocalPlace(referrer.System, sh.Key), nil
		}
	}
	return none, nil
}

// RewriteReferrers makes the agent write the ordered references to the deleted local record target again. Each write waits
// until the target has been created anew.
func RewriteReferrers(t *txn.Txn, target plan.Place) error {
	return eachReferrer(t, target, func(referrer plan.Place) error { return rewriteReferences(t, referrer, target) })
}

// RereadParts carries out [plan.RereadParts] for the local record whole.
func RereadParts(t *txn.Txn, whole plan.Place) error {
	return eachReferrer(t, whole, func(part plan.Place) error {
		if sys := t.Config.Systems[part.System]; sys.OffSale == nil || sys.OffSale.Field == "" || sys.Capabilities.DeleteEvidence {
			return nil
		}
		return waits.EnqueueIfLinked(t, part.System, part.ID())
	})
}

// eachReferrer calls visit for the index entries under target, some of which may be outdated. visit may change the store.
func eachReferrer(t *txn.Txn, target plan.Place, visit func(referrer plan.Place) error) error {
	var referrers []plan.Place
	err := table.Referrers.Range(target.System, target.Item.String()).Keys(t.Tx, func(row table.Key) error {
		referrers = append(referrers, plan.SharedPlace(row.Text(2), row.ID(3)))
		return nil
	})
	for i := 0; err == nil && i < len(referrers); i++ {
		err = visit(referrers[i])
	}
	return err
}

// rewriteReferences clears the shadow's version of each field in which referrer refers to target, and enqueues a read of
// referrer. The fields then count as outdated.
func rewriteReferences(t *txn.Txn, referrer, target plan.Place) error {
	sh, err := t.LoadShadow(referrer.System, referrer.ID())
	if err != nil {
		return err
	}
	p := t.PactOf(referrer.System)
	if sh == nil || p == nil {
		return nil
	}
	for _, r := range plan.MappedRefs(&t.Env, p, referrer.System) {
		if field := sh.Fields.Get(r.Field.Name); slices.Contains(orderedTargets(t, referrer.System, r, field.Observed.Tuple().Map()), target) {
			field.Version = shadow.Version{}
			sh.Fields.Set(r.Field.Name, field)
			t.MarkShadowDirty(referrer.System, sh)
		}
	}
	return waits.EnqueueKey(t, referrer.System, sh.Key)
}

// AddReferrer indexes that a shared record has or had a reference to target.
func AddReferrer(t *txn.Txn, target, referrer plan.Place) error {
	row := table.Referrers.At(target.System, target.Item.String(), referrer.System, referrer.Item.Name)
	if known, err := row.Exists(t.Tx); err != nil || known {
		return err
	}
	return row.Put(t.Tx, nil)
}
