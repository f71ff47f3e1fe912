package backup

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// minRunTimeout is the time that a scheduled backup may take, however short its interval.
const minRunTimeout = 10 * time.Minute

var errTooSlow = errors.New("the backup took longer than its interval")

// Runner makes the backups of a running node, on request and on schedule. It is safe
// for concurrent use.
type Runner struct {
	Replica *replica.Replica
	// Node and Software are recorded in each backup's header.
	Node, Software string
	// Schedule is the first schedule, or nil if there are no scheduled backups.
	Schedule *Schedule
	// CheckInterval is how often Run checks whether a backup is due.
	CheckInterval time.Duration
	// LeaderCheckInterval is how often a running backup checks that the node is still the leader.
	LeaderCheckInterval time.Duration
	Now                 func() time.Time
	Log                 *slog.Logger

	rescheduled atomic.Pointer[Schedule]
	writing     sync.Mutex // held while the destination is changed
	extra       string     // the name of the last result of RunExtra

	mu     sync.Mutex
	status Status // without Interval
}

// Stream writes the node's current state to w as an unencrypted backup. On the leader
// it contains every op acknowledged before the call. A slow w does not block the node.
func (r *Runner) Stream(ctx context.Context, w io.Writer) error {
	header, body, err := r.export()
	if err != nil {
		return err
	}
	defer body.Close()
	return Write(w, header, nil, copyFrom(ctx, body))
}

// export is a Source for the replica's state.
func (r *Runner) export() (Header, io.ReadCloser, error) {
	uninitialized := errorf(CodeUninitialized, "the hub has no state yet")
	export, err := r.Replica.Export()
	if errors.Is(err, replica.ErrNoState) {
		return Header{}, nil, uninitialized
	}
	if err != nil {
		return Header{}, nil, err
	}
	if export.Meta.Hub.IsZero() {
		_ = export.Close() // nothing was read
		return Header{}, nil, uninitialized
	}
	header := Header{
		Hub: export.Meta.Hub, Epoch: export.Meta.Epoch, Index: export.Meta.Index, Term: export.Term,
		Node: r.Node, Software: r.Software, Created: r.Now().UTC(), Voters: export.Voters,
	}
	return header, readCloser{export.Body, export}, nil
}

// Run makes the scheduled backups whenever the node is the leader, until ctx ends. It
// logs failures and retries with backoff. Without a schedule it returns immediately.
func (r *Runner) Run(ctx context.Context) {
	if r.Schedule == nil {
		return
	}
	var wait time.Duration
	backoff := retry.Backoff{Min: 2 * r.CheckInterval, Max: max(r.Schedule.Interval/4, r.CheckInterval)}
	for {
		if scheduler := r.scheduler(); !scheduler.Hub.IsZero() && r.Replica.Leading() {
			newest, err := r.runOnce(ctx, scheduler)
			if ctx.Err() != nil {
				return
			}
			changed := r.record(newest, err)
			if err != nil {
				wait = backoff.Next()
				r.Log.Error("scheduled backup failed", "error", err, "retry_in", wait)
			} else {
				wait = r.CheckInterval
				backoff.Reset()
			}
			if err == nil && changed {
				r.Log.Info("newest backup", "name", newest.Name, "bytes", newest.Bytes, "verified", newest.Verified)
			}
		} else {
			wait = min(r.CheckInterval, r.LeaderCheckInterval) // so that a new hub has a backup within seconds
		}
		if !retry.Sleep(ctx, wait) {
			return
		}
	}
}

// scheduler returns a Scheduler for the current schedule. Until the hub has an ID, its exports fail.
func (r *Runner) scheduler() *Scheduler {
	hub, _ := r.Replica.State().Hub()
	return &Scheduler{Schedule: *r.CurrentSchedule(), Hub: hub, Source: r.export}
}

// runOnce runs the scheduler until it finishes, the node loses leadership, or the
// next backup is due.
func (r *Runner) runOnce(ctx context.Context, scheduler *Scheduler) (*Info, error) {
	ctx, cancelTimeout := context.WithTimeoutCause(ctx, max(scheduler.Interval, minRunTimeout), errTooSlow)
	defer cancelTimeout()
	ctx, cancel := context.WithCancelCause(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer cancel(nil)
	watcher.Go(func() {
		for r.Replica.Leading() {
			if !retry.Sleep(ctx, r.LeaderCheckInterval) {
				return
			}
		}
		cancel(replica.ErrNotLeader)
	})
	r.writing.Lock()
	defer r.writing.Unlock()
	return scheduler.RunOnce(ctx, r.Now())
}

// RunExtra adds a backup of the current state to those of the schedule, in place of the one that it
// added before. It displaces none of the scheduled ones. Without a schedule it does nothing.
func (r *Runner) RunExtra(ctx context.Context) error {
	if r.Schedule == nil {
		return nil
	}
	r.writing.Lock()
	defer r.writing.Unlock()
	s, now := r.scheduler(), r.Now()
	created, err := s.create(ctx, FileName(s.Hub, now), now)
	if r.record(created, err); err != nil {
		return err
	}
	old := r.extra
	if r.extra = created.Name; old == "" || old == r.extra {
		return nil
	}
	return s.delete(ctx, old)
}

// record stores the outcome of an attempt and reports whether the newest backup changed.
func (r *Runner) record(newest *Info, err error) (changed bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.status.LastError = err; err != nil {
		r.status.Failures++
	}
	if newest == nil || *newest == r.status.Newest {
		return false
	}
	r.status.Newest = *newest
	return true
}

// Status describes the scheduled backups.
type Status struct {
	Interval time.Duration // 0 without a schedule
	// Newest is the newest backup that this node has seen as the leader. It may be zero.
	Newest    Info
	Failures  uint64
	LastError error // of this node's last attempt
}

// Status returns the state of the scheduled backups.
func (r *Runner) Status() Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	status := r.status
	if schedule := r.CurrentSchedule(); schedule != nil {
		status.Interval = schedule.Interval
	}
	return status
}

// CurrentSchedule returns the schedule, or nil.
func (r *Runner) CurrentSchedule() *Schedule { return cmp.Or(r.rescheduled.Load(), r.Schedule) }

// Reschedule replaces the schedule. It cannot turn scheduled backups on or off.
func (r *Runner) Reschedule(ctx context.Context, next *Schedule) {
	if r.Schedule == nil || next == nil {
		return
	}
	if next.Interval < r.CurrentSchedule().Interval { // the newest backup would count as overdue until the next check
		_ = r.RunExtra(ctx) // Status reports a failure
	}
	r.rescheduled.Store(next)
}
