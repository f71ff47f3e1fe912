package core

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/migration"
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

// This file starts queued work at the end of each step. Each system has a queue of items. An item is a local record to read or
// update, or a shared record to create. The queue has two lanes: the live lane for current changes, and the backlog for bulk work
// such as a first listing. A system's capacity limits its calls in flight.
//
// A transfer reads or fetches the content of an attachment.

// schedule starts the due work of the systems that ev concerns, and of the systems whose queues the step has changed. It skips
// paused systems.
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

// requestScheduling marks the systems whose queues ev may affect. A frequent event marks only its own system, or the systems of
// its pact. Most other events mark all systems.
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

// isReady reports whether a system has what syncing a record requires: its pact, its schema, the pact's encryption keys, and a
// local feed that has caught up.
func isReady(t *txn.Txn, system string) (bool, error) {
	position, err := localfeed.GetFeed(t.Tx, t.BindingOf(system).Pact())
	if err != nil || !position.Ready() || t.PactOf(system) == nil || t.Config.Systems[system].SchemaPending {
		return false, err
	}
	waits, err := feed.AwaitsKeys(t, t.PactOf(system).Name)
	return !waits, err
}

// scheduleWork starts a system's due items, up to its capacity. If capacity is left, it advances the system's job, such as a
// backfill, and starts the reads that the job has queued.
//
// Before that, it advances the processes that can queue items or keep the system waiting, such as the recovery of a table.
func scheduleWork(t *txn.Txn, system string) error {
	if ready, err := isReady(t, system); err != nil || !ready {
		return err
	}
	if err := migration.NoteColumns(t, system); err != nil {
		return err
	}
	if ready, err := links.AdvanceRecovery(t, system); err != nil || !ready {
		return err
	}
	if err := waits.AdvanceRestoreCheck(t, system, scan.RefreshPause); err != nil {
		return err
	}
	// Records that both sides had before the sync may wait for the decision whether they are copied or linked.
	if err := links.AdvanceExisting(t, system, func() (bool, error) { return scan.IsBackfilling(t, system) }); err != nil {
		return err
	}
	if err := links.ReadOlderLinks(t, system); err != nil {
		return err
	}
	// Some systems have waited to learn which links of an earlier sync apply. A sweep now finds the records that had those links.
	seeking, err := links.EndSeeking(t, system)
	if err != nil {
		return err
	}
	for _, name := range seeking {
		if err := scan.StartSweep(t, name); err != nil {
			return err
		}
	}
	// A table may still have to get its links restored, or to wait for its turn in the first load.
	if ready, err := links.MayRead(t, system); err != nil || !ready {
		return err
	}
	// Queue the rows that have waited for a listing of this system.
	if err := links.AdvanceForeignKeys(t, system); err != nil {
		return err
	}
	if err := waits.AdvanceRefusals(t, system); err != nil {
		return err
	}
	if err := migration.Advance(t, system); err != nil {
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

// startDueItems starts a system's due items. idle is true if no due item is left, and the system has capacity for more.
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
		// Keep the transaction small, and continue in the next step.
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

// pickNextItem returns the item to start now, or else the item that is due first. It also returns the item's due time, and false
// if there is no item to pick. If both lanes have a due item, the live item goes first. After waits.MaxBacklogSkips live items in
// a row, the backlog gets a turn.
func pickNextItem(t *txn.Txn, system string, st *waits.SystemState) (model.Item, int64, bool, error) {
	live, liveDue, hasLive, err := waits.NextItem(t, waits.Live, system)
	if err != nil {
		return model.Item{}, 0, false, err
	}
	backlog, backlogDue, hasBacklog, err := waits.NextItem(t, waits.Backlog, system)
	// A system without correlation keys gets one create at a time. The backlog waits while that create is in flight.
	if err == nil && hasBacklog && backlog.Kind == model.ItemRecord {
		hasBacklog, err = intents.CanStartCreate(t, system)
	}
	liveReady := hasLive && !waits.IsNotYetDue(t, liveDue)
	liveDueFirst := hasLive && liveDue < backlogDue
	liveIsSooner := waits.IsNotYetDue(t, backlogDue) && (liveReady || liveDueFirst)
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

// startWorkItem starts the read or the update of a local record, or the create of a shared record.
func startWorkItem(t *txn.Txn, system string, it model.Item) error {
	state, _, err := waits.LoadWork(t, system, it)
	if err != nil {
		return err
	}
	if state.Cause == model.CauseParked {
		// The item belongs to the backlog, and was only in the live lane to wait until it is due.
		return waits.Unpark(t, system, it, state)
	}
	if it.Kind == model.ItemRecord {
		if err := waits.RemoveWork(t, system, it, state); err != nil {
			return err
		}
		return startRemoteRecord(t, system, it.ID(), state.Attempts, state.Priority(t.Now))
	}
	key := it.Key()
	// Only the feed has asked for this record, so it may be written without a read.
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
	// A linked record is expected to exist, unless the last read has missed it already.
	t.AddEffect(effect.Read{
		System: system, Key: key, Priority: state.Priority(t.Now), Listed: state.Cause == model.CauseListing, Expected: linked && !state.Missing,
	})
	return waits.StartRead(t, system, it, &state)
}

// startUpdate writes new values from the feed to a linked record that is not queued. If the record must be read first,
// startUpdate queues that read instead.
func startUpdate(t *txn.Txn, system string, id crdt.RecordID, key connectors.Key) error {
	if started, err := pipeline.WriteFromShadow(t, system, id, key); err != nil || started {
		return err
	}
	return waits.EnqueueKey(t, system, key)
}

// startRemoteRecord runs the Create stage for a shared record that has no local record yet and is not queued. attempts counts
// earlier failures. Any write that the stage starts gets the given priority.
func startRemoteRecord(t *txn.Txn, system string, id crdt.RecordID, attempts uint64, priority connectors.Priority) error {
	if err := clampRestartTime(t, t.PactOf(system).Name); err != nil {
		return err
	}
	before := len(t.Effects())
	if err := pipeline.RunCreate(t, system, id, attempts, stages.Create); err != nil {
		return err
	}
	// If the create is not on its way, the records that refer to this record must stop waiting for it.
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
	// If a sweep or a verification has reported the record as missing, judge it again.
	return scan.ReviseUncreated(t, system, id)
}
