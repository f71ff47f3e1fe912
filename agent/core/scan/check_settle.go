package scan

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/verified"
)

// A check (a sweep or a verification) runs while users edit records and the agent syncs them, so a difference may be gone a moment
// later. The check therefore keeps such a record unsettled: the record has a stored finding, but no outcome yet. At the end, the
// phase Settling compares the unsettled records again, in rounds.
//
// This file stores the findings and runs the rounds, which start in beginRound and visitUnsettled.
//
// Unsettled is the zero [verified.Outcome], so a record without a finding reads as Unsettled too.
//
// The last round is the first that starts at or after SettleUntilMillis. To want a record is to select it for a read.

const (
	// maxDifferences limits the differences that are stored for one record.
	maxDifferences = 500
	// roundDelay is the time before each round of the phase Settling.
	roundDelay = 2 * time.Second
	// earlyRoundDelay is how long after a verification's reads a poll probably lists the edits that they saw.
	earlyRoundDelay = 5 * time.Second
	// requestedPatience is how long a verification waits for changes that are under way.
	requestedPatience = 10 * time.Second
	// repairPatience replaces requestedPatience during a repair. Each record that settles restarts this wait.
	repairPatience = 45 * time.Second
	// periodicPatience is how long the sweep waits for changes that are under way. Each record that settles restarts this wait.
	periodicPatience = 10 * time.Minute
	// maxReads limits how often the sweep queues the read of one record.
	maxReads = 3
)

// put stores the verdict of a record as a finding with the given outcome. If the verdict has more than maxDifferences
// differences, put keeps the gravest.
func (c check) put(s verified.Subject, v *Verdict, outcome verified.Outcome, fingerprint string) error {
	found := verified.Finding{Outcome: outcome, Number: v.Number, Record: v.Record, Differences: v.Differences, Fingerprint: fingerprint}
	if n := len(v.Differences); n > maxDifferences {
		slices.SortStableFunc(v.Differences, func(a, b verified.Difference) int { return int(b.Reason.Outcome()) - int(a.Reason.Outcome()) })
		found.Differences, found.Omitted = v.Differences[:maxDifferences], uint64(n-maxDifferences)
	}
	const differenceBytes = 64
	for _, d := range found.Differences {
		c.t.SpendBytes(differenceBytes + len(d.Message))
	}
	return c.findings().Put(c.t.Tx, s, found)
}

// postpone stores a record's verdict as an unsettled finding, so that a later round compares the record again. It does nothing if
// the record already has an outcome.
func (c check) postpone(s verified.Subject, v *Verdict, fingerprint string) error {
	found, exists, err := c.findings().Get(c.t.Tx, s)
	if err != nil || found.Outcome != verified.Unsettled {
		return err
	}
	if !exists {
		c.Unsettled++
	}
	return c.put(s, v, verified.Unsettled, fingerprint)
}

// settle counts a record under the outcome of its final verdict, unless a finding already gives the record an outcome. A finding
// is kept if the record is not in sync. A verification also keeps a finding that has only intended differences.
func (c check) settle(s verified.Subject, v *Verdict) error {
	found, exists, err := c.findings().Get(c.t.Tx, s)
	if err != nil || c.Uncounted || found.Outcome != verified.Unsettled {
		return err
	}
	if exists {
		c.Unsettled -= min(c.Unsettled, 1)
		// Records are still settling, so wait longer for the remaining records.
		if c.CurrentPhase() == Settling && (c.isSweep() || c.Repaired) {
			c.SettleUntilMillis = c.t.Now + c.patience().Milliseconds()
		}
		if err := c.findings().Delete(c.t.Tx, s); err != nil {
			return err
		}
	}
	if v.Ignored {
		if v.Unshared && !c.isSweep() {
			c.Unshared++
		}
		return nil
	}
	outcome := verified.OutcomeOf(v.Differences)
	c.count(outcome, v.Differences, 1)
	if outcome > verified.Intended || len(v.Differences) > 0 && !c.isSweep() {
		return c.put(s, v, outcome, "")
	}
	// The record's finding is gone, and the walk may have yet to reach the record. Mark it as listed, so that it is not counted
	// twice.
	// The phases before Uncreated are those that walk over the local records.
	if exists && s.Key != "" && c.CurrentPhase() < Uncreated {
		return c.item(stageListed, s.Key).Put(c.t.Tx, nil)
	}
	return nil
}

