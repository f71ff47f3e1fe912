package queue

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

var work = table.Convert(table.Work, encodeWork, decodeWork)

// MaxStartsPerStep limits the items that one step starts, so that a large feed batch does not cause
// a large transaction.
const MaxStartsPerStep = 64

// maxDelay limits how far ahead an item is scheduled; longer waits take several rounds. A later due
// time means that the clock has stepped back, so the item counts as due.
const maxDelay = 2 * time.Hour

// Item identifies a queued task: a local record to read, a shared record without a local key,
// or an attachment to transfer.
type Item struct {
	Kind byte
	Name string
}

const (
	itemKey    = 'K'
	ItemRecord = 'R'

	ItemReadFile  = 'T'
	itemFetchFile = 'C'
)

func KeyItem(key connectors.Key) Item  { return Item{itemKey, string(key)} }
func RecordItem(id crdt.RecordID) Item { return Item{ItemRecord, string(id[:])} }
func (i Item) String() string          { return string(i.Kind) + i.Name }
func parseWorkItem(s string) (Item, error) {
	lengths := map[byte]int{ItemRecord: 17, itemFetchFile: 33}
	known := s != "" && strings.IndexByte("KRTC", s[0]) >= 0
	if !known || lengths[s[0]] != 0 && len(s) != lengths[s[0]] {
		return Item{}, fmt.Errorf("%w: invalid work item", table.ErrCorrupt)
	}
	return Item{s[0], s[1:]}, nil
}

// State is the queue state of one item.
type State struct {
	DueMillis int64 // if Issued, when the read started
	Issued    bool  // a Read is in flight
	Requeue   bool  // enqueued again since it was issued
	// Stale means that the Read in flight may return older data than was ingested since, so its
	// result is ignored.
	Stale     bool
	Attempts  uint64
	InBacklog bool // queued in the Backlog lane
	Cause     readCause
	// Missing means that the item backs off because the system did not return the record.
	Missing bool
	// Revision is set if the next read is needed only to see this revision.
	Revision string
	// fresh moves a recently created or changed record to the front of the backlog. It is stored
	// only through its effect on DueMillis.
	fresh bool
}

// readCause is the only reason that an item is queued for, if it has just one.
type readCause uint64

const (
	CauseOther   readCause = iota // any other reason, or several
	CauseListing                  // a listing carried the record
	CauseSweep
	CauseHint // a webhook named the key, which may be outside the system's scope
)

// SystemState is the stored state of one system.
type SystemState = agentv1.SystemState

func LoadSystemState(tx store.Tx, system string) (*SystemState, error) {
	return table.SystemStates.At(system).Load(tx)
}

func UpdateSystemState(t *txn.Txn, system string, change func(*SystemState)) error {
	row := table.SystemStates.At(system)
	st, err := row.Load(t.Tx)
	if err != nil {
		return err
	}
	change(st)
	return row.Put(t.Tx, st)
}

// AddInFlight adds n to a system's count of calls in flight.
func AddInFlight(t *txn.Txn, system string, n int) error {
	return UpdateSystemState(t, system, func(st *SystemState) { st.InFlight = max(0, st.InFlight+int64(n)) })
}

func encodeWork(k State) *agentv1.WorkState {
	return &agentv1.WorkState{
		DueMillis: k.DueMillis, Issued: k.Issued, Requeue: k.Requeue, Stale: k.Stale, Attempts: k.Attempts,
		InBacklog: k.InBacklog, Cause: uint64(k.Cause), Missing: k.Missing, Revision: k.Revision,
	}
}

func decodeWork(_ *table.Decoder, m *agentv1.WorkState) State {
	return State{
		DueMillis: m.DueMillis, Issued: m.Issued, Requeue: m.Requeue, Stale: m.Stale, Attempts: m.Attempts,
		InBacklog: m.InBacklog, Cause: readCause(m.Cause), Missing: m.Missing, Revision: m.Revision,
	}
}

func Load(t *txn.Txn, system string, it Item) (State, bool, error) {
	return work.At(system, it.String()).Get(t.Tx)
}

// Lane is one of a system's two lists of waiting items. Each is ordered by due time.
type Lane bool

// Values of Lane.
const (
	Live    Lane = false
	Backlog Lane = true
)

