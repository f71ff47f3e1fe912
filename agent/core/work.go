package core

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

const (
	tableSystem  = 's' // system -> systemState
	tableWork    = 'w' // system, item -> workState
	tableDue     = 'q' // system, due time, item -> nothing
	tableBacklog = 'Q' // like tableDue, for items in the backlog
)

// workVersion 2 added the backlog.
const workVersion = 2

// systemVersion 2 added InitialScanDone, 3 LinksUnreadable, and 4 the fields after that.
const systemVersion = 4

// maxStartsPerStep limits the items that one step starts, so that a large feed batch does not cause
// a large transaction.
const maxStartsPerStep = 64

// maxDelay limits how far ahead an item is scheduled; longer waits take several rounds. A later due
// time means that the clock has stepped back, so the item counts as due.
const maxDelay = 2 * time.Hour

// workItem identifies a queued task: a local record to read, a shared record without a local key,
// or an attachment to transfer.
type workItem struct {
	kind byte
	name string
}

const (
	itemKey    = 'K'
	itemRecord = 'R'

	itemReadFile  = 'T'
	itemFetchFile = 'C'
)

func keyItem(key connectors.Key) workItem  { return workItem{itemKey, string(key)} }
func recordItem(id crdt.RecordID) workItem { return workItem{itemRecord, string(id[:])} }
func (i workItem) String() string          { return string(i.kind) + i.name }
func parseWorkItem(s string) (workItem, error) {
	lengths := map[byte]int{itemRecord: 17, itemFetchFile: 33}
	known := s != "" && strings.IndexByte("KRTC", s[0]) >= 0
	if !known || lengths[s[0]] != 0 && len(s) != lengths[s[0]] {
		return workItem{}, fmt.Errorf("work item: %w", pack.ErrCorrupt)
	}
	return workItem{s[0], s[1:]}, nil
}

// workState is the queue state of one item.
type workState struct {
	DueMillis int64 // if Issued, when the read started
	Issued    bool  // a Read is in flight
	Requeue   bool  // enqueued again since it was issued
	// Stale means that the Read in flight may return older data than was ingested since, so its
	// result is ignored.
	Stale     bool
	Attempts  uint64
	InBacklog bool // queued in tableBacklog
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
	causeOther   readCause = iota // any other reason, or several
	causeListing                  // a listing carried the record
	causeSweep
	causeHint // a webhook named the key, which may be outside the system's scope
)

// systemState is the stored state of one system.
type systemState struct {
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
	// CheckedMillis is when that was last checked. See pollListingProcessed.
	ProcessedMillis, CheckedMillis int64
	// Items counts the queued items. Overtaken counts the items started since the backlog's last
	// turn.
	Items, Overtaken int
}

