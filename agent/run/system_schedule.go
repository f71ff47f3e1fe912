package run

import (
	"context"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// Between two runs of its schedule, a system has an ordinary pause that ends at the next run. So the pause survives a
// restart, a missed run starts as soon as the agent is back, and an operator starts a run by resuming the system.

const (
	// pausedBySchedule is the operator of that pause.
	pausedBySchedule = "schedule"
	// minRunTime lets a partner with the same schedule send its changes during the run.
	minRunTime = time.Minute
	// maxStallTime ends a run whose remaining changes keep failing. They are retried in the next run.
	maxStallTime = 5 * time.Minute
)

// scheduledRun is the state of a run in progress.
type scheduledRun struct {
	began      time.Time
	pending    int       // reads, writes and files that are left
	progressAt time.Time // when pending last changed
	listedAt   time.Time // when a poll last reached the end
	// waiting is set while the hub is not connected, or an initial sync is in progress.
	waiting bool
}

// nextRun returns the start of the next run, or false if the current one continues.
func (r *scheduledRun) nextRun(schedule spec.Schedule, now time.Time) (time.Time, bool) {
	caughtUp := !r.waiting && r.listedAt.After(r.began) && (r.pending == 0 || now.Sub(r.progressAt) >= maxStallTime)
	return schedule.Next(now), caughtUp && now.Sub(r.began) >= minRunTime && !isDue(schedule, now)
}

// isDue reports whether the current minute is one of the schedule.
func isDue(schedule spec.Schedule, now time.Time) bool {
	return !schedule.Next(now.Add(-time.Minute)).After(now)
}

// pauseOf returns the system's pause, or nil if it has none or it has expired.
func (set *Systems) pauseOf(s *System) (p *scan.Pause, err error) {
	err = set.store.View(func(tx store.Tx) error {
		stored, ok, err := scan.GetPause(tx, s.Name)
		if ok && (stored.UntilMillis == 0 || stored.UntilMillis > set.config.Now().UnixMilli()) {
			p = stored
		}
		return err
	})
	return p, err
}

func isScheduled(p *scan.Pause) bool {
	return p.GetBy() == pausedBySchedule && p.GetNotice() == admin.NoticeScheduled
}

// awaitRun blocks while a system is between two runs of its schedule.
func (set *Systems) awaitRun(ctx context.Context, s *System) {
	for s.config.Schedule != nil {
		if p, _ := set.pauseOf(s); !isScheduled(p) || !retry.Sleep(ctx, time.Second) { // runSchedule reports a failing store
			return
		}
	}
}

// runSchedule pauses a system whenever a run has ended, until ctx ends. It returns an error only if the store fails.
func (set *Systems) runSchedule(ctx context.Context, s *System) error {
	if err := set.reschedule(s); err != nil {
		return err
	}
	run := scheduledRun{began: set.config.Now()}
	for s.config.Schedule != nil && retry.Sleep(ctx, time.Second) {
		p, err := set.pauseOf(s)
		if err != nil {
			return err
		}
		if p != nil {
			run = scheduledRun{began: set.config.Now()}
			continue
		}
		if err := set.observeRun(s, &run); err != nil {
			return err
		}
		if next, ended := run.nextRun(s.config.Schedule, set.config.Now()); ended {
			if err := set.pauseUntil(s, next); err != nil {
				return err
			}
		}
	}
	return nil
}

// reschedule adapts the pause between two runs to a schedule that was changed or removed.
func (set *Systems) reschedule(s *System) error {
	p, err := set.pauseOf(s)
	if err != nil {
		return err
	}
	switch schedule, now := s.config.Schedule, set.config.Now(); {
	case !isScheduled(p):
		return nil
	case schedule == nil || isDue(schedule, now):
		return set.drivers.Engine.Step(func(now int64) event.Event { return event.ResumeCommand{NowMillis: now, System: s.Name} })
	default:
		return set.pauseUntil(s, schedule.Next(now))
	}
}

func (set *Systems) pauseUntil(s *System, next time.Time) error {
	return set.drivers.Engine.Step(func(now int64) event.Event {
		return event.PauseCommand{
			NowMillis: now, System: s.Name, UntilMillis: next.UnixMilli(), By: pausedBySchedule, Notice: admin.NoticeScheduled, KeepOthers: true,
		}
	})
}

// observeRun updates run with the system's remaining work.
func (set *Systems) observeRun(s *System, run *scheduledRun) error {
	run.listedAt, run.waiting = time.Unix(s.Poller.ListedUnix(), 0), !set.drivers.Hubs.IsConnected(s.Pact.Name)
	if past := set.pastOf(s); past != nil {
		q, _, err := past()
		if err != nil {
			return err
		}
		run.waiting = run.waiting || q != nil
	}
	return set.store.View(func(tx store.Tx) error {
		counts, err := core.StatusOf(tx, s.Name)
		if err != nil {
			return err
		}
		if pending := counts.Reads + counts.Intents + counts.Files + s.Notes.Pending(); pending != run.pending {
			run.pending, run.progressAt = pending, set.config.Now()
		}
		job, _, err := scan.Get(tx, s.Name, model.JobSlot)
		run.waiting = run.waiting || job.State == model.ScanRunning
		return err
	})
}
