package client

import (
	"context"
	"time"

	"github.com/entente-sync/entente/proto/platform/retry"
)

// LatencyRate is the number of single ops per second, from all writers together, at which latency is measured.
const LatencyRate = 1_000

// Schedule holds the time at which a writer's next batch is due. The zero value has no pauses.
type Schedule struct {
	every time.Duration
	due   time.Time
}

// NewSchedule starts the schedule of one of several writers at LatencyRate. Their ops are staggered evenly.
func NewSchedule(writer, writers int) *Schedule {
	const interval = time.Second / LatencyRate
	return &Schedule{interval * time.Duration(writers), time.Now().Add(interval * time.Duration(writer))}
}

// Wait waits until the next batch is due, and returns the time from which its latency counts. That is
// normally the wake-up time, because timer delay is not the server's fault. If earlier batches have
// already delayed this one, it is the due time.
func (s *Schedule) Wait(ctx context.Context) (time.Time, error) {
	if s.every == 0 {
		return time.Now(), nil
	}
	due := s.due
	s.due = due.Add(s.every)
	wait := time.Until(due)
	if wait <= 0 {
		return due, nil
	}
	if !retry.Sleep(ctx, wait) {
		return due, context.Cause(ctx)
	}
	return time.Now(), nil
}
