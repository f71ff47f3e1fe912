package core_test

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
)

// listRecord passes a record to the core in a listing, and reports whether the core requests a read.
func (s *site) listRecord(key connectors.Key, current bool) (read bool) {
	rec, err := s.conn.ReadOne(s.w.t.Context(), key)
	s.w.must(err)
	items := []connectors.Item{{Key: key, Revision: rec.Revision, Record: &rec}}
	effects := s.stepEffects(event.Listed{NowMillis: s.clock(), System: "desk", Items: items, Current: current})
	return slices.ContainsFunc(effects, func(e effect.Effect) bool { _, is := e.(effect.Read); return is })
}

func TestCurrentListedRecordIsSyncedAtOnce(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		prepare         func(*site, connectors.Key)
		current, synced bool
	}{
		"current":        {func(*site, connectors.Key) {}, true, true},
		"outdated":       {func(*site, connectors.Key) {}, false, false},
		"read in flight": {func(s *site, key connectors.Key) { s.startReads(key) }, true, false},
		"paused":         {func(s *site, _ connectors.Key) { s.step(event.PauseCommand{NowMillis: s.clock(), System: "desk"}) }, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			_, acme, _, a, _ := newSharedTicket(t, nil)
			c.prepare(acme, a)
			acme.edit(a, "title", "edited")
			read := acme.listRecord(a, c.current)
			if unsent := (&soloSite{site: acme}).unsent(); unsent > 0 != c.synced || read == c.current {
				t.Errorf("%d new ops, read requested: %t", unsent, read)
			}
		})
	}
}

func TestCreateEmitsOneLinkWithoutHistory(t *testing.T) {
	t.Parallel()
	caps := memory.All()
	caps.History = false
	w := newWorld(t, 1, caps)
	acme, globex := w.sites[0], w.sites[1]
	acme.sys.Create("jane", textFields("title", "printer", "status", "new"), time.Time{})
	w.sites = []*site{acme}
	w.runUntilIdle()
	for globex.feed() {
		continue
	}
	for len(globex.tasks) > 0 { // like work, but no read-back fails
		var ev event.Event
		for next := globex.tasks[0]; next != nil; {
			next, ev = next()
		}
		if written, ok := ev.(event.Written); ok {
			rec, err := globex.conn.ReadOne(t.Context(), written.Receipt.Key)
			w.must(err)
			written.Record = &rec
			ev = written
		}
		globex.tasks = globex.tasks[1:]
		globex.step(globex.withCurrentTime(ev))
	}
	globex.view(func(tx store.Tx) error {
		all, err := outbox.Unacked(tx, "ops", 0, 100)
		links := slices.DeleteFunc(all, func(e outbox.Entry) bool { return e.Op.Key.Field != crdt.LinkField("globex", "desk") })
		if len(links) != 1 {
			t.Errorf("%d link ops, want 1", len(links))
		}
		return err
	})
}

// countingStore counts the reads of its transactions.
type countingStore struct {
	store.Store
	reads int
}

type countingTx struct {
	store.Tx
	reads *int
}

func (s *countingStore) Update(fn func(store.Tx) error) error {
	return s.Store.Update(func(tx store.Tx) error { return fn(countingTx{tx, &s.reads}) })
}

func (tx countingTx) Get(key []byte) ([]byte, bool, error) {
	*tx.reads++
	return tx.Tx.Get(key)
}

func TestPollIgnoresIdleSystems(t *testing.T) {
	t.Parallel()
	_, acme, _, _, _ := newSharedTicket(t, nil)
	readsOfPoll := func() int {
		counting := &countingStore{Store: acme.store}
		acme.store = counting
		acme.step(event.Listed{NowMillis: acme.clock(), System: "desk"})
		return counting.reads
	}
	alone := readsOfPoll()
	for i := range 200 {
		acme.cfg.Systems[strconv.Itoa(i)] = acme.cfg.Systems["desk"]
	}
	if crowded := readsOfPoll(); crowded != alone {
		t.Errorf("a poll reads %d rows beside 200 idle systems, and %d alone", crowded, alone)
	}
}
