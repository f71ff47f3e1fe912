package scan

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// A verification ("entente verify") is a check that reads records and compares them with the pact, without syncing them. This
// file starts a verification, judges its reads, and repairs the differences if the operator asks for that afterward.
//
// To postpone a record is to compare it again in a later round.
//
// The rounds take place in the last phase, Settling. A difference has the reason Unsent if the agent has missed a local change, and
// Unwritten if it has not applied a change of the pact. clockAhead is how far the system's clock is ahead of the agent's.

// startVerification starts a verification, unless the system already has an open verification or can only be written. In any
// case, it first stores which limitations the operator accepts or no longer accepts. A limitation is a field that the system
// cannot store or return.
func startVerification(t *txn.Txn, e *event.StartScanCommand, settings *agentv1.Scan) error {
	for _, f := range e.Accept {
		if err := waits.AcceptLimitation(t, e.System, f, e.By); err != nil {
			return err
		}
	}
	for _, f := range e.Unaccept {
		if err := waits.UnacceptLimitation(t, e.System, f); err != nil {
			return err
		}
	}
	r, err := load(t, e.System, model.VerifySlot)
	if err != nil {
		return err
	}
	t.AddEffect(effect.CommandResult{AlreadyDone: r.Open()})
	if r.Open() || t.Config.Systems[e.System].WriteOnly {
		return nil
	}
	r.begin(settings)
	return check{r}.advanceVerification()
}

// HandleRepair reopens the system's last completed verification, to repair the differences that the verification has found.
func HandleRepair(t *txn.Txn, e event.RepairCommand) error {
	r, err := load(t, e.System, model.VerifySlot)
	if err != nil {
		return err
	}
	if r.StartedMillis != e.StartedMillis || r.State != model.ScanDone {
		t.AddEffect(effect.Refuse(effect.RefusedVerifyReplaced, "the check whose differences are to be repaired is not the system's last completed one"))
		return nil
	}
	t.AddEffect(effect.CommandResult{})
	r.enter(Reopening)
	// The phase Reopening queues the repairs. With both times at 0, the next step is due at once, and there is no early round.
	r.State, r.Repaired, r.DueMillis, r.FollowUpMillis = model.ScanRunning, true, 0, 0
	return check{r}.advanceVerification()
}

// advanceVerification continues a verification like [run.advance], but makes it wait while the agent is not ready to compare.
func (c check) advanceVerification() error {
	ready, err := c.isReady()
	if err != nil {
		return err
	}
	if !ready && c.Open() && !c.isWaiting() {
		c.DueMillis, c.WaitCode = c.t.Now+paceMillis, WaitFeed
	}
	return c.advance()
}

func (c check) compareRead(rec *connectors.Record, clockAhead time.Duration) error {
	v, err := VerifyRead(c.t, c.system, rec, clockAhead)
	if err != nil {
		return err
	}
	return c.judge(verified.Subject{Key: rec.Key}, &v, rec, clockAhead)
}

func (c check) compareFailed(e *event.ReadFailed) error {
	v, err := VerifyFailed(c.t, c.system, e.Key, &e.Fault)
	if err != nil {
		return err
	}
	return c.judge(verified.Subject{Key: e.Key}, &v, nil, 0)
}

// judge settles a record of a verification, or postpones it. rec is nil if no record was read.
//
// A record that is equal, or that differs only as intended, is settled at once. Any other difference may be a race of the read
// with a user or with the agent's own write. The difference therefore counts only if a later round finds the same state. A record
// that is still changing in the last round counts as under way.
func (c check) judge(s verified.Subject, v *Verdict, rec *connectors.Record, clockAhead time.Duration) error {
	outcome := verified.OutcomeOf(v.Differences)
	if outcome <= verified.Intended {
		return c.settle(s, v)
	}
	before, _, err := c.findings().Get(c.t.Tx, s)
	if err != nil {
		return err
	}
	now, err := c.fingerprint(v, rec)
	if err != nil {
		return err
	}
	// SettleUntilMillis is 0 in the early round. That round comes before the poll that is sure to list the edits that were seen,
	// so it confirms no difference.
	switch settling := c.CurrentPhase() == Settling && c.SettleUntilMillis != 0; {
	case settling && now == before.Fingerprint && outcome != verified.UnderWay:
		return c.settle(s, v)
	case settling && c.LastRound:
		markUnderWay(v.Differences)
		return c.settle(s, v)
	}
	// The agent has not captured a local edit yet. Later rounds wait for a poll that lists the edit.
	if slices.ContainsFunc(v.Differences, func(d verified.Difference) bool { return d.Reason == verified.Unsent }) {
		c.PollAfterMillis = max(c.PollAfterMillis, c.listedBy(rec, clockAhead))
	}
	return c.postpone(s, v, now)
}

