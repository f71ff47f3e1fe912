package erasure

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// A deleted record keeps its values for as long as the pact keeps history, so that it can be restored. The
// agent that sent the delete then erases it. Unlike an operator's erasure, that asks nobody to give up a copy.
// If the pact does not sync deletions, a record counts as deleted once it is gone from every system.

// minExpiryDays applies to a pact with less history. It leaves the other sites time to apply the delete.
const minExpiryDays = 7

const dayMillis = 24 * 60 * 60 * 1000

// expired is the value of the tombstone.
var expired = value.Text("expired")

// NoteDeletion schedules the expiry of a record if r, a new version from the feed, is this agent's delete or
// its report of an absence.
func NoteDeletion(t *txn.Txn, r *crdt.Register) error {
	if r.Op.Key.Field == crdt.FieldLifecycle && isOwnDelete(t, r) || links.ReportsAbsence(t, r) && t.IsOwnAuthor(r.Op.Author) {
		return scheduleExpiry(t, r.Op.Key)
	}
	return nil
}

func scheduleExpiry(t *txn.Txn, key crdt.Key) error {
	return wait.OfPact(key.Pact, wait.Expired).At(uint64(t.Now), wait.Register(key.Sibling(""))).Put(t.Tx, nil)
}

// deletedSince returns when a record was deleted, or 0 if it was not or another agent is to expire it. A delete
// with an open conflict counts as made now, because the losing edit would be lost.
func deletedSince(t *txn.Txn, key crdt.Key) (millis int64, err error) {
	life, err := t.DesiredRegister(key.Sibling(crdt.FieldLifecycle))
	if err != nil {
		return 0, err
	}
	if !isOwnDelete(t, &life) {
		return links.AbsentSince(t, key)
	}
	conflicts, err := localfeed.ConflictsOf(t.Tx, key)
	if len(conflicts) > 0 {
		return t.Now, err
	}
	return max(life.Op.Stamp.Millis(), 1), err
}

func isOwnDelete(t *txn.Txn, life *crdt.Register) bool {
	return t.IsOwnAuthor(life.Op.Author) && plan.IsDeleted(life)
}

// Expire erases the deleted records of a pact that are due. All of one day become due together, so that they
// share a purge. hubMillis is the hub's clock, or 0. Both clocks must agree, so that one that leaps erases
// nothing early.
func Expire(t *txn.Txn, name crdt.Pact, f *localfeed.Feed, hubMillis int64) error {
	p := t.Config.Pacts[name]
	if p == nil || !f.Complete() {
		return nil
	}
	before := (min(t.Now, hubMillis)/dayMillis - int64(max(p.Limits.HistoryDays, minExpiryDays))) * dayMillis
	until := wait.OfPact(name, wait.Expired)
	for !t.BudgetExhausted() { // the acknowledgment of the tombstones continues
		next, err := until.First(t.Tx, 1)
		if err != nil || len(next) == 0 || int64(next[0].Order) >= before {
			return err
		}
		t.SpendRow()
		if err := until.At(next[0].Order, next[0].Subject).Delete(t.Tx); err != nil {
			return err
		}
		if err := expire(t, p, next[0].Register(name), before); err != nil {
			return err
		}
	}
	return nil
}

// expire erases a record if it was deleted before a time, and checks it again later if it was deleted since.
func expire(t *txn.Txn, p *pact.Pact, key crdt.Key, beforeMillis int64) error {
	since, err := deletedSince(t, key)
	switch {
	case err != nil:
		return err
	case since == 0 || !p.MayErase(t.Config.Site, key.Type):
		return nil
	case since >= beforeMillis:
		return scheduleExpiry(t, key)
	}
	_, err = emitTombstones(t, key, expired)
	return err
}

// isExpiry reports whether no operator has asked for the erasure.
func isExpiry(t *txn.Txn, tombstones []crdt.Register) bool {
	return !slices.ContainsFunc(tombstones, func(r crdt.Register) bool {
		v, _ := t.Open(&r.Op)
		return !v.Equal(expired)
	})
}

// settleExpired closes the copy of an expired record, unless it has yet to be treated as deleted. A deleted one
// is shared as a new record if a user restores it.
func settleExpired(t *txn.Txn, c *localCopy, s shadow.State) error {
	switch {
	case s.IsDetached():
		c.State, c.ClosedMillis, c.Released = uint32(model.CopyDeleted), t.Now, true
	case s.IsPaused():
		c.State, c.ClosedMillis = uint32(model.CopyKept), t.Now
		if p := t.PactOf(c.System); p != nil && len(p.Key) > 0 {
			return waits.EnqueueNow(t, c.System, itemOf(c)) // to index its natural key
		}
	}
	return nil
}
