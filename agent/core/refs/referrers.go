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

// A system may delete or change a record along with the one that it refers to, and the agent would
// send that as a user's change. So every ordered reference that was read or written is indexed by its
// target. An entry is checked, and dropped if it is outdated, only when that target is to be deleted.

// IndexTargets indexes the ordered references of the linked record in rc.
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

// orderedTargets returns the records that r points to in the local values of a record in system. It
// returns none if r is not ordered, or is a set, whose record does not depend on any one element.
func orderedTargets(t *txn.Txn, system string, r plan.MappedRef, local map[string]value.Value) []plan.Place {
	if r.Ref.Type == pact.TypeRefSet || !plan.IsOrdered(t.PactOf(system), r.Ref) {
		return nil
	}
	return localTargets(t, system, r, local)
}

// FindReferrer describes a synced record that has an ordered reference to the local record in rc, which
// therefore must not be deleted yet. It returns "" if there is none. more reports that it stopped
// early, and must be called again in a later step.
func FindReferrer(t *txn.Txn, rc *plan.Context) (description string, more bool, err error) {
	description, more, err = findReferrerOf(t, plan.LocalPlace(rc.System, rc.Rec.Key))
	if err != nil || description != "" || more || !IsKeyTarget(t, rc.System) {
		return description, more, err
	}
	key := plan.ForeignKey{Field: rc.PactField(rc.Pact.Key[0]), System: rc.System}
	if natural, ok := key.LocalTarget(&t.Env, rc.System, rc.Rec.Fields); ok { // foreign keys name the row by its natural ID
		return findReferrerOf(t, plan.SharedPlace(rc.System, natural))
	}
	return "", false, nil
}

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

// findReference returns referrer, by its local key if it has one, if it may refer to target.
// Otherwise it returns the zero place.
func findReference(t *txn.Txn, referrer, target plan.Place) (none plan.Place, err error) {
	p := t.PactOf(referrer.System)
	if p == nil {
		return none, nil
	}
	if !p.Precedes(t.PactOf(target.System).Record) { // deleted records of a cycle would wait for each other
		if deleted, err := isDeleted(t, referrer); err != nil || deleted {
			return none, err
		}
	}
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
		h, _, err := waits.LoadHold(t, referrer.System, sh.ID, r.Field.Name) // the shadow lacks a held edit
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

// RewriteReferrers makes the agent write the ordered references to a deleted local record again. Each write waits until
// that record has been created anew.
func RewriteReferrers(t *txn.Txn, target plan.Place) error {
	var referrers []plan.Place
	err := table.Referrers.Range(target.System, target.Item.String()).Keys(t.Tx, func(row table.Key) error {
		referrers = append(referrers, plan.SharedPlace(row.Text(2), row.ID(3)))
		return nil
	})
	for i := 0; err == nil && i < len(referrers); i++ {
		err = rewriteReferences(t, referrers[i], target)
	}
	return err
}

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
