package core_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
)

// erase erases the record of a local key, and returns its key in the pact.
func (s *site) erase(key connectors.Key, deleteLocal bool) crdt.Key {
	s.w.t.Helper()
	s.w.now += 1000
	at := crdt.Key{Pact: "ops", Type: "ticket", Record: s.recordOf(key)}
	if r := s.runCommand(event.EraseCommand{NowMillis: s.clock(), Record: at, DeleteLocal: deleteLocal}); r.Refusal.Code != "" {
		s.w.fatalf("erase: %+v", r)
	}
	return at
}

func (s *site) purge() {
	s.w.must(erasure.Purge(s.store, s.cfg, s.clock(), func([]crdt.Key) error { return nil }))
}

func (w *world) runWithPurges() {
	for range 2 {
		w.runUntilIdle()
		for _, s := range w.sites {
			s.purge()
		}
	}
	w.runUntilIdle()
}

// wantErased checks that no replica has a register of the record or of its entries, and that every agent
// has the others' reports, with the given states if there are any.
func (w *world) wantErased(key crdt.Key, copies ...model.CopyState) {
	w.t.Helper()
	check := func(where crdt.Site, r *crdt.Register) {
		v, _ := openOp(r.Op)
		parent, _ := v.Get("parent")
		if r.Op.Key.Record == key.Record && !r.Op.Key.Field.SurvivesErasure() || bytes.Equal(parent.AsBytes(), key.Record[:]) {
			w.fatalf("%s still has %s", where, r.Op.Key)
		}
	}
	for _, r := range w.hub.registers {
		check("the hub", r)
	}
	for _, s := range w.sites {
		s.view(func(tx store.Tx) error {
			for i, by := range w.sites {
				if r, err := erasure.ReportOf(tx, s.cfg, key, by.name, "main"); err != nil || !r.Purged || copies != nil && r.Copies != copies[i] {
					w.fatalf("%s has the report %+v of %s, want %v: %v; holds %+v", s.name, r, by.name, copies, err, by.holds())
				}
			}
			return localfeed.Scan(tx, "ops", nil, func(_ []byte, r crdt.Register) error { check(s.name, &r); return nil })
		})
		if s.countNotices(effect.NoticeAlarm) > 0 {
			w.fatalf("%s raised an alarm: %+v", s.name, s.notices)
		}
	}
}

// rowsWith returns the keys of the rows that contain a text.
func (s *site) rowsWith(text string) (found []string) {
	s.view(func(tx store.Tx) error {
		return tx.Scan(nil, nil, func(key, row []byte) error {
			if bytes.Contains(key, []byte(text)) || bytes.Contains(row, []byte(text)) {
				found = append(found, string(key))
			}
			return nil
		})
	})
	return found
}

func (w *world) wantRecordsAtHub(want int) {
	w.t.Helper()
	for key := range w.hub.registers {
		if key.Type == "ticket" && key.Field == crdt.FieldLifecycle {
			want--
		}
	}
	if want != 0 {
		w.fatalf("the hub has %d records too many", -want)
	}
}

func (w *world) letAcmeDelete() {
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Deletes = []crdt.Site{"acme"}
		s.configure(func(sys *model.System) { sys.OnDelete.Delete = true })
	}
}

func TestErasureLeavesOnlyTasks(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	globex.comment(b, "call me")
	acme.attach(a, "passport.png", "scan")
	editConcurrently(acme, globex, a, b, "title", "mine", "theirs")
	w.runUntilIdle()
	secrets := []string{"smokes", "theirs", "jane"} // in the shadow and the journal
	for _, text := range secrets {
		if len(acme.rowsWith(text)) == 0 {
			t.Fatalf("the store lacks %q before the erasure", text)
		}
	}
	key := acme.erase(a, false)
	w.runWithPurges()
	w.wantErased(key, model.CopyTask, model.CopyTask)
	for _, s := range w.sites {
		s.wantHoldCodes(model.CodeErased)
		for _, text := range secrets {
			if rows := s.rowsWith(text); len(rows) > 0 || len(s.openConflicts()) > 0 {
				t.Errorf("%s has conflicts, or %q in the rows %q", s.name, text, rows)
			}
		}
	}

	acme.skipHold("")
	w.must(globex.sys.Delete(b))
	w.runWithPurges()
	w.wantErased(key, model.CopyKept, model.CopyDeleted)
	for _, s := range w.sites {
		s.loseStore()
	}
	acme.edit(a, "title", "anonymized")
	w.must(globex.sys.Undelete(b))
	w.runWithPurges()
	w.wantErased(key, model.CopyKept, model.CopyTask)
	w.wantRecordsAtHub(0)
}

