package core_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

func (s *site) openConflicts() []fields.Conflict { return s.listConflicts(false) }

// allConflicts includes the resolved ones.
func (s *site) allConflicts() []fields.Conflict { return s.listConflicts(true) }

func (s *site) listConflicts(all bool) (out []fields.Conflict) {
	s.view(func(tx store.Tx) error {
		add := func(r crdt.Register) error {
			c, ok, err := fields.DecodeConflict(tx, &r)
			if ok {
				out = append(out, c)
			}
			return err
		}
		if !all {
			return localfeed.ScanConflicts(tx, "ops", add)
		}
		return localfeed.Scan(tx, "ops", nil, func(_ []byte, r crdt.Register) error { return add(r) })
	})
	return out
}

// restore restores the losing value of a conflict, as an operator at this site would.
func (s *site) restore(c *fields.Conflict) effect.CommandResult {
	s.w.t.Helper()
	return s.runRestoreCommand(event.RestoreCommand{Pact: "ops", Record: c.Loser.Key.Record, Field: c.Loser.Key.Field, Op: c.Loser.ID()})
}

func (s *site) runRestoreCommand(e event.RestoreCommand) (result effect.CommandResult) {
	s.w.t.Helper()
	e.NowMillis = s.clock()
	results := 0
	for _, eff := range s.stepEffects(e) {
		if a, ok := eff.(effect.CommandResult); ok {
			result = a
			results++
		}
	}
	if results != 1 {
		s.w.fatalf("%d results for %+v", results, e)
	}
	return result
}

// restoreAtRandom restores the losing value of a random conflict at a random site.
func (w *world) restoreAtRandom() {
	s := w.sites[w.rng.IntN(len(w.sites))]
	open := s.openConflicts()
	if len(open) == 0 {
		return
	}
	c := &open[w.rng.IntN(len(open))]
	if s.restore(c).Refusal.Code != "" {
		return
	}
	w.editCount++
	v, err := openOp(c.Loser)
	w.must(err)
	saw, err := openOp(c.Current.Op)
	w.must(err)
	w.edits[fmt.Sprint("restore ", w.editCount)] = &edit{
		value: strings.TrimSpace(v.AsText()), previous: strings.TrimSpace(saw.AsText()), field: string(c.Loser.Key.Field),
	}
}

// newConflict makes concurrent edits of the title at both sites. acme's edit loses.
func newConflict(t *testing.T) (w *world, acme, globex *site, a, b connectors.Key) {
	t.Helper()
	w, acme, globex, a, b = newSharedTicket(t, nil)
	acme.edit(a, "title", "mine")
	globex.edit(b, "title", "theirs")
	w.runUntilIdle()
	acme.wantField(a, "title", "theirs")
	return w, acme, globex, a, b
}

func TestConflictIsListedOnBothSides(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newConflict(t)
	for _, s := range w.sites {
		all := s.openConflicts()
		if len(all) != 1 {
			t.Fatalf("%s lists %d conflicts", s.name, len(all))
		}
		c := all[0]
		lost, err := openOp(c.Loser)
		w.must(err)
		now, err := openOp(c.Current.Op)
		w.must(err)
		if lost.AsText() != "mine" || now.AsText() != "theirs" || c.Loser.Author.Site != acme.name ||
			c.Winner.ID != c.Current.Op.ID() || c.Winner.ID.Author.Site != globex.name || c.State != crdt.ConflictOpen || c.Restoring {
			t.Errorf("%s: %+v", s.name, c)
		}
	}
}

// Either side can restore the losing value. That takes one op and closes the conflict.
func TestRestoreOnEitherSide(t *testing.T) {
	t.Parallel()
	for i := range 2 {
		w, acme, globex, a, b := newConflict(t)
		s := w.sites[i]
		c := s.openConflicts()[0]
		first := s.restore(&c)
		if first.Refusal.Code != "" || first.AlreadyDone || first.Op.Author.Site != s.name {
			t.Fatalf("%s: %+v", s.name, first)
		}
		if now := s.openConflicts(); len(now) != 1 || !now[0].Restoring {
			t.Errorf("%s: pending: %+v", s.name, now)
		}
		if again := s.restore(&c); again != (effect.CommandResult{AlreadyDone: true, Op: first.Op}) {
			t.Errorf("%s: pending, repeated: %+v", s.name, again)
		}
		w.runUntilIdle()
		acme.wantField(a, "title", "mine")
		globex.wantField(b, "title", "mine")
		for _, other := range w.sites {
			if open := other.openConflicts(); len(open) != 0 {
				t.Errorf("%s: %d conflicts are open", other.name, len(open))
			}
			if all := other.allConflicts(); len(all) != 1 || all[0].State != crdt.ConflictResolved || all[0].Resolver.ID != first.Op {
				t.Errorf("%s: %+v", other.name, all)
			}
			if again := other.restore(&c); again != (effect.CommandResult{AlreadyDone: true, Op: first.Op}) {
				t.Errorf("%s, repeated: %+v", other.name, again)
			}
			if n := len(other.pending()); n != 0 {
				t.Errorf("%s: %d ops are pending", other.name, n)
			}
		}
		acme.edit(a, "title", "later")
		w.runUntilIdle()
		globex.wantField(b, "title", "later")
		if again := s.restore(&c); again.Refusal.Code != "conflict.resolved" {
			t.Errorf("%s: after a later edit: %+v", s.name, again)
		}
	}
}

