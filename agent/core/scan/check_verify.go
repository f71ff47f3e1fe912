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

// startVerification starts a verification, unless one is running.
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

// HandleRepair starts the repair of what a verification has found.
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
	r.State, r.Repaired, r.DueMillis, r.FollowUpMillis = model.ScanRunning, true, 0, 0
	return check{r}.advanceVerification()
}

// advanceVerification is advance, but waits until the agent is ready to compare.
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

// judge settles a record of a verification, or postpones it. A read races with users and with the agent's own
// writes, so a difference counts only if the next round finds the same state. rec is nil if no record was read.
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
	switch settling := c.CurrentPhase() == Settling && c.SettleUntilMillis != 0; { // which leaves out the early round
	case settling && now == before.Fingerprint && outcome != verified.UnderWay:
		return c.settle(s, v)
	case settling && c.LastRound:
		markUnderWay(v.Differences)
		return c.settle(s, v)
	}
	if slices.ContainsFunc(v.Differences, func(d verified.Difference) bool { return d.Reason == verified.Unsent }) {
		c.PollAfterMillis = max(c.PollAfterMillis, c.listedBy(rec, clockAhead))
	}
	return c.postpone(s, v, now)
}

// markUnderWay changes the reasons that a race can cause, for a record that keeps changing.
func markUnderWay(differences []verified.Difference) {
	for i, d := range differences {
		if d.Reason == verified.Unsent {
			differences[i].Reason = verified.Sending
		} else if d.Reason == verified.Unwritten {
			differences[i].Reason = verified.Writing
		}
	}
}

// fingerprint returns a digest of the differences of a record, and of the state of both sides that they concern.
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

// listedBy returns the time from which a poll lists the last change of rec, which may be nil.
func (c check) listedBy(rec *connectors.Record, clockAhead time.Duration) int64 {
	const margin = time.Minute // for coarse times
	changed, caps := c.t.Now, c.t.Config.Systems[c.system].Capabilities
	if rec == nil || rec.Deleted { // the long lags are those of searches, which list no deletions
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

// repair queues a record that needsRepair. It retries the record's refused writes, and clears the parts of its shadow
// that hide a difference. The ordinary rules do the rest.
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
		switch {
		case d.Reason != verified.Drifted && d.Reason != verified.Edited || sh == nil:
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
