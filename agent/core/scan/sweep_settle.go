package scan

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/verified"
)

const (
	// maxDifferences limits the differences that are stored for one record.
	maxDifferences = 500
	// roundDelay is the time before each round of the phase Settling.
	roundDelay = 2 * time.Second
	// earlyRoundDelay is how long after a requested sweep's reads a poll probably lists the edits that they saw.
	earlyRoundDelay = 5 * time.Second
	// A sweep waits this long for changes that are under way. Unless it only looks, each record that settles restarts the wait.
	requestedPatience = 10 * time.Second
	repairPatience    = 45 * time.Second
	periodicPatience  = 10 * time.Minute
	// maxReads limits how often the periodic sweep queues the read of one record.
	maxReads = 3
)

// put stores the verdict of a record with the given outcome.
func (r *run) put(s verified.Subject, v *Verdict, outcome verified.Outcome, fingerprint string) error {
	found := verified.Finding{Outcome: outcome, Number: v.Number, Record: v.Record, Differences: v.Differences, Fingerprint: fingerprint}
	if n := len(v.Differences); n > maxDifferences {
		slices.SortStableFunc(v.Differences, func(a, b verified.Difference) int { return int(b.Reason.Outcome()) - int(a.Reason.Outcome()) })
		found.Differences, found.Omitted = v.Differences[:maxDifferences], uint64(n-maxDifferences)
	}
	const differenceBytes = 64
	for _, d := range found.Differences {
		r.t.SpendBytes(differenceBytes + len(d.Message))
	}
	return r.findings.Put(r.t.Tx, s, found)
}

// postpone makes a record unsettled.
func (r *run) postpone(s verified.Subject, v *Verdict, fingerprint string) error {
	found, exists, err := r.findings.Get(r.t.Tx, s)
	if err != nil || found.Outcome != verified.Unsettled {
		return err
	}
	if !exists {
		r.Unsettled++
	}
	return r.put(s, v, verified.Unsettled, fingerprint)
}

// settle counts a record with its final verdict, unless it has one already.
func (r *run) settle(s verified.Subject, v *Verdict) error {
	found, exists, err := r.findings.Get(r.t.Tx, s)
	if err != nil || r.Uncounted || found.Outcome != verified.Unsettled {
		return err
	}
	if exists {
		r.Unsettled -= min(r.Unsettled, 1)
		if r.phase() == Settling && (r.isPeriodic() || r.Repaired) {
			r.SettleUntilMillis = r.t.Now + r.patience().Milliseconds()
		}
		if err := r.findings.Delete(r.t.Tx, s); err != nil {
			return err
		}
	}
	if v.Ignored {
		if v.Unshared && !r.isPeriodic() {
			r.Unshared++
		}
		return nil
	}
	outcome := verified.OutcomeOf(v.Differences)
	*r.counts.Of(outcome)++
	if outcome > verified.Intended || len(v.Differences) > 0 && !r.isPeriodic() {
		return r.put(s, v, outcome, "")
	}
	if exists && s.Key != "" && r.phase() < Uncreated { // the walk may have yet to reach it
		return r.mark(s.Key).Put(r.t.Tx, nil)
	}
	return nil
}

func (r *run) patience() time.Duration {
	switch {
	case r.isPeriodic():
		return periodicPatience
	case r.Repaired:
		return repairPatience
	}
	return requestedPatience
}

// beginRound schedules a round of the phase Settling.
func (r *run) beginRound() {
	if r.phase() != Settling {
		r.SettleUntilMillis = 0
		if !r.isPeriodic() && !r.Repaired {
			r.FollowUpMillis = r.t.Now + earlyRoundDelay.Milliseconds()
		}
	}
	r.enter(Settling)
	r.DueMillis, r.LastRound = r.t.Now+roundDelay.Milliseconds(), false
}

// visitUnsettled visits a page of the findings, and settles the unsettled ones or adds them to Pending.
func (r *run) visitUnsettled() error {
	if len(r.Position) == 0 {
		if started, err := r.startRound(); err != nil || !started {
			return err
		}
		if r.Again { // the next sweep is urgent, and has a result of its own
			r.Uncounted, r.LastPage = true, true
			return nil
		}
	}
	return r.visitFindings(func(s verified.Subject, found verified.Finding) error {
		if found.Outcome != verified.Unsettled {
			return nil
		}
		return r.revisit(s, &found)
	})
}

// visitFindings calls visit for the next page of the findings.
func (r *run) visitFindings(visit func(verified.Subject, verified.Finding) error) error {
	visited := 0
	r.LastPage = true
	return r.findings.Each(r.t.Tx, r.Position, func(s verified.Subject, found verified.Finding) error {
		if visited++; visited > maxRows || r.t.BudgetExhausted() {
			r.LastPage = false
			return store.ErrStop
		}
		r.Position = r.findings.Position(s)
		return visit(s, found)
	})
}