// An edit that is concurrent with a restore causes an ordinary conflict.
func TestRestoreAgainstAnUnseenEdit(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newConflict(t)
	c := acme.openConflicts()[0]
	if result := acme.restore(&c); result.Refusal.Code != "" {
		t.Fatal(result)
	}
	globex.edit(b, "title", "at once")
	w.runUntilIdle()
	acme.wantField(a, "title", "at once")
	open := globex.openConflicts()
	if len(open) != 1 || open[0].Loser.ID().Author.Site != acme.name {
		t.Fatalf("%+v", open)
	}
	v, err := openOp(open[0].Loser)
	w.must(err)
	if !v.Equal(value.Text("mine")) {
		t.Errorf("the losing value is %v, want mine", v)
	}
}

func TestRestoreIsRefused(t *testing.T) {
	t.Parallel()
	for code, invalidate := range map[string]func(*site, connectors.Key, *event.RestoreCommand){
		"admin.not_found": func(_ *site, _ connectors.Key, e *event.RestoreCommand) { e.Op.Seq += 1000 },
		pact.ReasonWriter: func(s *site, _ connectors.Key, _ *event.RestoreCommand) {
			p := tickets()
			pactField(p, "title").Writers = []crdt.Site{"globex"}
			s.cfg.Pacts["ops"] = p
		},
		pact.ReasonValue: func(s *site, _ connectors.Key, _ *event.RestoreCommand) {
			p := tickets()
			pactField(p, "title").MaxLength = 2
			s.cfg.Pacts["ops"] = p
		},
		"conflict.changed": func(_ *site, _ connectors.Key, e *event.RestoreCommand) { e.Current = e.Op },
		"admin.busy": func(s *site, a connectors.Key, _ *event.RestoreCommand) {
			s.edit(a, "title", "newest")
			s.observe(a)
		},
	} {
		t.Run(code, func(t *testing.T) {
			w, acme, _, a, _ := newConflict(t)
			c := acme.openConflicts()[0]
			e := event.RestoreCommand{Pact: "ops", Record: c.Loser.Key.Record, Field: "title", Op: c.Loser.ID()}
			invalidate(acme, a, &e)
			before := len(acme.pending())
			result := acme.runRestoreCommand(e)
			if result.Refusal.Code != code || result.Refusal.Message == "" || result.Refusal.Temporary != (code == "admin.busy") {
				t.Errorf("%+v", result)
			}
			if after := len(acme.pending()); after != before {
				t.Errorf("the refused command emitted %d ops", after-before)
			}
			acme.cfg.Pacts["ops"] = tickets()
			w.runUntilIdle()
		})
	}
}

// A restore in a pact that the agent does not serve is refused like one of an unknown op.
func TestRestoreInUnknownPactIsRefused(t *testing.T) {
	t.Parallel()
	_, acme, _, _, _ := newConflict(t)
	c := acme.openConflicts()[0]
	if a := acme.runRestoreCommand(event.RestoreCommand{Pact: "other", Record: c.Loser.Key.Record, Field: "title", Op: c.Loser.ID()}); a.Refusal.Code != "admin.not_found" {
		t.Errorf("%+v", a)
	}
}

// If a user enters the losing value again, the conflict closes without an operator.
func TestConflictClosesWhenTheLostValueIsEnteredAgain(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "title", "mine")
	globex.edit(b, "title", "theirs")
	w.runUntilIdle()
	acme.wantField(a, "title", "theirs")
	if open := acme.openConflicts(); len(open) != 1 {
		t.Fatalf("conflicts %+v", open)
	}
	acme.edit(a, "title", "mine")
	w.runUntilIdle()
	globex.wantField(b, "title", "mine")
	if open := acme.openConflicts(); len(open) != 0 {
		t.Errorf("conflicts %+v", open)
	}
}