// patience returns how long the check waits for changes that are under way.
func (c check) patience() time.Duration {
	switch {
	case c.isSweep():
		return periodicPatience
	case c.Repaired:
		return repairPatience
	}
	return requestedPatience
}

// beginRound schedules a round of the phase Settling.
func (c check) beginRound() {
	if c.CurrentPhase() != Settling {
		c.SettleUntilMillis = 0
		if !c.isSweep() && !c.Repaired {
			// In a verification, FollowUpMillis is the time from which a poll allows the early round; see startRound.
			c.FollowUpMillis = c.t.Now + earlyRoundDelay.Milliseconds()
		}
	}
	c.enter(Settling)
	c.DueMillis, c.LastRound = c.t.Now+roundDelay.Milliseconds(), false
}

// visitUnsettled does the next part of a round: it calls revisit for the unsettled records in a page of the findings.
func (c check) visitUnsettled() error {
	if len(c.Position) == 0 {
		if started, err := c.startRound(); err != nil || !started {
			return err
		}
		// Another sweep was requested meanwhile. That sweep will have a result of its own, so this sweep does not keep it
		// waiting.
		if c.Again {
			c.Uncounted, c.LastPage = true, true
			return nil
		}
	}
	return c.visitFindings(func(s verified.Subject, found verified.Finding) error {
		if found.Outcome != verified.Unsettled {
			return nil
		}
		return c.revisit(s, &found)
	})
}

// visitFindings calls visit for the next page of the findings.
func (c check) visitFindings(visit func(verified.Subject, verified.Finding) error) error {
	visited := 0
	c.LastPage = true
	return c.findings().Each(c.t.Tx, c.Position, func(s verified.Subject, found verified.Finding) error {
		if visited++; visited > maxRows || c.t.BudgetExhausted() {
			c.LastPage = false
			return store.ErrStop
		}
		c.Position = c.findings().Position(s)
		return visit(s, found)
	})
}

// revisit handles one unsettled record in a round. While the agent is still working on the record, the record stays unsettled
// until the last round. Otherwise a verification usually reads the record again, and the sweep continues in revisitUnread.
func (c check) revisit(s verified.Subject, found *verified.Finding) error {
	// progress is Waiting while the agent works on the record, Paused or Stalled if that work cannot proceed, and "" if there is
	// no work.
	progress, err := Progress(c.t, c.system, s, found.Record)
	if err != nil {
		return err
	}
	// The sweep also waits for work that is paused or stalled.
	worthWaiting := progress == verified.Waiting || progress != "" && c.isSweep()
	switch {
	case !c.LastRound && worthWaiting:
		return nil
	// The finding is about a shared record that had no local record.
	case s.Key == "":
		return c.revisitUncreated(s)
	// This is the last round, and the change is still under way, as the finding says already.
	case !c.isSweep() && progress == verified.Waiting && verified.OutcomeOf(found.Differences) == verified.UnderWay:
		return c.settle(s, &Verdict{Record: found.Record, Number: found.Number, Differences: found.Differences})
	case !c.isSweep():
		return c.want(s.Key)
	}
	return c.revisitUnread(s, found, progress)
}

