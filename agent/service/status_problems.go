package service

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/health"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/verified"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// LivenessProblems returns the problems that a restart might fix.
func (s *StatusService) LivenessProblems() []*adminv1.Problem {
	return health.Liveness(s.engineFacts(), s.Now())
}

func (s *StatusService) engineFacts() health.Engine {
	_, running := s.Engine.Progress()
	return health.Engine{Failed: s.Engine.Failed(), StepRunning: running}
}

// WatchProblems decides the problems periodically until ctx ends, so that each has its true start when somebody asks.
func (s *StatusService) WatchProblems(ctx context.Context) error {
	for retry.Sleep(ctx, health.Interval) {
		if _, err := s.Status(); err != nil {
			s.Log.Debug("cannot read the status", "error", err)
		}
	}
	return nil
}

// facts returns what package health needs besides the status.
func (s *StatusService) facts(tx store.Tx, status *adminv1.AgentStatus) (f *health.Facts, err error) {
	f = &health.Facts{
		Now: s.Now(), Status: status, Engine: s.engineFacts(),
		Hubs: map[string]uplink.Status{}, Systems: map[string]health.System{}, Undecided: map[string]uint32{}, Dismissed: s.Dismissals.IDs(),
	}
	_, _, f.CertificateLifetime = s.CertificateExpiry()
	for _, h := range s.Hubs {
		f.Hubs[h.Name] = h.Uplink.Status()
	}
	t, outboxes := txn.New(tx, s.Engine.Core(), f.Now.UnixMilli()), map[string]uint32{}
	for _, p := range status.Pacts {
		outboxes[p.Pact] = p.Outbox
	}
	for i, system := range s.Systems {
		if f.Systems[system.Name], err = system.facts(t, status.Systems[i], outboxes[status.Systems[i].Pact]); err != nil {
			return nil, err
		}
	}
	for _, p := range s.Pacts {
		wait, err := s.keyWait(tx, p.Name)
		if err != nil {
			return nil, err
		}
		if wait != nil {
			f.Reports = append(f.Reports, wait)
		}
		if err := eachUndecided(tx, s.Site, p, func(_ localfeed.OpenConflict, mustAct bool) {
			if mustAct {
				f.Undecided[string(p.Name)]++
			}
		}); err != nil {
			return nil, err
		}
	}
	f.Holds, err = s.holds.summarize(tx, func(h *model.Hold) bool { return s.lacksValue(tx, h) })
	return f, err
}

func (s *System) facts(t *txn.Txn, status *adminv1.SystemStatus, outbox uint32) (f health.System, err error) {
	f = health.System{
		AwaitStart: s.AwaitStart, Poll: s.Poll, IdlePoll: s.IdlePoll,
		PollFailure: s.Poller.ListFailure(), PollIsBulk: s.Poller.AwaitsBulkQuota(), Outage: s.Reach.Outage(), WriteFailure: s.Streak.Failure(),
		LastProgress: time.UnixMilli(max(s.LastSentMillis.Load(), s.LastWriteMillis.Load())), ClockAhead: systemio.ClockOffset(s.Source),
		LiveAge: s.Lag.LiveAge(),
	}
	if hidden := s.Hidden.Load(); hidden != nil {
		f.Hidden = *hidden
	}
	if hidden := s.HiddenRows.Load(); hidden != nil {
		f.HiddenRows = *hidden
	}
	stopped := status.Pause != nil || f.AwaitStart || f.PollFailure != nil || f.Outage != nil || s.Gate.Failure() != nil
	if f.Waits, err = s.waits.update(t, status, stopped, outbox); err != nil {
		return f, err
	}
	f.FailingNoteSince, f.FailingNote = s.Notes.OldestFailure()
	last, _, err := verified.Latest(t.Tx, s.Name)
	f.Verified = health.Verified{At: time.UnixMilli(last.FinishedMillis), Checked: last.Checked(), Differing: last.Unexplained(), Unreadable: last.Unreadable}
	return f, err
}

// holdSummary describes the causes of holds. The store counts the alerting holds of each cause, but the rest
// takes a scan of all holds, whose result is therefore reused.
type holdSummary struct {
	mu      sync.Mutex
	groups  []waits.HoldGroup
	expires time.Time
}

// scanFraction limits the time for scans of holds to 1/scanFraction, unless new causes appear.
const scanFraction = 200

// summarize counts the pending holds of a cause as alerting if isHopeless is true for their oldest, as the inbox does.
func (h *holdSummary) summarize(tx store.Tx, isHopeless func(*model.Hold) bool) (all []health.Holds, err error) {
	alerting, err := waits.CountAlertingByCause(tx)
	if err != nil {
		return nil, err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	began := time.Now()
	outdated := !began.Before(h.expires)
	for cause := range alerting {
		outdated = outdated || !slices.ContainsFunc(h.groups, func(g waits.HoldGroup) bool { return g.Cause == cause })
	}
	if outdated {
		if h.groups, err = waits.HoldGroups(tx); err != nil {
			return nil, err
		}
		h.expires = began.Add(scanFraction * time.Since(began))
	}
	for i := range h.groups {
		g := &h.groups[i]
		one := health.Holds{
			System: g.System, Code: g.Code, Cause: g.Cause, Field: string(g.Field), Message: g.Example.Message, Since: time.UnixMilli(g.OldestMillis),
			Alerting: alerting[g.Cause], Pending: g.Pending, PendingMessage: g.OldestPending.Message, PendingSince: time.UnixMilli(g.OldestPending.SinceMillis),
		}
		if g.Pending > 0 && isHopeless(&g.OldestPending) {
			one.Alerting, one.Pending = one.Alerting+g.Pending, 0
		}
		all = append(all, one)
	}
	return all, nil
}

func describeAuthFailure(f *systemio.AuthFailure) string {
	text := "authentication failed"
	if f.Status != 0 {
		text += fmt.Sprintf(" (HTTP %d)", f.Status)
	}
	return text + ": " + cmp.Or(f.Message, "the system rejected the credentials")
}
