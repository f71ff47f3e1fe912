package queue

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

const (
	tableSystem  = 's' // system -> SystemState
	tableWork    = 'w' // system, item -> State
	TableDue     = 'q' // system, due time, item -> nothing
	TableBacklog = 'Q' // like TableDue, for items in the backlog
)

// workVersion 2 added the backlog.
const workVersion = 2

// systemVersion 2 added InitialScanDone, 3 LinksUnreadable, and 4 the fields after that.
const systemVersion = 4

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
		return Item{}, fmt.Errorf("work item: %w", pack.ErrCorrupt)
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
	InBacklog bool // queued in TableBacklog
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
type SystemState struct {
	Cursor   connectors.Cursor
	InFlight int
	// HourMillis and Creates are unused; older versions wrote them.
	HourMillis int64
	Creates    int
	// ListedMillis is when the last page of the latest complete listing was requested.
	ListedMillis int64
	// InitialScanDone means that every record of the first listing has been read, so all unlinked
	// records are indexed by natural key.
	InitialScanDone bool
	// LinksUnreadable means that the pact has links that this store cannot decrypt.
	LinksUnreadable bool
	// ProcessedMillis is the latest ListedMillis whose unlinked records have all been read, and
	// CheckedMillis is when that was last checked. See lifecycle.pollListingProcessed.
	ProcessedMillis, CheckedMillis int64
	// Items counts the queued items. Overtaken counts the items started since the backlog's last
	// turn.
	Items, Overtaken int
}

func encodeSystem(st SystemState) []byte {
	w := pack.NewWriter(systemVersion)
	w.String(string(st.Cursor))
	w.Uint(uint64(st.InFlight))
	w.Int(st.HourMillis)
	w.Uint(uint64(st.Creates))
	w.Int(st.ListedMillis)
	w.Bool(st.InitialScanDone)
	w.Bool(st.LinksUnreadable)
	w.Int(st.ProcessedMillis)
	w.Int(st.CheckedMillis)
	w.Int(int64(st.Items))
	w.Int(int64(st.Overtaken))
	return w.Bytes()
}

func decodeSystem(b []byte) (SystemState, error) {
	r := pack.NewReader(b, systemVersion)
	st := SystemState{Cursor: connectors.Cursor(r.String())}
	st.InFlight = int(r.Uint() & 0xffff)
	st.HourMillis = r.Int()
	st.Creates = int(r.Uint() & 0xffffffff)
	st.ListedMillis = r.Int()
	if len(b) > 0 && b[0] > 1 {
		st.InitialScanDone = r.Bool()
	}
	if len(b) > 0 && b[0] > 2 {
		st.LinksUnreadable = r.Bool()
	}
	if len(b) > 0 && b[0] > 3 {
		st.ProcessedMillis, st.CheckedMillis = r.Int(), r.Int()
		st.Items, st.Overtaken = int(r.Int()), int(r.Int())
	}
	return st, r.Close("system state")
}

func LoadSystemState(tx store.Tx, system string) (SystemState, error) {
	b, ok, err := tx.Get(pack.Key(tableSystem, system))
	if err != nil || !ok {
		return SystemState{}, err
	}
	return decodeSystem(b)
}

func UpdateSystemState(t *txn.Txn, system string, change func(*SystemState)) error {
	st, err := LoadSystemState(t.Tx, system)
	if err != nil {
		return err
	}
	change(&st)
	return t.Tx.Set(pack.Key(tableSystem, system), encodeSystem(st))
}

// AddInFlight adds n to a system's count of calls in flight.
func AddInFlight(t *txn.Txn, system string, n int) error {
	return UpdateSystemState(t, system, func(st *SystemState) { st.InFlight = max(0, st.InFlight+n) })
}

func encodeWork(k State) []byte {
	w := pack.NewWriter(workVersion)
	w.Int(k.DueMillis)
	w.Bool(k.Issued)
	w.Bool(k.Requeue)
	w.Bool(k.Stale)
	w.Uint(k.Attempts)
	w.Bool(k.InBacklog)
	w.Uint(uint64(k.Cause))
	w.String(k.Revision)
	w.Bool(k.Missing)
	return w.Bytes()
}

