package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

func (s *site) scan(slot model.ScanSlot) (state scan.Scan) {
	s.view(func(tx store.Tx) (err error) { state, _, err = scan.Get(tx, "desk", slot); return err })
	return state
}

func (s *site) job() scan.Scan { return s.scan(model.JobSlot) }

// runCommand passes an operator's command to the core and returns its result.
func (s *site) runCommand(ev event.Event) effect.CommandResult {
	s.w.t.Helper()
	for _, eff := range s.stepEffects(ev) {
		if a, ok := eff.(effect.CommandResult); ok {
			return a
		}
	}
	s.w.fatalf("no CommandResult for %T", ev)
	return effect.CommandResult{}
}

func (s *site) startJob(kind model.ScanKind, change func(*event.StartScanCommand)) {
	s.w.t.Helper()
	e := event.StartScanCommand{NowMillis: s.clock(), System: "desk", Kind: kind, By: "ana"}
	if change != nil {
		change(&e)
	}
	if a := s.runCommand(e); a != (effect.CommandResult{}) {
		s.w.fatalf("start: %+v", a)
	}
}

func (s *site) wantJobCounts(want pipeline.Counts) {
	s.w.t.Helper()
	j := s.job()
	if j.Count() != want || j.State != model.ScanDone || j.Total != want.Done() || !j.TotalFinal() {
		s.w.fatalf("job %+v, want %+v", j, want)
	}
}

// newBackfillWorld returns a world with one shared ticket and n that were out of scope. acme's
// binding then accepts all of them, but has not read them again.
func newBackfillWorld(t *testing.T, n int) (w *world, acme, globex *site) {
	t.Helper()
	caps := memory.All()
	w = newWorld(t, 3, caps)
	acme, globex = w.sites[0], w.sites[1]
	sys := acme.cfg.Systems["desk"]
	unrestricted := sys.Binding
	sys.Binding = testBinding{inScope: func(local map[string]value.Value) bool { return local["title"].AsText() == "vip" }}
	acme.cfg.Systems["desk"] = sys
	acme.sys.Create("jane", textFields("title", "vip", "description", "d", "status", "new"), time.Time{})
	for i := range n {
		acme.sys.Create("jane", textFields("title", fmt.Sprint("t", i), "description", "d", "status", "new"), time.Time{})
	}
	w.runUntilIdle()
	if got := len(globex.sys.Keys()); got != 1 {
		t.Fatalf("globex has %d records", got)
	}
	sys.Binding = unrestricted
	acme.cfg.Systems["desk"] = sys
	return w, acme, globex
}

func TestBackfillSharesPreviouslyExcludedRecords(t *testing.T) {
	t.Parallel()
	w, acme, globex := newBackfillWorld(t, 12)
	acme.startJob(model.Backfill, nil)
	w.runUntilIdle()
	acme.wantJobCounts(pipeline.Counts{Shared: 12, Unchanged: 1})
	if got := len(globex.sys.Keys()); got != 13 {
		t.Errorf("globex has %d records", got)
	}
	acme.startJob(model.Backfill, nil) // a second run creates no duplicates
	w.runUntilIdle()
	acme.wantJobCounts(pipeline.Counts{Unchanged: 13})
	if got := len(globex.sys.Keys()); got != 13 || len(acme.sys.Keys()) != 13 {
		t.Errorf("%d and %d records", len(acme.sys.Keys()), got)
	}
}

// A dry run has the same counts as a real run, and writes nothing.
func TestDryRunWritesNothing(t *testing.T) {
	t.Parallel()
	w, acme, globex := newBackfillWorld(t, 7)
	before, notices := acme.sys.Counts(), len(acme.notices)
	head := w.hub.head
	acme.startJob(model.Backfill, func(e *event.StartScanCommand) { e.DryRun = true })
	w.runUntilIdle()
	acme.wantJobCounts(pipeline.Counts{Shared: 7, Unchanged: 1})
	if len(globex.sys.Keys()) != 1 || w.hub.head != head || len(acme.pending()) != 0 || len(acme.notices) != notices {
		t.Errorf("the dry run had effects: hub head went from %d to %d", head, w.hub.head)
	}
	if after := acme.sys.Counts(); fmt.Sprint(after.Kinds) != fmt.Sprint(before.Kinds) {
		t.Errorf("writes %v to %v", before.Kinds, after.Kinds)
	}
	acme.startJob(model.Backfill, nil)
	w.runUntilIdle()
	acme.wantJobCounts(pipeline.Counts{Shared: 7, Unchanged: 1})
}

