package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// startReads starts reads whose results the test supplies.
func (s *site) startReads(keys ...connectors.Key) {
	s.step(event.Hinted{NowMillis: s.clock(), System: "desk", Keys: keys})
	s.tasks = nil
}

func (s *site) failReadThrottled(key connectors.Key, wait time.Duration) {
	s.step(event.ReadFailed{NowMillis: s.clock(), System: "desk", Key: key, Fault: model.Fault{Class: connectors.ClassThrottled, RetryAfter: wait}})
}

// Work scheduled by a clock that was years ahead sorts last in the queue, but is due.
func TestWorkScheduledByWrongClockIsDue(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	other := acme.sys.Create("jane", textFields("title", "other", "status", "new"), time.Time{})
	w.runUntilIdle()
	acme.edit(a, "title", "early")
	w.clockAhead = 10 * 365 * 24 * time.Hour.Milliseconds()
	acme.startReads(a, other)
	acme.failReadThrottled(a, time.Second)
	w.clockAhead = 0
	acme.failReadThrottled(other, time.Hour)
	for acme.work() || acme.publish() || globex.feed() || globex.work() {
		continue
	}
	globex.wantField(b, "title", "early")
}

// A Retry-After of a day is not mistaken for a due time set by a wrong clock.
func TestLongRetryAfterIsRespected(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	acme.startReads(a)
	acme.failReadThrottled(a, 24*time.Hour)
	w.now += time.Hour.Milliseconds()
	if acme.step(event.Woken{NowMillis: acme.clock()}); len(acme.tasks) > 0 {
		t.Error("the system was read again within an hour")
	}
}

func TestJobResumesAfterClockCorrection(t *testing.T) {
	t.Parallel()
	for name, ahead := range map[string]time.Duration{"job.rate": time.Hour, "system.throttled": 10 * 365 * 24 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			w, acme, _ := newBackfillWorld(t, 3)
			if name != "job.rate" {
				acme.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Share: 1, Class: connectors.ClassThrottled, Calls: []memory.Call{memory.CallRead}})
			}
			w.clockAhead = ahead.Milliseconds()
			acme.startJob(model.Backfill, func(e *event.StartScanCommand) { e.Rate = 1 })
			for acme.work() {
				continue
			}
			if code, _ := acme.job().Wait(acme.clock()); code != name {
				t.Fatalf("job %+v", acme.job())
			}
			w.clockAhead = 0
			acme.sys.SetFaults()
			w.runUntilIdle()
			acme.wantJobCounts(pipeline.Counts{Shared: 3, Unchanged: 1})
		})
	}
}

func TestHintsForOneRevisionCauseOneRead(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		hints []string // "current" stands for the record's revision
		reads int
	}{
		"one revision twice":   {[]string{"current", "current"}, 1},
		"during another read":  {[]string{"", "current"}, 1},
		"another revision":     {[]string{"current", "newer"}, 2},
		"no revision":          {[]string{"current", ""}, 2},
		"no revision, earlier": {[]string{"current", "", "current"}, 2},
		"no revision, later":   {[]string{"current", "current", ""}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			_, acme, _, key, _ := newSharedTicket(t, nil)
			acme.edit(key, "title", "edited")
			record, _ := acme.sys.Get(key)
			var effects []effect.Effect
			for _, revision := range test.hints {
				if revision == "current" {
					revision = record.Revision
				}
				effects = append(effects, acme.stepEffects(event.Hinted{
					NowMillis: acme.clock(), System: "desk", Keys: []connectors.Key{key}, Revisions: map[connectors.Key]string{key: revision},
				})...)
			}
			effects = append(effects, acme.stepEffects(event.Observed{NowMillis: acme.clock(), System: "desk", Record: record})...)
			reads := 0
			for _, e := range effects {
				if _, ok := e.(effect.Read); ok {
					reads++
				}
			}
			if reads != test.reads {
				t.Errorf("%d reads, want %d", reads, test.reads)
			}
		})
	}
}
