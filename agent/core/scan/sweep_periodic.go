package scan

import (
	"cmp"
	"hash/crc32"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

const (
	// rereadPeriod is the number of periodic sweeps in which each record is read once, whatever its revision.
	rereadPeriod = 30
	// firstFollowUp is the time after which the records that were not equal are checked again, so that a solved problem
	// does not show until the next sweep. Each further follow-up comes when the sweep is twice as old.
	firstFollowUp = 15 * time.Minute
	// maxFollowedUp is the most records for which there is a follow-up.
	maxFollowedUp = 500
)

// advancePeriodic starts or continues a system's periodic sweep, if that is due.
func advancePeriodic(t *txn.Txn, system string) error {
	r, exists, err := load(t, system, Periodic)
	switch {
	case err != nil:
		return err
	case !exists || r.DueMillis > t.Now+r.intervalMillis(): // the clock stepped back, or the interval was shortened
		r.DueMillis = t.Now + r.intervalMillis()
		return r.save()
	case r.phase() == Idle && r.DueMillis <= t.Now, r.phase() > Unlisted && r.NextMillis != 0 && r.NextMillis <= t.Now:
		r.begin(&agentv1.Sweep{Number: r.Number, Again: r.Again, LinkedOnly: r.LinkedOnly})
	case r.phase() == Idle && r.FollowUpMillis != 0 && r.FollowUpMillis <= t.Now:
		r.enter(Reopening)
		r.NextMillis, r.DueMillis, r.FollowUpMillis = r.DueMillis, t.Now, 0
	case r.DueMillis > t.Now:
		r.wake()
		return nil
	}
	r.checkCountable()
	if err := r.work(); err != nil {
		return err
	}
	return r.save()
}

// checkCountable gives up the result of a periodic sweep that cannot compare all records. The sweep still syncs them.
func (r *run) checkCountable() {
	r.Uncounted = r.Uncounted || r.LinkedOnly > 0 || r.t.Config.Systems[r.system].WriteOnly || r.t.PactOf(r.system) == nil
}

func (r *run) intervalMillis() int64 { return r.t.Config.SweepInterval(r.system).Milliseconds() }

// scheduleNext sets the times of the next periodic sweep and of a follow-up, at the end of either.
func (r *run) scheduleNext(followUp bool) {
	r.DueMillis = cmp.Or(r.NextMillis, r.t.Now+r.intervalMillis())
	if r.Again || r.LinkedOnly > 0 {
		r.DueMillis = r.t.Now + paceMillis
	}
	if !followUp {
		r.Number++
	}
	r.LinkedOnly, r.Again, r.Awaited = max(r.LinkedOnly, 1)-1, false, ""
	if open := r.counts.Differing + r.counts.Unreadable + r.counts.UnderWay; open > 0 && open <= maxFollowedUp && !r.Uncounted {
		r.FollowUpMillis = r.t.Now + max(firstFollowUp.Milliseconds(), r.t.Now-r.StartedMillis)
	}
}

// StartSweep starts the periodic sweep now, or after the running one, which may have passed the records that are gone.
func StartSweep(t *txn.Txn, system string) error { return StartSweepBy(t, system, t.Now) }

// StartSweepBy makes the next periodic sweep start no later than atMillis. A sweep that is running is repeated.
func StartSweepBy(t *txn.Txn, system string, atMillis int64) error {
	r, exists, err := load(t, system, Periodic)
	switch {
	case err != nil:
		return err
	case r.phase() > Unlisted: // it is only counting
		r.NextMillis = min(cmp.Or(r.NextMillis, t.Now+r.intervalMillis()), atMillis)
	case r.phase() != Idle || r.LinkedOnly > 0:
		r.Again = true
	case !exists || r.DueMillis > atMillis:
		r.DueMillis = atMillis
	}
	return r.save()
}

// StartLinked is like Start, but first checks only the linked records. A system may have far more
// unlinked ones, and a sweep may have to read all of those.
func StartLinked(t *txn.Txn, system string) error {
	r, _, err := load(t, system, Periodic)
	if err != nil {
		return err
	}
	if p := r.phase(); p == Scanning || p == Unlisted {
		r.LinkedOnly, r.Pending, r.Uncounted = 2, nil, true
		return r.save()
	}
	r.enter(Idle)
	r.LinkedOnly, r.Pending, r.DueMillis = 1, nil, t.Now
	return r.save()
}

// IsLinkedOver reports whether the check of [StartLinked] has ended. Its last reads may still be
// outstanding; see [AwaitsRead].
func IsLinkedOver(t *txn.Txn, system string) (bool, error) {
	r, _, err := load(t, system, Periodic)
	return r.LinkedOnly == 0, err
}

// AwaitsRead reports whether a sweep has queued a read of a record that has no result yet.
func AwaitsRead(t *txn.Txn, system string, key connectors.Key) (bool, error) {
	state, queued, err := waits.LoadWork(t, system, waits.KeyItem(key))
	return queued && state.Cause == waits.CauseSweep && state.Attempts == 0 && !state.Missing, err
}

// isRereadDue reports whether this sweep reads a record even if its revision is known.
func (r *run) isRereadDue(key connectors.Key) bool {
	return (uint64(crc32.ChecksumIEEE([]byte(key)))+r.Number)%rereadPeriod == 0
}

// noteHolds makes the records of a page of holds unsettled, so that they are read. The holds of entries cannot be found
// from their record.
func (r *run) noteHolds() error {
	r.LastPage = true
	if r.Uncounted {
		return nil
	}
	visited := 0
	return waits.EachHold(r.t.Tx, r.system, r.Position, func(h waits.Hold) error {
		if visited++; visited > maxRows {
			r.LastPage = false
			return store.ErrStop
		}
		r.Position = h.Cursor()
		d, err := waits.ExplainHold(r.t.Tx, verified.Difference{}, &h)
		if err != nil || h.Key == "" || h.IsAboutPartner() || d.Reason.Outcome() == verified.Intended {
			return err
		}
		if sh, err := r.shadowOf(h.Key); err != nil || sh == nil || sh.State() != shadow.Synced {
			return err
		}
		return r.expect(h.Key, 0)
	})
}

// awaitsLastRead reports whether the sweep must wait for the record that it has queued last. It does, so that it builds
// no backlog in a system that is down, paused or busy. The wait is limited, because one record may fail forever.
func (r *run) awaitsLastRead() (bool, error) {
	key := connectors.Key(r.Awaited)
	if _, queued, err := waits.LoadWork(r.t, r.system, waits.KeyItem(key)); err != nil || !queued {
		return false, err
	}
	id, _, err := r.t.RecordByKey(r.system, key)
	if err != nil {
		return false, err
	}
	_, held, err := waits.LoadHold(r.t, r.system, id, "")
	return !held && r.t.Now-r.DueMillis < r.intervalMillis(), err
}

// enqueuePending queues as many pending records as one call reads.
func (r *run) enqueuePending() error {
	if waits, err := r.awaitsLastRead(); err != nil || waits {
		return err
	}
	n := min(r.batch(), len(r.Pending))
	for _, key := range r.Pending[:n] {
		if err := r.enqueue(connectors.Key(key)); err != nil {
			return err
		}
	}
	r.Awaited, r.Pending = r.Pending[n-1], r.Pending[n:]
	r.DueMillis, r.ScanMillis = r.t.Now+paceMillis, r.t.Now
	return nil
}

func (r *run) enqueue(key connectors.Key) error {
	if err := r.expect(key, 1); err != nil {
		return err
	}
	if state, queued, err := waits.LoadWork(r.t, r.system, waits.KeyItem(key)); err != nil || queued && state.Revision == "" {
		return err
	}
	return waits.EnqueueItem(r.t, r.system, waits.KeyItem(key), r.t.Now, false, waits.CauseSweep)
}

// expect makes a record unsettled, so that its next read is compared, unless it has an outcome. It adds reads to the
// number of those that were queued for it.
func (r *run) expect(key connectors.Key, reads uint64) error {
	s := verified.Subject{Key: key}
	found, exists, err := r.findings.Get(r.t.Tx, s)
	if err != nil || r.Uncounted || found.Outcome != verified.Unsettled {
		return err
	}
	if !exists {
		if r.phase() == Settling { // a read has just shown it to be equal
			return nil
		}
		r.Unsettled++
	}
	found.Reads += reads
	return r.findings.Put(r.t.Tx, s, found)
}

// HandleSynced compares a record that has just been synced, if the periodic sweep is waiting for it.
func HandleSynced(t *txn.Txn, e *event.Observed) error {
	return handleRead(t, e.System, e.Record.Key, func() (Verdict, error) { return VerifyRead(t, e.System, &e.Record, e.ClockAhead) })
}

// HandleReadFailed is like HandleSynced for a read that has failed.
func HandleReadFailed(t *txn.Txn, e *event.ReadFailed) error {
	if e.Fault.Class == connectors.ClassThrottled {
		return nil
	}
	return handleRead(t, e.System, e.Key, func() (Verdict, error) { return VerifyFailed(t, e.System, e.Key, &e.Fault) })
}

func handleRead(t *txn.Txn, system string, key connectors.Key, verify func() (Verdict, error)) error {
	s := verified.Subject{Key: key}
	found, exists, err := verified.Findings{System: system, Sweep: Periodic}.Get(t.Tx, s)
	if err != nil || !exists || found.Outcome != verified.Unsettled || t.PactOf(system) == nil {
		return err
	}
	r, _, err := load(t, system, Periodic)
	if err != nil || r.phase() <= Clearing || r.Uncounted {
		return err
	}
	v, err := verify()
	if err != nil {
		return err
	}
	progress, err := Progress(t, system, s, v.Record)
	if err != nil {
		return err
	}
	if verified.OutcomeOf(v.Differences) == verified.Unreadable && progress == verified.Waiting { // it is retried
		found.Record, found.Number, found.Differences = v.Record, v.Number, v.Differences[:min(len(v.Differences), maxDifferences)]
		return r.findings.Put(t.Tx, s, found)
	}
	if err := r.settle(s, &v); err != nil {
		return err
	}
	return r.save()
}
