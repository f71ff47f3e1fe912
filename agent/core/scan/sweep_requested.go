package scan

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Reasons why a requested sweep waits, besides "system." and an error class.
const (
	WaitPoll = "verify.awaiting_poll"
	WaitFeed = "hub.catching_up"
)

const (
	// maxFailures is the number of consecutive calls without any result after which a requested sweep fails.
	maxFailures = 4
	// maxWait limits one wait for a quota, which resets at least daily. A later due time means that the clock went back.
	maxWait = 24 * time.Hour
)

// SweepStatus describes a sweep.
type SweepStatus struct {
	Phase                         Phase
	StartedMillis, FinishedMillis int64 // FinishedMillis is that of the check while a repair runs
	Sample                        uint64
	SinceMillis                   int64
	Counts                        verified.Counts
	Unshared                      uint64 // the listed records that are not meant to be shared
	Unsettled                     uint64 // the records that are to be compared again
	Repaired, Canceled            bool
	WaitCode                      string
	WaitUntilMillis               int64
	ErrorCode, ErrorMessage       string // why the sweep has failed
}

// SweepStatusOf returns the status of a system's requested sweep. ok is false if it never had one.
func SweepStatusOf(tx store.Tx, system string) (s SweepStatus, ok bool, err error) {
	m, ok, err := table.Sweeps.At(system, Requested).Get(tx)
	return SweepStatus{
		Phase: Phase(m.Phase), StartedMillis: m.StartedMillis, FinishedMillis: m.FinishedMillis, Sample: m.Sample, SinceMillis: m.SinceMillis,
		Counts: verified.DecodeCounts(m.Counts), Unshared: m.Unshared, Unsettled: m.Unsettled, Repaired: m.Repaired, Canceled: m.Canceled,
		WaitCode: m.WaitCode, WaitUntilMillis: m.DueMillis, ErrorCode: m.ErrorCode, ErrorMessage: m.ErrorMessage,
	}, ok, err
}

// HandleVerify starts a requested sweep, unless one is running.
func HandleVerify(t *txn.Txn, e event.VerifyCommand) error {
	if t.PactOf(e.System) == nil {
		t.AddEffect(effect.RefuseUnknownSystem())
		return nil
	}
	for _, f := range e.Accept {
		if err := waits.AcceptLimitation(t, e.System, f, e.By); err != nil {
			return err
		}
	}
	if t.Config.Systems[e.System].WriteOnly {
		t.AddEffect(effect.CommandResult{})
		return nil
	}
	r, _, err := load(t, e.System, Requested)
	if err != nil {
		return err
	}
	t.AddEffect(effect.CommandResult{AlreadyDone: r.phase() != Idle})
	if r.phase() != Idle {
		return nil
	}
	r.begin(&agentv1.Sweep{Sample: e.Sample, SinceMillis: e.SinceMillis})
	return r.advanceRequested()
}

// HandleRepair starts the repair of what a requested sweep has found.
func HandleRepair(t *txn.Txn, e event.RepairCommand) error {
	r, _, err := load(t, e.System, Requested)
	if err != nil {
		return err
	}
	if r.StartedMillis != e.Sweep || r.phase() != Idle || r.FinishedMillis == 0 || r.Canceled || r.ErrorCode != "" {
		t.AddEffect(effect.Refuse(effect.RefusedVerifyReplaced, "the check whose differences are to be repaired is not the system's last completed one"))
		return nil
	}
	t.AddEffect(effect.CommandResult{})
	r.enter(Reopening)
	r.Repaired, r.DueMillis, r.FollowUpMillis = true, t.Now, 0
	return r.advanceRequested()
}

// HandleCancel ends a requested sweep without a result. Repairs that it has queued go on.
func HandleCancel(t *txn.Txn, e event.CancelVerifyCommand) error {
	r, _, err := load(t, e.System, Requested)
	if err != nil {
		return err
	}
	t.AddEffect(effect.CommandResult{AlreadyDone: r.phase() == Idle})
	if r.phase() == Idle {
		return nil
	}
	r.Canceled = true
	r.abort()
	return r.save()
}

func (r *run) abort() {
	r.enter(Idle)
	r.Pending, r.Calling, r.WaitCode, r.FinishedMillis = nil, false, "", r.t.Now
}