func decodeWork(b []byte) (State, error) {
	r := pack.NewReader(b, workVersion)
	k := State{DueMillis: r.Int(), Issued: r.Bool(), Requeue: r.Bool(), Stale: r.Bool(), Attempts: r.Uint()}
	if len(b) > 0 && b[0] > 1 {
		k.InBacklog, k.Cause, k.Revision = r.Bool(), readCause(r.Uint()), r.String()
		k.Missing = r.Bool()
	}
	return k, r.Close("work")
}

func Load(t *txn.Txn, system string, it Item) (State, bool, error) {
	b, ok, err := t.Tx.Get(pack.Key(tableWork, system, it.String()))
	if err != nil || !ok {
		return State{}, false, err
	}
	k, err := decodeWork(b)
	return k, err == nil, err
}

func dueKey(system string, k *State, it Item) []byte {
	table := byte(TableDue)
	if k.InBacklog {
		table = TableBacklog
	}
	return pack.Key(table, system, pack.Ordered(uint64(max(k.DueMillis, 0))), it.String())
}

// Put stores k as the state of an item, or deletes the item if k is nil. old is its previous
// state, or nil.
func Put(t *txn.Txn, system string, it Item, old *State, k *State) error {
	var errs []error
	if old != nil && !old.Issued {
		errs = append(errs, t.Tx.Delete(dueKey(system, old, it)))
	}
	if old == nil {
		errs = append(errs, UpdateSystemState(t, system, func(st *SystemState) { st.Items++ }))
	}
	if k == nil {
		errs = append(errs, UpdateSystemState(t, system, func(st *SystemState) { st.Items-- }))
		return errors.Join(append(errs, t.Tx.Delete(pack.Key(tableWork, system, it.String())))...)
	}
	if !k.Issued {
		var err error
		k.InBacklog, err = belongsInBacklog(t, system, it)
		if k.InBacklog && k.fresh {
			k.DueMillis = min(k.DueMillis, t.Now-freshHeadStart.Milliseconds())
		}
		errs = append(errs, err, t.Tx.Set(dueKey(system, k, it), []byte{workVersion}))
	}
	return errors.Join(append(errs, t.Tx.Set(pack.Key(tableWork, system, it.String()), encodeWork(*k)))...)
}

// EnqueueNow queues an item as due now, unless it is backing off.
func EnqueueNow(t *txn.Txn, system string, it Item) error { return EnqueueAt(t, system, it, t.Now) }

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
		if err := t.Tx.Set(pack.Key(tableWork, system, it.String()), encodeWork(k)); err != nil {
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

// NextItem returns a due item of TableDue or TableBacklog, or else the one that is due next.
// Items beyond latestDueTime sort last but are due, and earlier items may depend on them.
func NextItem(t *txn.Txn, table byte, system string) (it Item, due int64, ok bool, err error) {
	if it, due, ok, err = firstWorkItemFrom(t, table, system, nil); err != nil || !ok || !IsNotYetDue(t, due) {
		return it, due, ok, err
	}
	beyond := pack.Key(table, system, pack.Ordered(uint64(latestDueTime(t)+1)))
	if late, lateDue, found, err := firstWorkItemFrom(t, table, system, beyond); err != nil || found {
		return late, lateDue, found, err
	}
	return it, due, true, nil
}

func firstWorkItemFrom(t *txn.Txn, table byte, system string, from []byte) (it Item, due int64, ok bool, err error) {
	err = t.Tx.Scan(pack.Key(table, system), from, func(key, _ []byte) error {
		parts, err := pack.Parts(key, 3)
		if err != nil {
			return err
		}
		if len(parts[1]) != 8 {
			return fmt.Errorf("work order: %w", pack.ErrCorrupt)
		}
		due, ok = int64(binary.BigEndian.Uint64([]byte(parts[1]))), true
		if it, err = parseWorkItem(parts[2]); err != nil {
			return err
		}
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
	return UpdateSystemState(t, system, func(st *SystemState) { st.InFlight, st.Items = 0, all })
}

// listWorkItems returns a system's items for which wanted returns true.
func listWorkItems(t *txn.Txn, system string, wanted func(Item, State) bool) ([]Item, error) {
	var out []Item
	err := t.Tx.Scan(pack.Key(tableWork, system), nil, func(key, b []byte) error {
		k, err := decodeWork(b)
		if err != nil {
			return err
		}
		parts, err := pack.Parts(key, 2)
		if err != nil {
			return err
		}
		it, err := parseWorkItem(parts[1])
		if err == nil && wanted(it, k) {
			out = append(out, it)
		}
		return err
	})
	return out, err
}
