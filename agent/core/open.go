package core

import (
	"encoding/binary"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/operator"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file handles event.Opened, the first event after the agent has started or has reloaded its configuration. In both cases
// the results of earlier calls to the systems will not arrive anymore, so those calls are recovered.
//
// Users know the seed as the recovery key. early.go explains early writes.

// handleOpened handles the start of the agent, or a reload of its configuration. It adopts the configuration, and recovers the
// work that was in flight.
func handleOpened(t *txn.Txn, e event.Opened) error {
	firstStart := t.Self.Incarnation == 0
	if firstStart || !e.Reload {
		if err := startProcess(t, e); err != nil {
			return err
		}
	}
	// This stores the intents of early writes that a crash has lost. recoverCalls below then marks those intents as in doubt.
	if err := recoverEarlyWrites(t); err != nil {
		return err
	}
	for _, name := range lists.SortedKeys(t.Config.Pacts) {
		f, err := localfeed.GetFeed(t.Tx, name)
		if err != nil {
			return err
		}
		// startProcess resets only the feeds that the store has. A new pact must wait for its handshake too.
		if f.Epoch == 0 { // the feed was never read
			f.Head = localfeed.HeadUnknown
			if !firstStart && !e.Reload {
				f.RestartMillis = t.Now
			}
		}
		// The feed is read again if the fields of a natural key have changed, or if a storage limit that made the agent drop ops
		// was raised.
		if err := links.ReindexIfKeyChanged(t, t.Config.Pacts[name], &f); err != nil {
			return err
		}
		if err := feed.RereadIfLimitRaised(t, name, &f); err != nil {
			return err
		}
		if err := localfeed.PutFeed(t.Tx, name, f); err != nil {
			return err
		}
		// The outbox notes which of its ops all systems of this agent already have. That may no longer be true.
		o, err := t.Outbox(name)
		if err != nil {
			return err
		}
		if err := o.ForgetApplied(); err != nil { // a reload may have added a system
			return err
		}
	}
	announced := map[crdt.Pact]bool{}
	for _, system := range t.Config.SystemNames() {
		// The last argument is true if this new store replaces a lost store.
		if err := intents.InitBackfillTimes(t, system, firstStart && t.Self.IsRecovered()); err != nil {
			return err
		}
		if err := scan.Resume(t, system, firstStart); err != nil {
			return err
		}
		if err := recoverCalls(t, system); err != nil {
			return err
		}
		if err := retryEverything(t, system); err != nil {
			return err
		}
		// A reload may have changed the systems, which the lease lists. Despite its name, AnnouncePauses publishes the pact's
		// whole lease again if any part of it has changed, so one call for each pact is enough. After a start, the agent
		// publishes the lease when it acquires it.
		if name := t.BindingOf(system).Pact(); e.Reload && !announced[name] {
			announced[name] = true
			if err := feed.AnnouncePauses(t, system); err != nil {
				return err
			}
		}
	}
	return operator.ApplyInitialPauses(t, e.Pauses)
}

// startProcess starts a new incarnation. At the first start with a store, it also sets the agent's seed and generation.
//
// No pact syncs until its first handshake, because the store may be stale. So startProcess forgets the head of every pact in the
// store, including the pacts that only a later reload configures.
func startProcess(t *txn.Txn, e event.Opened) error {
	restartMillis := t.Now
	if t.Self.Incarnation == 0 {
		restartMillis = 0 // the first start
		// A new store is generation 1. Its seed is random, unless the driver supplies a recovery key.
		t.Self.Seed, t.Self.Generation = e.Entropy, 1
		if e.Recovery != [32]byte{} {
			t.Self.Seed = e.Recovery
			if !e.RecoveryUnused {
				// The recovery key has been used before, so this store replaces a lost store.
				t.Self.Generation = 2
			}
		}
	}
	// Superseded is the incarnation of another copy of the agent that has taken over, or 0. If it is set here, an operator has
	// asked this copy to take over again, so the new incarnation must exceed the other copy's.
	supersededBy := t.Self.Superseded
	// The new incarnation has not published a lease yet, and no other copy has superseded it.
	t.Self.Leased, t.Self.Superseded = 0, 0
	// The random nonce gives two copies of one store different incarnations.
	nonce := binary.BigEndian.Uint16(e.Entropy[:])
	if err := t.StartIncarnation(supersededBy, nonce); err != nil {
		return err
	}
	pacts, err := localfeed.Pacts(t.Tx)
	if err != nil {
		return err
	}
	for _, name := range pacts {
		f, err := localfeed.GetFeed(t.Tx, name)
		if err != nil {
			return err
		}
		f.Head, f.RestartMillis = localfeed.HeadUnknown, restartMillis
		if err := localfeed.PutFeed(t.Tx, name, f); err != nil {
			return err
		}
	}
	return nil
}

// recoverCalls requeues the reads and transfers that a system had in flight before the start or the reload, and marks its writes
// in flight as in doubt. It also queues the record of each open intent, so that a read or a lookup finds out what has become of
// the write.
func recoverCalls(t *txn.Txn, system string) error {
	for _, name := range []string{system, table.TransferQueue(system)} {
		if err := waits.RequeueIssued(t, name); err != nil {
			return err
		}
	}
	open, err := intents.List(t.Tx, system)
	if err != nil {
		return err
	}
	for _, in := range open {
		if err := loseResult(t, system, in); err != nil {
			return err
		}
		if err := waits.EnqueueNow(t, system, plan.WorkItem(in)); err != nil {
			return err
		}
	}
	return nil
}

// clampRestartTime handles a clock that was set back to before the agent's last start, by moving the stored time of that start to
// the present. For up to 15 seconds after that time, the creates of records that were shared earlier wait, because the system's
// search may not yet show a copy that the previous run has created. With a start time in the future, those creates would wait
// until the clock has caught up.
func clampRestartTime(t *txn.Txn, name crdt.Pact) error {
	f, err := localfeed.GetFeed(t.Tx, name)
	if err != nil || f.RestartMillis <= t.Now {
		return err
	}
	f.RestartMillis = t.Now
	return localfeed.PutFeed(t.Tx, name, f)
}
