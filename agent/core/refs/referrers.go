package refs

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// A system may delete or change a record along with the one that it refers to, and the agent would
// send that as a user's change. So every ordered reference that was read or written is indexed by its
// target. An entry is checked, and dropped if it is outdated, only when that target is to be deleted.

// IndexTargets indexes the ordered references of the linked record in rc.
func IndexTargets(t *txn.Txn, rc *record.Context) error {
	for _, r := range mappedRefs(t, rc.Pact, rc.System) {
		for _, target := range orderedTargets(t, rc.System, r, rc.Rec.Fields) {
			if err := addReferrer(t, target, sharedPlace(rc.System, rc.Shadow.ID)); err != nil {
				return err
			}
		}
	}
	for _, k := range ForeignKeys(t, rc.System) {
		if natural, ok := k.LocalTarget(t, rc.System, rc.Rec.Fields); ok {
			if err := addReferrer(t, sharedPlace(k.System, natural), sharedPlace(rc.System, rc.Shadow.ID)); err != nil {
				return err
			}
		}
	}
	return nil
}

// orderedTargets returns the records that r points to in the local values of a record in system. It
// returns none if r is not ordered, or is a set, whose record does not depend on any one element.
func orderedTargets(t *txn.Txn, system string, r mappedRef, local map[string]value.Value) (targets []place) {
	p, b := t.PactOf(system), t.Config.Systems[system].Binding
	observed, complete := model.TupleOf(local, b.Locals(r.field.Name))
	if !complete || r.ref.Type == pact.TypeRefSet || !isOrdered(p, r.ref) {
		return nil
	}
	v, _ := b.Get(r.field.Name, observed)
	for _, key := range r.valuesIn(v) {
		targets = append(targets, localPlace(targetSystem(t, p, system, r.ref), connectors.Key(key.AsText())))
	}
	return targets
}

// FindReferrer describes a synced record that has an ordered reference to the local record in rc, which
// therefore must not be deleted yet. It returns "" if there is none. more reports that it stopped
// early, and must be called again in a later step.
func FindReferrer(t *txn.Txn, rc *record.Context) (description string, more bool, err error) {
	description, more, err = findReferrerOf(t, localPlace(rc.System, rc.Rec.Key))
	if row, ok := keyPlace(t, rc); ok && err == nil && description == "" && !more {
		return findReferrerOf(t, row)
	}
	return description, more, err
}

func findReferrerOf(t *txn.Txn, target place) (description string, more bool, err error) {
	dropped := 0
	err = table.Referrers.Range(target.system, target.item.String()).Keys(t.Tx, func(row table.Key) error {
		referrer := sharedPlace(row.Text(2), row.ID(3))
		if more = dropped == maxRefWakeups; more {
			return store.ErrStop
		}
		found, err := findReference(t, referrer, target)
		if err != nil {
			return err
		}
		if found != (place{}) {
			description = found.describe(t.PactOf(referrer.system).Record)
			return store.ErrStop
		}
		dropped++
		return t.Tx.Delete(row)
	})
	return description, more, err
}

// findReference returns referrer, by its local key if it has one, if it may refer to target.
// Otherwise it returns the zero place.
func findReference(t *txn.Txn, referrer, target place) (none place, err error) {
	p := t.PactOf(referrer.system)
	if p == nil {
		return none, nil
	}
	if !p.Precedes(t.PactOf(target.system).Record) { // deleted records of a cycle would wait for each other
		if deleted, err := isDeleted(t, referrer); err != nil || deleted {
			return none, err
		}
	}
	if in, err := intents.Load(t, referrer.system, referrer.id()); err != nil || in != nil {
		return referrer, err
	}
	sh, err := t.LoadShadow(referrer.system, referrer.id())
	if err != nil || sh == nil || sh.State() != shadow.Synced {
		return none, err
	}
	if gone, err := IsLocalRecordGone(t, referrer.system, sh); err != nil || gone {
		return none, err
	}
	for _, r := range mappedRefs(t, p, referrer.system) {
		h, _, err := waits.LoadHold(t, referrer.system, sh.ID, r.field.Name) // the shadow lacks a held edit
		if err != nil || h.Outgoing || slices.Contains(orderedTargets(t, referrer.system, r, sh.Fields.Get(r.field.Name).Observed.Tuple()), target) {
			return localPlace(referrer.system, sh.Key), err
		}
	}
	for _, k := range ForeignKeys(t, referrer.system) {
		if natural, ok := k.LocalTarget(t, referrer.system, sh.Fields.Get(k.Field.Name).Observed.Tuple()); ok && sharedPlace(k.System, natural) == target {
			return localPlace(referrer.system, sh.Key), nil
		}
	}
	return none, nil
}

// addReferrer indexes that a shared record has or had a reference to target.
func addReferrer(t *txn.Txn, target, referrer place) error {
	row := table.Referrers.At(target.system, target.item.String(), referrer.system, referrer.item.Name)
	if known, err := row.Exists(t.Tx); err != nil || known {
		return err
	}
	return row.Put(t.Tx, nil)
}