func TestSinceAndFilterExcludeRecords(t *testing.T) {
	t.Parallel()
	w, acme, globex := newBackfillWorld(t, 4)
	w.now += 3_600_000
	late := acme.sys.Keys()[1]
	sys := acme.cfg.Systems["desk"]
	sys.Filter = func(source string, local map[string]value.Value) (bool, *model.Problem) {
		return local["title"].AsText() == source, nil
	}
	acme.cfg.Systems["desk"] = sys
	acme.startJob(model.Backfill, func(e *event.StartScanCommand) { e.SinceMillis = w.now - 1000 })
	w.runUntilIdle()
	acme.wantJobCounts(pipeline.Counts{Unchanged: 1, Skipped: 4})
	rec, _ := acme.sys.Get(late)
	acme.startJob(model.Backfill, func(e *event.StartScanCommand) { e.Filter = rec.Fields["title"].AsText() })
	w.runUntilIdle()
	acme.wantJobCounts(pipeline.Counts{Shared: 1, Unchanged: 1, Skipped: 3})
	if len(globex.sys.Keys()) != 2 {
		t.Errorf("globex has %d records", len(globex.sys.Keys()))
	}
}

// A backfill continues after a crash at any point.
func TestBackfillSurvivesCrashes(t *testing.T) {
	t.Parallel()
	for steps := 1; steps < 40; steps += 3 {
		for _, dry := range []bool{false, true} {
			w, acme, globex := newBackfillWorld(t, 9)
			acme.startJob(model.Backfill, func(e *event.StartScanCommand) { e.DryRun = dry })
			for range steps {
				if !acme.work() {
					break
				}
			}
			acme.restart()
			w.runUntilIdle()
			acme.wantJobCounts(pipeline.Counts{Shared: 9, Unchanged: 1})
			if got, want := len(globex.sys.Keys()), map[bool]int{false: 10, true: 1}[dry]; got != want {
				t.Fatalf("crashed after %d, dry %v: globex has %d records", steps, dry, got)
			}
		}
	}
}

// An edit is synced at once while a job waits for its rate limit.
func TestLiveEditsOvertakeAJob(t *testing.T) {
	t.Parallel()
	_, acme, globex := newBackfillWorld(t, 30)
	acme.startJob(model.Backfill, func(e *event.StartScanCommand) { e.Rate = 1 })
	for acme.work() {
	}
	key := acme.sys.Keys()[0]
	acme.edit(key, "title", "live")
	for range 3 {
		acme.list()
		for acme.work() || acme.publish() || globex.feed() || globex.work() {
		}
	}
	globex.wantField(globex.sys.Keys()[0], "title", "live")
	j := acme.job()
	if code, _ := j.Wait(acme.clock()); code != "job.rate" || j.Count().Done() > 5 || !j.TotalFinal() && j.Total == 0 {
		t.Errorf("job %+v", j)
	}
}

func TestJobWaitsForItsSystem(t *testing.T) {
	t.Parallel()
	w, acme, _ := newBackfillWorld(t, 3)
	acme.sys.SetFaults(memory.Fault{
		Kind: memory.FailBefore, Share: 1, Class: connectors.ClassThrottled, Calls: []memory.Call{memory.CallRead},
	})
	acme.startJob(model.Backfill, nil)
	for acme.work() {
	}
	j := acme.job()
	if code, until := j.Wait(acme.clock()); code != "system.throttled" || until <= acme.clock() || j.Count().Done() != 0 {
		t.Errorf("job %+v", j)
	}
	acme.sys.SetFaults()
	w.runUntilIdle()
	acme.wantJobCounts(pipeline.Counts{Shared: 3, Unchanged: 1})
}

