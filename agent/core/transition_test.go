package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

// newWorkflowWorld returns a world in which globex has the cyclic workflow new, open, waiting,
// done.
func newWorkflowWorld(t *testing.T, seed uint64, caps connectors.Capabilities) (w *world, acme, globex *site) {
	t.Helper()
	w, acme, globex = newYAMLWorld(t, seed, caps, "status: {type: enum, values: [new, open, waiting, done]}",
		"title: title, status: status", "title: title, status: {field: status, via: transition}")
	globex.sys.SetWorkflows(map[string]connectors.Workflow{"status": {
		"": {"new"}, "new": {"open"}, "open": {"new", "waiting"}, "waiting": {"done"}, "done": {"new"},
	}})
	return w, acme, globex
}

// wantNoStatusFromGlobex fails if globex ever emitted a status, which would have been written at
// acme or lost a conflict.
func (w *world) wantNoStatusFromGlobex(a connectors.Key) {
	w.t.Helper()
	acme := w.sites[0]
	acme.wantWrites(connectors.WriteUpdate, 0)
	if by := acme.register(a, "status").Op.Author.Site; by != "acme" || len(w.losers()) > 0 {
		w.fatalf("the status was last written by %s; losing values: %v", by, w.losers())
	}
}

// New and existing records reach their status despite crashes, lost responses and changes of the
// target status.
func TestIntermediateStatusesAreNeverSent(t *testing.T) {
	t.Parallel()
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		for seed := range uint64(40) {
			w, acme, globex := newWorkflowWorld(t, seed, caps)
			globex.sys.SetFaults(memory.Fault{Kind: memory.FailAfter, Share: 0.2},
				memory.Fault{Kind: memory.FailBefore, Class: connectors.ClassAmbiguous, Calls: []memory.Call{memory.CallUpdate}, Share: 0.2})
			a := acme.sys.Create("jane", textFields("title", "printer", "status", "done"), time.Time{})
			for _, status := range []string{"done", "waiting", "open", "done"} {
				acme.edit(a, "status", status)
				for acme.list(); acme.feed() || acme.work() || acme.publish() || globex.feed(); {
					w.now++
				}
				for range w.rng.IntN(30) {
					if w.rng.IntN(6) == 0 {
						globex.restart()
					}
					w.now += 500
					globex.step(event.Woken{NowMillis: w.now})
					_ = globex.feed() || globex.publish() || globex.work()
				}
			}
			w.runUntilIdle()
			globex.wantField("1", "status", "done")
			w.wantNoStatusFromGlobex(a)
		}
	})
}

// A blocked transition path opens a hold, emits nothing, and continues when the hold is released.
func TestBlockedTransitionPathIsHeld(t *testing.T) {
	t.Parallel()
	for code, block := range map[string]func(*memory.System){
		"system.invalid": func(s *memory.System) {
			s.SetFaults(memory.Fault{Kind: memory.Refuse, Field: "status", Value: value.Text("waiting")})
		},
		"value.stuck":   func(s *memory.System) { s.SetFaults(memory.Fault{Kind: memory.Ignore, Field: "status", Skip: 1}) },
		"value.no_path": func(s *memory.System) { s.SetWorkflows(map[string]connectors.Workflow{"status": {"new": {"open"}}}) },
	} {
		eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
			w, acme, globex := newWorkflowWorld(t, 1, caps)
			a, b := w.share("status", "new")
			block(globex.sys)
			acme.edit(a, "status", "done", "title", "scanner")
			w.runUntilIdle()
			globex.wantField(b, "title", "scanner")
			h := globex.holds()["status"]
			if h.Code != code {
				t.Fatalf("held as %q, want %s", h.Code, code)
			}
			globex.sys.SetFaults()
			globex.sys.SetWorkflows(nil)
			globex.step(event.ReleaseHoldCommand{NowMillis: w.now, System: "desk", Record: h.Record, Field: h.Field})
			w.runUntilIdle()
			globex.wantField(b, "status", "done")
			w.wantNoStatusFromGlobex(a)
		})
	}
}

// A path that the system reset to its start takes the same transitions when it is retried.
func TestStuckTransitionPathRestartsOnRetry(t *testing.T) {
	t.Parallel()
	w, acme, globex := newWorkflowWorld(t, 1, memory.All())
	a, b := w.share("status", "new")
	acme.edit(a, "status", "done")
	globex.sys.SetFaults(memory.Fault{Kind: memory.Automation, Field: "status", Value: value.Text("new"), Skip: 1})
	w.runUntilIdle()
	globex.wantField(b, "status", "new")
	h := globex.holds()["status"]
	if h.Code != "value.stuck" {
		t.Fatalf("held as %q", h.Code)
	}
	globex.sys.SetFaults()
	globex.step(event.ReleaseHoldCommand{NowMillis: w.now, System: "desk", Record: h.Record, Field: h.Field})
	w.runUntilIdle()
	globex.wantField(b, "status", "done")
	w.wantNoStatusFromGlobex(a)
}