// revisit handles one unsettled record in a round.
func (r *run) revisit(s verified.Subject, found *verified.Finding) error {
	progress, err := Progress(r.t, r.system, s, found.Record)
	if err != nil {
		return err
	}
	switch {
	case !r.LastRound && (progress == verified.Waiting || progress != "" && r.isPeriodic()):
		return nil
	case s.Key == "":
		return r.revisitUncreated(s)
	case !r.isPeriodic() && progress == verified.Waiting && verified.OutcomeOf(found.Differences) == verified.UnderWay:
		return r.settle(s, &Verdict{Record: found.Record, Number: found.Number, Differences: found.Differences})
	case !r.isPeriodic():
		r.Pending = append(r.Pending, string(s.Key))
		return nil
	}
	return r.revisitUnread(s, found, progress)
}

// revisitUnread handles a record of the periodic sweep whose read has had no result, and is not awaited any longer.
func (r *run) revisitUnread(s verified.Subject, found *verified.Finding, progress verified.Reason) error {
	last := &Verdict{Record: found.Record, Number: found.Number, Differences: found.Differences}
	sh, err := r.shadowOf(s.Key)
	if err != nil {
		return err
	}
	state, _, err := waits.LoadWork(r.t, r.system, waits.KeyItem(s.Key))
	switch {
	case err != nil:
		return err
	case state.Missing && !r.LastRound: // the queue tries it again within minutes
		return nil
	case sh != nil && sh.State() != shadow.Synced:
		if *last, _, err = VerifyUnread(r.t, r.system, sh); err != nil {
			return err
		}
	case found.Reads < maxReads && !r.LastRound && progress == "":
		r.Pending = append(r.Pending, string(s.Key))
		return nil
	case progress == verified.Paused:
		r.Uncounted = true
	case verified.OutcomeOf(found.Differences) != verified.Unreadable:
		last.Differences = []verified.Difference{{Kind: verified.KindRecord, Reason: verified.Unread, Message: "the record's read did not finish"}}
	}
	return r.settle(s, last)
}

// revisitUncreated judges a record again that had no link. If it has one now, its local record takes its place.
func (r *run) revisitUncreated(s verified.Subject) error {
	sh, err := r.t.LoadShadow(r.system, s.ID)
	if err != nil {
		return err
	}
	if sh == nil {
		return r.compareUncreated(s.ID)
	}
	if err := r.settle(s, &Verdict{Ignored: true}); err != nil {
		return err
	}
	if r.isPeriodic() { // its read-back has just been synced
		r.counts.Equal++
		return nil
	}
	r.Pending = append(r.Pending, string(sh.Key))
	return nil
}

// reopen makes a page of the findings unsettled again. In a requested sweep, it also queues their repair.
func (r *run) reopen() error {
	return r.visitFindings(func(s verified.Subject, found verified.Finding) error {
		if found.Outcome < verified.UnderWay || s == (verified.Subject{}) {
			return nil
		}
		if found.Outcome == verified.Differing && !r.isPeriodic() {
			if err := r.repair(s, &found); err != nil {
				return err
			}
		}
		*r.counts.Of(found.Outcome)--
		r.Unsettled++
		r.t.SpendRow()
		return r.findings.Put(r.t.Tx, s, verified.Finding{Record: found.Record, Number: found.Number})
	})
}

// startRound starts a round, unless it must wait because a poll may still list an edit that the sweep has seen. A poll that
// is far off or fails is not awaited.
//
// A listing may lag by minutes, but rarely does. So one early round takes place after the next poll. It settles only the
// records that have become equal, and finds out anew how long to wait for the others.
func (r *run) startRound() (started bool, err error) {
	const maxIdlePoll, margin = 2 * time.Minute, 5 * time.Second
	idle := r.t.Config.Systems[r.system].IdlePoll
	st, err := waits.LoadSystemState(r.t.Tx, r.system)
	switch {
	case err != nil:
		return false, err
	case idle > maxIdlePoll, st.ListedMillis >= r.PollAfterMillis, r.t.Now > r.PollAfterMillis+(idle+idle/2+margin).Milliseconds():
		if limit := r.t.Now + r.patience().Milliseconds(); r.SettleUntilMillis == 0 || r.SettleUntilMillis > limit {
			r.SettleUntilMillis = limit
		}
		r.LastRound = r.t.Now >= r.SettleUntilMillis
	case r.FollowUpMillis != 0 && st.ListedMillis >= r.FollowUpMillis:
		r.FollowUpMillis, r.PollAfterMillis, r.SettleUntilMillis = 0, 0, 0
	default:
		r.WaitCode, r.DueMillis = WaitPoll, r.t.Now+paceMillis/2
		return false, nil
	}
	return true, nil
}
