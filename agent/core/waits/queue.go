package waits

import (
	"bytes"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file has each system's work queue. An item is a local record to read, a shared record to create, or a file to transfer.
// Each queued item has a [WorkState]. While it waits, it also has a row in one of two lanes, which are ordered by due time:
// the backlog for bulk loads, and the live lane for everything else. An item is issued while its call is in flight.
//
// The scheduler takes items with [NextItem], and every change of an item's place in the queue goes through put.
//
// An item is fresh if its record was created or changed recently. A fresh item goes to the front of the backlog. An item backs off
// while it waits for the retry of a failed call. "Stale" here is said of a read whose result may be outdated, and not of a restored
// store.

// MaxStartsPerStep limits the items that one step starts, so that a large feed batch does not cause
// a large transaction.
const MaxStartsPerStep = 64

// maxDelay limits how far ahead an item is scheduled; longer waits take several rounds. A later due
// time means that the clock has stepped back, so the item counts as due.
const maxDelay = 2 * time.Hour

// WorkState is the queue state of one item.
type WorkState struct {
	// DueMillis is when the item is due. If Issued is true, it is when the read started.
	DueMillis int64
	// Issued is true while a Read is in flight.
	Issued bool
	// Requeue is true if the item was enqueued again while it was issued. The record is then read once more.
	Requeue bool
	// Stale is true if the Read in flight may return older data than the agent has processed since the Read started. Its result
	// is then ignored.
	Stale bool
	// Attempts counts the failed attempts. An item with failed attempts is backing off.
	Attempts uint64
	// InBacklog is true if the item waits in the Backlog lane.
	InBacklog bool
	Cause     model.WorkCause
	// Missing is true if the item backs off because the system did not return the record.
	Missing bool
	// Revision is set if the only purpose of the next read is to see this revision of the record.
	Revision string
	// Reason says what the item waits for, or is "" if it only waits for its turn. It contains no field value.
	Reason string
	// fresh is true for a recently created or changed record, which goes to the front of the backlog. It is stored only through
	// its effect on DueMillis.
	fresh bool
}

// SystemState is the stored state of one system.
type SystemState = agentv1.SystemState

var systemStates = table.SystemStates.Buffered()

// LoadSystemState returns the state of a system, which is empty if no state is stored. The caller must not modify the result.
// The result is not a copy, so a later UpdateSystemState may change it.
func LoadSystemState(tx store.Tx, system string) (*SystemState, error) {
	return systemStates.At(system).Load(tx)
}

// UpdateSystemState applies change to the stored state of a system.
func UpdateSystemState(t *txn.Txn, system string, change func(*SystemState)) error {
	row := systemStates.At(system)
	st, err := row.Load(t.Tx)
	if err != nil {
		return err
	}
	change(st)
	requestScheduling(t, system)
	return row.Put(t.Tx, st)
}

// AddInFlight adds the cost of n calls to a system's count of calls in flight.
func AddInFlight(t *txn.Txn, system string, kind model.CallKind, n int) error {
	return UpdateSystemState(t, system, func(st *SystemState) { st.InFlight = max(0, st.InFlight+int64(n*t.Config.Cost(system, kind))) })
}

// LoadWork returns the state of an item, and whether it is queued.
func LoadWork(t *txn.Txn, system string, it model.Item) (WorkState, bool, error) {
	return workRow(system, it).Get(t.Tx)
}

// Lane is one of a system's two lists of waiting items. Each is ordered by due time.
type Lane bool

// Values of Lane.
const (
	Live    Lane = false
	Backlog Lane = true
)

// until names the event for which the items of the lane wait.
func (l Lane) until(system string) wait.Until {
	if l == Backlog {
		return wait.Until{Owner: system, Event: wait.BacklogDue}
	}
	return wait.Until{Owner: system, Event: wait.Due}
}

// dueRow returns the row that puts a waiting item in its lane.
func dueRow(system string, state *WorkState, it model.Item) table.Row[*agentv1.Wait] {
	return Lane(state.InBacklog).until(system).At(uint64(max(state.DueMillis, 0)), it.String())
}

// put stores state as the state of an item, or deletes the item if state is nil. old is the item's previous state, or nil if the
// item was not queued. put also chooses the item's lane, and updates the system's counts of items.
//
// A fresh item of the backlog is backdated, so that it goes to the front. If it is not due yet, it is parked in the live lane
// instead; see [Unpark].
func put(t *txn.Txn, system string, it model.Item, old, state *WorkState) error {
	requestScheduling(t, system)
	if old != nil && !old.Issued {
		if err := dueRow(system, old, it).Delete(t.Tx); err != nil {
			return err
		}
	}
	itemsBefore, missingBefore := old.counts()
	if items, missing := state.counts(); items != itemsBefore || missing != missingBefore {
		err := UpdateSystemState(t, system, func(st *SystemState) {
			st.Items += items - itemsBefore
			st.MissingItems += missing - missingBefore
		})
		if err != nil {
			return err
		}
	}
	if state == nil {
		return workRow(system, it).Delete(t.Tx)
	}
	if !state.Issued {
		var err error
		if state.InBacklog, err = belongsInBacklog(t, system, it); err != nil {
			return err
		}
		if state.InBacklog && state.fresh && state.DueMillis > t.Now {
			state.InBacklog, state.Cause = false, model.CauseParked
		} else if state.InBacklog && state.fresh {
			state.DueMillis = min(state.DueMillis, t.Now-freshHeadStart.Milliseconds())
		}
		if err := dueRow(system, state, it).Put(t.Tx, nil); err != nil {
			return err
		}
	}
	return workRow(system, it).Put(t.Tx, *state)
}

// counts returns what an item adds to SystemState.Items and to SystemState.MissingItems. state is nil if the item is not queued.
func (state *WorkState) counts() (items, missing int64) {
	switch {
	case state == nil:
		return 0, 0
	case state.Missing && !state.Issued && state.Attempts > 1: // a single failed read may be due to a brief outage
		return 1, 1
	}
	return 1, 0
}

// RemoveWork deletes a queued item, whose current state is old.
func RemoveWork(t *txn.Txn, system string, it model.Item, old WorkState) error {
	return put(t, system, it, &old, nil)
}

// Postpone moves a queued item, whose current state is old, to after the minimum retry delay.
func Postpone(t *txn.Txn, system string, it model.Item, old WorkState) error {
	state := old
	state.DueMillis = t.Now + model.MinRetryDelay.Milliseconds()
	return put(t, system, it, &old, &state)
}

// EndPostponement makes an item due now if [Postpone] or [EnqueueSoon] may have put it off.
func EndPostponement(t *txn.Txn, system string, it model.Item) error {
	old, queued, err := LoadWork(t, system, it)
	if err != nil {
		return err
	}
	if !queued || old.Issued || old.Attempts > 0 || old.Reason != "" || old.DueMillis <= t.Now || old.DueMillis > t.Now+model.MinRetryDelay.Milliseconds() {
		return nil
	}
	state := old
	state.DueMillis = t.Now
	return put(t, system, it, &old, &state)
}

// StartRead marks an item as issued and counts its call as in flight, until FinishRead. old is the
// item's current state.
func StartRead(t *txn.Txn, system string, it model.Item, old *WorkState) error {
	state := *old
	// This read serves all requests so far, so their traces are cleared. DueMillis now has the start of the read.
	state.Issued, state.Requeue, state.Stale, state.DueMillis, state.Revision, state.Reason = true, false, false, t.Now, "", ""
	if err := AddInFlight(t, system, model.CallRead, 1); err != nil {
		return err
	}
	return put(t, system, it, old, &state)
}

// FinishRead removes an item whose Read has returned, or makes it due now if it is stale or was
// enqueued again. It returns the item's previous state.
func FinishRead(t *txn.Txn, system string, it model.Item) (WorkState, error) {
	state, ok, err := LoadWork(t, system, it)
	if err != nil || !ok || !state.Issued {
		return state, err
	}
	if err := AddInFlight(t, system, model.CallRead, -1); err != nil {
		return state, err
	}
	var next *WorkState
	switch {
	case state.Stale:
		next = &WorkState{DueMillis: t.Now}
	case state.Requeue:
		next = &WorkState{DueMillis: t.Now, Revision: state.Revision, Cause: state.Cause.Next()}
	}
	return state, put(t, system, it, &state, next)
}

// InvalidateRead marks a record's Read in flight as stale, because newer data was ingested.
func InvalidateRead(t *txn.Txn, system string, key connectors.Key) error {
	state, ok, err := LoadWork(t, system, model.KeyItem(key))
	if err != nil || !ok || !state.Issued {
		return err
	}
	old := state
	state.Stale = true
	return put(t, system, model.KeyItem(key), &old, &state)
}

// latestDueTime returns the latest time for which an item is scheduled; see maxDelay.
func latestDueTime(t *txn.Txn) int64 { return t.Now + maxDelay.Milliseconds() }

// IsNotYetDue reports whether an item with this due time must still wait.
func IsNotYetDue(t *txn.Txn, dueMillis int64) bool {
	return dueMillis > t.Now && dueMillis <= latestDueTime(t)
}

// NextItem returns a due item of a lane, or else the item that is due next. ok is false if the lane is empty.
//
// After the clock was set back, some items may be scheduled beyond latestDueTime. They sort last, but count as due. NextItem
// prefers them to an item that is not due yet, because that item may depend on them.
func NextItem(t *txn.Txn, lane Lane, system string) (it model.Item, due int64, ok bool, err error) {
	if it, due, ok, err = firstItem(t, lane.until(system), 0); err != nil || !ok || !IsNotYetDue(t, due) {
		return it, due, ok, err
	}
	if late, lateDue, found, err := firstItem(t, lane.until(system), latestDueTime(t)+1); err != nil || found {
		return late, lateDue, found, err
	}
	return it, due, true, nil
}

// firstItem returns the first item of a lane whose due time is at least fromMillis. ok is false if there is no such item.
func firstItem(t *txn.Txn, until wait.Until, fromMillis int64) (it model.Item, due int64, ok bool, err error) {
	first, err := until.From(t.Tx, uint64(fromMillis), 1)
	if err != nil || len(first) == 0 {
		return it, 0, false, err
	}
	it, err = model.ParseItem(first[0].Subject)
	return it, int64(first[0].Order), true, err
}

// Priority returns the priority of an item's call. A fresh item in the backlog, recognized by its
// backdated due time, is a user's new record and has live priority.
func (state *WorkState) Priority(nowMillis int64) connectors.Priority {
	switch {
	case state.Cause == model.CauseSweep:
		return connectors.PrioritySweep
	// A job's reads, and the items of the backlog that are not backdated, are bulk work.
	case state.Cause == model.CauseJob, state.InBacklog && state.DueMillis > nowMillis-freshHeadStart.Milliseconds():
		return connectors.PriorityBackfill
	}
	return connectors.PriorityLive
}

// RequeueIssued makes all items that were in flight due again, and recounts the queue.
func RequeueIssued(t *txn.Txn, system string) error {
	all := 0
	var issued []model.Item
	err := work.Range(system).Scan(t.Tx, func(key table.Key, state WorkState) error {
		it, err := model.ParseItem(key.Text(1))
		if all++; state.Issued {
			issued = append(issued, it)
		}
		return err
	})
	if err != nil {
		return err
	}
	for _, it := range issued {
		old, _, err := LoadWork(t, system, it)
		if err != nil {
			return err
		}
		if err := put(t, system, it, &old, &WorkState{DueMillis: t.Now, Cause: old.Cause.Next()}); err != nil {
			return err
		}
	}
	return UpdateSystemState(t, system, func(st *SystemState) { st.InFlight, st.Items = 0, int64(all) })
}

// ReadPending reports whether a read of a local record is queued or in progress.
func ReadPending(tx store.Tx, system string, key connectors.Key) (bool, error) {
	return workRow(system, model.KeyItem(key)).Exists(tx)
}

// ReadPendingBy is like [ReadPending], but ignores a read that has not failed yet and is scheduled after atMillis.
func ReadPendingBy(tx store.Tx, system string, key connectors.Key, atMillis int64) (bool, error) {
	state, pending, err := workRow(system, model.KeyItem(key)).Get(tx)
	return pending && (state.Attempts > 0 || state.DueMillis <= atMillis), err
}

// FileWaits reports whether the next read of a record is only for a file that waits for its comment.
func FileWaits(tx store.Tx, system string, key connectors.Key, nowMillis int64) (bool, error) {
	state, pending, err := workRow(system, model.KeyItem(key)).Get(tx)
	return pending && !state.Issued && state.Attempts == 0 && state.DueMillis > nowMillis && state.Reason == model.ReasonFileWaits, err
}

// HashesFiles reports whether any file of a record is queued to be read and hashed, or is being read, and has had no failed
// attempt.
func HashesFiles(tx store.Tx, system string, rec *connectors.Record) (bool, error) {
	for _, file := range rec.Attachments() {
		state, queued, err := workRow(table.TransferQueue(system), model.ReadFileItem(rec.Key, file.Key)).Get(tx)
		if err != nil {
			return false, err
		}
		if queued && state.Attempts == 0 {
			return true, nil
		}
	}
	return false, nil
}

// Unqueued returns the keys for which no read is pending.
func Unqueued(tx store.Tx, system string, keys []connectors.Key) ([]connectors.Key, error) {
	if st, err := LoadSystemState(tx, system); err != nil || st.Items == 0 {
		return keys, err
	}
	return store.Select(keys, func(key connectors.Key) (bool, error) {
		pending, err := ReadPending(tx, system, key)
		return !pending, err
	})
}

// SharedRecords returns the IDs of the shared records that the first limit items of a system are about. It leaves out unlinked
// local records, and the records that only a sweep checks. more is true if the queue has further items.
func SharedRecords(tx store.Tx, system string, limit int) (ids []crdt.RecordID, more bool, err error) {
	var keys []connectors.Key
	err = work.Range(system).Scan(tx, func(key table.Key, state WorkState) error {
		if more = limit == 0; more {
			return store.ErrStop
		}
		limit--
		switch it, err := model.ParseItem(key.Text(1)); {
		case err != nil:
			return err
		case it.Kind == model.ItemRecord:
			ids = append(ids, it.ID())
		case it.Kind == model.ItemKey && state.Cause != model.CauseSweep:
			keys = append(keys, it.Key())
		}
		return nil
	})
	if err != nil {
		return nil, false, err
	}
	linked, err := shadow.LinkedRecords(tx, system, keys)
	return append(linked, ids...), more, err
}

// HasUnreadUnlinked reports whether the read of an unlinked local record is queued. It also reports true while the system's
// older records are still being listed, because that listing may queue such a read.
func HasUnreadUnlinked(t *txn.Txn, system string) (found bool, err error) {
	if st, err := LoadSystemState(t.Tx, system); err != nil || st.Past != nil {
		return err == nil, err
	}
	return hasKeyItem(t, system, func(key connectors.Key) (bool, error) {
		if _, linked, err := t.RecordByKey(system, key); err != nil || linked {
			return false, err
		}
		// A table has no lag, so a key that its read has missed has no row. If a row gets that key, the listing ends the backoff.
		state, _, err := LoadWork(t, system, model.KeyItem(key))
		return !state.Missing || !t.Config.Systems[system].Capabilities.Table, err
	})
}

// HasUnreadLinked reports whether a linked record awaits a read for a local change. A record that is only retried, or
// is queued for a change of another site, does not count.
func HasUnreadLinked(t *txn.Txn, system string) (found bool, err error) {
	return hasKeyItem(t, system, func(key connectors.Key) (bool, error) {
		if _, linked, err := t.RecordByKey(system, key); err != nil || !linked {
			return false, err
		}
		state, _, err := LoadWork(t, system, model.KeyItem(key))
		// A listed record always counts. Any other record counts unless its read has failed or only the feed has queued it.
		return state.Cause == model.CauseListing || state.Attempts == 0 && state.Cause != model.CauseFeed, err
	})
}

// hasKeyItem reports whether match is true for any queued local record of a system.
//
// The store sorts items by length, so the items of shared records lie between the short and the long local keys. hasKeyItem
// skips over the shared records. There may be very many, and each of them may call this function while it waits for a first
// listing.
func hasKeyItem(t *txn.Txn, system string, match func(connectors.Key) (bool, error)) (bool, error) {
	atRecords := false
	visit := func(key table.Key) (bool, error) {
		it, err := model.ParseItem(key.Text(1))
		if err != nil {
			return false, err
		}
		if it.Kind == model.ItemKey {
			return match(it.Key())
		}
		atRecords = it.Kind == model.ItemRecord
		return atRecords, nil // ends the scan of the short keys
	}
	if found, err := work.Range(system).Any(t.Tx, visit); err != nil || !atRecords {
		return found, err
	}
	last := model.RecordItem(crdt.RecordID(bytes.Repeat([]byte{0xff}, len(crdt.RecordID{}))))
	return work.Range(system).After(workRow(system, last).Key()).Any(t.Tx, visit)
}

func workRow(system string, it model.Item) table.Row[WorkState] { return work.At(system, it.String()) }

var work = table.Convert(table.Work, encodeWork, decodeWork)

func encodeWork(state WorkState) *agentv1.WorkState {
	return &agentv1.WorkState{
		DueMillis: state.DueMillis, Issued: state.Issued, Requeue: state.Requeue, Stale: state.Stale, Attempts: state.Attempts,
		InBacklog: state.InBacklog, Cause: uint64(state.Cause), Missing: state.Missing, Revision: state.Revision, Reason: state.Reason,
	}
}

func decodeWork(_ *table.Decoder, m *agentv1.WorkState) WorkState {
	return WorkState{
		DueMillis: m.DueMillis, Issued: m.Issued, Requeue: m.Requeue, Stale: m.Stale, Attempts: m.Attempts,
		InBacklog: m.InBacklog, Cause: model.WorkCause(m.Cause), Missing: m.Missing, Revision: m.Revision, Reason: m.Reason,
	}
}

// IsWaiting reports whether an item is in progress, due, or backing off after a failure of the system. It reports false for an
// item that is only scheduled for later, for a missing record, and for a record that only a sweep checks.
func IsWaiting(tx store.Tx, system string, it model.Item, nowMillis int64) (bool, error) {
	state, ok, err := workRow(system, it).Get(tx)
	isActive := state.Issued || state.Attempts > 0 || state.DueMillis <= nowMillis
	return ok && !state.Missing && state.Cause != model.CauseSweep && isActive, err
}

// FirstLiveItems returns at most n items from the front of a system's live lane.
func FirstLiveItems(tx store.Tx, system string, n int) ([]model.Item, error) {
	return itemsOf(Live.until(system).First(tx, n))
}

// requestScheduling makes the step end by starting the due work of the system that owns a queue. queue is the name of a system,
// or the name of its queue of transfers.
func requestScheduling(t *txn.Txn, queue string) {
	t.RequestScheduling(strings.TrimSuffix(queue, table.TransferSuffix))
}

// itemsOf returns the items for the rows of a lane. If err is not nil, it returns err.
func itemsOf(all []wait.Wait, err error) ([]model.Item, error) {
	items := make([]model.Item, len(all))
	for i := 0; err == nil && i < len(all); i++ {
		items[i], err = model.ParseItem(all[i].Subject)
	}
	return items, err
}
