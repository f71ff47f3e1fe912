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

// This file erases deleted records automatically, which is called expiry. A deleted record keeps its values for as long as the
// pact keeps history or an undo reaches back, so that it can be restored. The agent that sent the delete then erases the record. Unlike an operator's
// erasure, an expiry asks nobody to give up a local copy.
//
// If the pact does not sync deletions, a record counts as deleted once it is gone from every system.

// minExpiryDays is the least number of days before a record expires, even if the pact keeps less history. It leaves the other
// sites time to apply the delete.
const minExpiryDays = 7

const dayMillis = 24 * 60 * 60 * 1000

// expired is the value of the tombstone of an expiry. An operator's tombstone has a boolean.
var expired = value.Text("expired")

// NoteDeletion schedules the expiry of a record if r, a new version from the feed, is this agent's delete or this agent's
// report that the record is absent, which means that a system no longer returns it.
func NoteDeletion(t *txn.Txn, r *crdt.Register) error {
	isDelete := r.Op.Key.Field == crdt.FieldLifecycle && isOwnDelete(t, r)
	if isDelete || links.ReportsAbsence(t, r) && t.IsOwnAuthor(r.Op.Author) {
		return scheduleExpiry(t, r.Op.Key)
	}
	return nil
}

// scheduleExpiry has a record checked for expiry once the pact's days of history have passed, counted from now.
func scheduleExpiry(t *txn.Txn, key crdt.Key) error {
	return wait.OfPact(key.Pact, wait.Expired).At(uint64(t.Now), wait.Register(key.Sibling(""))).Put(t.Tx, nil)
}

// deletedSince returns when this agent deleted a record, or else since when the record has been absent from every system. It
// returns 0 if neither applies. A delete with an open conflict counts as made now, because an expiry would lose the losing
// edit.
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
	// The result must not be 0, which means that the record is not deleted.
	return max(life.Op.Stamp.Millis(), 1), err
}

func isOwnDelete(t *txn.Txn, life *crdt.Register) bool {
	return t.IsOwnAuthor(life.Op.Author) && plan.IsDeleted(life)
}

// Expire erases the deleted records of a pact that are due. All records that were deleted on one day become due together, so
// that they share a purge.
//
// hubMillis is the hub's clock, or 0 if it is unknown. A record must be due by both the agent's clock and the hub's clock, so
// that a clock that leaps ahead erases nothing early.
func Expire(t *txn.Txn, name crdt.Pact, f *localfeed.Feed, hubMillis int64) error {
	p := t.Config.Pacts[name]
	if p == nil || !f.Complete() {
		return nil
	}
	// before is the start of the day that lies the days of history back. An unknown hub clock makes it negative, so nothing is
	// due.
	days := max(int64(p.Limits.HistoryDays), t.Config.JournalRetentionOrDefault().Milliseconds()/dayMillis, minExpiryDays)
	before := (min(t.Now, hubMillis)/dayMillis - days) * dayMillis
	until := wait.OfPact(name, wait.Expired)
	// If the step's budget runs out, the work continues when the hub acknowledges the tombstones.
	for !t.BudgetExhausted() {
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

// expire erases a record if it was deleted before beforeMillis. If the record was deleted later, it schedules another check.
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

// isExpiry reports whether all tombstones are from an expiry, so that no operator has asked for the erasure.
func isExpiry(t *txn.Txn, tombstones []crdt.Register) bool {
	return !slices.ContainsFunc(tombstones, func(r crdt.Register) bool {
		v, _ := t.Open(&r.Op)
		return !v.Equal(expired)
	})
}

// settleExpired closes the local copy c of an expired record, whose link was in the state s. A copy that was deleted is
// released, so it is shared as a new record if a user restores it. A copy that had stopped syncing is kept. A copy that was
// still syncing stays open, because the delete has yet to be applied to it.
func settleExpired(t *txn.Txn, c *localCopy, s shadow.State) error {
	switch {
	case s.IsDetached():
		c.State, c.ClosedMillis, c.Released = uint32(model.CopyDeleted), t.Now, true
	// A paused link is restricted, out of scope, or was kept when another site deleted the record.
	case s.IsPaused():
		c.State, c.ClosedMillis = uint32(model.CopyKept), t.Now
		if p := t.PactOf(c.System); p != nil && len(p.Key) > 0 {
			// The read indexes the kept copy by its natural key. A later shared record with that key then finds the copy, as
			// when a discontinued product returns.
			return waits.EnqueueNow(t, c.System, itemOf(c))
		}
	}
	return nil
}
