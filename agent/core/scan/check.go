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

// A check is a scan that compares a system's records with the pact. There are two kinds: the periodic sweep, which also syncs the
// records that it reads, and a verification ("entente verify"), which only looks. This file takes a check through its phases, and
// chooses the records that it compares. The walk calls visitPage and leavePhase.
//
// The comparison of one record gives a verdict, and the stored form of a verdict is a finding. A record is unsettled while it has
// yet to be compared again, and settled once it is counted under an outcome such as Equal or Differing. A sweep that cannot
// compare all records is Uncounted: it still syncs records, but stores no result.
//
// These are a check's phases in ascending order. It may skip some. When it is not running, it is in Idle, the lowest phase.
//
//	Clearing     removes the findings of the previous check
//	NotingHolds  notes the records that have a hold (only the sweep)
//	Listing      visits the records that the system lists
//	Unlisted     visits the linked records that the listing lacked
//	Uncreated    visits the pact's records that have no link
//	Reopening    makes records unsettled again (only when a finished check is reopened)
//	Settling     compares the unsettled records again, in rounds
//
// To select a record (want) is to note it for a read. A verification may be limited to Sample records, or to the changes since
// SinceMillis.

// check is the preset of the sweep and of verifications. It compares records with the pact.
type check struct{ *run }

func (c check) isSweep() bool { return c.slot == model.SweepSlot }

// Checked returns how many records a check has counted under each outcome.
func (s Scan) Checked() verified.Counts { return verified.DecodeCounts(s.Outcomes) }

// count adds n, which may be negative, to the number of records with an outcome. differences are those of the records.
func (c check) count(outcome verified.Outcome, differences []verified.Difference, n int) {
	counts := c.Checked()
	*counts.Of(outcome) += uint64(n)
	if outcome == verified.Differing && len(differences) < maxDifferences && verified.IsInInbox(differences) { // a finding may lack the others
		counts.InInbox += uint64(n)
	}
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

// visitPage does the next part of the current phase.
func (c check) visitPage() error {
	switch p := c.CurrentPhase(); {
	// The later phases mainly serve the result, so a check without a result skips them. LastPage ends the current phase.
	case c.Uncounted && p > Unlisted:
		c.LastPage = true
		return nil
	case p == NotingHolds:
		return c.noteHolds()
	case p == Listing && c.hasSweepListingTimedOut():
		return c.handleListingFailure(&model.Fault{Class: connectors.ClassUnavailable, Message: "the listing did not finish"})
	case p == Listing:
		// A verification of all records asks for whole records, which saves their reads. A check with SinceMillis asks for update
		// times, so that it can skip old records.
		c.requestPage(!c.isSweep() && c.SinceMillis == 0, c.SinceMillis != 0)
		return nil
	case p == Unlisted:
		return c.visitUnlisted(c.selectLinked)
	case p == Uncreated:
		// A verification waits until the agent is ready. The sweep does not wait, and gives up its result instead.
		if ready, err := c.isReady(); err != nil || !ready {
			c.Uncounted, c.LastPage = true, true
			return err
		}
		return c.visitShared(c.sampleShared)
	case p == Reopening:
		return c.reopen()
	}
	return c.visitUnsettled()
}

// hasSweepListingTimedOut reports whether c is the sweep, and its listing has been failing for a whole sweep interval.
func (c check) hasSweepListingTimedOut() bool {
	return c.isSweep() && c.FailingMillis != 0 && c.t.Now-c.FailingMillis >= c.intervalMillis()
}

// leavePhase enters the next phase, or finishes the check. A check of a sample skips the listing, and picks its records from the
// pact. After the last walk over the records, rounds of the phase Settling follow until no record is unsettled or the last round
// is over.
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

// finish ends the check, and usually stores its counts as the system's latest result.
func (c check) finish() error {
	// A check that has finished before was reopened, for a sweep's follow-up or for a repair.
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
	// The result for some of the records must not hide an earlier result for all records. The exception is a partial check that
	// finds a problem although the full result says that everything is in sync.
	hides := exists && old.Full && !result.Full && (result.InSync() || !old.InSync())
	// A verification requests an early sweep in two cases. If records were unreadable, no edit will announce that they can be
	// read again. If an earlier result with problems stays, this verification may have removed the findings behind that result.
	if !c.isSweep() && (result.Unreadable > 0 || hides && !old.InSync()) {
		if err := StartSweepBy(c.t, c.system, c.t.Now+firstFollowUp.Milliseconds()); err != nil {
			return err
		}
	}
	// A reopened check does not replace the result of another check that has finished since the reopened check first started.
	if outdated := followUp && old.StartedMillis != c.StartedMillis && old.FinishedMillis > c.StartedMillis; hides || outdated {
		return nil
	}
	return verified.PutLatest(c.t.Tx, c.system, result)
}

// handleListingFailure ends the listing early, and stores the failure as a finding of the whole system. The linked records are
// still read, but the check cannot find the remaining records that only the system has.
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
	// The sweep reads through the work queue, which syncs the record. A verification needs a read of its own if the listing lacks
	// the record's content, has content under another key, or reports a deletion, or if the step has used up its write budget.
	case c.isSweep(), item.Record == nil, item.Record.Key != item.Key, item.Deleted != nil, c.t.BudgetExhausted():
		return c.want(item.Key)
	}
	return c.compareRead(item.Record, clockAhead)
}

