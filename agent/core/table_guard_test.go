package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// finishStatement samples and polls the table, as the poller does while a guard is reading.
func (s *site) finishStatement() {
	for range 2 {
		s.w.runUntilIdle()
		s.sample()
	}
}

// sampleMassEdit steps the sample of a large table in which a field was edited in every row.
func (s *site) sampleMassEdit(f crdt.Field) {
	s.step(event.Sampled{NowMillis: s.clock(), System: "desk", Sample: model.Sample{Size: 100, Found: 100, Changed: 100, Edited: map[crdt.Field]int{f: 100}}})
}

func (s *site) setAll(keys []connectors.Key, field, text string) {
	for _, key := range keys {
		s.w.must(s.sys.Edit("job", key, textFields(field, text), time.Time{}))
	}
}

func (s *site) wantCount(field, text string, want int) {
	s.w.t.Helper()
	got := 0
	for _, key := range s.sys.Keys() {
		if rec, _ := s.sys.Get(key); rec.Fields[field].AsText() == text {
			got++
		}
	}
	if got != want {
		s.w.t.Fatalf("%s has %d rows with %s = %q, want %d", s.name, got, field, text, want)
	}
}

func (s *site) wantWaiting(kind model.BrakeKind, want int) {
	s.w.t.Helper()
	if b := s.brakeStatus(kind); b.Waiting != want || (b == brakeStatus{}) != (want == 0) {
		s.w.t.Fatalf("the brake is %+v, want %d waiting", b, want)
	}
}

func TestTableHasOnlyConfiguredHourlyLimits(t *testing.T) {
	t.Parallel()
	w, acme, _, keys := newTable(t, 60)
	remove := func(keys []connectors.Key) {
		for _, key := range keys {
			w.must(acme.sys.Delete(key))
		}
		acme.vanish(keys...)
	}
	remove(keys[:20])
	acme.wantWaiting(model.BrakeDeleteOut, 0)
	acme.setBrakeLimit(model.BrakeDeleteOut, 5) // the earlier deletes were not even counted
	remove(keys[20:28])
	acme.wantWaiting(model.BrakeDeleteOut, 3)
}

