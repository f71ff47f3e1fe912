package erasure

import (
	"time"

	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file continues an erasure after the hub has accepted its tombstone. [Advance] publishes the agent's report, requests the
// purge of the store, and keeps checking the copies: the local records that were linked to the erased record. A copy is open
// until it is deleted or an operator keeps it. A task is the hold that asks an operator to deal with a copy.
//
// The report is a register that tells the other sites how far this agent has come. The purge deletes what the store still has
// of the record; see [Purge].

// An erasure that waits is checked again after a quarter of the time since its last progress, within these limits. The hub
// limits apply while it waits for ops or creates, and the task limits while only copies are open. An open copy is read again,
// because many systems do not list deletions.
const (
	minHubWait, maxHubWait   = 250 * time.Millisecond, 30 * time.Second
	minTaskWait, maxTaskWait = 30 * time.Second, 6 * time.Hour
)

// WakeIfDue requests a call of Advance, if a pact has an erasure that is not finished.
func WakeIfDue(t *txn.Txn, name crdt.Pact) error {
	due, err := wait.OfPact(name, wait.ErasureDue).IsAwaited(t.Tx)
	if due {
		t.WakeAt(t.Now)
	}
	return err
}

// Advance continues the due erasures of a pact whose feed is f.
func Advance(t *txn.Txn, name crdt.Pact, f *localfeed.Feed) error {
	if t.Config.Pacts[name] == nil || !f.Ready() || f.Reseed.Active {
		return nil
	}
	for started := false; ; started = true {
		next, err := wait.OfPact(name, wait.ErasureDue).First(t.Tx, 1)
		if err != nil || len(next) == 0 {
			return err
		}
		if due := int64(next[0].Order); due > t.Now || started && t.BudgetExhausted() {
			t.WakeAt(max(due, t.Now))
			return nil
		}
		e, err := load(t.Tx, next[0].Register(name))
		if err != nil {
			return err
		}
		t.SpendRow()
		if err := e.advance(t); err != nil {
			return err
		}
	}
}

// advance does the work that is possible now, and stores when the erasure is due again, if ever.
func (e *erasure) advance(t *txn.Txn) error {
	idle := time.Duration(t.Now-e.ChangedMillis) * time.Millisecond
	var waits bool
	if !isEntry(e.key) {
		var err error
		if waits, err = e.advanceRecord(t, idle >= minTaskWait); err != nil {
			return err
		}
	}
	// The purge must wait for the record's ops, because an op cannot leave the outbox unsent. The report follows all earlier
	// ops of the record and its entries.
	pending, err := t.PendingEntriesOf(e.key)
	if err != nil {
		return err
	}
	if waits || !e.Purged && len(pending) > 0 {
		return e.save(t.Tx, t.Now+min(max(idle/4, minHubWait), maxHubWait).Milliseconds())
	}
	if !e.Purged {
		if err := e.purgeRow().Put(t.Tx, nil); err != nil {
			return err
		}
	}
	if e.report().Copies.IsOpen() {
		return e.save(t.Tx, t.Now+min(max(idle/4, minTaskWait), maxTaskWait).Milliseconds())
	}
	return e.save(t.Tx, 0)
}

// advanceRecord emits the ops that the erasure of a record needs. waits is true if the erasure must wait for a create, for the
// erasure of entries, or for the recovery of a table. The create is a create of the record whose result is unknown, and which
// may add another copy. If reread is set, it also queues a read of each open copy.
func (e *erasure) advanceRecord(t *txn.Txn, reread bool) (waits bool, err error) {
	creating, err := e.unlinkAll(t)
	if err != nil {
		return false, err
	}
	entriesLeft, err := eraseEntries(t, e.key)
	if err != nil {
		return false, err
	}
	for _, c := range e.Copies {
		if reread && stateOf(c).IsOpen() && t.PactOf(c.System) != nil {
			if err := e.reread(t, c); err != nil {
				return false, err
			}
		}
	}
	systems, err := systemsOf(t, e.key)
	if err != nil {
		return false, err
	}
	for _, system := range systems {
		// A table that is recovering its links after a lost or stale store may still have a row that turns out to be a copy.
		if recovering, err := links.IsRecovering(t, system); err != nil || recovering && t.PactOf(system) != nil {
			return true, err
		}
		if err := e.publishCopies(t, system); err != nil {
			return false, err
		}
	}
	report := e.key.Sibling(crdt.ErasureReportField(t.Config.Site, t.Config.Agent))
	return creating || entriesLeft, setRegister(t, report, e.report().value())
}

// reread enqueues a read of the open copy c. If the copy's local key is linked again, it closes the copy as deleted instead.
func (e *erasure) reread(t *txn.Txn, c *localCopy) error {
	_, linked, err := t.RecordByKey(c.System, connectors.Key(c.Key))
	if err != nil {
		return err
	}
	// The system has given the copy's key to a record that the agent has created since. So the copy is gone, and its key is
	// released, which means that the key may be shared again.
	if linked {
		c.Released = true
		return e.closeCopy(t, c, model.CopyDeleted)
	}
	return waits.EnqueueNow(t, c.System, itemOf(c))
}
