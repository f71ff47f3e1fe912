package fields

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file reads conflicts for display and for an operator's decision. The hub stores each conflict as a register of its own,
// the conflict record, which has the op that lost. A conflict is open until it is resolved.

// Conflict is an edit that lost, together with the current version of its register.
type Conflict struct {
	crdt.Conflict
	// Key is the key of the conflict record. The key of the field is Loser.Key.
	Key crdt.Key
	// Current is the register's version, including this agent's pending ops. It is the winner until
	// the field is edited again, and zero if the register is unwritten.
	Current crdt.Register
	// Restoring is true if the outbox has an op that restores the losing value.
	Restoring bool
	// Hidden is true if the conflict is open at the hub, but is not shown here. Either an operator of this site has closed it,
	// or it does not concern this site.
	Hidden bool
}

// ShownOp returns the op to show to an operator as the winner. That is usually the field's current version. For a deleted
// record it is the delete, because an edit that loses to a delete stays in its register, and would appear as both winner and
// loser.
func (c *Conflict) ShownOp(tx store.Tx) (*crdt.Op, error) {
	life, err := localfeed.Register(tx, c.Loser.Key.Sibling(crdt.FieldLifecycle))
	if err != nil {
		return nil, err
	}
	if c.Loser.Key.Field != crdt.FieldLifecycle && plan.IsValidDelete(&life) {
		return &life.Op, nil
	}
	return &c.Current.Op, nil
}

// ConflictsOf returns the open and resolved conflicts of one field, or of the whole record if key
// has no field.
func ConflictsOf(tx store.Tx, key crdt.Key) ([]Conflict, error) {
	all, err := localfeed.OfRecord(tx, key)
	if err != nil {
		return nil, err
	}
	var out []Conflict
	for i := range all {
		if field, ok := all[i].Op.Key.Field.ConflictOf(); !ok || key.Field != "" && field != key.Field {
			continue
		}
		c, ok, err := DecodeConflict(tx, &all[i])
		if err != nil {
			return nil, err
		}
		if ok {
			out = append(out, c)
		}
	}
	return out, nil
}

// DecodeConflict decodes a conflict record and adds the current version. ok is false for a malformed
// record and for a conflict on a lease.
func DecodeConflict(tx store.Tx, r *crdt.Register) (c Conflict, ok bool, err error) {
	if c.Conflict, err = crdt.DecodeConflict(&r.Op); err != nil {
		return c, false, nil
	}
	key := c.Loser.Key
	// A conflict on a lease is between two running copies of an agent, and concerns no user's edit.
	if key.Record == crdt.LeaseRecord() {
		return c, false, nil
	}
	if c.Current, err = localfeed.Register(tx, key); err != nil {
		return c, false, err
	}
	// The store lists the open conflicts that this site shows.
	listed, err := localfeed.ListsConflict(tx, r.Op.Key)
	if err != nil {
		return c, false, err
	}
	c.Key, c.Hidden = r.Op.Key, c.State == crdt.ConflictOpen && !listed
	// Merge the agent's pending ops into the current version. An op that restores a value has the losing op as its base.
	pending, err := outbox.Pending(tx, key)
	for i := range pending {
		own := crdt.NewRegister(pending[i].Op, crdt.Position{})
		c.Current = *crdt.Join(&c.Current, &own)
		c.Restoring = c.Restoring || pending[i].Op.Base.Pred == c.Loser.ID()
	}
	return c, err == nil, err
}

// FindByLoser returns the conflict that op has lost, and whether there is such a conflict. key names a record of p, or an entry
// such as a comment. The type in key is ignored.
func FindByLoser(t *txn.Txn, p *pact.Pact, key crdt.Key, op crdt.OpID) (Conflict, bool, error) {
	for _, key.Type = range p.IDTypes() {
		all, err := ConflictsOf(t.Tx, key)
		if err != nil {
			return Conflict{}, false, err
		}
		for i := range all {
			if all[i].Loser.ID() == op {
				return all[i], true, nil
			}
		}
	}
	return Conflict{}, false, nil
}
