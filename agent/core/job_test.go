package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt/value"
)

func (s *site) job() (j core.Job) {
	s.view(func(tx store.Tx) (err error) { j, _, err = core.JobOf(tx, "desk"); return err })
	return j
}

func (s *site) ask(ev core.Event) core.CommandResult {
	s.w.t.Helper()
	for _, effect := range s.stepEffects(ev) {
		if a, ok := effect.(core.CommandResult); ok {
			return a
		}
	}
	s.w.fatalf("no answer to %T", ev)
	return core.CommandResult{}
}

func (s *site) start(kind core.JobKind, change func(*core.StartJobCommand)) {
	s.w.t.Helper()
	e := core.StartJobCommand{NowMillis: s.clock(), System: "desk", Kind: kind, By: "ana"}
	if change != nil {
		change(&e)
	}
	if a := s.ask(e); a != (core.CommandResult{}) {
		s.w.fatalf("start: %+v", a)
	}
}

func (s *site) counts(want core.JobCount) {
	s.w.t.Helper()
	j := s.job()
	if j.Count != want || j.State != core.JobDone || j.Total != want.Done() || !j.TotalFinal {
		s.w.fatalf("job %+v, want %+v", j, want)
	}
}

// outsiders makes a binding that let only "vip" titles in let everything in, with
// n records that stayed out until then.
func outsiders(t *testing.T, n int) (w *world, acme, globex *site) {
	t.Helper()
	caps := memory.All()
	w = newWorld(t, 3, caps)
	acme, globex = w.sites[0], w.sites[1]
	sys := acme.cfg.Systems["desk"]
	open := sys.Binding
	sys.Binding = testBinding{enters: func(local map[string]value.Value) bool { return local["title"].AsText() == "vip" }}
	acme.cfg.Systems["desk"] = sys
	acme.sys.Create("jane", fields("title", "vip", "description", "d", "status", "new"), time.Time{})
	for i := range n {
		acme.sys.Create("jane", fields("title", fmt.Sprint("t", i), "description", "d", "status", "new"), time.Time{})
	}
	w.runUntilIdle()
	if got := len(globex.sys.Keys()); got != 1 {
		t.Fatalf("globex shows %d", got)
	}
	sys.Binding = open
	acme.cfg.Systems["desk"] = sys
	return w, acme, globex
}

func TestBackfillBringsWhatStayedOut(t *testing.T) {
	w, acme, globex := outsiders(t, 12)
	acme.start(core.JobBackfill, nil)
	w.runUntilIdle()
	acme.counts(core.JobCount{Entered: 12, Unchanged: 1})
	if got := len(globex.sys.Keys()); got != 13 {
		t.Errorf("globex shows %d", got)
	}
	acme.start(core.JobBackfill, nil) // again: nothing is doubled
	w.runUntilIdle()
	acme.counts(core.JobCount{Unchanged: 13})
	if got := len(globex.sys.Keys()); got != 13 || len(acme.sys.Keys()) != 13 {
		t.Errorf("%d and %d records", len(acme.sys.Keys()), got)
	}
}

// A dry run counts what a run does, and writes nothing anywhere.
func TestDryRunWritesNothing(t *testing.T) {
	w, acme, globex := outsiders(t, 7)
	before, notices := acme.sys.Counts(), len(acme.notices)
	head := w.hub.head
	acme.start(core.JobBackfill, func(e *core.StartJobCommand) { e.DryRun = true })
	w.runUntilIdle()
	acme.counts(core.JobCount{Entered: 7, Unchanged: 1})
	if len(globex.sys.Keys()) != 1 || w.hub.head != head || len(acme.pending()) != 0 || len(acme.notices) != notices {
		t.Errorf("something happened: hub %d to %d", head, w.hub.head)
	}
	if after := acme.sys.Counts(); fmt.Sprint(after.Kinds) != fmt.Sprint(before.Kinds) {
		t.Errorf("writes %v to %v", before.Kinds, after.Kinds)
	}
	acme.start(core.JobBackfill, nil)
	w.runUntilIdle()
	acme.counts(core.JobCount{Entered: 7, Unchanged: 1})
}

