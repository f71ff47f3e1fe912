package core

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/stages"
	"github.com/entente-sync/entente/agent/core/transfers"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// schedule starts the due work of the systems that ev concerns, and of those whose queues the step
// has changed, unless they are paused.
func schedule(t *txn.Txn, ev event.Event) error {
	requestScheduling(t, ev)
	again, err := t.RunScheduling(func(system string) error {
		if _, configured := t.Config.Systems[system]; !configured || t.Config.Draining {
			return nil
		}
		if paused, err := scan.RefreshPause(t, system); err != nil || paused {
			return err
		}
		if err := scheduleWork(t, system); err != nil {
			return err
		}
		return transfers.ScheduleTransfers(t, system)
	})
	if again {
		t.WakeAt(t.Now)
	}
	return err
}

// requestScheduling requests it for the systems of a frequent event, and for all systems otherwise.
func requestScheduling(t *txn.Txn, ev event.Event) {
	var systems []string
	switch e := ev.(type) {
	case event.Results:
		for _, result := range e.Events {
			requestScheduling(t, result)
		}
	case event.Listed:
		systems = []string{e.System}
	case event.PositionLoaded:
		systems = []string{e.System}
	case event.Hinted:
		systems = []string{e.System}
	case event.Vanished:
		systems = []string{e.System}
	case event.Sampled, event.Restored, event.RestoreChecked, event.Planned:
	case event.ScanListed:
		systems = []string{e.System}
	case event.Inspected:
		systems = []string{e.System}
	case event.Observed:
		systems = []string{e.System}
	case event.ReadFailed:
		systems = []string{e.System}
	case event.Written:
		systems = []string{e.System}
	case event.ResumeCommand:
		systems = []string{e.System}
	case event.StartScanCommand:
		systems = []string{e.System}
	case event.FeedBatch:
		systems = t.SystemsOf(e.Pact)
	case event.Acked:
		systems = t.SystemsOf(e.Pact)
	case event.Woken:
		if systems = []string{e.System}; e.System == "" {
			systems = t.Config.SystemNames()
		}
	default:
		systems = t.Config.SystemNames()
	}
	for _, system := range systems {
		t.RequestScheduling(system)
	}
}

// isReady reports whether a system has what syncing a record requires: its pact, schema and keys, and
// the feed.
func isReady(t *txn.Txn, system string) (bool, error) {
	position, err := localfeed.GetFeed(t.Tx, t.BindingOf(system).Pact())
	if err != nil || !position.Ready() || t.PactOf(system) == nil || t.Config.Systems[system].SchemaPending {
		return false, err
	}
	waits, err := feed.AwaitsKeys(t, t.PactOf(system).Name)
	return !waits, err
}

// scheduleWork starts a system's due items, and then the reads of its job, up to its capacity.
func scheduleWork(t *txn.Txn, system string) error {
	if ready, err := isReady(t, system); err != nil || !ready {
		return err
	}
	if ready, err := links.AdvanceRecovery(t, system); err != nil || !ready {
		return err
	}
	if err := waits.AdvanceRestoreCheck(t, system, scan.RefreshPause); err != nil {
		return err
	}
	if err := links.AdvanceExisting(t, system, func() (bool, error) { return scan.IsBackfilling(t, system) }); err != nil {
		return err
	}
	seeking, err := links.EndSeeking(t, system)
	if err != nil {
		return err
	}
	for _, name := range seeking {
		if err := scan.StartSweep(t, name); err != nil {
			return err
		}
	}
	if ready, err := links.MayRead(t, system); err != nil || !ready {
		return err
	}
	if err := links.AdvanceForeignKeys(t, system); err != nil {
		return err
	}
	if err := waits.AdvanceRefusals(t, system); err != nil {
		return err
	}
	if idle, err := startDueItems(t, system); err != nil || !idle {
		return err
	}
	if err := scan.AdvanceJob(t, system); err != nil {
		return err
	}
	_, err = startDueItems(t, system)
	return err
}

// startDueItems starts a system's due items. It reports whether none is left, and the system has capacity for more.
func startDueItems(t *txn.Txn, system string) (idle bool, err error) {
	t.RenewBudget()
	for started := 0; ; started++ {
		st, err := waits.LoadSystemState(t.Tx, system)
		if err != nil || int(st.InFlight) >= t.Config.Capacity(system) {
			return false, err // the next result triggers scheduling again
		}
		if st.Items == 0 {
			return true, nil
		}
		if started == waits.MaxStartsPerStep || t.BudgetExhausted() {
			t.WakeAt(t.Now)
			return false, nil
		}
		it, due, ok, err := pickNextItem(t, system, st)
		if err != nil {
			return false, err
		}
		notDue := waits.IsNotYetDue(t, due)
		if ok && notDue {
			t.WakeAt(due)
		}
		if !ok || notDue {
			return true, nil
		}
		if err := startWorkItem(t, system, it); err != nil {
			return false, err
		}
	}
}

