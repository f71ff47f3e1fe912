package core_test

import (
	"cmp"
	"errors"
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
)

// crashAfterEarlyWrites receives the feed, performs the writes that it causes, and loses the step as a crash would.
func (s *site) crashAfterEarlyWrites() {
	errCrash := errors.New("crash")
	var writes []effect.Effect
	s.w.must(s.store.Update(func(tx store.Tx) error { return pactrows.MarkCurrent(tx, "desk", shadow.Source{Pact: "ops"}) }))
	err := s.store.Update(func(tx store.Tx) error {
		f, err := localfeed.GetFeed(tx, "ops")
		s.w.must(err)
		rows := table.BufferOf(tx)
		effects, err := core.Step(rows, s.cfg, s.w.hub.feed("ops", f.Cursor(), 100, s.clock()))
		s.w.must(err)
		writes = slices.DeleteFunc(effects, func(e effect.Effect) bool { _, ok := e.(effect.Write); return !ok })
		if len(writes) == 0 {
			s.w.fatalf("the feed started no write")
		}
		_, err = core.NoteEarlyWrites(tx.(store.EarlyTx), rows, writes)
		return cmp.Or(err, errCrash)
	})
	if !errors.Is(err, errCrash) {
		s.w.must(err)
	}
	for _, w := range writes {
		s.execute(w)
	}
	for len(s.tasks) > 0 {
		s.results = nil // they are lost
		s.work()
	}
}

// The agent's own write must not pass for a user's edit, which would be later than the partner's next one and replace it.
func TestEarlyWriteIsNoEditAfterACrash(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) {
		uniqueRevisions(c)
		c.History = false // it would show who has written
	})
	acme.edit(a, "title", "second")
	acme.readAndPublish(a)
	w.now += 5000
	acme.edit(a, "title", "third")
	w.now += 5000
	globex.crashAfterEarlyWrites()
	globex.wantField(b, "title", "second")
	acme.readAndPublish(a)
	globex.restart()
	w.runUntilIdle()
	acme.wantField(a, "title", "third")
	globex.wantField(b, "title", "third")
	globex.view(func(tx store.Tx) error {
		conflicts, err := localfeed.CountConflicts(tx, "ops")
		left, countErr := table.EarlyWrites.Range().Count(tx)
		if conflicts+left > 0 {
			t.Errorf("%d conflicts and %d rows of early writes, want none", conflicts, left)
		}
		return errors.Join(err, countErr)
	})
}

func TestEarlyCreateIsNotRepeatedAfterACrash(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newSharedTicket(t, uniqueRevisions)
	acme.readAndPublish(acme.createRecord("", "another"))
	globex.crashAfterEarlyWrites()
	globex.restart()
	w.runUntilIdle()
	globex.wantWrites(connectors.WriteCreate, 1)
	acme.wantWrites(connectors.WriteCreate, 0)
}