func TestErasureDeletesNoMoreThanADelete(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(globex *site, b connectors.Key){
		"allowed":     nil,
		"no grant":    func(s *site, _ connectors.Key) { s.cfg.Pacts["ops"].Deletes = nil },
		"no policy":   func(s *site, _ connectors.Key) { s.configure(func(c *model.System) { c.OnDelete.Delete = false }) },
		"restricted":  func(s *site, b connectors.Key) { s.setRestricted(b, true) },
		"unlinked":    func(s *site, b connectors.Key) { s.unlink(s.recordOf(b), b) },
		"unsent edit": func(s *site, b connectors.Key) { s.edit(b, "title", "new"); s.observe(b) },
		"later edit":  func(s *site, b connectors.Key) { s.w.now += 1000; s.edit(b, "title", "new") },
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			w.letAcmeDelete()
			key, want := acme.erase(a, true), model.CopyDeleted
			if prepare != nil {
				prepare(globex, b)
				want = model.CopyTask
			}
			w.runWithPurges()
			w.wantErased(key, model.CopyDeleted, want)
			if acme.hasLiveRecord(a) || globex.hasLiveRecord(b) != (want == model.CopyTask) {
				t.Errorf("acme has its copy: %t, globex: %t", acme.hasLiveRecord(a), globex.hasLiveRecord(b))
			}
		})
	}
}

func TestBrakeHoldsTheDeletesOfErasures(t *testing.T) {
	t.Parallel()
	w, acme, globex, keys := newManyTickets(t, 5, nil)
	w.letAcmeDelete()
	globex.setBrakeLimit(model.BrakeDeleteIn, 2)
	copies := globex.counterparts(acme, keys)
	for _, key := range keys {
		acme.erase(key, false)
	}
	w.runWithPurges()
	if n := len(slices.DeleteFunc(slices.Clone(copies), globex.hasLiveRecord)); n != 2 {
		t.Fatalf("%d copies were deleted before the release", n)
	}
	globex.releaseBrake(model.BrakeDeleteIn)
	w.runWithPurges()
	if n := len(slices.DeleteFunc(slices.Clone(copies), globex.hasLiveRecord)); n != len(keys) {
		t.Fatalf("%d copies were deleted after the release", n)
	}
	globex.wantHoldCodes()
}

func TestTombstoneOfReadOnlySiteIsDropped(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	for i := range acme.cfg.Pacts["ops"].Fields { // globex and the hub ignore that
		acme.cfg.Pacts["ops"].Fields[i].Writers = []crdt.Site{"acme"}
	}
	globex.erase(b, false)
	w.runUntilIdle()
	acme.wantHoldCodes(model.CodeOpWithdrawnRight)
	if _, linked := acme.linked(a); !linked {
		t.Error("acme has erased the record")
	}
}

func TestErasedPersonComesBackAsNewRecord(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	w.letAcmeDelete()
	for _, title := range []string{"first visit", "second visit", "third visit"} {
		w.now += 1000
		a := acme.createRecord("ann", title)
		if title == "third visit" { // at both sites at once
			globex.observe(globex.createRecord("ann", title))
		}
		w.runWithPurges()
		w.wantRecordsAtHub(1)
		globex.wantField(globex.counterpart(acme, a), "title", title)
		key := acme.erase(a, true)
		w.runWithPurges()
		w.wantErased(key, model.CopyDeleted, model.CopyDeleted)
	}
}

func TestNaturalKeyReachesNoKeptCopy(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	a := acme.createRecord("ann", "old")
	w.runUntilIdle()
	b := globex.counterpart(acme, a)
	acme.erase(a, true)
	w.runWithPurges()
	globex.skipHold("")
	acme.createRecord("ann", "new")
	w.runWithPurges()
	globex.wantTitles("old")
	globex.wantHoldCodes(model.CodeKeyOutOfScope)
	globex.step(event.SyncRequested{NowMillis: globex.clock(), System: "desk", Key: b, ShareErased: true})
	w.runWithPurges()
	globex.wantTitles("new")
	globex.wantHoldCodes()
}