// pickNextItem returns the item to start now, or else the one that is due first, with its due time.
// If both lanes have a due item, the live one goes first, but only waits.MaxBacklogSkips times in a
// row.
func pickNextItem(t *txn.Txn, system string, st *waits.SystemState) (model.Item, int64, bool, error) {
	live, liveDue, hasLive, err := waits.NextItem(t, waits.Live, system)
	if err != nil {
		return model.Item{}, 0, false, err
	}
	backlog, backlogDue, hasBacklog, err := waits.NextItem(t, waits.Backlog, system)
	if err == nil && hasBacklog && backlog.Kind == model.ItemRecord {
		hasBacklog, err = intents.CanStartCreate(t, system)
	}
	liveReady := hasLive && !waits.IsNotYetDue(t, liveDue)
	liveIsSooner := waits.IsNotYetDue(t, backlogDue) && (liveReady || hasLive && liveDue < backlogDue)
	switch {
	case err != nil || !hasBacklog || liveIsSooner:
		return live, liveDue, hasLive, err
	case !liveReady:
		return backlog, backlogDue, true, nil
	case st.Overtaken < waits.MaxBacklogSkips:
		return live, liveDue, true, waits.UpdateSystemState(t, system, func(st *waits.SystemState) { st.Overtaken++ })
	}
	return backlog, backlogDue, true, waits.UpdateSystemState(t, system, func(st *waits.SystemState) { st.Overtaken = 0 })
}

// startWorkItem starts the read or the update of a local record, or the create of a shared one.
func startWorkItem(t *txn.Txn, system string, it model.Item) error {
	state, _, err := waits.LoadWork(t, system, it)
	if err != nil {
		return err
	}
	if state.Cause == model.CauseParked {
		return waits.Unpark(t, system, it, state)
	}
	if it.Kind == model.ItemRecord {
		if err := waits.RemoveWork(t, system, it, state); err != nil {
			return err
		}
		return startRemoteRecord(t, system, it.ID(), state.Attempts, state.Priority(t.Now))
	}
	key := it.Key()
	if state.Cause == model.CauseFeed {
		if err := waits.RemoveWork(t, system, it, state); err != nil {
			return err
		}
		id, _, err := t.RecordByKey(system, key)
		if err != nil {
			return err
		}
		return startUpdate(t, system, id, key)
	}
	busy, err := intents.WriteInFlight(t, system, key)
	if err != nil {
		return err
	}
	if busy { // a read concurrent with a write may return the state before or after it
		return waits.Postpone(t, system, it, state)
	}
	known, err := isSyncedRevision(t, system, connectors.Item{Key: key, Revision: state.Revision})
	if err != nil {
		return err
	}
	if known {
		return waits.RemoveWork(t, system, it, state)
	}
	_, linked, err := t.RecordByKey(system, key)
	if err != nil {
		return err
	}
	t.AddEffect(effect.Read{
		System: system, Key: key, Priority: state.Priority(t.Now), Listed: state.Cause == model.CauseListing, Expected: linked && !state.Missing,
	})
	return waits.StartRead(t, system, it, &state)
}

// startUpdate writes new values from the feed to a linked record that is not queued. If that takes a
// read, it queues one.
func startUpdate(t *txn.Txn, system string, id crdt.RecordID, key connectors.Key) error {
	if started, err := pipeline.WriteFromShadow(t, system, id, key); err != nil || started {
		return err
	}
	return waits.EnqueueKey(t, system, key)
}

// startRemoteRecord syncs a shared record that has no local key yet and is not queued. attempts counts
// earlier failures.
func startRemoteRecord(t *txn.Txn, system string, id crdt.RecordID, attempts uint64, priority connectors.Priority) error {
	if err := clampRestartTime(t, t.PactOf(system).Name); err != nil {
		return err
	}
	before := len(t.Effects())
	if err := pipeline.RunCreate(t, system, id, attempts, stages.Create); err != nil {
		return err
	}
	if err := refs.WakeIfStalled(t, system, model.RecordItem(id)); err != nil {
		return err
	}
	added := t.Effects()[before:]
	for i, e := range added {
		if w, ok := e.(effect.Write); ok && w.Priority != priority {
			w.Priority = priority
			added[i] = w
		}
	}
	return scan.ReviseUncreated(t, system, id)
}