func encodeSystem(st systemState) []byte {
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

func decodeSystem(b []byte) (systemState, error) {
	r := pack.NewReader(b, systemVersion)
	st := systemState{Cursor: connectors.Cursor(r.String())}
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

func loadSystemState(tx store.Tx, system string) (systemState, error) {
	b, ok, err := tx.Get(pack.Key(tableSystem, system))
	if err != nil || !ok {
		return systemState{}, err
	}
	return decodeSystem(b)
}

func (t *step) updateSystemState(system string, change func(*systemState)) error {
	st, err := loadSystemState(t.tx, system)
	if err != nil {
		return err
	}
	change(&st)
	return t.tx.Set(pack.Key(tableSystem, system), encodeSystem(st))
}

// addInFlight adds n to a system's count of calls in flight.
func (t *step) addInFlight(system string, n int) error {
	return t.updateSystemState(system, func(st *systemState) { st.InFlight = max(0, st.InFlight+n) })
}

func encodeWork(k workState) []byte {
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

func decodeWork(b []byte) (workState, error) {
	r := pack.NewReader(b, workVersion)
	k := workState{DueMillis: r.Int(), Issued: r.Bool(), Requeue: r.Bool(), Stale: r.Bool(), Attempts: r.Uint()}
	if len(b) > 0 && b[0] > 1 {
		k.InBacklog, k.Cause, k.Revision = r.Bool(), readCause(r.Uint()), r.String()
		k.Missing = r.Bool()
	}
	return k, r.Close("work")
}

func (t *step) loadWork(system string, it workItem) (workState, bool, error) {
	b, ok, err := t.tx.Get(pack.Key(tableWork, system, it.String()))
	if err != nil || !ok {
		return workState{}, false, err
	}
	k, err := decodeWork(b)
	return k, err == nil, err
}

func dueKey(system string, k *workState, it workItem) []byte {
	table := byte(tableDue)
	if k.InBacklog {
		table = tableBacklog
	}
	return pack.Key(table, system, pack.Ordered(uint64(max(k.DueMillis, 0))), it.String())
}

// putWork stores k as the state of an item, or deletes the item if k is nil. old is its previous
// state, or nil.
func (t *step) putWork(system string, it workItem, old *workState, k *workState) error {
	var errs []error
	if old != nil && !old.Issued {
		errs = append(errs, t.tx.Delete(dueKey(system, old, it)))
	}
	if old == nil {
		errs = append(errs, t.updateSystemState(system, func(st *systemState) { st.Items++ }))
	}
	if k == nil {
		errs = append(errs, t.updateSystemState(system, func(st *systemState) { st.Items-- }))
		return errors.Join(append(errs, t.tx.Delete(pack.Key(tableWork, system, it.String())))...)
	}
	if !k.Issued {
		var err error
		k.InBacklog, err = t.belongsInBacklog(system, it)
		if k.InBacklog && k.fresh {
			k.DueMillis = min(k.DueMillis, t.now-freshHeadStart.Milliseconds())
		}
		errs = append(errs, err, t.tx.Set(dueKey(system, k, it), []byte{workVersion}))
	}
	return errors.Join(append(errs, t.tx.Set(pack.Key(tableWork, system, it.String()), encodeWork(*k)))...)
}

// enqueueNow queues an item as due now, unless it is backing off.
func (t *step) enqueueNow(system string, it workItem) error { return t.enqueueAt(system, it, t.now) }

// enqueueAt queues an item for dueMillis, unless it is backing off or due earlier.
func (t *step) enqueueAt(system string, it workItem, dueMillis int64) error {
	return t.enqueueItem(system, it, dueMillis, false, causeOther)
}

// enqueueItem is enqueueAt with the fresh flag and the cause of [workState].
func (t *step) enqueueItem(system string, it workItem, dueMillis int64, fresh bool, cause readCause) error {
	dueMillis = min(dueMillis, t.latestDueTime())
	k, ok, err := t.loadWork(system, it)
	if err != nil {
		return err
	}
	if mixed := k.Cause != causeOther && k.Cause != cause; ok && (mixed || k.Revision != "") {
		if k.Revision = ""; mixed {
			k.Cause = causeOther
		}
		if err := t.tx.Set(pack.Key(tableWork, system, it.String()), encodeWork(k)); err != nil {
			return err
		}
	}
	switch {
	case !ok:
		return t.putWork(system, it, nil, &workState{DueMillis: dueMillis, fresh: fresh, Cause: cause})
	case k.Issued:
		old := k
		k.Requeue = true
		return t.putWork(system, it, &old, &k)
	case k.Attempts > 0 || k.DueMillis <= dueMillis:
		if !k.InBacklog || it.kind != itemKey && !fresh {
			return nil
		}
		dueMillis = k.DueMillis // it may have been linked since, and then leaves the backlog
	}
	old := k
	k.DueMillis, k.fresh = dueMillis, fresh && k.Attempts == 0
	return t.putWork(system, it, &old, &k)
}

// retryLater queues a failed item with exponential backoff, but at least wait from now. attempts is
// the number of its earlier failures.
func (t *step) retryLater(system string, it workItem, attempts uint64, wait time.Duration) error {
	k, ok, err := t.loadWork(system, it)
	if err != nil {
		return err
	}
	var old *workState
	if ok {
		old = &k
	}
	backoff := min(t.cfg.MinRetryDelay()<<min(attempts, 20), t.cfg.MaxRetryDelay())
	due := min(t.now+max(max(backoff, wait).Milliseconds(), 1), t.latestDueTime())
	return t.putWork(system, it, old, &workState{DueMillis: due, Attempts: attempts + 1})
}

// finishRead removes an item whose Read has returned, or makes it due now if it is stale or was
// enqueued again. It returns the item's previous state.
func (t *step) finishRead(system string, it workItem) (workState, error) {
	k, ok, err := t.loadWork(system, it)
	if err != nil || !ok || !k.Issued {
		return k, err
	}
	if err := t.addInFlight(system, -t.cfg.cost(system, callRead)); err != nil {
		return k, err
	}
	old := k
	switch {
	case k.Stale:
		return k, t.putWork(system, it, &old, &workState{DueMillis: t.now})
	case k.Requeue:
		return k, t.putWork(system, it, &old, &workState{DueMillis: t.now, Revision: k.Revision, Cause: k.Cause.next()})
	}
	return k, t.putWork(system, it, &old, nil)
}

// invalidateRead marks a record's Read in flight as stale, because newer data was ingested.
func (t *step) invalidateRead(system string, key connectors.Key) error {
	k, ok, err := t.loadWork(system, keyItem(key))
	if err != nil || !ok || !k.Issued {
		return err
	}
	old := k
	k.Stale = true
	return t.putWork(system, keyItem(key), &old, &k)
}

// scheduleWork starts a system's due items, up to its capacity.
func (t *step) scheduleWork(system string) error {
	feed, err := inbox.GetFeed(t.tx, t.cfg.Systems[system].Binding.Pact())
	if err != nil || !feed.Ready() || t.pactOf(system) == nil || t.cfg.Systems[system].SchemaPending {
		return err
	}
	for range maxStartsPerStep {
		st, err := loadSystemState(t.tx, system)
		if err != nil || st.InFlight >= t.cfg.capacity(system) {
			return err // the next result triggers scheduling again
		}
		it, due, ok, err := t.pickNextItem(system, &st)
		if err != nil {
			return err
		}
		notDue := t.isNotYetDue(due)
		if ok && notDue {
			t.addEffect(Wake{AtMillis: due})
		}
		if !ok || notDue {
			return t.advanceJob(system)
		}
		if err := t.startWorkItem(system, it); err != nil {
			return err
		}
	}
	t.addEffect(Wake{AtMillis: t.now})
	return nil
}

// latestDueTime returns the latest time for which an item is scheduled; see maxDelay.
func (t *step) latestDueTime() int64 { return t.now + maxDelay.Milliseconds() }

// isNotYetDue reports whether an item with this due time must still wait.
func (t *step) isNotYetDue(dueMillis int64) bool {
	return dueMillis > t.now && dueMillis <= t.latestDueTime()
}

// nextWorkItem returns a due item of tableDue or tableBacklog, or else the one that is due next.
// Items beyond latestDueTime sort last but are due, and earlier items may depend on them.
func (t *step) nextWorkItem(table byte, system string) (it workItem, due int64, ok bool, err error) {
	if it, due, ok, err = t.firstWorkItemFrom(table, system, nil); err != nil || !ok || !t.isNotYetDue(due) {
		return it, due, ok, err
	}
	beyond := pack.Key(table, system, pack.Ordered(uint64(t.latestDueTime()+1)))
	if late, lateDue, found, err := t.firstWorkItemFrom(table, system, beyond); err != nil || found {
		return late, lateDue, found, err
	}
	return it, due, true, nil
}

func (t *step) firstWorkItemFrom(table byte, system string, from []byte) (it workItem, due int64, ok bool, err error) {
	err = t.tx.Scan(pack.Key(table, system), from, func(key, _ []byte) error {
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

func (t *step) startWorkItem(system string, it workItem) error {
	k, _, err := t.loadWork(system, it)
	if err != nil {
		return err
	}
	old := k
	if it.kind == itemRecord {
		if err := t.putWork(system, it, &old, nil); err != nil {
			return err
		}
		before := len(t.effects)
		if err := t.syncRemoteRecord(system, crdt.RecordID([]byte(it.name)), k.Attempts, nil); err != nil {
			return err
		}
		for i, eff := range t.effects[before:] {
			if w, ok := eff.(Write); ok {
				w.Priority = k.priority(t.now)
				t.effects[before+i] = w
			}
		}
		return nil
	}
	if busy, err := t.writeInFlight(system, connectors.Key(it.name)); err != nil {
		return err
	} else if busy { // a read concurrent with a write may return the state before or after it
		k.DueMillis = t.now + t.cfg.MinRetryDelay().Milliseconds()
		return t.putWork(system, it, &old, &k)
	}
	known, err := t.isKnownRevision(system, connectors.Item{Key: connectors.Key(it.name), Revision: k.Revision})
	if err != nil {
		return err
	}
	if known {
		return t.putWork(system, it, &old, nil)
	}
	t.addEffect(Read{System: system, Key: connectors.Key(it.name), Priority: k.priority(t.now), Listed: k.Cause == causeListing})
	k.Issued, k.Requeue, k.Stale, k.DueMillis, k.Revision = true, false, false, t.now, ""
	return errors.Join(t.addInFlight(system, t.cfg.cost(system, callRead)), t.putWork(system, it, &old, &k))
}

// priority returns the priority of the call that starts k. A fresh item in the
// backlog, which is recognized by its head start, is a user's new record.
func (k *workState) priority(nowMillis int64) connectors.Priority {
	switch {
	case k.Cause == causeSweep:
		return connectors.PrioritySweep
	case k.InBacklog && k.DueMillis > nowMillis-freshHeadStart.Milliseconds():
		return connectors.PriorityBackfill
	}
	return connectors.PriorityLive
}

// writeInFlight reports whether a write to a local record is in flight.
func (t *step) writeInFlight(system string, key connectors.Key) (bool, error) {
	id, linked, err := t.recordByKey(system, key)
	if err != nil || !linked {
		return false, err
	}
	in, err := t.loadIntent(system, id)
	return in != nil && in.awaitsDriver(), err
}

// requeueIssued makes all items that were in flight due again, and recounts the queue.
func (t *step) requeueIssued(system string) error {
	all := 0
	issued, err := t.listWorkItems(system, func(_ workItem, k workState) bool { all++; return k.Issued })
	if err != nil {
		return err
	}
	for _, it := range issued {
		if err := t.putWork(system, it, &workState{Issued: true}, &workState{DueMillis: t.now}); err != nil {
			return err
		}
	}
	return t.updateSystemState(system, func(st *systemState) { st.InFlight, st.Items = 0, all })
}

// listWorkItems returns a system's items for which wanted returns true.
func (t *step) listWorkItems(system string, wanted func(workItem, workState) bool) ([]workItem, error) {
	var out []workItem
	err := t.tx.Scan(pack.Key(tableWork, system), nil, func(key, b []byte) error {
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
