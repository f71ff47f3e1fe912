package waits

import (
	"math"
	"strings"

	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// The hold of a write that the system refused is retried without an operator. It stays open during
// a retry, so that a second refusal repeats no alert and no note. A hold is retried when its record
// changes (this file), and as a member of its group (probe.go).

const (
	// blockedWaitMillis is how long a blocked write is repeated before its hold alerts. The changes of
	// different records arrive in no particular order, and a delete takes about ten seconds longer than an edit.
	blockedWaitMillis = 45 * 1000
	// maxBlockedWaitMillis replaces that limit while the agent has a backlog, which may hold the other change.
	maxBlockedWaitMillis = 60 * 60 * 1000
	// The delay between the retries of a blocked write doubles from the first to the second.
	minBlockedDelayMillis, maxBlockedDelayMillis = 2 * 1000, 512 * 1000
	// retryDurationMillis is how long after its own retry time a hold stays quiet if the retry has no result.
	retryDurationMillis = 15 * 1000
	// maxReleases limits the holds that one call releases.
	maxReleases = 64
)

// Refusal is the retry state of a refused write. It is zero in all other holds. Times are Unix
// milliseconds.
type Refusal struct {
	Group string // see groupOf
	// Parent is the record that was written. It is Hold.Record, except for an entry.
	Parent crdt.RecordID
	// FirstMillis and LastMillis are the first and the latest refusal of this version.
	FirstMillis, LastMillis int64
	// AlertMillis is when the quiet hold starts to alert, or 0.
	AlertMillis int64
	// RetryMillis is when the hold is retried regardless of its group, or 0.
	RetryMillis int64
	// Retries counts the refusals since the hold began to alert.
	Retries uint64
	// Due means that the hold no longer blocks the write.
	Due bool
}

// RefusalCause describes a refused write for [Refuse].
type RefusalCause struct {
	// Parent is as in Refusal.
	Parent crdt.RecordID
	// Subject is the pact's field or the collection that was written, or "" for a create.
	Subject string
	// Denied means that the system refused the account and not the content. That often ends within seconds.
	Denied bool
	// Blocked means that a change of another record may remove the cause; see model.Fault.IsBlocked.
	Blocked bool
	// NotBeforeMillis is the earliest retry of a write that may still take effect, with CodeFailed.
	NotBeforeMillis int64
	// Urgent makes the hold alert at once.
	Urgent bool
	// Unverified means that the write had other fields, so the system may have named the wrong one.
	Unverified bool
}

// IsRefusal reports whether the agent retries the held write by itself.
func (h *Hold) IsRefusal() bool { return h.Refusal.Group != "" }

// Refuse opens or renews the hold of a refused write, and schedules its retry. The hold is quiet for
// the system's RefusalGrace, or forever if h.Quiet is set.
func Refuse(t *txn.Txn, h Hold, c RefusalCause) error {
	old, _, err := LoadHold(t, h.System, h.Record, h.Field)
	if err != nil {
		return err
	}
	if c.Blocked && old.Version != h.Version { // another value has its own wait
		if err := CloseHold(t, h.System, h.Record, h.Field); err != nil {
			return err
		}
		old = Hold{}
	}
	since := old.SinceMillis
	if !old.IsRefusal() {
		if since, err = peekOpeningTime(t, &h); err != nil {
			return err
		}
	}
	h.Refusal = nextRefusal(&old, &h, c, t.Now)
	if !h.Quiet && !c.Urgent && !t.IsPreview() && (old.Quiet || !old.IsRefusal()) {
		h.Refusal.AlertMillis = alertTime(&old, &h, since, t.Config.Systems[h.System].RefusalGrace.Milliseconds(), t.Now)
		h.Quiet = h.Refusal.AlertMillis != 0
	}
	if err := OpenHold(t, h); err != nil {
		return err
	}
	if err := watchRecord(t, &h, old.Refusal.Due, c.Unverified); err != nil {
		return err
	}
	return joinGroup(t, &h)
}

// nextRefusal returns the state of h, which replaces the hold old, without AlertMillis. old may be zero.
func nextRefusal(old, h *Hold, c RefusalCause, nowMillis int64) Refusal {
	r := Refusal{Group: groupOf(c), Parent: c.Parent, FirstMillis: nowMillis, LastMillis: nowMillis}
	if old.IsRefusal() && old.Version == h.Version {
		r.FirstMillis, r.RetryMillis = min(old.Refusal.FirstMillis, nowMillis), old.Refusal.RetryMillis
		if old.Refusal.AlertMillis == 0 {
			r.Retries = old.Refusal.Retries + 1
		}
	}
	if c.Blocked {
		r.RetryMillis = blockedRetryTime(nowMillis-r.FirstMillis, nowMillis)
	}
	if c.NotBeforeMillis != 0 {
		r.RetryMillis = max(c.NotBeforeMillis, nowMillis+probeDelay(r.Group, nowMillis-r.FirstMillis))
	}
	return r
}

// blockedRetryTime returns when a write is repeated that has been blocked for ageMillis. It is a multiple of the
// delay, so that the halves of a swap meet in one batch however far apart they arrived.
func blockedRetryTime(ageMillis, nowMillis int64) int64 {
	delay := int64(minBlockedDelayMillis)
	for delay < maxBlockedDelayMillis && 4*delay <= ageMillis {
		delay *= 2
	}
	return (nowMillis/delay + 1) * delay
}

func (r *Refusal) isBlocked() bool { return strings.HasPrefix(r.Group, blockedPrefix) }

// alertTime returns when h, which has been open since sinceMillis, starts to alert. It returns 0 if that
// is now. A hold with a retry of its own is quiet until the first one has failed.
func alertTime(old, h *Hold, sinceMillis, graceMillis, nowMillis int64) int64 {
	at := min(sinceMillis, nowMillis) + graceMillis
	retried := old.IsRefusal() && old.Version == h.Version && old.Refusal.RetryMillis == 0
	if h.Refusal.isBlocked() {
		at = max(at, old.Refusal.AlertMillis, h.Refusal.FirstMillis+blockedWaitMillis)
	} else if h.Refusal.RetryMillis != 0 && !retried {
		at = max(at, h.Refusal.RetryMillis+retryDurationMillis)
	}
	if at <= nowMillis {
		return 0
	}
	return at
}

// Release retries the write of a refusal's hold, which stays open. It reports false if the write is due
// already, was skipped by an operator, or must still wait for the effect of its last attempt.
func Release(t *txn.Txn, h Hold) (bool, error) {
	if !h.IsRefusal() || h.Refusal.Due || h.Code == CodeFailed && h.Refusal.RetryMillis > t.Now {
		return false, nil
	}
	h.Refusal.Due = true
	if err := OpenHold(t, h); err != nil {
		return false, err
	}
	if skipped, err := IsSkipped(t.Tx, &h); err != nil || skipped {
		return false, err
	}
	return true, enqueueParent(t, &h)
}

func enqueueParent(t *txn.Txn, h *Hold) error {
	sh, err := t.LoadShadow(h.System, h.Refusal.Parent)
	if err != nil {
		return err
	}
	if sh == nil {
		return EnqueueNow(t, h.System, RecordItem(h.Refusal.Parent))
	}
	return EnqueueNow(t, h.System, KeyItem(sh.Key))
}

// ReleaseRecord retries the refused writes of a record and its entries, at most 64 of them.
func ReleaseRecord(t *txn.Txn, system string, record crdt.RecordID) error {
	waiting, err := listIndex(t, system, parentIndex(record), maxReleases)
	if err != nil {
		return err
	}
	for _, h := range waiting {
		if _, err := Release(t, h); err != nil {
			return err
		}
	}
	return nil
}

// WaitingRefusals returns the refused writes of a record and its entries that are not due, at most 64 of them.
func WaitingRefusals(t *txn.Txn, system string, record crdt.RecordID) ([]Hold, error) {
	if table.RefusedRecords.IsKnownEmpty(t.Tx) {
		return nil, nil
	}
	return listIndex(t, system, parentIndex(record), maxReleases)
}

// unverifiedState equals no state of a record.
const unverifiedState = "?"

// watchRecord prepares [ReleaseIfChanged] for the record of h. A failed retry forgets the record's
// state, because the attempt itself may have changed it.
func watchRecord(t *txn.Txn, h *Hold, retried, unverified bool) error {
	row := table.RefusedRecords.At(h.System, table.ID(h.Refusal.Parent))
	watched, err := row.Load(t.Tx)
	if err != nil {
		return err
	}
	if retried {
		watched.State = ""
	} else if unverified {
		watched.State = unverifiedState
	}
	return row.Put(t.Tx, watched)
}

// ReleaseIfChanged must be called after each read of a linked record. It retries the record's refused
// writes if its state differs from that after the last attempt. busy means that the record has
// an open write, which goes first.
func ReleaseIfChanged(t *txn.Txn, system string, record crdt.RecordID, inspect func() (state string, busy bool, err error)) error {
	if table.RefusedRecords.IsKnownEmpty(t.Tx) {
		return nil
	}
	row := table.RefusedRecords.At(system, table.ID(record))
	watched, ok, err := row.Get(t.Tx)
	if err != nil || !ok {
		return err
	}
	before := watched.State
	now, busy, err := inspect()
	if err != nil || before == now || before != "" && busy {
		return err
	}
	if waiting, err := listIndex(t, system, parentIndex(record), 1); err != nil {
		return err
	} else if len(waiting) == 0 {
		return row.Delete(t.Tx)
	}
	watched.State = now
	if err := row.Put(t.Tx, watched); err != nil || before == "" {
		return err
	}
	return ReleaseRecord(t, system, record)
}

// The table RefusalIndex has these orderings of the refusals. Open and Close maintain it.
const timerIndex = "t" // by the next of AlertMillis and RetryMillis

// parentIndex has the holds of a record that wait, those that were tried longest ago first.
func parentIndex(record crdt.RecordID) string { return "p" + table.ID(record) }

// groupIndex has the holds of a group that wait; see Refusal.rank.
func groupIndex(group string) string { return "g" + group }

// rank orders the probes of a group. Holds that do not alert yet go first, in turn. The others follow by
// their number of retries, the newest first, so that old holds cannot hide the end of an outage.
func (r *Refusal) rank() uint64 {
	const timeBits = 44
	last := uint64(max(r.LastMillis, 0)) % (1 << timeBits)
	if r.AlertMillis != 0 {
		return last
	}
	return (min(r.Retries, math.MaxUint16)+2)<<timeBits - last - 1
}

// timerMillis returns when the hold needs attention, or 0.
func (r *Refusal) timerMillis() int64 {
	if r.Due || r.RetryMillis == 0 || r.AlertMillis != 0 && r.AlertMillis < r.RetryMillis {
		return r.AlertMillis
	}
	return r.RetryMillis
}

// indexKeys returns the rows of h in RefusalIndex.
func indexKeys(h *Hold) (keys []table.Row[*agentv1.Marker]) {
	add := func(index string, order uint64) {
		keys = append(keys, table.RefusalIndex.At(h.System, index, table.Number(order), table.ID(h.Record), string(h.Field)))
	}
	r := &h.Refusal
	if at := r.timerMillis(); at != 0 {
		add(timerIndex, uint64(max(at, 0)))
	}
	if h.IsRefusal() && !r.Due {
		add(parentIndex(r.Parent), uint64(max(r.LastMillis, 0)))
		if r.RetryMillis == 0 || r.isBlocked() {
			add(groupIndex(r.Group), r.rank())
		}
	}
	return keys
}

// reindex replaces the index rows of old with those of h. Either may be zero.
func reindex(t *txn.Txn, old, h *Hold) error {
	if old.Refusal == h.Refusal {
		return nil
	}
	for _, row := range indexKeys(old) {
		if err := row.Delete(t.Tx); err != nil {
			return err
		}
	}
	for _, row := range indexKeys(h) {
		if err := row.Put(t.Tx, nil); err != nil {
			return err
		}
	}
	return nil
}

// listIndex returns the first n holds of an index.
func listIndex(t *txn.Txn, system, index string, n int) (all []Hold, err error) {
	err = table.RefusalIndex.Range(system, index).Keys(t.Tx, func(key table.Key) error {
		h, ok, err := LoadHold(t, system, key.ID(3), crdt.Field(key.Text(4)))
		if err != nil {
			return err
		}
		if !ok || !h.IsRefusal() {
			return t.Tx.Delete(key)
		}
		if all = append(all, h); len(all) >= n {
			return store.ErrStop
		}
		return nil
	})
	return all, err
}