func TestJobIsPausedResumedAndCanceled(t *testing.T) {
	t.Parallel()
	w, acme, globex := newBackfillWorld(t, 6)
	setState := func(state model.ScanState) effect.CommandResult {
		return acme.runCommand(event.SetScanStateCommand{NowMillis: acme.clock(), System: "desk", Slot: model.JobSlot, State: state})
	}
	if a := setState(model.ScanPaused); a.Refusal.Code != "admin.not_found" || a.Refusal.Message != "the system has no job" {
		t.Errorf("%+v", a)
	}
	acme.startJob(model.Backfill, nil)
	if a := acme.runCommand(event.StartScanCommand{NowMillis: acme.clock(), System: "desk", Kind: model.Resync}); a.Refusal.Code != "job.running" {
		t.Errorf("%+v", a)
	}
	if a := acme.runCommand(event.StartScanCommand{NowMillis: acme.clock(), System: "none", Kind: model.Resync}); a != effect.RefuseUnknownSystem() {
		t.Errorf("%+v", a)
	}
	if setState(model.ScanPaused) != (effect.CommandResult{}) || setState(model.ScanPaused) != (effect.CommandResult{AlreadyDone: true}) {
		t.Error("pause")
	}
	w.runUntilIdle()
	if j := acme.job(); j.State != model.ScanPaused || j.Count().Done() != 0 || len(globex.sys.Keys()) != 1 {
		t.Errorf("paused: %+v", j)
	}
	if setState(model.ScanRunning) != (effect.CommandResult{}) {
		t.Error("resume")
	}
	acme.work()
	acme.work()
	if setState(model.ScanCanceled) != (effect.CommandResult{}) || setState(model.ScanRunning).Refusal.Code != "job.ended" {
		t.Error("cancel")
	}
	w.runUntilIdle()
	if j := acme.job(); j.State != model.ScanCanceled || j.FinishedMillis == 0 {
		t.Errorf("canceled: %+v", j)
	}
	acme.startJob(model.Backfill, nil)
	w.runUntilIdle()
	if j := acme.job(); j.State != model.ScanDone || j.Count().Shared+j.Count().Unchanged != j.Total || len(globex.sys.Keys()) != 7 {
		t.Errorf("again: %+v", j)
	}
}

// A resync reads the linked records and emits only differences.
func TestResyncEmitsOnlyDifferences(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	ops := w.hub.head
	acme.startJob(model.Resync, nil)
	w.runUntilIdle()
	acme.wantJobCounts(pipeline.Counts{Unchanged: 1})
	if w.hub.head != ops {
		t.Errorf("%d ops", w.hub.head-ops)
	}
	acme.edit(a, "title", "unseen")
	acme.startJob(model.Resync, func(e *event.StartScanCommand) { e.DryRun = true })
	for acme.work() {
	}
	acme.wantJobCounts(pipeline.Counts{Changed: 1})
	globex.wantField(b, "title", "printer")
	acme.startJob(model.Resync, nil)
	for acme.work() || acme.publish() || globex.feed() || globex.work() {
	}
	acme.wantJobCounts(pipeline.Counts{Changed: 1})
	globex.wantField(b, "title", "unseen")
	w.runUntilIdle()
}

// configure changes the core's settings for the site's system.
func (s *site) configure(change func(*model.System)) {
	sys := s.cfg.Systems["desk"]
	change(&sys)
	s.cfg.Systems["desk"] = sys
}

