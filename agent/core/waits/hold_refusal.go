package waits

import (
	"math"
	"strings"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// When a system refuses a write, [Refuse] opens a hold, and the agent retries the write without an operator. The hold stays open
// during a retry, so that a second refusal repeats no alert and no note. A write is retried when its record changes (this file),
// and when it has its turn among the refusals of the same kind, which are its group (hold_probe.go).
//
// A write is blocked if a change of another record may remove the cause, as when an order arrives before its customer. A
// blocked write is also retried on a timer of its own.
//
// To release a hold is to retry its write. The write is then due. A probe is the retry of one write of a group, to see whether
// the group's cause is gone.

const (
	// blockedWaitMillis is how long a blocked write is retried before its hold alerts. The changes of
	// different records arrive in no particular order, and a delete takes about ten seconds longer than an edit.
	blockedWaitMillis = 45 * 1000
	// maxBlockedWaitMillis replaces blockedWaitMillis while the agent has a backlog of queued work or unread feed, which may
	// contain the change that unblocks the write.
	maxBlockedWaitMillis = 60 * 60 * 1000
	// The delay between the retries of a blocked write starts at the minimum, and doubles up to the maximum.
	minBlockedDelayMillis, maxBlockedDelayMillis = 2 * 1000, 512 * 1000
	// retryDurationMillis is how long after its own retry time a hold stays quiet if the retry has no result.
	retryDurationMillis = 15 * 1000
	// maxReleases limits the holds that one call releases.
	maxReleases = 64
)

// Refuse opens or renews the hold of a refused write, and schedules its retry. The hold is usually quiet for the system's
// RefusalGrace, and alerts after that. It alerts at once if c.Urgent is set. It never alerts if h.Quiet is set.
func Refuse(t *txn.Txn, h model.Hold, c model.RefusalCause) error {
	s, err := LoadHolds(t.Tx, h.System, h.Record)
	if err != nil {
		return err
	}
	old, _ := s.Hold(h.Field)
	if c.Blocked && old.Version != h.Version { // a new version does not inherit the waiting time of the old version
		if err := CloseHold(t, h.System, h.Record, h.Field); err != nil {
			return err
		}
		old = model.Hold{}
	}
	since := old.SinceMillis
	if !old.IsRefusal() {
		since = s.Without(h.Field).OpeningTime(&h, t.Now)
	}
	h.Refusal = nextRefusal(&old, &h, c, t.Now)
	wasAlerting := old.IsRefusal() && !old.Quiet
	// The grace period is only for a hold that would alert, is not urgent, and does not alert already. A preview shows the hold
	// without it.
	if !h.Quiet && !c.Urgent && !t.IsPreview() && !wasAlerting {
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

// nextRefusal returns the retry state for h, except for AlertMillis. old is the hold that h replaces, and may be zero.
func nextRefusal(old, h *model.Hold, c model.RefusalCause, nowMillis int64) model.Refusal {
	r := model.Refusal{Group: groupOf(c), Parent: c.Parent, FirstMillis: nowMillis, LastMillis: nowMillis}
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

// blockedRetryTime returns when to retry a write that has been blocked for ageMillis. The time is a multiple of the delay, so
// that blocked writes are retried together. If two rows swap a unique value, their writes thus meet in one batch, however far
// apart they arrived.
func blockedRetryTime(ageMillis, nowMillis int64) int64 {
	delay := int64(minBlockedDelayMillis)
	for delay < maxBlockedDelayMillis && 4*delay <= ageMillis {
		delay *= 2
	}
	return (nowMillis/delay + 1) * delay
}

// isBlocked reports whether a change of another record may remove the cause of a refusal.
func isBlocked(r *model.Refusal) bool { return strings.HasPrefix(r.Group, blockedPrefix) }

// alertTime returns when h starts to alert, or 0 if it alerts now. old is the hold that h replaces. The usual time is
// graceMillis after sinceMillis, when the hold was opened. A blocked write stays quiet for at least blockedWaitMillis. Any other
// hold with a retry time of its own stays quiet until its first retry has had time to fail.
func alertTime(old, h *model.Hold, sinceMillis, graceMillis, nowMillis int64) int64 {
	at := min(sinceMillis, nowMillis) + graceMillis
	retried := old.IsRefusal() && old.Version == h.Version && old.Refusal.RetryMillis == 0
	if isBlocked(&h.Refusal) {
		at = max(at, old.Refusal.AlertMillis, h.Refusal.FirstMillis+blockedWaitMillis)
	} else if h.Refusal.RetryMillis != 0 && !retried {
		at = max(at, h.Refusal.RetryMillis+retryDurationMillis)
	}
	if at <= nowMillis {
		return 0
	}
	return at
}

// Release retries the refused write that h holds. The hold stays open. Release reports whether it has queued the retry. It
// reports false if the write is due already, was skipped by an operator, or must still wait for the effect of its last attempt.
func Release(t *txn.Txn, h model.Hold) (bool, error) {
	if !h.MayRelease(t.Now) {
		return false, nil
	}
	h.Refusal.Due = true
	if err := OpenHold(t, h); err != nil {
		return false, err
	}
	if skipped, err := IsSkipped(t.Tx, &h); err != nil || skipped {
		return false, err
	}
	return true, enqueueKeyOrRecord(t, h.System, h.Refusal.Parent)
}

// ReleaseRecord retries the refused writes of a record and its entries, at most 64 of them.
func ReleaseRecord(t *txn.Txn, system string, record crdt.RecordID) error {
	waiting, err := listWaiting(t, untilChanged(system, record), maxReleases)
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
func WaitingRefusals(t *txn.Txn, system string, record crdt.RecordID) ([]model.Hold, error) {
	if s, err := LoadHolds(t.Tx, system, record); err != nil || !s.Watched {
		return nil, err
	}
	return listWaiting(t, untilChanged(system, record), maxReleases)
}

// watchRecord marks the record of h, so that [ReleaseIfChanged] retries the write when the record changes. retried is true if
// the refused write was itself a retry. The record's stored state is then forgotten, because the attempt may have changed the
// record. unverified is true if the system may have blamed the wrong field. The next read then counts as a change.
func watchRecord(t *txn.Txn, h *model.Hold, retried, unverified bool) error {
	return changeHolds(t, h.System, h.Refusal.Parent, "", func(s model.Holds) model.Holds {
		if s.Watched = true; retried {
			s.State = ""
		} else if unverified {
			s.State = "?" // differs from every real state
		}
		return s
	})
}

// ReleaseIfChanged must be called after each read of a linked record that is watched because of a refused write. state
// identifies the content that was read. If it differs from the record's state after the last attempt, the refused writes are
// retried, because a user may have removed the cause. If no state is stored yet, state is only stored. busy is true if the
// record has an open write, which must end before the retry.
func ReleaseIfChanged(t *txn.Txn, system string, record crdt.RecordID, state string, busy bool) error {
	before, err := LoadHolds(t.Tx, system, record)
	waitsForWrite := before.State != "" && busy
	if err != nil || !before.Watched || before.State == state || waitsForWrite {
		return err
	}
	waiting, err := untilChanged(system, record).IsAwaited(t.Tx)
	if err != nil {
		return err
	}
	if !waiting {
		state = ""
	}
	if err := changeHolds(t, system, record, "", func(s model.Holds) model.Holds { s.Watched, s.State = waiting, state; return s }); err != nil {
		return err
	}
	if before.State == "" {
		return nil
	}
	return ReleaseRecord(t, system, record)
}

// rank returns the sort key that orders the probes of a group, the lowest first. Holds that do not alert yet go first, beginning
// with the hold that was tried longest ago. The other holds follow, those with the fewest retries first. Among holds with
// equally many retries, the latest refusal goes first. So old holds that always fail cannot hide the end of an outage.
func rank(r *model.Refusal) uint64 {
	const timeBits = 44
	last := uint64(max(r.LastMillis, 0)) % (1 << timeBits)
	if r.AlertMillis != 0 {
		return last
	}
	// The high bits have the retries, and the low timeBits have the time in reverse. The 2 keeps the result above every rank that
	// is returned above.
	return (min(r.Retries, math.MaxUint16)+2)<<timeBits - last - 1
}

// timerMillis returns when a hold's timer expires: at its own retry time or at the end of its quiet period, whichever is
// earlier. The retry time does not count if the write is already due. The result is 0 if the hold has no timer.
func timerMillis(r *model.Refusal) int64 {
	awaitsRetry := !r.Due && r.RetryMillis != 0
	alertsFirst := r.AlertMillis != 0 && r.AlertMillis < r.RetryMillis
	if !awaitsRetry || alertsFirst {
		return r.AlertMillis
	}
	return r.RetryMillis
}

// waitsOfRefusal returns the rows that record what a refused write waits for. There are up to three: for its timer, for a change
// of its record, and for its turn in its group. Among the writes that wait for a change of one record, the write that was tried
// longest ago comes first. The result is empty if h is not the hold of a refused write.
func waitsOfRefusal(h *model.Hold) (rows []table.Row[*agentv1.Wait]) {
	r, subject := &h.Refusal, subjectOf(h.Record, h.Field)
	if at := timerMillis(r); at != 0 {
		rows = append(rows, wait.Until{Owner: h.System, Event: wait.Timer}.At(uint64(max(at, 0)), subject))
	}
	if h.IsRefusal() && !r.Due {
		rows = append(rows, untilChanged(h.System, r.Parent).At(uint64(max(r.LastMillis, 0)), subject))
		// A write with a retry time of its own is not probed, unless it is blocked.
		if r.RetryMillis == 0 || isBlocked(r) {
			rows = append(rows, untilProbed(h.System, r.Group).At(rank(r), subject))
		}
	}
	return rows
}

// listWaiting returns the holds of the first n refused writes that wait for the event until. It deletes the waits whose holds
// are gone.
func listWaiting(t *txn.Txn, until wait.Until, n int) (all []model.Hold, err error) {
	first, err := until.First(t.Tx, n)
	if err != nil {
		return nil, err
	}
	for _, w := range first {
		record, f := parseSubject(w.Subject)
		h, _, err := LoadHold(t, until.Owner, record, f)
		if err == nil && !h.IsRefusal() { // the hold was erased
			err = until.At(w.Order, w.Subject).Delete(t.Tx)
		} else {
			all = append(all, h)
		}
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// untilChanged names the event that a record changes.
func untilChanged(system string, record crdt.RecordID) wait.Until {
	return wait.Until{Owner: system, Event: wait.Changed, Target: table.ID(record)}
}

// untilProbed names the event that a hold has its turn in a group.
func untilProbed(system, group string) wait.Until {
	return wait.Until{Owner: system, Event: wait.Probed, Target: group}
}