func TestOperatorSharesErasedRecordAgain(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, _ := newSharedTicket(t, nil)
	w.letAcmeDelete()
	acme.commentAndSync(a, "hello", false)
	key := acme.erase(a, false)
	w.runWithPurges()
	for live, share := range []bool{false, true} {
		acme.step(event.SyncRequested{NowMillis: acme.clock(), System: "desk", Key: a, ShareErased: share})
		w.runWithPurges()
		w.wantRecordsAtHub(live)
	}
	acme.loseStore()
	acme.comment(a, "again")
	w.runWithPurges()
	w.wantErased(key, model.CopyKept, model.CopyDeleted)
	w.wantRecordsAtHub(1)
	globex.wantCommentCount(globex.counterpart(acme, a), 2)
}

// An erasure in the midst of edits, comments and crashes holds although a site then loses its store or the
// hub is restored. The other records stay in sync, and the attestations agree.
func TestErasureAtRandom(t *testing.T) {
	t.Parallel()
	seeds := uint64(60)
	if testing.Short() {
		seeds = 12
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w := newWorld(t, seed, memory.All())
			acme, globex := w.sites[0], w.sites[1]
			acme.cfg.AttestationInterval, globex.cfg.AttestationInterval = time.Second, time.Second
			a := acme.createTicket("erased")
			acme.observe(a)
			w.runRandomSteps(w.rng.IntN(300), withCrashes)
			backup := w.hub.clone()
			key := acme.erase(a, false)
			w.runRandomSteps(w.rng.IntN(200), withCrashes)
			switch seed % 3 {
			case 1:
				w.restoreHub(backup)
			case 2:
				globex.loseStore()
			}
			w.runRandomSteps(200, withCrashes)
			w.runWithPurges()
			w.wantErased(key)
			w.wantRecordsAtHub(len(acme.sys.Keys()) - 1)
			for _, s := range w.sites {
				for _, local := range s.sys.Keys() {
					rec, _ := s.sys.Get(local)
					isCopy := rec.Fields["title"].AsText() == "erased" ||
						slices.ContainsFunc(rec.History, func(c connectors.Change) bool { return c.Old.AsText() == "erased" })
					if _, linked := s.linked(local); isCopy && linked || !linked && s.holdOn(local) != model.CodeErased {
						w.fatalf("%s at %s: copy %t, linked %t, hold %q", local, s.name, isCopy, linked, s.holdOn(local))
					}
				}
			}
		})
	}
}

func TestDeletedRecordExpiresWithTheHistory(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	w.letAcmeDelete()
	acme.cfg.Pacts["ops"].Limits.HistoryDays = 30
	globex.configure(func(sys *model.System) { sys.OnDelete = model.DeletePolicy{Ignore: true} })
	a, restored := acme.createRecord("k1", "discontinued"), acme.createRecord("k2", "restored")
	acme.commentAndSync(a, "last one", false)
	key, b := crdt.Key{Pact: "ops", Type: "ticket", Record: acme.recordOf(a)}, globex.counterpart(acme, a)
	w.must(errors.Join(acme.sys.Delete(a), acme.sys.Delete(restored)))
	w.runUntilIdle()
	w.now += (29 * 24 * time.Hour).Milliseconds()
	w.must(acme.sys.Undelete(restored))
	w.runWithPurges()
	w.wantRecordsAtHub(2)

	w.clockAhead = (365 * 24 * time.Hour).Milliseconds()
	acme.step(event.Acked{NowMillis: acme.clock(), HubMillis: w.now, Pact: "ops", Epoch: w.hub.epoch})
	w.clockAhead = 0
	w.runWithPurges()
	w.wantRecordsAtHub(2)

	w.now += (2 * 24 * time.Hour).Milliseconds()
	acme.edit(restored, "title", "edited")
	w.runWithPurges()
	w.wantErased(key, model.CopyDeleted, model.CopyKept)
	w.wantRecordsAtHub(1)
	if rows := append(acme.rowsWith("discontinued"), globex.rowsWith("discontinued")...); len(rows) > 0 {
		t.Errorf("the title is still in %q", rows)
	}

	acme.createRecord("k1", "back in stock")
	w.runWithPurges()
	globex.wantField(b, "title", "back in stock")
	acme.wantHoldCodes()
	globex.wantHoldCodes()
}