// advanceRequested continues a requested sweep if that is due, and saves it.
func (r *run) advanceRequested() error {
	if r.DueMillis > r.t.Now && r.DueMillis <= r.t.Now+maxWait.Milliseconds() {
		return r.save()
	}
	ready, err := r.isReady()
	if err != nil {
		return err
	}
	if r.DueMillis, r.WaitCode = r.t.Now, ""; !ready && r.phase() != Idle {
		r.DueMillis, r.WaitCode = r.t.Now+paceMillis, WaitFeed
	}
	if err := r.work(); err != nil {
		return err
	}
	return r.save()
}

// loadCaller returns the requested sweep that has made a call, or nil if that sweep is over.
func loadCaller(t *txn.Txn, system string, startedMillis int64) (*run, error) {
	r, _, err := load(t, system, Requested)
	if err != nil || r.StartedMillis != startedMillis || !r.Calling {
		return nil, err
	}
	if t.PactOf(system) == nil { // the call is repeated if the pact comes back
		r.Calling = false
		return nil, r.save()
	}
	return r, nil
}

func handleRequestedPage(t *txn.Txn, e *event.JobListed) error {
	r, err := loadCaller(t, e.System, e.Sweep)
	if err != nil || r == nil || r.phase() != Scanning {
		return err
	}
	switch f := e.Fault; {
	case f == nil:
		err = r.visitListed(e)
		if r.Failures = 0; len(e.Next) > 0 {
			r.Calling, r.Position, r.LastPage = false, e.Next, !e.More
		}
	case isOutage(f):
		r.Calling = false
		r.backOff(f)
	case f.Class == connectors.ClassCursorExpired && r.Failures == 0 && len(r.Position) > 0: // the marks prevent double counts
		r.Calling, r.Position, r.Failures = false, nil, 1
	default:
		r.Calling = false
		err = r.abandonScan(f)
	}
	if err != nil {
		return err
	}
	return r.advanceRequested()
}

// backOff makes the sweep wait after a call that had no result, or ends it if that keeps happening.
func (r *run) backOff(f *model.Fault) {
	r.WaitCode = "system." + string(f.Class)
	r.DueMillis = r.t.Now + min(max(model.MinRetryDelay<<r.Failures, f.RetryAfter), maxWait).Milliseconds()
	if f.Class == connectors.ClassThrottled {
		return
	}
	if r.Failures++; r.Failures >= maxFailures || f.Class == connectors.ClassUnauthenticated {
		r.ErrorCode, r.ErrorMessage = r.WaitCode, f.Message
		r.abort()
	}
}

func (r *run) inspectPending() {
	keys := make([]connectors.Key, min(r.batch(), len(r.Pending)))
	for i := range keys {
		keys[i] = connectors.Key(r.Pending[i])
	}
	r.Calling = true
	r.t.AddEffect(effect.Inspect{System: r.system, Sweep: r.StartedMillis, Keys: keys})
}

// HandleInspected compares the records that a requested sweep has read.
func HandleInspected(t *txn.Txn, e event.Inspected) error {
	r, err := loadCaller(t, e.System, e.Sweep)
	if err != nil || r == nil {
		return err
	}
	t.RenewBudget()
	var outage *model.Fault
	answered, done := false, map[string]bool{}
	for _, result := range e.Results {
		if t.BudgetExhausted() { // the others are read again
			break
		}
		switch result := result.(type) {
		case event.Observed:
			answered, done[string(result.Record.Key)] = true, true
			err = r.compareRead(&result.Record, result.ClockAhead)
		case event.ReadFailed:
			if isOutage(&result.Fault) && (outage == nil || outage.Class != connectors.ClassThrottled) {
				outage = &result.Fault
			}
			if answered = answered || !isOutage(&result.Fault); result.Fault.Class != connectors.ClassThrottled {
				done[string(result.Key)] = true
				err = r.compareFailed(&result)
			}
		}
		if err != nil {
			return err
		}
	}
	r.Calling, r.Pending = false, slices.DeleteFunc(r.Pending, func(key string) bool { return done[key] })
	if answered || r.phase() == Settling { // which reads the records that have failed before
		r.Failures = 0
	}
	if outage != nil && (!answered || outage.Class == connectors.ClassThrottled) {
		r.backOff(outage)
	}
	return r.advanceRequested()
}