func TestSinceAndFilterLeaveOut(t *testing.T) {
	w, acme, globex := outsiders(t, 4)
	w.now += 3_600_000
	late := acme.sys.Keys()[1]
	sys := acme.cfg.Systems["desk"]
	sys.Filter = func(source string, local map[string]value.Value) (bool, *core.Problem) {
		return local["title"].AsText() == source, nil
	}
	acme.cfg.Systems["desk"] = sys
	acme.start(core.JobBackfill, func(e *core.StartJobCommand) { e.SinceMillis = w.now - 1000 })
	w.runUntilIdle()
	acme.counts(core.JobCount{Unchanged: 1, Left: 4})
	rec, _ := acme.sys.Get(late)
	acme.start(core.JobBackfill, func(e *core.StartJobCommand) { e.Filter = rec.Fields["title"].AsText() })
	w.runUntilIdle()
	acme.counts(core.JobCount{Entered: 1, Unchanged: 1, Left: 3})
	if len(globex.sys.Keys()) != 2 {
		t.Errorf("globex shows %d", len(globex.sys.Keys()))
	}
}

// Killed between any two things that happen, it goes on where it was.
func TestBackfillSurvivesKills(t *testing.T) {
	for kill := 1; kill < 40; kill += 3 {
		for _, dry := range []bool{false, true} {
			w, acme, globex := outsiders(t, 9)
			acme.start(core.JobBackfill, func(e *core.StartJobCommand) { e.DryRun = dry })
			for range kill {
				if !acme.work() {
					break
				}
			}
			acme.crashes++
			acme.restart()
			w.runUntilIdle()
			acme.counts(core.JobCount{Entered: 9, Unchanged: 1})
			if got, want := len(globex.sys.Keys()), map[bool]int{false: 10, true: 1}[dry]; got != want {
				t.Fatalf("killed after %d, dry %v: globex shows %d", kill, dry, got)
			}
		}
	}
}

// An edit made while a job waits for its rate crosses at once.
func TestLiveEditsOvertakeAJob(t *testing.T) {
	_, acme, globex := outsiders(t, 30)
	acme.start(core.JobBackfill, func(e *core.StartJobCommand) { e.Rate = 1 })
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
	if j.State != core.JobRunning || j.WaitReason != "job.rate" || j.Count.Done() > 5 || !j.TotalFinal && j.Total == 0 {
		t.Errorf("job %+v", j)
	}
}

func TestJobWaitsForItsSystem(t *testing.T) {
	w, acme, _ := outsiders(t, 3)
	acme.sys.SetFaults(memory.Fault{
		Kind: memory.FailBefore, Share: 1, Class: connectors.ClassThrottled, Calls: []memory.Call{memory.CallRead},
	})
	acme.start(core.JobBackfill, nil)
	for acme.work() {
	}
	if j := acme.job(); j.State != core.JobRunning || j.WaitReason != "system.throttled" || j.WaitUntilMillis <= acme.clock() || j.Count.Done() != 0 {
		t.Errorf("job %+v", j)
	}
	acme.sys.SetFaults()
	w.runUntilIdle()
	acme.counts(core.JobCount{Entered: 3, Unchanged: 1})
}

func TestJobIsPausedResumedAndCancelled(t *testing.T) {
	w, acme, globex := outsiders(t, 6)
	tell := func(state core.JobState) core.CommandResult {
		return acme.ask(core.SetJobStateCommand{NowMillis: acme.clock(), System: "desk", State: state})
	}
	if a := tell(core.JobPaused); a.Refusal.Code != "job.unknown" {
		t.Errorf("%+v", a)
	}
	acme.start(core.JobBackfill, nil)
	if a := acme.ask(core.StartJobCommand{NowMillis: acme.clock(), System: "desk", Kind: core.JobResync}); a.Refusal.Code != "job.running" {
		t.Errorf("%+v", a)
	}
	if a := acme.ask(core.StartJobCommand{NowMillis: acme.clock(), System: "none", Kind: core.JobResync}); a.Refusal.Code != "job.system" {
		t.Errorf("%+v", a)
	}
	if tell(core.JobPaused) != (core.CommandResult{}) || tell(core.JobPaused) != (core.CommandResult{AlreadyDone: true}) {
		t.Error("pause")
	}
	w.runUntilIdle()
	if j := acme.job(); j.State != core.JobPaused || j.Count.Done() != 0 || len(globex.sys.Keys()) != 1 {
		t.Errorf("paused: %+v", j)
	}
	if tell(core.JobRunning) != (core.CommandResult{}) {
		t.Error("resume")
	}
	acme.work()
	acme.work()
	if tell(core.JobCanceled) != (core.CommandResult{}) || tell(core.JobRunning).Refusal.Code != "job.ended" {
		t.Error("cancel")
	}
	w.runUntilIdle()
	if j := acme.job(); j.State != core.JobCanceled || j.EndedMillis == 0 {
		t.Errorf("cancelled: %+v", j)
	}
	acme.start(core.JobBackfill, nil)
	w.runUntilIdle()
	if j := acme.job(); j.State != core.JobDone || j.Count.Entered+j.Count.Unchanged != j.Total || len(globex.sys.Keys()) != 7 {
		t.Errorf("again: %+v", j)
	}
}

