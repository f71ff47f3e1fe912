package core_test

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/connectors"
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
	cmd := event.UndoCommand{NowMillis: acme.clock(), Pact: "ops", Record: before.Key.Record, Field: "title", Op: current.ID(), Earlier: before.ID(), Value: acme.open(&before)}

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
	if got := acme.runCommand(life); got.Refusal.Code != "undo.not_deletable" {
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

// undoEdit undoes the current version of a field at s, and brings back the version of earlier.
func (s *site) undoEdit(key connectors.Key, earlier crdt.Op) {
	s.w.t.Helper()
	result := s.runCommand(event.UndoCommand{
		NowMillis: s.clock(), Pact: "ops", Record: earlier.Key.Record, Field: earlier.Key.Field,
		Op: s.currentOp(key, earlier.Key.Field), Earlier: earlier.ID(), Value: s.open(&earlier),
	})
	if result.Refusal.Code != "" {
		s.w.t.Fatalf("undo: %+v", result)
	}
	s.w.runUntilIdle()
}

func (s *site) currentOp(key connectors.Key, f crdt.Field) crdt.OpID {
	r := s.register(key, f)
	return r.Op.ID()
}

// Both "open" and "waiting" mean open.
func TestUndoRestoresTheStatusThatEachSystemHad(t *testing.T) {
	t.Parallel()
	for _, undoer := range []string{"own site", "partner"} {
		t.Run(undoer, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			acme.edit(a, "status", "waiting")
			w.runUntilIdle()
			earlier := acme.register(a, "status").Op
			globex.edit(b, "status", "done")
			w.runUntilIdle()
			if undoer == "partner" {
				globex.undoEdit(b, earlier)
			} else {
				acme.undoEdit(a, earlier)
			}
			acme.wantField(a, "status", "waiting")
			globex.wantField(b, "status", "open")

			// A user who chooses the same value again has restored nothing.
			for _, status := range []string{"done", "open"} {
				globex.edit(b, "status", status)
				w.runUntilIdle()
			}
			acme.wantField(a, "status", "open")
			if got := acme.allConflicts(); len(got) != 0 {
				t.Errorf("conflicts: %+v", got)
			}
		})
	}
}

func TestOnlyItsOwnSiteRestoresAFieldThatASystemOnlySends(t *testing.T) {
	t.Parallel()
	for undoer, want := range map[string]string{"own site": "printer", "partner": "wrong"} {
		t.Run(undoer, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			acme.setBinding(testBinding{sendOnly: []crdt.Field{"title"}})
			earlier := acme.register(a, "title").Op
			acme.edit(a, "title", "wrong")
			w.runUntilIdle()
			if undoer == "partner" {
				globex.undoEdit(b, earlier)
			} else {
				acme.undoEdit(a, earlier)
			}
			acme.wantField(a, "title", want)
			globex.wantField(b, "title", "printer")
			acme.wantHoldCodes()
		})
	}
}

func TestRestoredConflictHasTheStatusThatWasEntered(t *testing.T) {
	t.Parallel()
	for restorer := range 2 {
		w, acme, globex, a, b := newSharedTicket(t, nil)
		acme.edit(a, "status", "waiting")
		w.now += 5000
		globex.edit(b, "status", "done")
		acme.readAndPublish(a)
		w.runUntilIdle()
		acme.wantField(a, "status", "done")
		s := w.sites[restorer]
		if result := s.restore(&s.openConflicts()[0]); result.Refusal.Code != "" {
			t.Fatalf("restore: %+v", result)
		}
		w.runUntilIdle()
		acme.wantField(a, "status", "waiting")
		globex.wantField(b, "status", "open")
	}
}

func TestRedactedTextIsNotKeptForAnUndo(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, _ := newSharedTicket(t, nil)
	for _, text := range []string{"log in with the password hunter2x9", "log in with the password ********"} {
		acme.edit(a, "description", text)
		w.runUntilIdle()
	}
	for _, s := range []*site{acme, globex} {
		var kept []string
		s.view(func(tx store.Tx) error {
			return journal.ScanOldValuesSince(tx, "ops", 0, func(v journal.OldValue) error {
				kept = append(kept, v.Old)
				return nil
			})
		})
		if all := strings.Join(kept, " "); !strings.Contains(all, "smokes") || strings.Contains(all, "hunter2x9") {
			t.Errorf("%s keeps %q", s.name, all)
		}
	}
}

func TestErasureRemovesTheOldValues(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	for _, title := range []string{"secret", "other"} {
		acme.edit(a, "title", title)
		w.runUntilIdle()
	}
	count := func(s *site) (n int) {
		s.view(func(tx store.Tx) error {
			return journal.ScanOldValuesSince(tx, "ops", 0, func(journal.OldValue) error { n++; return nil })
		})
		return n
	}
	for _, s := range w.sites {
		if count(s) == 0 || len(s.rowsWith("secret")) == 0 {
			t.Fatalf("%s has not kept the old title", s.name)
		}
	}
	acme.erase(a, false)
	w.runWithPurges()
	for _, s := range w.sites {
		if n, rows := count(s), s.rowsWith("secret"); n+len(rows) > 0 {
			t.Errorf("%s has %d old values, and the title in the rows %q", s.name, n, rows)
		}
	}
}

func TestUndoWritesNothingToASystemThatIsOnlyRead(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.configure(func(sys *model.System) {
		sys.Binding, sys.ReadOnly = testBinding{sendOnly: []crdt.Field{"title"}}, true
	})
	earlier := acme.register(a, "title").Op
	acme.edit(a, "title", "wrong")
	w.runUntilIdle()
	acme.undoEdit(a, earlier)
	acme.wantField(a, "title", "wrong")
	globex.wantField(b, "title", "printer")
	acme.edit(a, "title", "right")
	w.runUntilIdle()
	globex.wantField(b, "title", "right")
	if acme.wantHoldCodes(); len(acme.allConflicts()) > 0 {
		t.Errorf("conflicts: %+v", acme.allConflicts())
	}
}

// A sale that the agent has not read at the time of the undo still counts, and the correction is not sent as a change.
func TestUndoCorrectsACounterInTheSystemThatOnlySendsIt(t *testing.T) {
	t.Parallel()
	for name, caps := range counterCapabilities {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, caps)
			acme.setBinding(testBinding{sendOnly: []crdt.Field{"stock"}})
			undo := func(n, delta int64, meanwhile func()) {
				acme.setStock(a, n)
				w.runUntilIdle()
				op := acme.register(a, crdt.ShareField("stock", acme.register(a, crdt.BaselineField("stock")).Op.Author)).Op
				meanwhile()
				result := acme.runCommand(event.UndoCommand{NowMillis: acme.clock(), Pact: "ops", Record: op.Key.Record, Field: op.Key.Field, Op: op.ID(), Delta: delta})
				if w.runUntilIdle(); result.Refusal.Code != "" {
					t.Fatalf("undo: %+v", result)
				}
			}
			acme.setStock(a, 10)
			w.runUntilIdle()
			undo(110, 100, func() { acme.setStock(a, 107) })
			acme.wantStock(a, 7)
			globex.wantStock(b, 7)

			// The system must not get the partner's sale, so its number is left alone from then on.
			globex.setStock(b, 5)
			w.runUntilIdle()
			acme.wantStock(a, 7)
			undo(8, 1, func() {})
			acme.wantStock(a, 8)
			globex.wantStock(b, 5)
			acme.wantHoldCodes()
		})
	}
}