// After a tenth of the records, the estimate is within 25%, even if the job was interrupted for an
// hour.
func TestETAIgnoresInterruptions(t *testing.T) {
	t.Parallel()
	hour := func(s *site) { s.w.now += time.Hour.Milliseconds() }
	for name, stop := range map[string]func(*site){
		"nothing": func(*site) {},
		"a crash": func(s *site) { hour(s); s.restart() },
		"a pause": func(s *site) { s.pause(untilResumed); hour(s); s.resume() },
		"an outage": func(s *site) {
			s.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Share: 1, Class: connectors.ClassUnavailable})
			hour(s)
			s.runWithoutPolling(3 * time.Second)
			s.sys.SetFaults()
		},
	} {
		w, acme, _ := newBackfillWorld(t, 79)
		acme.startJob(model.Backfill, func(e *event.StartScanCommand) { e.Rate = 1 })
		acme.runWithoutPolling(4 * time.Second)
		stop(acme)
		acme.runWithoutPolling(4 * time.Second)
		j, start := acme.job(), w.now
		eta, ok := j.ETAMillis(start)
		acme.runWithoutPolling(80 * time.Second)
		if took := acme.job().FinishedMillis - start; !ok || eta < took*3/4 || eta > took*5/4 {
			t.Errorf("%s: estimated %d ms (%v) at %d records, took %d", name, eta, ok, j.Count().Done(), took)
		}
	}
}

func TestRateOfAJobBeginsWithItsFirstRead(t *testing.T) {
	t.Parallel()
	w, acme, _ := newBackfillWorld(t, 9)
	acme.step(event.RereadFeed{NowMillis: w.now, Pact: "ops"})
	acme.startJob(model.Backfill, func(e *event.StartScanCommand) { e.Rate = 1 })
	w.now += time.Hour.Milliseconds()
	for acme.feed() || acme.work() {
	}
	acme.runWithoutPolling(time.Second)
	if j := acme.job(); j.PerSecond() != 1 {
		t.Errorf("%v a second: %+v", j.PerSecond(), j)
	}
}

func TestJobSkipsRecordThatAlwaysFails(t *testing.T) {
	t.Parallel()
	_, acme, _ := newBackfillWorld(t, 5)
	acme.sys.SetFaults(memory.Fault{
		Kind: memory.FailBefore, Share: 1, Class: connectors.ClassUnavailable, Key: acme.sys.Keys()[1], Calls: []memory.Call{memory.CallRead},
	})
	acme.startJob(model.Backfill, func(e *event.StartScanCommand) { e.Rate = 1 })
	acme.runWithoutPolling(400 * time.Second)
	if j := acme.job(); !j.Open() || j.Count() != (pipeline.Counts{Shared: 4, Unchanged: 1}) {
		t.Fatalf("while the whole system may be down: %+v", j)
	}
	acme.list()
	acme.runWithoutPolling(120 * time.Second) // until the queue's next attempt
	acme.wantJobCounts(pipeline.Counts{Shared: 4, Unchanged: 1, Failed: 1})
}

func TestRebindRunsAfterCurrentJob(t *testing.T) {
	t.Parallel()
	for _, cancel := range []bool{false, true} {
		w, acme, globex := newBackfillWorld(t, 3)
		acme.startJob(model.Resync, nil)
		acme.startJob(model.Rebind, nil)
		acme.restart()
		if j := acme.job(); j.Kind != model.Resync || !j.RebindPending {
			t.Fatalf("%+v", j)
		}
		if cancel {
			acme.runCommand(event.SetScanStateCommand{NowMillis: acme.clock(), System: "desk", Slot: model.JobSlot, State: model.ScanCanceled})
		}
		w.runUntilIdle()
		if j := acme.job(); j.Kind != model.Rebind || j.State != model.ScanDone || j.RebindPending || len(globex.sys.Keys()) != 4 {
			t.Errorf("canceled %v: %+v", cancel, j)
		}
	}
}