// The built-in pact for tickets does not sync deletions.
func TestRecordThatNoSystemHasExpires(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Deletes = nil
	}
	acme.commentAndSync(a, "call me", false)
	key, other := crdt.Key{Pact: "ops", Type: "ticket", Record: acme.recordOf(a)}, acme.createTicket("other")
	w.runUntilIdle()
	copied := globex.counterpart(acme, other)
	pass := func(days int64) {
		w.runUntilIdle()
		w.now += days * (24 * time.Hour).Milliseconds()
		acme.comment(other, "ping")
		globex.comment(copied, "pong")
		w.runWithPurges()
	}
	w.must(acme.sys.Delete(a))
	pass(32)
	w.wantRecordsAtHub(2)
	w.must(globex.sys.Delete(b))
	pass(29)
	w.wantRecordsAtHub(2)
	pass(3)
	w.wantErased(key, model.CopyDeleted, model.CopyDeleted)
	for _, s := range w.sites {
		s.wantHoldCodes()
		if rows := s.rowsWith("smokes"); len(rows) > 0 {
			t.Errorf("%s has the description in %q", s.name, rows)
		}
	}
	w.must(acme.sys.Undelete(a))
	w.runWithPurges()
	acme.wantHoldCodes()
	w.wantRecordsAtHub(2) // it is shared as a new record
}

// A purge stops the agent and rewrites its store.
func TestOrdinaryDeletesShareOnePurgeADay(t *testing.T) {
	t.Parallel()
	for _, synced := range []bool{true, false} {
		w, acme, globex, keys := newManyTickets(t, 7, nil)
		for _, s := range w.sites {
			s.cfg.Pacts["ops"].Deletes = nil
		}
		if synced {
			w.letAcmeDelete()
		}
		copies, purges := globex.counterparts(acme, keys), 0
		pass := func(d time.Duration) {
			w.now += d.Milliseconds()
			acme.comment(keys[0], "ping")
			globex.comment(copies[0], "pong")
			for range 5 {
				w.runFor(3 * time.Second)
				w.must(erasure.Purge(acme.store, acme.cfg, acme.clock(), func([]crdt.Key) error { purges++; return nil }))
				globex.purge()
			}
		}
		pass(24*time.Hour - time.Duration(w.now)*time.Millisecond%(24*time.Hour))
		acme.setRestricted(keys[1], true)
		for i := 2; i < len(keys); i++ {
			w.must(acme.sys.Delete(keys[i]))
			if !synced {
				w.must(globex.sys.Delete(copies[i]))
			}
			pass(3 * time.Hour)
		}
		pass(29 * 24 * time.Hour)
		w.wantRecordsAtHub(len(keys))
		for range 9 {
			pass(6 * time.Hour)
		}
		w.wantRecordsAtHub(2)
		if purges != 1 {
			t.Errorf("synced deletes: %t: %d purges", synced, purges)
		}
	}
}

func TestErasureOfRowThatForeignKeysMayName(t *testing.T) {
	t.Parallel()
	w, acme, globex := newDatabases(t, 1, "order line")
	acme.put("order id=1 name=a", "order id=2 name=b", "line order=1 id=1 name=x")
	w.settle()
	for _, key := range []connectors.Key{"1", "2"} {
		at := crdt.Key{Pact: "ops", Type: "order"}
		acme.view(func(tx store.Tx) (err error) {
			at.Record, _, err = shadow.ByKey(tx, "order", key)
			return err
		})
		if r := acme.runCommand(event.EraseCommand{NowMillis: acme.clock(), Record: at, DeleteLocal: true}); r.Refusal.Code != "" {
			t.Fatalf("erase: %+v", r)
		}
	}
	w.runWithPurges()
	for _, db := range []*database{acme, globex} {
		db.wantRows("line id=1 name=x order=1", "order id=1 name=a")
		if alerts := db.alertingHolds(); len(alerts) != 1 || db.refused > 0 {
			t.Errorf("%s has the holds %v and %d refused writes, want one task for the order with a line", db.name, alerts, db.refused)
		}
	}
}
