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

// An erasure that waits is checked again after a quarter of the time since its last progress, within these
// limits. A copy with a task is read again, because many systems do not list deletions.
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

func (e *erasure) advance(t *txn.Txn) error {
	idle := time.Duration(t.Now-e.ChangedMillis) * time.Millisecond
	var waits bool
	if !isEntry(e.key) {
		var err error
		if waits, err = e.advanceRecord(t, idle >= minTaskWait); err != nil {
			return err
		}
	}
	// An op cannot leave the outbox unsent. The report follows all earlier ops of the record and its entries.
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

// advanceRecord emits the ops that the erasure of a record needs, and reports whether it must wait for a
// create or for the erasure of entries. If reread is set, it also has the open copies read.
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
		if recovering, err := links.IsRecovering(t, system); err != nil || recovering && t.PactOf(system) != nil { // a row may turn out to be a copy
			return true, err
		}
		if err := e.publishCopies(t, system); err != nil {
			return false, err
		}
	}
	report := e.key.Sibling(crdt.ErasureReportField(t.Config.Site, t.Config.Agent))
	return creating || entriesLeft, setRegister(t, report, e.report().value())
}

func (e *erasure) reread(t *txn.Txn, c *localCopy) error {
	_, linked, err := t.RecordByKey(c.System, connectors.Key(c.Key))
	if err != nil {
		return err
	}
	if linked { // the system gave its key to a record that the agent created
		c.Released = true
		return e.closeCopy(t, c, model.CopyDeleted)
	}
	return waits.EnqueueNow(t, c.System, itemOf(c))
}
