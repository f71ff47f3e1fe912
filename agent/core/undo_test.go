package core_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

func TestUndoIsAnEditOnTheCurrentVersion(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	before := acme.register(a, "title").Op
	globex.edit(b, "title", "wrong")
	w.runUntilIdle()
	current := acme.register(a, "title").Op
	cmd := event.UndoCommand{NowMillis: acme.clock(), Pact: "ops", Record: before.Key.Record, Field: "title", Op: current.ID(), Value: acme.open(&before)}

	old := cmd
	old.Op = before.ID()
	if got := acme.runCommand(old); got.Refusal.Code != "undo.changed" {
		t.Errorf("undo of an outdated version: %+v", got)
	}
	none := cmd
	none.Value = value.Null()
	if got := acme.runCommand(none); got.Refusal.Code != "pact.value" {
		t.Errorf("a required field without a value: %+v", got)
	}
	life := cmd
	life.Field, life.Op = crdt.FieldLifecycle, acme.register(a, crdt.FieldLifecycle).Op.ID()
	if got := acme.runCommand(life); got.Refusal.Code != "conflict.not_restorable" {
		t.Errorf("a lifecycle: %+v", got)
	}
	if got := acme.runCommand(cmd); got.Refusal.Code != "" || got.Op.IsZero() {
		t.Fatalf("%+v", got)
	}
	if got := acme.runCommand(cmd); got.Refusal.Code != "undo.changed" {
		t.Errorf("twice: %+v", got)
	}
	w.runUntilIdle()
	acme.wantField(a, "title", "printer")
	globex.wantField(b, "title", "printer")
	if got := acme.allConflicts(); len(got) != 0 {
		t.Errorf("an undo made conflicts: %+v", got)
	}
}

func TestCounterDeltaIsUndoneOnce(t *testing.T) {
	t.Parallel()
	for scenario, want := range map[string]string{
		"after a crash": "undo.already_reverted", "by the partner": "undo.other_agent", "from a backup": "undo.ambiguous", "with a new store": "undo.ambiguous",
	} {
		t.Run(scenario, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			for _, n := range []int64{10, 7} {
				acme.setStock(a, n)
				w.runUntilIdle()
			}
			author := acme.register(a, crdt.BaselineField("stock")).Op.Author
			op := acme.register(a, crdt.ShareField("stock", author)).Op
			undo := func(s *site) string {
				defer w.runUntilIdle()
				return s.runCommand(event.UndoCommand{NowMillis: s.clock(), Pact: "ops", Record: op.Key.Record, Field: op.Key.Field, Op: op.ID(), Delta: -3}).Refusal.Code
			}
			backup, who := acme.store.(*store.Memory).Clone(), acme
			if code := undo(acme); code != "" {
				t.Fatal(code)
			}
			switch scenario {
			case "by the partner":
				who = globex
			case "from a backup":
				acme.store = backup
			case "with a new store":
				acme.store = store.NewMemory()
			}
			w.now += 1000
			acme.restart()
			if undo(who) == "" {
				t.Error("undone again before the feed was read")
			}
			if code := undo(who); code != want {
				t.Errorf("%q, want %s", code, want)
			}
			globex.wantStock(b, 10)
		})
	}
}
