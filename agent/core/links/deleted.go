package links

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file has what an undelete must know about the primary keys of deleted rows.

// KeyOwner returns the live shared record that has the primary key of the deleted record id, or zero.
func KeyOwner(t *txn.Txn, p *pact.Pact, id crdt.RecordID) (owner crdt.RecordID, err error) {
	if !p.PrimaryKey {
		return owner, nil
	}
	natural, ok, err := sharedNaturalKey(t, p, id)
	if err != nil || !ok {
		return owner, err
	}
	owner, _, err = Owner(t, p, natural)
	return owner, err
}

// KeyTargets returns the shared records that the foreign keys of the shared record id name. If no live record has such a key, that
// is the record with the key that was deleted last.
func KeyTargets(t *txn.Txn, system string, id crdt.RecordID) (all []plan.Place, err error) {
	for _, k := range plan.ForeignKeys(&t.Env, system) {
		g, _, ok, err := sharedTarget(t, system, id, k)
		if err != nil {
			return nil, err
		}
		if !ok {
			continue
		}
		found, err := lastWithKey(t, t.PactOf(k.System), g.natural)
		if err != nil {
			return nil, err
		}
		if !found.IsZero() {
			all = append(all, plan.SharedPlace(k.System, found))
		}
	}
	return all, nil
}

// lastWithKey returns the owner of a primary key, or else the record with that key that was deleted last, or else zero.
func lastWithKey(t *txn.Txn, p *pact.Pact, natural crdt.RecordID) (crdt.RecordID, error) {
	last, former, err := Owner(t, p, natural)
	if err != nil || !last.IsZero() {
		return last, err
	}
	var newest crdt.Stamp
	for _, id := range former {
		life, err := t.Life(p, id)
		if err != nil {
			return id, err
		}
		if plan.IsValidDelete(&life) && life.Op.Stamp >= newest {
			last, newest = id, life.Op.Stamp
		}
	}
	return last, nil
}
