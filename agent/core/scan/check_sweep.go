package scan

import (
	"cmp"
	"hash/crc32"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// The sweep is the periodic check of a system. It compares all records with the pact, and syncs the changes that polls and
// webhooks have missed. This file schedules the sweep, starting in advanceSweep, and passes it the reads of the work queue.
//
// A sweep that ends with records that are not in sync gets follow-ups: it is reopened later, and compares only those records
// again.
//
// Three fields schedule the sweep:
//
//	DueMillis       while the sweep is open, the time of its next step; after its end, the start of the next sweep
//	NextMillis      the start of the next sweep, kept here while this sweep is open and needs DueMillis; or 0
//	FollowUpMillis  after the sweep's end, the start of its follow-up; or 0

const (
	// rereadPeriod is the number of sweeps within which each record is read once, even if its listed revision is known.
	rereadPeriod = 30
	// firstFollowUp is the least time from the end of a sweep to a follow-up. Without follow-ups, a solved problem would show
	// until the next sweep. Each further follow-up comes when the sweep is twice as old.
	firstFollowUp = 15 * time.Minute
	// maxFollowedUp limits follow-ups. A sweep in which more records are not in sync gets no follow-up.
	maxFollowedUp = 500
)

// advanceSweep starts or continues a system's sweep, if that is due.
func advanceSweep(t *txn.Txn, system string) error {
	r, err := load(t, system, model.SweepSlot)
	if err != nil {
		return err
	}
	c := check{r}
	neverRan := !c.Open() && c.DueMillis == 0
	// The sweep is due too late if the clock has stepped back, or if the interval was shortened.
	dueTooLate := c.DueMillis > t.Now+c.intervalMillis()
	sweepDue := !c.Open() && c.DueMillis <= t.Now
	// An open sweep that is past the phase Unlisted has visited all local records. Such a sweep, or its follow-up, gives way when
	// the next sweep is due.
	nextSweepDue := c.CurrentPhase() > Unlisted && c.NextMillis != 0 && c.NextMillis <= t.Now
	followUpDue := !c.Open() && c.FollowUpMillis != 0 && c.FollowUpMillis <= t.Now
	switch {
	case neverRan, dueTooLate:
		c.DueMillis = t.Now + c.intervalMillis()
	case sweepDue, nextSweepDue:
		c.begin(&agentv1.Scan{Kind: model.Sweep, Number: c.Number, Again: c.Again})
	case followUpDue:
		c.enter(Reopening)
		// The sweep is open again, so DueMillis changes its meaning. The start of the next sweep moves to NextMillis, from where
		// scheduleNext restores it. DueMillis becomes 0, so that the first step is due at once. The follow-up's time is used up.
		c.State, c.NextMillis, c.DueMillis, c.FollowUpMillis = model.ScanRunning, c.DueMillis, 0, 0
	}
	if c.Open() && c.DueMillis <= t.Now {
		c.checkCountable()
		if err := c.advance(); err != nil {
			return err
		}
	}
	return c.saveSweep()
}

// saveSweep saves the sweep, and sets its timer: for the next step of an open sweep, which is at least paceMillis away, and
// otherwise for the next sweep or the follow-up, whichever comes first.
func (c check) saveSweep() error {
	at := c.DueMillis
	if c.Open() {
		at = max(at, c.t.Now+paceMillis)
	} else if c.FollowUpMillis != 0 {
		at = min(at, c.FollowUpMillis)
	}
	c.t.WakeAt(at)
	return c.save()
}

// checkCountable gives up the result of a sweep that cannot compare all records: the sweep covers only the linked records, the
// system can only be written, or the system has no pact. The sweep still syncs the records that it reads.
func (c check) checkCountable() {
	if c.isSweep() && (c.LinkedOnly || c.t.Config.Systems[c.system].WriteOnly || c.t.PactOf(c.system) == nil) {
		c.Uncounted = true
	}
}

func (c check) intervalMillis() int64 { return c.t.Config.SweepInterval(c.system).Milliseconds() }

// scheduleNext is called at the end of a sweep, or at the end of a follow-up if followUp is true. It sets the time of the next
// sweep, and the time of a follow-up if some records are not in sync.
func (c check) scheduleNext(followUp bool) {
	c.DueMillis = cmp.Or(c.NextMillis, c.t.Now+c.intervalMillis())
	// The next sweep follows at once if it was requested during this sweep (Again), or if this sweep left out the unlinked
	// records.
	if c.Again || c.LinkedOnly {
		c.DueMillis = c.t.Now + paceMillis
	}
	if !followUp {
		c.Number++
	}
	c.LinkedOnly, c.Again = false, false
	counts := c.Checked()
	if open := counts.Differing + counts.Unreadable + counts.UnderWay; open > 0 && open <= maxFollowedUp && !c.Uncounted {
		c.FollowUpMillis = c.t.Now + max(firstFollowUp.Milliseconds(), c.t.Now-c.StartedMillis)
	}
}

// StartSweep starts a sweep now. If a sweep is still visiting the local records, the new sweep follows it, because the running
// sweep may have passed a record before that record was deleted.
func StartSweep(t *txn.Txn, system string) error { return StartSweepBy(t, system, t.Now) }

// StartSweepBy makes the next sweep start no later than atMillis. If a sweep is still visiting the local records, the next sweep
// starts as soon as that sweep ends.
func StartSweepBy(t *txn.Txn, system string, atMillis int64) error {
	r, err := load(t, system, model.SweepSlot)
	if err != nil {
		return err
	}
	c := check{r}
	switch {
	// The running sweep has visited all local records, so the next sweep may replace it.
	case c.CurrentPhase() > Unlisted:
		c.NextMillis = min(cmp.Or(c.NextMillis, t.Now+c.intervalMillis()), atMillis)
	case c.Open():
		c.Again = true
	case c.DueMillis == 0 || c.DueMillis > atMillis:
		c.DueMillis = atMillis
	}
	return c.saveSweep()
}

// StartLinked replaces the current sweep with a sweep of only the linked records. A full sweep follows. The short sweep ends much
// sooner, because a system may have far more unlinked records, and a full sweep may have to read them all.
func StartLinked(t *txn.Txn, system string) error {
	r, err := load(t, system, model.SweepSlot)
	if err != nil {
		return err
	}
	r.begin(&agentv1.Scan{Kind: model.Sweep, Number: r.Number, LinkedOnly: true})
	return check{r}.saveSweep()
}

// IsLinkedOver reports whether the sweep of [StartLinked] has ended.
func IsLinkedOver(t *txn.Txn, system string) (bool, error) {
	s, _, err := Get(t.Tx, system, model.SweepSlot)
	return !s.LinkedOnly, err
}

// isRereadDue reports whether this sweep reads a record even if its revision is known.
//
// Number counts the completed sweeps, so each record has its turn once in rereadPeriod sweeps.
func (c check) isRereadDue(key connectors.Key) bool {
	return (uint64(crc32.ChecksumIEEE([]byte(key)))+c.Number)%rereadPeriod == 0
}

// noteHolds visits a page of the system's holds, and makes their linked records unsettled, so that the sweep reads those records.
// The sweep needs this phase because the hold of an entry, such as a refused comment, cannot be found from the entry's record.
//
// Three kinds of hold are skipped: a hold without a local record, a hold that only describes a partner's system, and a hold whose
// difference is wanted (the outcome Intended). For example, a file exceeds the size limit that the user has chosen, or an operator
// has skipped the change.
func (c check) noteHolds() error {
	c.LastPage = true
	if c.Uncounted {
		return nil
	}
	visited := 0
	return waits.EachHold(c.t.Tx, c.system, c.Position, func(h model.Hold) error {
		if visited++; visited > maxRows {
			c.LastPage = false
			return store.ErrStop
		}
		c.Position = waits.Cursor(&h)
		d, err := waits.ExplainHold(c.t.Tx, verified.Difference{}, &h)
		if err != nil || h.Key == "" || h.IsAboutPartner() || d.Reason.Outcome() == verified.Intended {
			return err
		}
		if sh, err := c.shadowOf(h.Key); err != nil || sh == nil || sh.State() != shadow.Synced {
			return err
		}
		return c.expect(h.Key, 0)
	})
}

// expect makes a record unsettled, so that the sweep compares the record's next read. It does nothing if the record already has
// an outcome. reads is the number of reads that the caller is queuing for the record, which count toward maxReads.
func (c check) expect(key connectors.Key, reads uint64) error {
	s := verified.Subject{Key: key}
	// If the record has no finding, found is zero, and the zero outcome is Unsettled. So such a record passes the next test.
	found, exists, err := c.findings().Get(c.t.Tx, s)
	if err != nil || c.Uncounted || found.Outcome != verified.Unsettled {
		return err
	}
	if !exists {
		// The phase Settling selects only records that have an unsettled finding. If that finding is gone, another read has
		// settled the record as in sync since it was selected. A new finding would count the record twice.
		if c.CurrentPhase() == Settling {
			return nil
		}
		c.Unsettled++
	}
	found.Reads += reads
	return c.findings().Put(c.t.Tx, s, found)
}

// compareSynced settles a record that the work queue has just read or failed to read, if the record is unsettled in the sweep.
// verify compares that read with the pact.
func compareSynced(t *txn.Txn, system string, key connectors.Key, verify func() (Verdict, error)) error {
	s := verified.Subject{Key: key}
	found, exists, err := verified.Findings{System: system, Slot: string(model.SweepSlot)}.Get(t.Tx, s)
	if err != nil || !exists || found.Outcome != verified.Unsettled || t.PactOf(system) == nil {
		return err
	}
	loaded, err := load(t, system, model.SweepSlot)
	// In the phase Idle the sweep has ended, and in the phase Clearing the finding is left from the previous sweep.
	if err != nil || loaded.CurrentPhase() <= Clearing || loaded.Uncounted {
		return err
	}
	c := check{loaded}
	v, err := verify()
	if err != nil {
		return err
	}
	progress, err := Progress(t, system, s, v.Record)
	if err != nil {
		return err
	}
	// The read has failed, but the work queue will retry it, so the record stays unsettled. The finding keeps the failure, which
	// is reported if no retry succeeds in time.
	if verified.OutcomeOf(v.Differences) == verified.Unreadable && progress == verified.Waiting {
		found.Record, found.Number, found.Differences = v.Record, v.Number, v.Differences[:min(len(v.Differences), maxDifferences)]
		return c.findings().Put(t.Tx, s, found)
	}
	if err := c.settle(s, &v); err != nil {
		return err
	}
	return c.save()
}
