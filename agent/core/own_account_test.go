package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/value"
)

// editAsAgent edits a record as a person who has given the agent their own token.
func (s *site) editAsAgent(key connectors.Key, pairs ...string) {
	s.w.must(s.sys.Edit("sync", key, textFields(pairs...), time.Time{}))
}

func TestEditUnderTheAgentsAccountIsSynced(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(w *world, a, b connectors.Key){
		"long after the create": func(w *world, _, _ connectors.Key) { w.now += 200_000 },
		"after a restart":       func(w *world, _, _ connectors.Key) { w.sites[1].restart() },
		"a second after a write": func(w *world, a, _ connectors.Key) {
			w.sites[0].edit(a, "title", "theirs", "status", "waiting")
			w.sites[0].addComment(a, "Over to you.")
			w.runSeconds(1)
		},
		"before the read-back of a write": func(w *world, a, b connectors.Key) {
			w.sites[0].edit(a, "title", "theirs", "status", "waiting")
			w.sites[0].readAndPublish(a)
			w.sites[1].runUntilWrite(b)
			w.sites[1].work()
			w.now += 2000 // in the same second, it would be a rule that refuses the write
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, _, globex := newTicketWorld(t, memory.All(), "")
			a, b := w.share("status", "new")
			prepare(w, a, b)
			globex.editAsAgent(b, "title", "mine", "status", "done")
			w.runUntilIdle()
			w.wantEverywhere(a, b, "title", "mine")
			w.wantEverywhere(a, b, "status", "done")
		})
	}
}

func TestWorkUnderTheAgentsAccountIsSyncedAndReported(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newSharedTicket(t, nil)
	a := acme.sys.Create("sync", textFields("title", "v0", "status", "new"), time.Time{})
	w.runUntilIdle()
	b := globex.counterpart(acme, a)
	acme.editAsAgent(a, "title", "mine")
	w.must(acme.sys.Edit("sync", a, map[string]value.Value{"labels": value.List(value.Text("vip"))}, time.Time{}))
	_, err := acme.sys.AddComment("sync", a, "hello", false, time.Time{})
	w.must(err)
	_, err = acme.sys.AddAttachment("sync", a, "plan.txt", []byte("the plan"), false, time.Time{})
	w.must(err)
	w.runUntilIdle()
	w.wantEverywhere(a, b, "title", "mine")
	globex.wantLabels(b, "vip")
	globex.wantEntries(b, comments, "hello")
	globex.wantFiles(b, "plan.txt=the plan")
	acme.wantWrites(connectors.WriteUpdate, 0)
	if acme.countNotices(effect.NoticeSharedAccount) == 0 || globex.countNotices(effect.NoticeSharedAccount) > 0 {
		t.Error("want a warning about the account at acme only")
	}
}

func TestHeldEditUnderTheAgentsAccountIsSentWhenReleased(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	globex.setBrakeLimit(model.BrakeChangeOut, 1)
	globex.edit(b, "description", "first")
	w.runUntilIdle()
	globex.editAsAgent(b, "title", "mine")
	w.runUntilIdle()
	globex.observe(b)
	acme.wantField(a, "title", "printer")
	globex.releaseBrake(model.BrakeChangeOut)
	w.runUntilIdle()
	w.wantEverywhere(a, b, "title", "mine")
}

func TestEditUnderTheAgentsAccountThatAWriteOverwritesIsAConflict(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { c.Conditional = false })
	acme.edit(a, "title", "theirs")
	acme.readAndPublish(a)
	globex.runUntilWrite(b)
	w.now += 500
	globex.editAsAgent(b, "title", "mine")
	w.runUntilIdle()
	acme.wantField(a, "title", "mine")
	if lost := w.losers(); len(lost) != 1 {
		t.Errorf("conflicts: %q", lost)
	}
}

// A transition is a single call, so the change before it is no step of that write.
func TestStatusUnderTheAgentsAccountThatATransitionOverwritesIsKept(t *testing.T) {
	t.Parallel()
	caps := memory.All()
	caps.Conditional = false
	w, acme, globex := newWorkflowWorld(t, 1, caps)
	globex.sys.SetWorkflows(nil)
	a, b := w.share("status", "new")
	acme.edit(a, "status", "open")
	acme.readAndPublish(a)
	globex.runUntilWrite(b)
	w.now += 500
	globex.editAsAgent(b, "status", "waiting")
	w.runUntilIdle()
	acme.wantField(a, "status", "waiting")
	globex.wantField(b, "status", "waiting")
}

// A store that is a restored copy would see the same history.
func TestConcurrentEditUnderTheAgentsAccountWhileStoppedCanBeRestored(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "title", "theirs")
	acme.readAndPublish(a)
	globex.editAsAgent(b, "title", "mine")
	w.now += 60_000
	globex.restart()
	w.runUntilIdle()
	w.wantEverywhere(a, b, "title", "theirs")
	globex.restoreOverwritten(b, "title", shadow.UnsharedOwnAccount)
	w.wantEverywhere(a, b, "title", "mine")
}