// selectListed reports whether the check has yet to compare a listed record. sh is the record's shadow, or nil if the record is
// not linked. A linked record is marked as listed, so that the phase Unlisted skips it.
//
// If the check is limited by SinceMillis, a record that was last updated before that time is compared only if it is linked and
// has changed in the pact since then.
func (c check) selectListed(item connectors.Item, sh *shadow.Record) (bool, error) {
	updated := model.UpdateTime(item)
	old := c.SinceMillis != 0 && !updated.IsZero() && updated.UnixMilli() < c.SinceMillis
	if sh == nil {
		if old || c.LinkedOnly {
			return false, nil
		}
		// An unlinked record that has a finding was visited already.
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

// visitByRevision handles a linked record in the sweep's listing. If the agent already knows the listed revision, the shadow
// stands in for the record, which saves a read. The record is read anyway if it is its turn; see rereadPeriod. A record that no
// longer syncs is not read.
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
	// A record with a finding either has an outcome already, or awaits a read that will settle it.
	if _, expected, err := c.findings().Get(c.t.Tx, s); err != nil || expected || c.Uncounted {
		return err
	}
	v, needsRead, err := VerifyUnread(c.t, c.system, sh)
	if err != nil {
		return err
	}
	// A verification may have found a difference that the shadow does not show.
	doubted, err := HasOpenFinding(c.t, c.system, s)
	if err != nil {
		return err
	}
	if needsRead || doubted && sh.State() == shadow.Synced {
		return c.want(sh.Key)
	}
	return c.settle(s, &v)
}

// selectLinked handles a linked record that was not listed, or that is part of a sample. It selects the record for a read if the
// record syncs, and otherwise judges it by its shadow. It skips a record that already has a finding, except for an unsettled
// finding of the sweep.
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

// sampleShared calls visitSharedRecord. If that call has compared the record or selected it for a read, the record counts toward
// the size of the sample.
func (c check) sampleShared(id crdt.RecordID) error {
	// Each selected record is either counted under an outcome, unsettled, or waiting for its read.
	selected := func() uint64 { return c.Checked().Checked() + c.Unsettled + c.Pending }
	before := selected()
	err := c.visitSharedRecord(id)
	c.Sampled += selected() - before
	return err
}

// visitSharedRecord handles one record of the pact in the phase Uncreated. A record without a link is judged as missing from the
// system. A linked record is handled only in a sample, because the earlier phases of any other check have covered it.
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

// compareUncreated judges a record of the pact that has no link. If the agent has simply not created the record, the sweep queues
// the create, and judges the record again later.
func (c check) compareUncreated(id crdt.RecordID) error {
	s := verified.Subject{ID: id}
	v, err := VerifyUncreated(c.t, c.system, id)
	if err != nil {
		return err
	}
	if !c.isSweep() {
		return c.judge(s, &v, nil, 0)
	}
	// Unwritten means that nothing explains why the record is missing. In the phase Settling, the create has had its chance.
	if !v.Ignored && v.Differences[0].Reason == verified.Unwritten && c.CurrentPhase() != Settling {
		if err := waits.EnqueueRecord(c.t, c.system, id); err != nil {
			return err
		}
		return c.postpone(s, &v, "")
	}
	return c.settle(s, &v)
}