// revisitUnread handles a record that the sweep has queued for a read, when that read has not settled the record and the sweep no
// longer waits for the read. It queues the read again, up to maxReads times in all, and then settles the record as unreadable.
// progress is the record's result of [Progress].
func (c check) revisitUnread(s verified.Subject, found *verified.Finding, progress verified.Reason) error {
	last := &Verdict{Record: found.Record, Number: found.Number, Differences: found.Differences}
	sh, err := c.shadowOf(s.Key)
	if err != nil {
		return err
	}
	state, _, err := waits.LoadWork(c.t, c.system, model.KeyItem(s.Key))
	switch {
	case err != nil:
		return err
	// The system did not return the record, and the work queue will try the read again within minutes.
	case state.Missing && !c.LastRound:
		return nil
	// The record has stopped syncing meanwhile, so its shadow is enough for a verdict.
	case sh != nil && sh.State() != shadow.Synced:
		if *last, _, err = VerifyUnread(c.t, c.system, sh); err != nil {
			return err
		}
	case found.Reads < maxReads && !c.LastRound && progress == "":
		return c.want(s.Key)
	// A paused system is not read, so the sweep cannot compare all records.
	case progress == verified.Paused:
		c.Uncounted = true
	case verified.OutcomeOf(found.Differences) != verified.Unreadable:
		last.Differences = []verified.Difference{{Kind: verified.KindRecord, Reason: verified.Unread, Message: "the record's read did not finish"}}
	}
	return c.settle(s, last)
}

// revisitUncreated judges a shared record again that had no link at its last comparison. If the record has been linked since, the
// check drops the finding under the shared ID, and counts or reads the local record instead.
func (c check) revisitUncreated(s verified.Subject) error {
	sh, err := c.t.LoadShadow(c.system, s.ID)
	if err != nil {
		return err
	}
	if sh == nil {
		return c.compareUncreated(s.ID)
	}
	if err := c.settle(s, &Verdict{Ignored: true}); err != nil {
		return err
	}
	// The sweep needs no read, because the read-back of the new copy has just been synced.
	if c.isSweep() {
		c.count(verified.Equal, nil, 1)
		return nil
	}
	return c.want(sh.Key)
}

// reopen visits a page of the findings, and makes the records that are not in sync unsettled again, so that the next rounds
// compare them. In a verification, it also queues the repair of each record that needs a repair.
func (c check) reopen() error {
	return c.visitFindings(func(s verified.Subject, found verified.Finding) error {
		repairs := !c.isSweep() && needsRepair(&found)
		isFine := found.Outcome < verified.UnderWay && !repairs
		isAboutSystem := s == (verified.Subject{})
		if isFine || isAboutSystem {
			return nil
		}
		if repairs {
			if err := c.repair(s, &found); err != nil {
				return err
			}
		}
		c.count(found.Outcome, found.Differences, -1)
		c.Unsettled++
		c.t.SpendRow()
		// The new finding has the zero outcome, Unsettled.
		return c.findings().Put(c.t.Tx, s, verified.Finding{Record: found.Record, Number: found.Number})
	})
}

// startRound starts a round, and reports whether it did. If the check has seen a local edit that the agent has not captured, the
// round waits for a poll that is sure to list the edit. The round does not wait if the system is polled rarely, or if that poll
// is overdue.
//
// A listing may lag by minutes, but rarely does. So one early round takes place after the next poll. The early round settles only
// the records that have become equal, and works out anew how long to wait for the other records.
func (c check) startRound() (started bool, err error) {
	const maxIdlePoll, margin = 2 * time.Minute, 5 * time.Second
	idle := c.t.Config.Systems[c.system].IdlePoll
	st, err := waits.LoadSystemState(c.t.Tx, c.system)
	switch {
	case err != nil:
		return false, err
	// An ordinary round starts if the system is polled rarely, if the awaited poll has happened, or if that poll is overdue. idle
	// is the longest time between polls, ListedMillis is the time of the last poll, and a poll from PollAfterMillis on lists all
	// edits that the check has seen.
	case idle > maxIdlePoll, st.ListedMillis >= c.PollAfterMillis, c.t.Now > c.PollAfterMillis+(idle+idle/2+margin).Milliseconds():
		if limit := c.t.Now + c.patience().Milliseconds(); c.SettleUntilMillis == 0 || c.SettleUntilMillis > limit {
			c.SettleUntilMillis = limit
		}
		c.LastRound = c.t.Now >= c.SettleUntilMillis
	// This is the early round.
	case c.FollowUpMillis != 0 && st.ListedMillis >= c.FollowUpMillis:
		c.FollowUpMillis, c.PollAfterMillis, c.SettleUntilMillis = 0, 0, 0
	default:
		c.WaitCode, c.DueMillis = WaitPoll, c.t.Now+paceMillis/2
		return false, nil
	}
	return true, nil
}