// A user who edits an intermediate status has not seen the target status, so the edit is a
// conflict.
func TestEditOfIntermediateStatusIsAConflict(t *testing.T) {
	t.Parallel()
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w, acme, globex := newWorkflowWorld(t, 1, caps)
		a, b := w.share("status", "new")
		globex.sys.SetFaults(memory.Fault{Kind: memory.Refuse, Field: "status", Value: value.Text("done")})
		acme.edit(a, "status", "done")
		w.runUntilIdle()
		globex.wantField(b, "status", "waiting")
		globex.edit(b, "status", "open")
		w.runUntilIdle()
		acme.wantField(a, "status", "open")
		if got := w.losers(); !slices.Equal(got, []string{"done"}) {
			t.Errorf("lost: %v", got)
		}
	})
}

// A transition that seemed to have failed takes effect later.
func TestLateTransitionIsNotAnEdit(t *testing.T) {
	t.Parallel()
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		w, acme, globex := newWorkflowWorld(t, 1, caps)
		a, b := w.share("status", "new")
		globex.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Class: connectors.ClassUnavailable, Calls: []memory.Call{memory.CallUpdate}})
		acme.edit(a, "status", "done")
		w.runSeconds(2)
		globex.sys.SetFaults()
		_, err := globex.conn.WriteOne(t.Context(), connectors.Write{Kind: connectors.WriteUpdate, Key: b, Fields: textFields("status", "open")})
		w.must(err)
		w.runUntilIdle()
		globex.wantField(b, "status", "done")
		w.wantNoStatusFromGlobex(a)
	})
}

// A create leaves the status out, so the copy shows the system's initial one. If that is the shared status, a user who
// changes it before the agent has read the copy back has seen that version, whatever the clocks say.
func TestStatusEditOfAFreshCopyIsNoConflict(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, shared string
		behind       time.Duration // of the edit's time in the history
		conflicts    int
	}{
		{"initial status", "new", 0, 0},
		{"clock is behind", "new", time.Second, 0},
		{"status that the user has not seen", "waiting", 0, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w, acme, globex := newWorkflowWorld(t, 1, memory.All())
			globex.loadBinding("title: title, status: {field: status, via: transition}}\non_create: {status: new")
			globex.sys.SetFaults(memory.Fault{Kind: memory.FailAfter, Share: 1, Calls: []memory.Call{memory.CallCreate}})
			a := acme.sys.Create("jane", textFields("title", "printer", "status", c.shared), time.Time{})
			acme.sendChanges()
			globex.workUntil(func() bool { return len(globex.sys.Keys()) > 0 })
			b := globex.sys.Keys()[0]
			if err := globex.sys.Edit("bob", b, textFields("status", "open"), time.UnixMilli(w.now).Add(-c.behind)); err != nil {
				t.Fatal(err)
			}
			globex.sys.SetFaults()
			w.now += 60_000
			w.runUntilIdle()
			acme.wantField(a, "status", "open")
			globex.wantField(b, "status", "open")
			if losers := w.losers(); len(losers) != c.conflicts {
				t.Errorf("losing values: %v, want %d", losers, c.conflicts)
			}
		})
	}
}

// The same holds without a history, and after the copy was read back, while the agent still writes its comments.
func TestStatusEditWhileACopyGetsItsCommentsIsNoConflict(t *testing.T) {
	t.Parallel()
	eachSystem(t, func(t *testing.T, caps connectors.Capabilities) {
		const rules = "title: title, comments: comments, status: {field: status, via: transition}}\non_create: {status: new"
		for written := range 3 {
			w, acme, globex := newYAMLWorld(t, 1, caps, `status: {type: enum, values: [new, open]}, comments: {type: "collection<comment>"}`, rules, rules)
			a := acme.sys.Create("jane", textFields("title", "printer", "status", "new"), time.Time{})
			acme.addComment(a, "first")
			acme.addComment(a, "second")
			acme.sendChanges()
			globex.workUntil(func() bool {
				copied, exists := globex.sys.Get("1")
				return exists && len(copied.Comments()) == written
			})
			globex.edit("1", "status", "open")
			w.runUntilIdle()
			w.wantEverywhere(a, "1", "status", "open")
		}
	})
}
