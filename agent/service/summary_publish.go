package service

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/verified"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// Summaries publishes and reads summaries. All exported fields are required. It is safe for concurrent use.
type Summaries struct {
	*Env
	// Interval is the time between two looks at the systems. It is the least time between two attestations.
	Interval time.Duration

	// waiting has, for each pact, when each change without a hold was first seen. Only Run uses it.
	waiting map[crdt.Pact]map[reports.Change]int64

	mu     sync.Mutex
	behind map[partner]silence
}

// Run publishes the summary of each pact whenever it has changed, until ctx ends.
func (s *Summaries) Run(ctx context.Context) {
	s.waiting = map[crdt.Pact]map[reports.Change]int64{}
	for retry.Sleep(ctx, s.Interval) {
		for _, p := range s.Pacts {
			if err := s.update(p); err != nil && ctx.Err() == nil {
				s.Log.Warn("cannot update the summary for partners; retrying", "pact", p.Name, "error", err)
			}
		}
	}
}

func (s *Summaries) update(p *pact.Pact) error {
	if err := s.Store.View(func(tx store.Tx) error { return s.watchPartners(s.begin(tx), p) }); err != nil {
		return err
	}
	if len(s.SystemsOf(p.Name)) == 0 { // only an agent with a system emits attestations
		return nil
	}
	var summary reports.Summary
	needed, err := Read(s.Env, func(tx store.Tx) (_ bool, err error) {
		t := s.begin(tx)
		if summary, err = s.summarize(t, p.Name); err != nil {
			return false, err
		}
		return reports.NeedsPublishing(tx, t.Config, p, &summary)
	})
	if err != nil || !needed {
		return err
	}
	return s.Engine.Step(func(now int64) event.Event {
		return reports.Summarized{NowMillis: now, Pact: p.Name, Summary: summary}
	})
}

// summarize combines the states of all systems of a pact.
func (s *Summaries) summarize(t *txn.Txn, name crdt.Pact) (out reports.Summary, err error) {
	if lists.ContainsBy(s.Stopped, (*adminv1.SystemStatus).GetPact, string(name)) {
		out.Obstacle, out.Check.Partial = reports.ReasonNotSetUp, true
	}
	waiting := map[reports.Change]int64{}
	for _, system := range s.SystemsOf(name) {
		obstacle, err := obstacleOf(t.Tx, system)
		if err != nil {
			return out, err
		}
		if err := addCheck(t.Tx, system.Name, &out.Check); err != nil {
			return out, err
		}
		changes, more, err := reports.Unapplied(t, system.Name)
		if err != nil {
			return out, err
		}
		changes = s.withoutRecent(changes, t.Now, s.waiting[name], waiting)
		for i := range changes {
			if c := &changes[i]; obstacle != 0 && isUnderWay(c.Reason) {
				c.Reason = obstacle
			} else if c.Reason == reports.ReasonQueued { // a change behind a load has waited only since that last advanced
				c.SinceMillis = max(c.SinceMillis, system.LoadAdvanced().UnixMilli())
			}
		}
		out.Obstacle, out.Changes, out.More = max(out.Obstacle, obstacle), append(out.Changes, changes...), out.More || more && len(changes) > 0
	}
	s.waiting[name] = waiting
	changes, more := reports.OldestAndNewest(out.Changes, func(c reports.Change) int64 { return c.SinceMillis })
	out.Changes, out.More = changes, out.More || more
	return out, nil
}

// isUnderWay reports whether a change may still be applied within seconds.
func isUnderWay(r reports.Reason) bool {
	return r == reports.ReasonQueued || r == reports.ReasonWritesFailing
}

// withoutRecent drops the changes that have been under way for less than an interval, so that ordinary syncing
// does not change the summary. It dates those without a time by before, and notes their times in after.
func (s *Summaries) withoutRecent(changes []reports.Change, nowMillis int64, before, after map[reports.Change]int64) []reports.Change {
	for i := range changes {
		if c := &changes[i]; c.SinceMillis == 0 {
			key := *c
			key.Reason = 0
			if c.SinceMillis = before[key]; c.SinceMillis == 0 || c.SinceMillis > nowMillis {
				c.SinceMillis = nowMillis
			}
			after[key] = c.SinceMillis
		}
	}
	return slices.DeleteFunc(changes, func(c reports.Change) bool {
		return isUnderWay(c.Reason) && nowMillis-c.SinceMillis < s.Interval.Milliseconds()
	})
}

func obstacleOf(tx store.Tx, system *System) (reports.Reason, error) {
	switch paused, err := system.IsPaused(tx); {
	case err != nil:
		return 0, err
	case system.AwaitStart:
		return reports.ReasonNotSetUp, nil
	case paused:
		return reports.ReasonPaused, nil
	}
	return system.Fault(), nil
}

// addCheck adds the latest check of a system to sum.
func addCheck(tx store.Tx, system string, sum *reports.Check) error {
	r, checked, err := verified.Latest(tx, system)
	if err != nil {
		return err
	}
	if sum.Partial = sum.Partial || !r.Full; !checked {
		return nil
	}
	if sum.AtMillis == 0 || r.FinishedMillis < sum.AtMillis {
		sum.AtMillis = r.FinishedMillis
	}
	sum.Matching, sum.Differing, sum.Unreadable = sum.Matching+int64(r.Equal), sum.Differing+int64(r.Differing), sum.Unreadable+int64(r.Unreadable)
	sum.Intended, sum.UnderWay = sum.Intended+int64(r.Intended), sum.UnderWay+int64(r.UnderWay)
	return nil
}