// Listings, sweeps, rebinds and dry runs do not share records from before BackfillBefore. An edit
// does, and so does a backfill, even if a brake holds a record until after the job has ended.
func TestOldRecordsWaitForBackfill(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 3, memory.All())
	acme, globex := w.sites[0], w.sites[1]
	wantShared := func(after string, want int) {
		t.Helper()
		w.runUntilIdle()
		if n := len(globex.sys.Keys()); n != want {
			t.Fatalf("after %s globex has %d records, want %d", after, n, want)
		}
	}
	acme.configure(func(sys *model.System) { sys.BackfillBefore = time.UnixMilli(w.now + 1000) })
	acme.createAndList(2)
	since := w.now + 1
	acme.createAndList(3)
	wantShared("a listing", 0)
	w.now += dayMillis
	acme.runWithoutPolling(20 * time.Second)
	acme.startJob(model.Rebind, nil)
	wantShared("a sweep and a rebind", 0)
	acme.startJob(model.Backfill, func(e *event.StartScanCommand) { e.DryRun = true })
	wantShared("a dry run", 0)
	acme.wantJobCounts(pipeline.Counts{Shared: 5})
	acme.setBrakeLimit(model.BrakeCreateOut, 2)
	acme.startJob(model.Backfill, func(e *event.StartScanCommand) { e.SinceMillis = since })
	wantShared("a backfill", 2)
	acme.wantJobCounts(pipeline.Counts{Shared: 2, Held: 1, Skipped: 2})
	acme.releaseBrake(model.BrakeCreateOut)
	wantShared("a release", 3)
	acme.edit(acme.sys.Keys()[0], "title", "of today")
	wantShared("an edit", 4)
}

// runRandomJobCommand starts, pauses, resumes or cancels a job at a random site.
func (w *world) runRandomJobCommand() {
	s := w.sites[w.rng.IntN(len(w.sites))]
	kind := model.Backfill + model.ScanKind(w.rng.IntN(2))
	switch w.rng.IntN(4) {
	case 0:
		s.runCommand(event.SetScanStateCommand{NowMillis: s.clock(), System: "desk", Slot: model.JobSlot, State: model.ScanRunning + model.ScanState(w.rng.IntN(2))})
	case 1:
		s.runCommand(event.SetScanStateCommand{NowMillis: s.clock(), System: "desk", Slot: model.JobSlot, State: model.ScanCanceled})
	default:
		s.runCommand(event.StartScanCommand{
			NowMillis: s.clock(), System: "desk", Kind: kind, DryRun: w.rng.IntN(2) == 0, Rate: uint64(w.rng.IntN(4)),
		})
	}
}

// A job that is canceled while its system is paused does not block the next job.
func TestCanceledJobInPausedSystemDoesNotBlockNext(t *testing.T) {
	t.Parallel()
	w, acme, _ := newBackfillWorld(t, 5)
	acme.startJob(model.Backfill, nil)
	w.runUntilIdle()
	acme.startJob(model.Resync, func(e *event.StartScanCommand) { e.Rate = 1 })
	acme.pause(untilResumed)
	acme.runCommand(event.SetScanStateCommand{NowMillis: acme.clock(), System: "desk", Slot: model.JobSlot, State: model.ScanCanceled})
	acme.startJob(model.Backfill, nil)
	acme.resume()
	w.runUntilIdle()
	if j := acme.job(); j.Kind != model.Backfill || j.State != model.ScanDone {
		t.Errorf("%+v", j)
	}
}

func TestDryRunRetriesAfterABriefFailure(t *testing.T) {
	t.Parallel()
	w, acme, _ := newBackfillWorld(t, 3)
	acme.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Share: 1, Class: connectors.ClassUnavailable, Calls: []memory.Call{memory.CallRead}})
	acme.startJob(model.Backfill, func(e *event.StartScanCommand) { e.DryRun = true })
	for acme.work() {
	}
	acme.sys.SetFaults()
	w.runUntilIdle()
	acme.wantJobCounts(pipeline.Counts{Shared: 3, Unchanged: 1})
}

// A queued read of an unlinked record delays creates.
func TestCanceledJobStopsRetrying(t *testing.T) {
	t.Parallel()
	_, acme, _ := newBackfillWorld(t, 3)
	acme.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Share: 1, Class: connectors.ClassUnavailable, Key: acme.sys.Keys()[1]})
	acme.startJob(model.Backfill, nil)
	acme.runWithoutPolling(5 * time.Second)
	acme.runCommand(event.SetScanStateCommand{NowMillis: acme.clock(), System: "desk", Slot: model.JobSlot, State: model.ScanCanceled})
	acme.runWithoutPolling(10 * time.Second)
	if n := acme.status().Reads; n != 0 {
		t.Errorf("%d reads are still queued", n)
	}
}
