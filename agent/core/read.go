package core

import (
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/transfers"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file handles the events by which the agent learns about local records. A poll (handleListed) or a webhook (handleHinted)
// names a changed record, and usually just queues a read. handleObserved and handleReadFailed pass the result of that read to
// package pipeline.
//
// A tombstone here is the stored note that a listing has reported a local key as deleted.

// tableSweepDelay puts off the sweep that follows an expired cursor in a table. By then, event.Vanished has reported the deleted
// rows. An earlier sweep would hold those rows as missing.
const tableSweepDelay = 2 * time.Minute

// handleListed syncs or queues the records of one page of changes, and stores the cursor of the next page. A page with e.Until
// belongs to the listing of the past, which has the older records that the stream of changes left out, and a cursor of its own.
func handleListed(t *txn.Txn, e event.Listed) error {
	if _, ok := t.Config.Systems[e.System]; !ok {
		return nil
	}
	if err := intents.CorrectBackfillTimes(t, e.System); err != nil {
		return err
	}
	if err := pipeline.UpdateCommandStart(t, e.System); err != nil {
		return err
	}
	if err := links.NoteTableLoaded(t, e.System); err != nil {
		return err
	}
	st, err := waits.LoadSystemState(t.Tx, e.System)
	if err != nil {
		return err
	}
	// A fresh record, which a user has just created or changed, goes to the front of the backlog. ListedMillis is 0 until the
	// first listing has ended. The records of that listing are the bulk load, so they are not fresh.
	fresh := st.ListedMillis != 0
	past := !e.Until.IsZero()
	if e.Rescan && t.Config.Systems[e.System].Capabilities.Table {
		if err := links.DoubtLinks(t, e.System, t.Now-e.Elapsed.Milliseconds()); err != nil {
			return err
		}
	}
	if err := links.NoteKeyChanges(t, e.System, e.Items); err != nil {
		return err
	}
	synced, err := syncListed(t, &e)
	if err != nil {
		return err
	}
	for _, item := range e.Items[synced:] {
		if err := enqueueListed(t, &e, item, fresh); err != nil {
			return err
		}
	}
	if past {
		return waits.UpdateSystemState(t, e.System, func(st *waits.SystemState) { waits.AdvancePast(st, e.Until, e.Next, e.More) })
	}
	// If the system's clock was set back, its listings may skip changes until the clock has passed the cursor again. A sweep at
	// that time finds them. A system with time ranges needs no sweep, because the poller restarts its stream of changes.
	if back := waits.LastListing(st).SetBack(e.ClockAhead); back > 0 && !t.Config.Systems[e.System].Capabilities.TimeRanges {
		if err := scan.StartSweepBy(t, e.System, t.Now+back.Milliseconds()); err != nil {
			return err
		}
	}
	if err := waits.UpdateSystemState(t, e.System, func(st *waits.SystemState) {
		st.ClockAheadMillis = e.ClockAhead.Milliseconds()
		if !e.Since.IsZero() {
			waits.StartPast(st, e.Since)
		}
		advanceDated(st, &e, t.Now)
		// The listing is complete only up to the time at which its last page was requested.
		if st.Cursor = e.Next; !e.More {
			st.ListedMillis = t.Now - e.Elapsed.Milliseconds()
		}
	}); err != nil {
		return err
	}
	if !e.More {
		// Some systems do not list a record whose comment or file has changed, so a few records are read again in turn.
		if err := transfers.Recheck(t, e.System); err != nil {
			return err
		}
	}
	// After an outage, all calls that back off are repeated. While only writes fail, one call is repeated as a test.
	if e.Recovered {
		err = retryEverything(t, e.System)
	} else if e.Probe {
		err = waits.EndBackoffs(t, e.System, 1)
	}
	if err != nil {
		return err
	}
	switch {
	// The cursor had expired, so deletions may have been missed. A sweep finds them.
	case e.Rescan && t.Config.Systems[e.System].Capabilities.Table:
		return scan.StartSweepBy(t, e.System, t.Now+tableSweepDelay.Milliseconds())
	case e.Rescan:
		return scan.StartSweep(t, e.System)
	}
	return nil
}

// syncListed syncs the leading records of a page without queuing or reading them, which is possible if the listing carries whole
// records. It stops at the first record that the scheduler would not start now, and returns the number of items that it has
// handled.
func syncListed(t *txn.Txn, e *event.Listed) (int, error) {
	// The listed records may be older than a read or a write that the core has handled meanwhile.
	if !e.Current {
		return 0, nil
	}
	if ok, err := canSkipQueue(t, e.System); err != nil || !ok {
		return 0, err
	}
	if err := preloadListed(t, e); err != nil {
		return 0, err
	}
	read := plan.ReadInfo{ClockAhead: e.ClockAhead, ReadStartMillis: t.Now - e.Elapsed.Milliseconds()}
	for i, item := range e.Items {
		if ok, err := canSyncListed(t, e.System, item); err != nil || !ok {
			return i, err
		}
		if known, err := isSyncedRevision(t, e.System, item); err != nil {
			return i, err
		} else if known {
			continue
		}
		// The record exists, so an earlier deletion of its key is obsolete.
		if err := waits.DropTombstone(t, e.System, item.Key); err != nil {
			return i, err
		}
		t.RenewBudget()
		if err := pipeline.IngestRecord(t, e.System, item.Record, read); err != nil {
			return i, err
		}
	}
	return len(e.Items), nil
}

// isSyncedRevision reports whether a listed item needs no read, because the agent has synced its revision already. While a
// restored table is being checked, every row needs a read. The restore has set the row's revision back, and later writes may have
// brought it to the very number that the agent knows.
func isSyncedRevision(t *txn.Txn, system string, item connectors.Item) (bool, error) {
	if known, err := t.IsKnownRevision(system, item); err != nil || !known {
		return false, err
	}
	checking, err := waits.IsCheckingRestore(t, system)
	return !checking, err
}

// preloadListed loads the store's rows for the records of a page into the cache. Loading them all at once takes a third less time
// than loading each record's rows between the rules.
func preloadListed(t *txn.Txn, e *event.Listed) error {
	err := shadow.PreloadLinks(t.Tx, e.System, lists.Map(e.Items, func(item connectors.Item) string { return string(item.Key) }))
	for i := 0; i < len(e.Items) && err == nil; i++ {
		_, err = t.IsKnownRevision(e.System, e.Items[i])
	}
	return err
}

// canSyncListed reports whether an item carries its record, no other work on that record is pending, and
// the system has capacity for the write that may follow.
func canSyncListed(t *txn.Txn, system string, item connectors.Item) (bool, error) {
	if item.Record == nil || item.Record.Deleted || item.Deleted != nil {
		return false, nil
	}
	// A finding is a problem that the last sweep or verification has noted for the record. Only a read from the queue revises it.
	if open, err := scan.HasOpenFinding(t, system, verified.Subject{Key: item.Key}); err != nil || open {
		return false, err
	}
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil || int(st.InFlight) >= t.Config.Capacity(system) {
		return false, err
	}
	if st.Items > 0 {
		if queued, err := waits.ReadPending(t.Tx, system, item.Key); err != nil || queued {
			return false, err
		}
	}
	if st.InFlight == 0 {
		return true, nil
	}
	busy, err := intents.WriteInFlight(t, system, item.Key)
	return !busy, err
}

// enqueueListed queues a read of a listed record, or stores the tombstone of a deleted record. It queues nothing if the revision
// is synced already, or if the listing shows that the record is not shared and has no new command, such as /escalate in a note.
//
// If fresh is true, the record goes to the front of the backlog, unless it comes from the listing of the past.
func enqueueListed(t *txn.Txn, e *event.Listed, item connectors.Item, fresh bool) error {
	system, past := e.System, !e.Until.IsZero()
	if err := waits.WakeMissing(t, system, item.Key); err != nil {
		return err
	}
	if item.Deleted != nil {
		return waits.SaveTombstone(t, system, item)
	}
	known, err := isSyncedRevision(t, system, item)
	if err != nil {
		return err
	}
	if known {
		return nil
	}
	mayHaveCommand, err := pipeline.IsRecentCommand(t, system, model.UpdateTime(item), e.ClockAhead)
	if err != nil {
		return err
	}
	if skip, err := pipeline.NeedsNoRead(t, system, item, t.Config.Systems[system].BackfillBefore); err != nil {
		return err
	} else if skip && !mayHaveCommand {
		// The record may still count in the decision whether existing records are copied or linked.
		return links.NoteUnread(t, system, item)
	}
	if err := noteEditTimes(t, e, item); err != nil {
		return err
	}
	cause := model.CauseOther
	if item.Record != nil {
		cause = model.CauseListing
	}
	if item.Provisional {
		// The record may change again without a new revision, so the revision must not let the scheduler skip the read.
		item.Revision = ""
	}
	if past {
		return waits.EnqueuePast(t, system, item.Key, item.Revision, model.UpdateTime(item), cause)
	}
	return waits.EnqueueRevision(t, system, item.Key, item.Revision, fresh, cause)
}

// handleHinted enqueues reads for the keys of a webhook. One webhook reaches all systems that share
// a connectors.Capabilities.Partition, and most of them may not have the key in scope. So an
// unlinked key that is queued only because of a hint is dropped at the first read that does not
// find it. If it is queued for another reason too, the read is retried as usual.
func handleHinted(t *txn.Txn, e event.Hinted) error {
	if _, ok := t.Config.Systems[e.System]; !ok {
		return nil
	}
	for _, key := range e.Keys {
		if err := waits.EnqueueNamed(t, e.System, key, e.Revisions[key], model.CauseHint); err != nil {
			return err
		}
	}
	return nil
}

// handleObserved takes the record that a Read returned through the stages, unless a write may have changed it since.
func handleObserved(t *txn.Txn, e event.Observed) error {
	if t.PactOf(e.System) == nil {
		return nil
	}
	it := model.KeyItem(e.Record.Key)
	state, err := waits.FinishRead(t, e.System, it)
	// A stale read may be older than data that was synced while it was in flight. FinishRead has queued another read.
	if err != nil || state.Stale {
		return err
	}
	if busy, err := intents.WriteInFlight(t, e.System, e.Record.Key); err != nil {
		return err
	} else if busy {
		return waits.EnqueueSoon(t, e.System, it)
	}
	// The record exists, so its tombstone is obsolete. But if the record was queued again during the read, the tombstone may be
	// newer than the read.
	if !e.Record.Deleted && !state.Requeue {
		if err := waits.DropTombstone(t, e.System, e.Record.Key); err != nil {
			return err
		}
	}
	if err := transfers.CloseHoldsOfDeletedFiles(t, e.System, &e.Record); err != nil {
		return err
	}
	read := plan.ReadInfo{ClockAhead: e.ClockAhead, Attempts: state.Attempts, ReadStartMillis: state.DueMillis}
	return scan.Ingest(t, &e, read, state.Cause)
}

// mergeAsDelete turns the failed read of a record that was merged into another record into the read of a deleted record. It does
// so only if the system has a replica, which is another system of this agent that mirrors its records exactly. A duplicate
// contact that a CRM has merged away thus loses its row in the replica. Other events are returned unchanged.
func mergeAsDelete(t *txn.Txn, ev event.Event) event.Event {
	e, ok := ev.(event.ReadFailed)
	if !ok || e.Fault.Class != connectors.ClassNotFound || e.Fault.MergedInto == "" {
		return ev
	}
	if t.PactOf(e.System) == nil || !t.Config.Systems[e.System].HasReplica {
		return ev
	}
	return event.Observed{NowMillis: e.NowMillis, System: e.System, Record: connectors.Record{Key: e.Key, Deleted: true}, ClockAhead: e.ClockAhead}
}

// handleReadFailed retries or holds a record whose read failed. A record that is not found counts
// as deleted only if it has a tombstone.
func handleReadFailed(t *txn.Txn, e event.ReadFailed) error {
	if t.PactOf(e.System) == nil {
		return nil
	}
	if e.Fault.Class == connectors.ClassNotFound {
		rec, err := waits.DeletedRecord(t, e.System, e.Key)
		if err != nil {
			return err
		}
		if rec != nil {
			return handleObserved(t, event.Observed{NowMillis: e.NowMillis, System: e.System, Record: *rec, ClockAhead: e.ClockAhead})
		}
	}
	it := model.KeyItem(e.Key)
	before, err := waits.FinishRead(t, e.System, it)
	// As in handleObserved, an outdated read is ignored. FinishRead has queued another read.
	if err != nil || before.Stale {
		return err
	}
	id, _, err := t.RecordByKey(e.System, e.Key)
	if err != nil {
		return err
	}
	return pipeline.ReadFailed(t, &e, id, before)
}