func (l Lane) table() *table.Table[*agentv1.Marker] {
	if l == Backlog {
		return table.BacklogQueue
	}
	return table.LiveQueue
}

func dueRow(system string, k *State, it Item) table.Row[*agentv1.Marker] {
	return Lane(k.InBacklog).table().At(system, table.Number(uint64(max(k.DueMillis, 0))), it.String())
}

// Put stores k as the state of an item, or deletes the item if k is nil. old is its previous
// state, or nil.
func Put(t *txn.Txn, system string, it Item, old *State, k *State) error {
	var errs []error
	if old != nil && !old.Issued {
		errs = append(errs, dueRow(system, old, it).Delete(t.Tx))
	}
	if old == nil {
		errs = append(errs, UpdateSystemState(t, system, func(st *SystemState) { st.Items++ }))
	}
	if k == nil {
		errs = append(errs, UpdateSystemState(t, system, func(st *SystemState) { st.Items-- }))
		return errors.Join(append(errs, work.At(system, it.String()).Delete(t.Tx))...)
	}
	if !k.Issued {
		var err error
		k.InBacklog, err = belongsInBacklog(t, system, it)
		if k.InBacklog && k.fresh {
			k.DueMillis = min(k.DueMillis, t.Now-freshHeadStart.Milliseconds())
		}
		errs = append(errs, err, dueRow(system, k, it).Put(t.Tx, nil))
	}
	return errors.Join(append(errs, work.At(system, it.String()).Put(t.Tx, *k))...)
}

// EnqueueNow queues an item as due now, unless it is backing off.
func EnqueueNow(t *txn.Txn, system string, it Item) error { return EnqueueAt(t, system, it, t.Now) }

// EnqueueSoon queues an item for after the minimum retry delay. It does not count as an attempt.
func EnqueueSoon(t *txn.Txn, system string, it Item) error {
	return EnqueueAt(t, system, it, t.Now+t.Config.MinRetryDelay().Milliseconds())
}

// EnqueueAt queues an item for dueMillis, unless it is backing off or due earlier.
func EnqueueAt(t *txn.Txn, system string, it Item, dueMillis int64) error {
	return EnqueueItem(t, system, it, dueMillis, false, CauseOther)
}

// EnqueueItem is EnqueueAt with the fresh flag and the cause of [State].
func EnqueueItem(t *txn.Txn, system string, it Item, dueMillis int64, fresh bool, cause readCause) error {
	dueMillis = min(dueMillis, latestDueTime(t))
	k, ok, err := Load(t, system, it)
	if err != nil {
		return err
	}
	if mixed := k.Cause != CauseOther && k.Cause != cause; ok && (mixed || k.Revision != "") {
		if k.Revision = ""; mixed {
			k.Cause = CauseOther
		}
		if err := work.At(system, it.String()).Put(t.Tx, k); err != nil {
			return err
		}
	}
	switch {
	case !ok:
		return Put(t, system, it, nil, &State{DueMillis: dueMillis, fresh: fresh, Cause: cause})
	case k.Issued:
		old := k
		k.Requeue = true
		return Put(t, system, it, &old, &k)
	case k.Attempts > 0 || k.DueMillis <= dueMillis:
		if !k.InBacklog || it.Kind != itemKey && !fresh {
			return nil
		}
		dueMillis = k.DueMillis // it may have been linked since, and then leaves the backlog
	}
	old := k
	k.DueMillis, k.fresh = dueMillis, fresh && k.Attempts == 0
	return Put(t, system, it, &old, &k)
}

// RetryLater queues a failed item with exponential backoff, but at least wait from now. attempts is
// the number of its earlier failures.
func RetryLater(t *txn.Txn, system string, it Item, attempts uint64, wait time.Duration) error {
	k, ok, err := Load(t, system, it)
	if err != nil {
		return err
	}
	var old *State
	if ok {
		old = &k
	}
	backoff := min(t.Config.MinRetryDelay()<<min(attempts, 20), t.Config.MaxRetryDelay())
	due := min(t.Now+max(max(backoff, wait).Milliseconds(), 1), latestDueTime(t))
	return Put(t, system, it, old, &State{DueMillis: due, Attempts: attempts + 1})
}