func TestGuardsEdits(t *testing.T) {
	t.Parallel()
	_, acme, _, _ := newTable(t, 1)
	both := acme.cfg.Pacts["ops"].Members
	for _, c := range []struct {
		members     int
		amongTables bool
		setting     int
		want        bool
	}{
		{1, true, 0, false},
		{1, true, model.BrakeMostRows, true},
		{1, false, 0, true},
		{2, true, 0, true},
		{2, true, model.BrakeOff, false},
		{2, true, 500, false},
	} {
		acme.cfg.Pacts["ops"].Members = both[:c.members]
		acme.setBrakeLimit(model.BrakeChangeOut, c.setting)
		acme.configure(func(sys *model.System) { sys.AmongTables = c.amongTables })
		if got := acme.cfg.GuardsEdits("desk"); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

// One large table goes through all cases, because it takes long to load.
func TestGuardOfAMassEdit(t *testing.T) {
	t.Parallel()
	const rows, half = 1000, 500
	w, acme, globex, keys := newTable(t, rows)
	digest := func() (digest string) {
		acme.view(func(tx store.Tx) error {
			c, err := waits.ContentsOf(tx, "desk", model.BrakeChangeOut)
			digest = c.Digest
			return err
		})
		return digest
	}

	// Another column syncs even while the statement is being read, and so does a later edit of the same column.
	acme.sampleMassEdit("status")
	acme.setAll(keys[:10], "status", "done")
	w.runUntilIdle()
	acme.setAll(keys[8:12], "title", "by hand")
	acme.finishStatement()
	acme.setAll(keys[20:21], "status", "open")
	w.runUntilIdle()
	globex.wantCount("status", "done", 0)
	globex.wantCount("title", "by hand", 4)
	globex.wantCount("status", "open", 1)
	acme.wantWaiting(model.BrakeChangeOut, 10)

	// The guard ends when the edit is undone.
	acme.setAll(keys[:10], "status", "new")
	w.runUntilIdle()
	acme.wantWaiting(model.BrakeChangeOut, 0)

	// A discard does not let the unread rows pass.
	acme.sampleMassEdit("status")
	acme.setAll(keys[:10], "status", "done")
	w.runUntilIdle()
	acme.discardBrake(model.BrakeChangeOut)
	acme.setAll(keys[10:15], "status", "done")
	acme.finishStatement()
	acme.wantWaiting(model.BrakeChangeOut, 5)
	acme.discardBrake(model.BrakeChangeOut)
	w.runUntilIdle()
	acme.wantCount("status", "done", 0)
	globex.wantCount("status", "done", 0)

	// An approval does, also after a restart and another sample.
	acme.sampleMassEdit("status")
	acme.setAll(keys[:100], "status", "done")
	w.runUntilIdle()
	seen := digest()
	acme.setAll(keys[100:200], "status", "done")
	w.runUntilIdle()
	if digest() != seen {
		t.Error("the rows that were read since the preview have made it stale")
	}
	acme.releaseBrake(model.BrakeChangeOut)
	acme.restart()
	acme.sampleMassEdit("status")
	acme.setAll(keys[200:half], "status", "done")
	w.runUntilIdle()
	globex.wantCount("status", "done", half)
	acme.wantWaiting(model.BrakeChangeOut, 0)

	// The next statement needs an approval of its own at once, and its holds hide neither another edit nor a delete.
	acme.setAll(keys, "title", "oops")
	acme.sample()
	acme.finishStatement()
	if digest() == seen {
		t.Error("the preview of the last statement approves this one")
	}
	acme.setAll(keys, "description", "oops")
	acme.sample()
	acme.finishStatement()
	acme.wantWaiting(model.BrakeChangeOut, 2*rows)
	for _, key := range keys {
		w.must(acme.sys.Delete(key))
	}
	acme.step(event.Sampled{NowMillis: acme.clock(), System: "desk", Sample: model.Sample{Size: 100, Missing: 100, Absent: rows}})
	acme.vanish(keys...)
	acme.wantWaiting(model.BrakeDeleteOut, rows)
}

func TestGuardOfAnEmptiedTableLetsLaterDeletesPass(t *testing.T) {
	t.Parallel()
	w, acme, _, keys := newTable(t, 25)
	for _, key := range keys {
		w.must(acme.sys.Delete(key))
	}
	acme.sample()
	acme.vanish(keys[:10]...)
	acme.finishStatement() // the samples show that more is to come
	acme.vanish(keys[10:]...)
	acme.finishStatement()

	later := acme.sys.Create("app", textFields("title", "later", "status", "new"), time.Time{})
	w.runUntilIdle()
	w.must(acme.sys.Delete(later))
	acme.vanish(later)
	if held, passed := len(keys)-acme.countDeleted(keys), acme.countDeleted([]connectors.Key{later}); held != len(keys) || passed != 1 {
		t.Errorf("%d deletes of the statement are held, and %d later ones were synced", held, passed)
	}
}

// Each side of a table adds to a counter whenever the agent has written it.
func TestLoopOfACounterIsStopped(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) {
		withIdempotentDeltas(c)
		c.Table = true
	})
	stock := int64(1)
	acme.setStock(a, stock)
	for i := 0; len(acme.allHolds())+len(globex.allHolds()) == 0; i++ {
		if i == 1000 {
			t.Fatalf("the loop has reached %d, and goes on", stock)
		}
		for _, s := range w.sites {
			for s.list(); s.feed() || s.publish() || s.work(); {
			}
		}
		s, key := globex, b
		if stock%2 == 0 {
			s, key = acme, a
		}
		if rec, _ := s.sys.Get(key); rec.Fields["effort"].AsInt() == stock {
			stock++
			s.setStock(key, stock)
		}
		w.now += 1000
		for _, s := range w.sites {
			s.step(event.Woken{NowMillis: s.clock()})
		}
	}
	if h := globex.holds()["stock"]; h.Code != model.BrakeSyncLoop.Code() {
		t.Fatalf("the hold is %+v", h)
	}
	globex.releaseBrake(model.BrakeSyncLoop)
	w.runUntilIdle()
	acme.wantStock(a, stock)
	globex.wantStock(b, stock)
}