// A resync reads what is linked, and says only what differs.
func TestResyncSaysOnlyWhatDiffers(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	ops := w.hub.head
	acme.start(core.JobResync, nil)
	w.runUntilIdle()
	acme.counts(core.JobCount{Unchanged: 1})
	if w.hub.head != ops {
		t.Errorf("%d ops", w.hub.head-ops)
	}
	acme.edit(a, "title", "unseen")
	acme.start(core.JobResync, func(e *core.StartJobCommand) { e.DryRun = true })
	for acme.work() {
	}
	acme.counts(core.JobCount{Changed: 1})
	globex.wantField(b, "title", "printer")
	acme.start(core.JobResync, nil)
	for acme.work() || acme.publish() || globex.feed() || globex.work() {
	}
	acme.counts(core.JobCount{Changed: 1})
	globex.wantField(b, "title", "unseen")
	w.runUntilIdle()
}

func (s *site) configure(change func(*core.System)) {
	sys := s.cfg.Systems["desk"]
	change(&sys)
	s.cfg.Systems["desk"] = sys
}

// From a tenth of the records on the time left is right within a quarter, whatever
// stopped the job for an hour.
func TestETAOutlivesAStop(t *testing.T) {
	hour := func(s *site) { s.w.now += time.Hour.Milliseconds() }
	for name, stop := range map[string]func(*site){
		"nothing": func(*site) {},
		"a kill":  func(s *site) { hour(s); s.restart() },
		"a pause": func(s *site) { s.pause(0); hour(s); s.resume() },
		"an outage": func(s *site) {
			s.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Share: 1, Class: connectors.ClassUnavailable})
			hour(s)
			s.runWithoutPolling(3)
			s.sys.SetFaults()
		},
	} {
		w, acme, _ := outsiders(t, 79)
		acme.start(core.JobBackfill, func(e *core.StartJobCommand) { e.Rate = 1 })
		acme.runWithoutPolling(4)
		stop(acme)
		acme.runWithoutPolling(4)
		j, asked := acme.job(), w.now
		told, ok := j.ETAMillis(asked)
		acme.runWithoutPolling(80)
		if took := acme.job().EndedMillis - asked; !ok || told < took*3/4 || told > took*5/4 {
			t.Errorf("%s: told %d ms (%v) at %d records, took %d", name, told, ok, j.Count.Done(), took)
		}
	}
}

func TestRateOfAJobBeginsWithItsFirstRead(t *testing.T) {
	w, acme, _ := outsiders(t, 9)
	acme.step(core.RereadFeed{NowMillis: w.now, Pact: "ops"})
	acme.start(core.JobBackfill, func(e *core.StartJobCommand) { e.Rate = 1 })
	w.now += time.Hour.Milliseconds()
	for acme.feed() || acme.work() {
	}
	acme.runWithoutPolling(1)
	if j := acme.job(); j.PerSecond() != 1 {
		t.Errorf("%v a second: %+v", j.PerSecond(), j)
	}
}

func TestJobPassesARecordThatAlwaysFails(t *testing.T) {
	_, acme, _ := outsiders(t, 5)
	acme.sys.SetFaults(memory.Fault{
		Kind: memory.FailBefore, Share: 1, Class: connectors.ClassUnavailable, Key: acme.sys.Keys()[1], Calls: []memory.Call{memory.CallRead},
	})
	acme.start(core.JobBackfill, func(e *core.StartJobCommand) { e.Rate = 1 })
	acme.runWithoutPolling(400)
	if j := acme.job(); !j.Open() || j.Count != (core.JobCount{Entered: 4, Unchanged: 1}) {
		t.Fatalf("while the whole system may be down: %+v", j)
	}
	acme.list()
	acme.runWithoutPolling(2)
	acme.counts(core.JobCount{Entered: 4, Unchanged: 1, Failed: 1})
}