// FinishRead removes an item whose Read has returned, or makes it due now if it is stale or was
// enqueued again. It returns the item's previous state.
func FinishRead(t *txn.Txn, system string, it Item) (State, error) {
	k, ok, err := Load(t, system, it)
	if err != nil || !ok || !k.Issued {
		return k, err
	}
	if err := AddInFlight(t, system, -t.Config.Cost(system, model.CallRead)); err != nil {
		return k, err
	}
	old := k
	switch {
	case k.Stale:
		return k, Put(t, system, it, &old, &State{DueMillis: t.Now})
	case k.Requeue:
		return k, Put(t, system, it, &old, &State{DueMillis: t.Now, Revision: k.Revision, Cause: k.Cause.next()})
	}
	return k, Put(t, system, it, &old, nil)
}

// InvalidateRead marks a record's Read in flight as stale, because newer data was ingested.
func InvalidateRead(t *txn.Txn, system string, key connectors.Key) error {
	k, ok, err := Load(t, system, KeyItem(key))
	if err != nil || !ok || !k.Issued {
		return err
	}
	old := k
	k.Stale = true
	return Put(t, system, KeyItem(key), &old, &k)
}

// latestDueTime returns the latest time for which an item is scheduled; see maxDelay.
func latestDueTime(t *txn.Txn) int64 { return t.Now + maxDelay.Milliseconds() }

// IsNotYetDue reports whether an item with this due time must still wait.
func IsNotYetDue(t *txn.Txn, dueMillis int64) bool {
	return dueMillis > t.Now && dueMillis <= latestDueTime(t)
}

// NextItem returns a due item of a lane, or else the one that is due next. Items beyond
// latestDueTime sort last but are due, and earlier items may depend on them.
func NextItem(t *txn.Txn, lane Lane, system string) (it Item, due int64, ok bool, err error) {
	rows := lane.table().Range(system)
	if it, due, ok, err = firstItem(t, rows); err != nil || !ok || !IsNotYetDue(t, due) {
		return it, due, ok, err
	}
	beyond := lane.table().At(system, table.Number(uint64(latestDueTime(t)+1))).Key
	if late, lateDue, found, err := firstItem(t, rows.From(beyond)); err != nil || found {
		return late, lateDue, found, err
	}
	return it, due, true, nil
}

func firstItem(t *txn.Txn, rows table.Range[*agentv1.Marker]) (it Item, due int64, ok bool, err error) {
	err = rows.Keys(t.Tx, func(key table.Key) (err error) {
		if it, err = parseWorkItem(key.Text(2)); err != nil {
			return err
		}
		due, ok = int64(key.Number(1)), true
		return store.ErrStop
	})
	return it, due, ok, err
}

// Priority returns the priority of the call that starts k. A fresh item in the
// backlog, which is recognized by its head start, is a user's new record.
func (k *State) Priority(nowMillis int64) connectors.Priority {
	switch {
	case k.Cause == CauseSweep:
		return connectors.PrioritySweep
	case k.InBacklog && k.DueMillis > nowMillis-freshHeadStart.Milliseconds():
		return connectors.PriorityBackfill
	}
	return connectors.PriorityLive
}

// RequeueIssued makes all items that were in flight due again, and recounts the queue.
func RequeueIssued(t *txn.Txn, system string) error {
	all := 0
	issued, err := listWorkItems(t, system, func(_ Item, k State) bool { all++; return k.Issued })
	if err != nil {
		return err
	}
	for _, it := range issued {
		if err := Put(t, system, it, &State{Issued: true}, &State{DueMillis: t.Now}); err != nil {
			return err
		}
	}
	return UpdateSystemState(t, system, func(st *SystemState) { st.InFlight, st.Items = 0, int64(all) })
}

// listWorkItems returns a system's items for which wanted returns true.
func listWorkItems(t *txn.Txn, system string, wanted func(Item, State) bool) ([]Item, error) {
	var out []Item
	err := work.Range(system).Scan(t.Tx, func(key table.Key, k State) error {
		it, err := parseWorkItem(key.Text(1))
		if err == nil && wanted(it, k) {
			out = append(out, it)
		}
		return err
	})
	return out, err
}