func (r *run) compareRead(rec *connectors.Record, clockAhead time.Duration) error {
	v, err := VerifyRead(r.t, r.system, rec, clockAhead)
	if err != nil {
		return err
	}
	return r.judge(verified.Subject{Key: rec.Key}, &v, rec, clockAhead)
}

func (r *run) compareFailed(e *event.ReadFailed) error {
	v, err := VerifyFailed(r.t, r.system, e.Key, &e.Fault)
	if err != nil {
		return err
	}
	return r.judge(verified.Subject{Key: e.Key}, &v, nil, 0)
}

// judge settles a record of a requested sweep, or postpones it. A read races with users and with the agent's own
// writes, so a difference counts only if the next round finds the same state. rec is nil if no record was read.
func (r *run) judge(s verified.Subject, v *Verdict, rec *connectors.Record, clockAhead time.Duration) error {
	outcome := verified.OutcomeOf(v.Differences)
	if outcome <= verified.Intended {
		return r.settle(s, v)
	}
	before, _, err := r.findings.Get(r.t.Tx, s)
	if err != nil {
		return err
	}
	now, err := r.fingerprint(v, rec)
	if err != nil {
		return err
	}
	switch settling := r.phase() == Settling && r.SettleUntilMillis != 0; { // which leaves out the early round
	case settling && now == before.Fingerprint && outcome != verified.UnderWay:
		return r.settle(s, v)
	case settling && r.LastRound:
		markUnderWay(v.Differences)
		return r.settle(s, v)
	}
	if slices.ContainsFunc(v.Differences, func(d verified.Difference) bool { return d.Reason == verified.Unsent }) {
		r.PollAfterMillis = max(r.PollAfterMillis, r.listedBy(rec, clockAhead))
	}
	return r.postpone(s, v, now)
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
func (r *run) fingerprint(v *Verdict, rec *connectors.Record) (string, error) {
	h := sha256.New()
	for _, d := range v.Differences {
		fmt.Fprintf(h, "%q %q %q %q %q\n", d.Kind, d.Field, d.Entry, d.Reason, d.Code)
		if d.Kind != verified.KindField && d.Kind != verified.KindReference {
			continue
		}
		version, err := txn.DesiredID(r.t, record.Key(r.t.PactOf(r.system), v.Record, d.Field))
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
func (r *run) listedBy(rec *connectors.Record, clockAhead time.Duration) int64 {
	const margin = time.Minute // for coarse times
	changed, caps := r.t.Now, r.t.Config.Systems[r.system].Capabilities
	if rec == nil || rec.Deleted { // the long lags are those of searches, which list no deletions
		return changed + min(caps.MaxStaleness, margin).Milliseconds()
	}
	if !rec.Updated.IsZero() && !caps.Table {
		changed = min(changed, rec.Updated.Add(margin-clockAhead).UnixMilli())
	}
	return changed + caps.MaxStaleness.Milliseconds()
}

// repair queues a differing record. It retries the record's refused writes, and clears the parts of its shadow
// that hide a difference. The ordinary rules do the rest.
func (r *run) repair(s verified.Subject, found *verified.Finding) error {
	t := r.t
	if !found.Record.IsZero() {
		if err := waits.ReleaseRecord(t, r.system, found.Record); err != nil {
			return err
		}
	}
	if s.Key == "" {
		return waits.EnqueueNow(t, r.system, waits.RecordItem(s.ID))
	}
	rc := record.NewContext(t, r.system)
	var err error
	if rc.Shadow, err = r.shadowOf(s.Key); err != nil {
		return err
	}
	for _, d := range found.Differences {
		switch {
		case d.Reason != verified.Drifted || rc.Shadow == nil:
		case d.Kind == verified.KindEntry:
			err = entries.Distrust(t, rc, d.Field, d.Entry)
		default:
			err = fields.Distrust(t, rc, d.Field, d.Outgoing)
		}
		if err != nil {
			return err
		}
	}
	return waits.EnqueueNamed(t, r.system, s.Key, "", waits.CauseOther)
}