func TestRebindFollowsTheJobInItsWay(t *testing.T) {
	for _, cancel := range []bool{false, true} {
		w, acme, globex := outsiders(t, 3)
		acme.start(core.JobResync, nil)
		acme.start(core.JobRebind, nil)
		acme.restart()
		if j := acme.job(); j.Kind != core.JobResync || !j.RebindPending {
			t.Fatalf("%+v", j)
		}
		if cancel {
			acme.ask(core.SetJobStateCommand{NowMillis: acme.clock(), System: "desk", State: core.JobCanceled})
		}
		w.runUntilIdle()
		if j := acme.job(); j.Kind != core.JobRebind || j.State != core.JobDone || j.RebindPending || len(globex.sys.Keys()) != 4 {
			t.Errorf("cancelled %v: %+v", cancel, j)
		}
	}
}

// Neither a listing, a sweep, a rebind nor a dry run shares the past. An edit does, and
// a backfill, also where a brake holds a record beyond its end.
func TestThePastWaitsForABackfill(t *testing.T) {
	w := newWorld(t, 3, memory.All())
	acme, globex := w.sites[0], w.sites[1]
	shared := func(after string, want int) {
		t.Helper()
		w.runUntilIdle()
		if n := len(globex.sys.Keys()); n != want {
			t.Fatalf("after %s globex shows %d, want %d", after, n, want)
		}
	}
	acme.configure(func(sys *core.System) { sys.BackfillBefore = time.UnixMilli(w.now + 1000) })
	acme.load(2)
	since := w.now + 1
	acme.load(3)
	shared("a listing", 0)
	w.now += dayMillis
	acme.runWithoutPolling(20)
	acme.start(core.JobRebind, nil)
	shared("a sweep and a rebind", 0)
	acme.start(core.JobBackfill, func(e *core.StartJobCommand) { e.DryRun = true })
	shared("a dry run", 0)
	acme.counts(core.JobCount{Entered: 5})
	acme.limit(core.BrakeCreateOut, 2)
	acme.start(core.JobBackfill, func(e *core.StartJobCommand) { e.SinceMillis = since })
	shared("a backfill", 2)
	acme.counts(core.JobCount{Entered: 2, Held: 1, Left: 2})
	acme.told(core.BrakeCreateOut, false)
	shared("a release", 3)
	acme.edit(acme.sys.Keys()[0], "title", "of today")
	shared("an edit", 4)
}

// jobSome lets somebody somewhere begin a job, or speak to the one that runs.
func (w *world) jobSome() {
	s := w.sites[w.rng.IntN(len(w.sites))]
	kind := core.JobBackfill + core.JobKind(w.rng.IntN(2))
	switch w.rng.IntN(4) {
	case 0:
		s.ask(core.SetJobStateCommand{NowMillis: s.clock(), System: "desk", State: core.JobRunning + core.JobState(w.rng.IntN(2))})
	case 1:
		s.ask(core.SetJobStateCommand{NowMillis: s.clock(), System: "desk", State: core.JobCanceled})
	default:
		s.ask(core.StartJobCommand{
			NowMillis: s.clock(), System: "desk", Kind: kind, DryRun: w.rng.IntN(2) == 0, Rate: uint64(w.rng.IntN(4)),
		})
	}
}

// A job that is cancelled while its system is paused is not in the way of the next.
func TestCancelledJobOfAPausedSystemMakesRoom(t *testing.T) {
	w, acme, _ := outsiders(t, 5)
	acme.start(core.JobBackfill, nil)
	w.runUntilIdle()
	acme.start(core.JobResync, func(e *core.StartJobCommand) { e.Rate = 1 })
	acme.pause(0)
	acme.ask(core.SetJobStateCommand{NowMillis: acme.clock(), System: "desk", State: core.JobCanceled})
	acme.start(core.JobBackfill, nil)
	acme.resume()
	w.runUntilIdle()
	if j := acme.job(); j.Kind != core.JobBackfill || j.State != core.JobDone {
		t.Errorf("%+v", j)
	}
}
