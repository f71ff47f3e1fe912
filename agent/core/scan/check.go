package scan

import (
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// check is the preset of the sweep and of verifications. It compares records with the pact.
type check struct{ *run }

func (c check) isSweep() bool { return c.slot == model.SweepSlot }

// Checked returns a check's records by outcome.
func (s Scan) Checked() verified.Counts { return verified.DecodeCounts(s.Outcomes) }

// count adds n to the records with an outcome.
func (c check) count(outcome verified.Outcome, n int) {
	counts := c.Checked()
	*counts.Of(outcome) += uint64(n)
	c.Outcomes = verified.EncodeCounts(counts)
}

// isReady reports whether the agent has what a comparison needs: the pact with its feed, and the system's schema.
func (c check) isReady() (bool, error) {
	p := c.t.PactOf(c.system)
	if p == nil || c.t.Config.Systems[c.system].SchemaPending {
		return false, nil
	}
	feed, err := localfeed.GetFeed(c.t.Tx, p.Name)
	return feed.Ready(), err
}

func (c check) visitPage() error {
	switch p := c.CurrentPhase(); {
	case c.Uncounted && p > Unlisted:
		c.LastPage = true
		return nil
	case p == NotingHolds:
		return c.noteHolds()
	case p == Listing && c.isSweep() && c.FailingMillis != 0 && c.t.Now-c.FailingMillis >= c.intervalMillis():
		return c.handleListingFailure(&model.Fault{Class: connectors.ClassUnavailable, Message: "the listing did not finish"})
	case p == Listing:
		c.requestPage(!c.isSweep() && c.SinceMillis == 0, c.SinceMillis != 0)
		return nil
	case p == Unlisted:
		return c.visitUnlisted(c.selectLinked)
	case p == Uncreated:
		if ready, err := c.isReady(); err != nil || !ready { // only the sweep gets here unready
			c.Uncounted, c.LastPage = true, true
			return err
		}
		return c.visitShared(c.sampleShared)
	case p == Reopening:
		return c.reopen()
	}
	return c.visitUnsettled()
}

func (c check) leavePhase() error {
	switch p := c.CurrentPhase(); {
	case p == Clearing && c.isSweep():
		c.enter(NotingHolds)
	case p == Clearing && c.Sample > 0, p == Unlisted && !c.Uncounted:
		c.enter(Uncreated)
	case p == Clearing, p == NotingHolds:
		c.enter(Listing)
	case p == Listing:
		c.enter(Unlisted)
	case c.Unsettled == 0 || c.Uncounted || p == Settling && c.LastRound:
		return c.finish()
	default:
		c.beginRound()
	}
	return nil
}

// finish ends the check and stores its result.
func (c check) finish() error {
	followUp := c.FinishedMillis != 0
	if c.end(model.ScanDone); c.isSweep() {
		c.scheduleNext(followUp)
	}
	if c.Uncounted {
		return nil
	}
	result := verified.Result{StartedMillis: c.StartedMillis, FinishedMillis: c.t.Now, Full: c.Sample == 0 && c.SinceMillis == 0, Counts: c.Checked()}
	old, exists, err := verified.Latest(c.t.Tx, c.system)
	if err != nil {
		return err
	}
	// A part of the records must not hide the result for all, unless it shows that to be out of date.
	hides := exists && old.Full && !result.Full && (result.InSync() || !old.InSync())
	// No edit announces that a record can be read again. And this check has removed the findings of a result that stays.
	if !c.isSweep() && (result.Unreadable > 0 || hides && !old.InSync()) {
		if err := StartSweepBy(c.t, c.system, c.t.Now+firstFollowUp.Milliseconds()); err != nil {
			return err
		}
	}
	if outdated := followUp && old.StartedMillis != c.StartedMillis && old.FinishedMillis > c.StartedMillis; hides || outdated {
		return nil
	}
	return verified.PutLatest(c.t.Tx, c.system, result)
}

// handleListingFailure ends the listing early. The linked records are still read, but extra ones stay unknown.
func (c check) handleListingFailure(f *model.Fault) error {
	c.LastPage = true
	return c.settle(verified.Subject{}, &Verdict{Differences: []verified.Difference{{
		Kind: verified.KindListing, Reason: verified.Unread, Code: f.Code(), Message: f.Message,
	}}})
}

// visitListed compares a listed record, or selects it for a read.
func (c check) visitListed(item connectors.Item, clockAhead time.Duration) error {
	c.checkCountable()
	sh, err := c.shadowOf(item.Key)
	if err != nil {
		return err
	}
	switch needed, err := c.selectListed(item, sh); {
	case err != nil || !needed:
		return err
	case c.isSweep() && sh != nil:
		return c.visitByRevision(item, sh)
	case c.isSweep(), item.Record == nil, item.Record.Key != item.Key, item.Deleted != nil, c.t.BudgetExhausted():
		return c.want(item.Key)
	}
	return c.compareRead(item.Record, clockAhead)
}

// selectListed marks a listed record, and reports whether the check has yet to compare it. sh is nil if it is not linked.
func (c check) selectListed(item connectors.Item, sh *shadow.Record) (bool, error) {
	updated := model.UpdateTime(item)
	old := c.SinceMillis != 0 && !updated.IsZero() && updated.UnixMilli() < c.SinceMillis
	if sh == nil {
		if old || c.LinkedOnly {
			return false, nil
		}
		if _, seen, err := c.findings().Get(c.t.Tx, verified.Subject{Key: item.Key}); err != nil || seen {
			return false, err
		}
		skip, err := pipeline.NeedsNoRead(c.t, c.system, item, c.t.Config.Systems[c.system].BackfillBefore)
		if skip {
			c.Unshared++
		}
		return !skip, err
	}
	if first, err := c.item(stageListed, item.Key).Add(c.t.Tx, nil); err != nil || !first || !old {
		return first, err
	}
	return ChangedSince(c.t, c.system, sh.Shared(), c.SinceMillis)
}

// visitByRevision handles a linked record in the sweep's listing. It needs no read if the system has confirmed its shadow.
func (c check) visitByRevision(item connectors.Item, sh *shadow.Record) error {
	known, err := c.t.IsKnownRevision(c.system, item)
	if err != nil {
		return err
	}
	if sh.State() == shadow.Synced && (!known || !c.Uncounted && c.isRereadDue(item.Key)) {
		return c.want(item.Key)
	}
	return c.compareUnread(sh)
}

// compareUnread judges a linked record by its shadow, or selects it for a read if that is not enough.
func (c check) compareUnread(sh *shadow.Record) error {
	s := verified.Subject{Key: sh.Key}
	if _, expected, err := c.findings().Get(c.t.Tx, s); err != nil || expected || c.Uncounted {
		return err
	}
	v, needsRead, err := VerifyUnread(c.t, c.system, sh)
	if err != nil {
		return err
	}
	doubted, err := HasOpenFinding(c.t, c.system, s) // the shadow may hide what a verification has found
	if err != nil {
		return err
	}
	if needsRead || doubted && sh.State() == shadow.Synced {
		return c.want(sh.Key)
	}
	return c.settle(s, &v)
}

// selectLinked selects a linked record that was not listed for a read, unless it needs no read.
func (c check) selectLinked(sh *shadow.Record) error {
	found, exists, err := c.findings().Get(c.t.Tx, verified.Subject{Key: sh.Key})
	switch {
	case err != nil, exists && (!c.isSweep() || found.Outcome != verified.Unsettled):
		return err
	case sh.State() == shadow.Synced:
		return c.want(sh.Key)
	case c.SinceMillis != 0:
		return nil
	}
	return c.compareUnread(sh)
}

// sampleShared is visitSharedRecord, and counts the record if that has selected it.
func (c check) sampleShared(id crdt.RecordID) error {
	selected := func() uint64 { return c.Checked().Checked() + c.Unsettled + c.Pending }
	before := selected()
	err := c.visitSharedRecord(id)
	c.Sampled += selected() - before
	return err
}

func (c check) visitSharedRecord(id crdt.RecordID) error {
	if linked, err := localfeed.HasShadow(c.t.Tx, c.system, id); err != nil || linked && c.Sample == 0 {
		return err
	}
	sh, err := c.t.LoadShadow(c.system, id)
	if err != nil {
		return err
	}
	if sh != nil {
		return c.selectLinked(sh)
	}
	if c.SinceMillis != 0 {
		if changed, err := ChangedSince(c.t, c.system, id, c.SinceMillis); err != nil || !changed {
			return err
		}
	}
	return c.compareUncreated(id)
}

// compareUncreated judges a record of the pact that has no link. The sweep queues its create if nothing has.
func (c check) compareUncreated(id crdt.RecordID) error {
	s := verified.Subject{ID: id}
	v, err := VerifyUncreated(c.t, c.system, id)
	if err != nil {
		return err
	}
	if !c.isSweep() {
		return c.judge(s, &v, nil, 0)
	}
	if !v.Ignored && v.Differences[0].Reason == verified.Unwritten && c.CurrentPhase() != Settling {
		if err := waits.EnqueueRecord(c.t, c.system, id); err != nil {
			return err
		}
		return c.postpone(s, &v, "")
	}
	return c.settle(s, &v)
}
