package core_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
)

func TestUndoIsAnEditOnWhatStands(t *testing.T) {
	w, acme, globex, a, b := calm(t, nil)
	before := acme.register(a, "title").Op
	globex.edit(b, "title", "wrong")
	w.rest()
	stands := acme.register(a, "title").Op
	word := core.UndoCommand{NowMillis: acme.clock(), Pact: "ops", Record: before.Key.Record, Field: "title", Op: stands.ID(), Value: before.Value}

	old := word
	old.Op = before.ID()
	if got := acme.ask(old); got.Refusal.Code != "undo.changed" {
		t.Errorf("a version that does not stand: %+v", got)
	}
	none := word
	none.Value = seal.Plain(value.Null())
	if got := acme.ask(none); got.Refusal.Code != "pact.value" {
		t.Errorf("a required field without a value: %+v", got)
	}
	life := word
	life.Field, life.Op = crdt.FieldLifecycle, acme.register(a, crdt.FieldLifecycle).Op.ID()
	if got := acme.ask(life); got.Refusal.Code != "conflict.kind" {
		t.Errorf("a lifecycle: %+v", got)
	}
	if got := acme.ask(word); got.Refusal.Code != "" || got.Op.IsZero() {
		t.Fatalf("%+v", got)
	}
	if got := acme.ask(word); got.Refusal.Code != "undo.changed" {
		t.Errorf("twice: %+v", got)
	}
	w.rest()
	acme.shows(a, "title", "printer")
	globex.shows(b, "title", "printer")
	if got := acme.conflicts(true); len(got) != 0 {
		t.Errorf("an undo made conflicts: %+v", got)
	}
}

func TestMovementIsTakenBackOnce(t *testing.T) {
	for again, want := range map[string]string{
		"after a crash": "undo.taken", "by the partner": "undo.foreign", "from a backup": "undo.unsure", "with a new store": "undo.unsure",
	} {
		t.Run(again, func(t *testing.T) {
			w, acme, globex, a, b := calm(t, nil)
			for _, n := range []int64{10, 7} {
				acme.stock(a, n)
				w.rest()
			}
			author := acme.register(a, crdt.BaselineField("stock")).Op.Author
			op := acme.register(a, crdt.ShareField("stock", author)).Op
			undo := func(s *site) string {
				defer w.rest()
				return s.ask(core.UndoCommand{NowMillis: s.clock(), Pact: "ops", Record: op.Key.Record, Field: op.Key.Field, Op: op.ID(), Delta: -3}).Refusal.Code
			}
			backup, who := acme.store.(*store.Memory).Clone(), acme
			if code := undo(acme); code != "" {
				t.Fatal(code)
			}
			switch again {
			case "by the partner":
				who = globex
			case "from a backup":
				acme.store = backup
			case "with a new store":
				acme.store = store.NewMemory()
			}
			w.now += 1000
			acme.open()
			if undo(who) == "" {
				t.Error("taken back again before the feed was read")
			}
			if code := undo(who); code != want {
				t.Errorf("%q, want %s", code, want)
			}
			globex.stocks(b, 10)
		})
	}
}
