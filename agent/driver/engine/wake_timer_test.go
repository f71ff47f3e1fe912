package engine

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
)

// wakeUps runs a timer in virtual time while during runs, and returns the seconds at
// which it woke up. skew, which during may change, is added to its clock.
func wakeUps(t *testing.T, skew *time.Duration, during func(w *WakeTimer)) (at []int) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		started := time.Now()
		now := func() time.Time {
			if skew != nil {
				return time.Now().Add(*skew)
			}
			return time.Now()
		}
		w := NewWakeTimer(now, func(build func(int64) event.Event) error {
			if _, ok := build(1).(event.Woken); !ok {
				t.Error("the event is not Woken")
			}
			at = append(at, int(time.Since(started).Seconds()))
			return nil
		})
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- w.Run(ctx) }()
		synctest.Wait()
		during(w)
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	return at
}

func wantWakeUps(t *testing.T, got []int, want ...int) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("woke up at %d, want %d", got, want)
	}
}

func millisFromNow(d time.Duration) int64 { return time.Now().Add(d).UnixMilli() }

func TestWakeTimerFiresEvery30Seconds(t *testing.T) {
	wantWakeUps(t, wakeUps(t, nil, func(*WakeTimer) { time.Sleep(95 * time.Second) }), 30, 60, 90)
}

func TestWakeTimerUsesEarliestRequest(t *testing.T) {
	wantWakeUps(t, wakeUps(t, nil, func(w *WakeTimer) {
		w.Schedule(millisFromNow(9 * time.Second))
		w.Schedule(millisFromNow(5 * time.Second))
		w.Schedule(millisFromNow(20 * time.Second))
		time.Sleep(31 * time.Second)
	}), 5)
}

func TestWakeTimerFiresAtOnceForPastTime(t *testing.T) {
	wantWakeUps(t, wakeUps(t, nil, func(w *WakeTimer) {
		w.Schedule(millisFromNow(-time.Hour))
		time.Sleep(time.Second)
	}), 0)
}

func TestScheduleNeverBlocksAndKeepsEarliest(t *testing.T) {
	w := NewWakeTimer(time.Now, nil)
	for i := range int64(100) {
		w.Schedule(1000 - i)
	}
	if got := <-w.requests; got != 901 {
		t.Errorf("kept %d, want 901", got)
	}
}

func TestWakeTimerDoesNotOversleepAfterClockIsSetBack(t *testing.T) {
	var skew time.Duration
	wantWakeUps(t, wakeUps(t, &skew, func(w *WakeTimer) {
		time.Sleep(10 * time.Second)
		skew = -time.Hour
		w.Schedule(time.Now().UnixMilli()) // an hour from now by the new clock
		time.Sleep(31 * time.Second)
	}), 40)
}

func TestWakeTimerStopsWhenStepFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broken := errors.New("no space left")
		w := NewWakeTimer(time.Now, func(func(int64) event.Event) error { return broken })
		if err := w.Run(t.Context()); !errors.Is(err, broken) {
			t.Errorf("got %v", err)
		}
	})
}