// markUnderWay turns missed changes (Unsent, Unwritten) into changes that are under way (Sending, Writing). It is for a record
// whose differences may be due to a race.
func markUnderWay(differences []verified.Difference) {
	for i, d := range differences {
		if d.Reason == verified.Unsent {
			differences[i].Reason = verified.Sending
		} else if d.Reason == verified.Unwritten {
			differences[i].Reason = verified.Writing
		}
	}
}

// fingerprint returns a digest of a record's differences, of the pact's versions of the differing fields, and of the local record
// rec, which may be nil. Equal fingerprints in two rounds show that neither side has changed in between.
func (c check) fingerprint(v *Verdict, rec *connectors.Record) (string, error) {
	h := sha256.New()
	for _, d := range v.Differences {
		fmt.Fprintf(h, "%q %q %q %q %q\n", d.Kind, d.Field, d.Entry, d.Reason, d.Code)
		if d.Kind != verified.KindField && d.Kind != verified.KindReference {
			continue
		}
		version, err := txn.DesiredID(c.t, plan.RegisterKey(c.t.PactOf(c.system), v.Record, d.Field))
		if err != nil {
			return "", err
		}
		fmt.Fprintln(h, version)
	}
	if rec != nil {
		fmt.Fprintf(h, "%q %q", rec.Revision, model.Digest(rec.Fields))
	}
	return string(h.Sum(nil)[:8]), nil
}

// listedBy returns the time from which a poll is sure to list the last change of rec. rec is nil if no record was read.
//
// That is the time of the change plus MaxStaleness, the longest time by which the system's listing may lag.
func (c check) listedBy(rec *connectors.Record, clockAhead time.Duration) int64 {
	// The margin allows for systems whose update times are coarse.
	const margin = time.Minute
	changed, caps := c.t.Now, c.t.Config.Systems[c.system].Capabilities
	// Only searches lag for long, and searches do not list deletions.
	if rec == nil || rec.Deleted {
		return changed + min(caps.MaxStaleness, margin).Milliseconds()
	}
	if !rec.Updated.IsZero() && !caps.Table {
		changed = min(changed, rec.Updated.Add(margin-clockAhead).UnixMilli())
	}
	return changed + caps.MaxStaleness.Milliseconds()
}

// needsRepair reports whether a record differs, or is a one-way copy that a user has edited.
func needsRepair(found *verified.Finding) bool {
	isEdited := func(d verified.Difference) bool { return d.Reason == verified.Edited }
	return found.Outcome == verified.Differing || slices.ContainsFunc(found.Differences, isEdited)
}

// repair queues a record for which needsRepair is true. It retries the record's refused writes, and clears the parts of the
// record's shadow that hide a difference. Ordinary syncing then does the rest.
func (c check) repair(s verified.Subject, found *verified.Finding) error {
	t := c.t
	if !found.Record.IsZero() {
		if err := waits.ReleaseRecord(t, c.system, found.Record); err != nil {
			return err
		}
	}
	if s.Key == "" {
		return waits.EnqueueRecord(t, c.system, s.ID)
	}
	sh, err := c.shadowOf(s.Key)
	if err != nil {
		return err
	}
	for _, d := range found.Differences {
		// Drifted means that the values differ although the shadow shows them as synced. Edited means that a user has edited a
		// one-way copy. Syncing would do nothing in either case, unless Distrust clears that part of the shadow.
		hiddenByShadow := d.Reason == verified.Drifted || d.Reason == verified.Edited
		switch {
		case !hiddenByShadow || sh == nil:
		case d.Kind == verified.KindEntry:
			err = pipeline.RunWithEntries(t, c.system, sh.ID, func(p *entries.Planner) { entries.Distrust(p, d.Field, d.Entry) })
		default:
			err = pipeline.Run(t, c.system, sh.ID, func(p *plan.FieldPlanner) { plan.Distrust(p, d.Field, d.Outgoing) })
		}
		if err != nil {
			return err
		}
	}
	return waits.EnqueueNamed(t, c.system, s.Key, "", model.CauseOther)
}
