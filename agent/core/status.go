package core

import (
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/migration"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file has queries that the driver and the service run outside of a step, for example to show a system's status. None of
// them changes the store.

// SystemStatus counts the links and the pending work of one system.
type SystemStatus struct {
	Linked int // linked records
	// Detached counts the linked records that do not sync because they were deleted locally or
	// elsewhere, or are out of scope.
	Detached int
	Reads    int // queued reads and creates, and one more while older records remain to be listed
	// Missing is the part of Reads that only checks whether a record that has disappeared is back.
	Missing int
	Intents int // unconfirmed writes
	InDoubt int // intents with an ambiguous result
	Files   int // attachments queued for reading or fetching
	// CheckingRestore is set while the rows of a restored table are compared with their shadows.
	CheckingRestore bool
	// CheckingMigration is the result of migration.IsChecking.
	CheckingMigration bool
}

// SourceCursor returns the cursor at which a system's next listing starts.
func SourceCursor(tx store.Tx, system string) (connectors.Cursor, error) {
	st, err := waits.LoadSystemState(tx, system)
	return st.Cursor, err
}

// SyncedKeys filters keys down to the records that are linked, are syncing, and have no hold on the whole record.
func SyncedKeys(tx store.Tx, system string, keys []connectors.Key) ([]connectors.Key, error) {
	t := txn.New(tx, nil, 0)
	return store.Select(keys, func(key connectors.Key) (bool, error) {
		sh, err := t.ShadowByKey(system, key)
		if sh == nil {
			return false, err
		}
		_, held, err := waits.GetHold(tx, system, sh.ID, "")
		return sh.State() == shadow.Synced && !held, err
	})
}

// PastQuery returns the query for the next page of the listing of the past, which has the older records that a system's stream of
// changes left out. q is nil if all of those records were listed. ready is false while the page must wait for the schema or the
// feed, because the core could not tell yet which records need a read.
func PastQuery(tx store.Tx, config *model.Config, system string) (q *connectors.Query, ready bool, err error) {
	st, err := waits.LoadSystemState(tx, system)
	if err != nil {
		return nil, false, err
	}
	next, ok := waits.PastQuery(st)
	if !ok {
		return nil, false, nil
	}
	sys, configured := config.Systems[system]
	if !configured || sys.SchemaPending {
		return &next, false, nil
	}
	feed, err := localfeed.GetFeed(tx, sys.Binding.Pact())
	return &next, err == nil && feed.Ready(), err
}

// StatusOf returns the status of a system. It reads the open intents and four other rows.
func StatusOf(tx store.Tx, system string) (st SystemStatus, err error) {
	if st.Linked, st.Detached, err = shadow.Count(tx, system); err != nil {
		return st, err
	}
	files, err := waits.LoadSystemState(tx, table.TransferQueue(system))
	if err != nil {
		return st, err
	}
	records, err := waits.LoadSystemState(tx, system)
	if err != nil {
		return st, err
	}
	st.Files, st.Reads, st.Missing = int(files.Items), int(records.Items), int(records.MissingItems)
	if records.Past != nil {
		st.Reads++
	}
	st.CheckingRestore = records.Restore != nil
	st.CheckingMigration = migration.IsChecking(records.Schema)
	open, err := intents.List(tx, system)
	st.Intents = len(open)
	for _, in := range open {
		if in.State == plan.IntentInDoubt || in.State == plan.IntentLookingUp {
			st.InDoubt++
		}
	}
	return st, err
}

// UnfinishedWork lists the work of a system that has begun and not ended: reads and transfers in flight, and records that wait
// for another attempt. The result maps a name, such as "record 1042", to the item's [waits.WorkState.Reason]. Work that a hold
// explains is left out, unless the hold only records the effect of a setting, such as a size limit. UnfinishedWork looks at no
// more than limit items of each queue.
func UnfinishedWork(t *txn.Txn, system string, limit int) (map[string]string, error) {
	reasons := map[string]string{}
	files, err := waits.Unfinished(t.Tx, table.TransferQueue(system), limit)
	if err != nil {
		return nil, err
	}
	for it, state := range files { // order does not matter
		if state.Attempts == 0 {
			reasons[fmt.Sprintf("the transfer %.4x of a file", sha256.Sum256([]byte(it.Name)))] = ""
		}
	}
	records, err := waits.Unfinished(t.Tx, system, limit)
	if err != nil {
		return nil, err
	}
	for it, state := range records {
		name, id, err := recordOfItem(t, system, it)
		if err != nil {
			return nil, err
		}
		h, held, err := waits.GetHold(t.Tx, system, id, "")
		if err != nil {
			return nil, err
		}
		if !held || h.IsIntended() {
			reasons["record "+name] = state.Reason
		}
	}
	return reasons, nil
}

// recordOfItem returns the name of a queued record, and the ID that its holds have.
func recordOfItem(t *txn.Txn, system string, it model.Item) (name string, id crdt.RecordID, err error) {
	if it.Kind == model.ItemRecord {
		id = it.ID()
		return id.String(), id, nil
	}
	id, linked, err := t.RecordByKey(system, it.Key())
	if !linked {
		id = t.RecordID(system, it.Key())
	}
	return it.Name, id, err
}

// WaitingRecords returns the records among ids that have an open write or wait in the system's queue, and have no hold. If ids
// has no such record, it looks for such records at the front of the queue's live lane instead. That lane has all work except for
// bulk loads. Its cost does not depend on the number of records in the store.
func WaitingRecords(tx store.Tx, system string, ids []crdt.RecordID, nowMillis int64) ([]crdt.RecordID, error) {
	tx = table.BufferOf(tx) // each record needs the same rows
	isWaiting := func(id crdt.RecordID) (bool, error) {
		if pending, err := hasPendingWork(tx, system, id, nowMillis); err != nil || !pending {
			return false, err
		}
		held, err := waits.HoldsOfRecord(tx, system, id)
		return len(held) == 0, err
	}
	waiting, err := store.Select(ids, isWaiting)
	if err != nil || len(waiting) > 0 {
		return waiting, err
	}
	if st, err := waits.LoadSystemState(tx, system); err != nil || st.Items == 0 {
		return nil, err
	}
	const sample = 16
	items, err := waits.FirstLiveItems(tx, system, sample)
	if err != nil {
		return nil, err
	}
	var queued []crdt.RecordID
	for _, it := range items {
		if it.Kind == model.ItemRecord {
			queued = append(queued, it.ID())
		} else if id, linked, err := shadow.ByKey(tx, system, it.Key()); err != nil {
			return nil, err
		} else if linked {
			queued = append(queued, id)
		}
	}
	return store.Select(queued, isWaiting)
}

// hasPendingWork reports whether a shared record has an open write, or waits in the queue under its ID or its local key.
func hasPendingWork(tx store.Tx, system string, id crdt.RecordID, nowMillis int64) (bool, error) {
	if open, err := intents.WriteOpen(tx, system, id); err != nil || open {
		return open, err
	}
	if st, err := waits.LoadSystemState(tx, system); err != nil || st.Items == 0 {
		return false, err
	}
	if queued, err := waits.IsWaiting(tx, system, model.RecordItem(id), nowMillis); err != nil || queued {
		return queued, err
	}
	sh, linked, err := localfeed.Shadow(tx, system, id)
	if err != nil || !linked {
		return false, err
	}
	return waits.IsWaiting(tx, system, model.KeyItem(sh.Key), nowMillis)
}

// Query calls fn for a system outside of a step. What fn writes is discarded.
func Query[T any](tx store.Tx, cfg *model.Config, system string, fn func(*txn.Txn, string) (T, error)) (out T, err error) {
	t := txn.New(table.BufferOf(tx), cfg, 0)
	if _, err := t.LoadIdentity(); err != nil {
		return out, err
	}
	return fn(t, system)
}

// MayHaveLostLink reports whether an unlinked record may have had a link that was lost in a restore. That is possible if the
// store replaces a lost store, and no operator has excluded the record. It returns an error while the sync is still finding its
// pairs of records again, because the sync may yet find this record's link.
func MayHaveLostLink(tx store.Tx, config *model.Config, system string, key connectors.Key) (bool, error) {
	t := txn.New(tx, config, 0)
	// ConnectedMillis is 0 only in a store that replaces a lost store.
	if times, err := intents.LoadBackfillTimes(t, system); err != nil || times.ConnectedMillis != 0 {
		return false, err
	}
	for _, name := range t.SystemsOf(t.PactOf(system).Name) {
		st, err := waits.LoadSystemState(tx, name)
		if err != nil {
			return false, err
		}
		sweep, _, err := scan.Get(tx, name, model.SweepSlot)
		if err != nil {
			return false, err
		}
		// Links may still be found in three ways: by the first listing of a system whose records have no natural key, by a
		// pending search for the originals of copies that have lost their links, or by a sweep that has not ended.
		awaitsFirstScan := t.IsGuarded(name) && !st.InitialScanDone
		if awaitsFirstScan || st.SeeksOriginals || sweep.Open() {
			return false, errors.New("the restored sync is still finding its pairs")
		}
	}
	excluded, err := shadow.IsMarkedUnlinked(tx, system, key)
	return !excluded && err == nil, err
}

// InFirstListing reports whether a system has yet to list all of its existing records.
func InFirstListing(tx store.Tx, system string) (bool, error) {
	st, err := waits.LoadSystemState(tx, system)
	return err == nil && (st.ListedMillis == 0 || st.Past != nil), err
}
