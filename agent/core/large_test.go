//go:build servers

package core_test

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// These tests need more records or entries than fit in one batch, so each takes seconds.

// All references that wait for a record are resolved when it is merged, however many there are.
func TestAllPendingRefsFollowAMerge(t *testing.T) {
	t.Parallel()
	const children = 1010 // more than one step may enqueue
	w, acme, globex, a, b := newRefWorld(t)
	for _, s := range w.sites {
		p := *s.cfg.Pacts["ops"]
		p.Merges = []crdt.Site{"acme", "globex"}
		s.cfg.Pacts["ops"] = &p
	}
	globex.sys.SetFaults(memory.Fault{Kind: memory.Refuse, Field: "title", Value: value.Text("late")})
	one, late := acme.recordOf(a), connectors.Key("")
	for isSource := false; !isSource; {
		late = acme.sys.Create("jane", textFields("title", "late"), time.Time{})
		w.runUntilIdle()
		two := acme.recordOf(late)
		isSource = slices.Compare(one[:], two[:]) < 0
	}
	for range children {
		acme.sys.Create("jane", textFields("title", "child", "parent", string(late)), time.Time{})
	}
	w.runUntilIdle()
	acme.step(event.MergeCommand{NowMillis: acme.clock(), Pact: "ops", First: one, Second: acme.recordOf(late)})
	for acme.publish() || globex.feed() {
		continue
	}
	globex.view(func(tx store.Tx) error {
		st, err := core.StatusOf(tx, "desk")
		if st.Reads >= children {
			t.Errorf("one step enqueued %d records, which may exceed a transaction", st.Reads)
		}
		return err
	})
	w.runUntilIdle()
	count := 0
	for _, key := range globex.sys.Keys() {
		if rec, _ := globex.sys.Get(key); rec.Fields["parent"].AsText() == string(b) {
			count++
		}
	}
	if count != children {
		t.Errorf("%d of %d references point to the merge target", count, children)
	}
}

func TestLargeCollectionIsRelinkedInBatches(t *testing.T) {
	t.Parallel()
	for _, change := range []string{"moved", "recreated", "released", "discarded"} {
		t.Run(change, func(t *testing.T) {
			w, acme, _ := newKeyedWorld(t, 1, nil)
			w.sites = w.sites[:1]
			a := acme.createRecord("k1", "old")
			w.runUntilIdle()
			backup := acme.sys.Snapshot()
			acme.addManyComments("jane", a, "#")
			w.runUntilIdle()
			acme.store = smallTxStore{acme.store}
			before := w.hub.head
			switch change {
			case "moved":
				var err error
				a, err = acme.sys.Move(a)
				w.must(err)
			case "recreated":
				w.must(acme.sys.Delete(a))
				a = acme.createRecord("k1", "old")
				acme.addManyComments("jane", a, "#")
			default:
				acme.sys.Restore(backup)
				acme.observe(a)
				acme.addManyComments("jane", a, "#")
				acme.resolveBrake(model.BrakeRestored, change == "discarded")
			}
			w.runUntilIdle()
			if emitted := w.hub.head - before; emitted > 10 {
				t.Errorf("%d ops: entries were emitted again", emitted)
			}
			acme.wantCommentsStillSync(a, manyEntries)
		})
	}
}

// acme's system already has copies of globex's comments that the store has no links for. They are
// matched instead of added again.
func TestManyOwnCopiesAreMatchedInBatches(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	globex.comment(b, "#")
	rec, _ := acme.sys.Get(a)
	globex.addManyComments("jane", b, "#")
	w.sites = []*site{globex}
	w.runUntilIdle()
	for acme.feed() {
		continue
	}
	acme.addManyComments(rec.Comments()[0].Author.Name, a, rec.Comments()[0].Body)
	acme.store, w.sites = smallTxStore{acme.store}, []*site{acme, globex}
	w.runUntilIdle()
	acme.wantCommentsStillSync(a, manyEntries+1)
	globex.wantCommentsStillSync(b, manyEntries+2)
}

// Only the newest shadow digest distinguishes a value that the partner has replaced from one that a user has
// set back. An older one would cause a conflict in the first case, and lose the edit in the second.
func TestRebuiltStoreFindsNewestShadowDigests(t *testing.T) {
	t.Parallel()
	for seed := range 2 * seeds(t) {
		w, keys := newBulkWorld(t, seed, 16)
		acme, globex := w.sites[0], w.sites[1]
		names, current, previous := []string{"title", "description"}, map[string]string{}, map[string]string{}
		set := func(key connectors.Key, field, text string) {
			at := string(key) + field
			previous[at], current[at] = current[at], text
		}
		editSome := func(s *site, text string) {
			some, field := slices.Clone(keys), names[w.rng.IntN(2)]
			w.rng.Shuffle(len(some), func(i, j int) { some[i], some[j] = some[j], some[i] })
			some = some[:1+w.rng.IntN(len(some))]
			s.editAtOnce(some, field, text)
			for _, key := range some {
				set(key, field, text)
			}
		}
		for round := range 4 {
			var backup *store.Memory
			for pass := range 6 {
				if pass == 2 {
					backup = acme.store.(*store.Memory).Clone()
				}
				editSome(w.sites[w.rng.IntN(2)], fmt.Sprint("edit ", round, pass))
				w.runUntilIdle()
			}
			// While acme is down, each field gets one change or none.
			for _, key := range keys {
				for _, field := range names {
					switch before := previous[string(key)+field]; w.rng.IntN(3) {
					case 0:
						globex.editAtOnce([]connectors.Key{key}, field, fmt.Sprint("meanwhile ", round))
						set(key, field, fmt.Sprint("meanwhile ", round))
					case 1:
						if before != "" {
							acme.edit(key, field, before)
							set(key, field, before)
						}
					}
				}
			}
			for globex.publish() {
				continue
			}
			if w.rng.IntN(2) == 0 {
				acme.loseStore()
			} else {
				w.now += 2000
				acme.store = backup
				acme.restart()
			}
			w.runUntilIdle()
			for _, key := range keys {
				for _, field := range names {
					if want := current[string(key)+field]; want != "" {
						acme.wantField(key, field, want)
						globex.wantField(key, field, want)
					}
				}
			}
			if len(w.hub.lostValues) > 0 {
				w.fatalf("seed %d: conflicts: %v", seed, w.hub.lostValues)
			}
		}
	}
}

func TestUnwritableEntriesAreBatched(t *testing.T) {
	t.Parallel()
	solo := newSoloSite(t)
	globex := solo.w.sites[1]
	globex.addManyComments("jane", globex.sys.Keys()[0], "#")
	solo.w.sites = []*site{globex}
	solo.w.runUntilIdle()
	for solo.feed() {
		continue
	}
	field, _ := solo.cfg.Pacts["ops"].Field("comments")
	field.Visibility = pact.VisibilityInternal
	solo.configure(func(sys *model.System) { setInternal(&sys.Capabilities, false) })
	solo.wantSmallTxRead(0, manyEntries)
}

func TestDeletedEntriesAreBatched(t *testing.T) {
	t.Parallel()
	// Deleting all comments looks like a restored system, and holds every delete. If one is kept,
	// the delete brake applies instead, and lets one delete pass. Each is two ops.
	for kept, kind := range []model.BrakeKind{model.BrakeRestored, model.BrakeDeleteOut} {
		solo := newSoloSite(t)
		solo.setBrakeLimit(model.BrakeDeleteOut, 1)
		solo.addManyComments("jane", solo.key, "#")
		solo.readUntilDone()
		solo.deleteComments(kept)
		solo.wantSmallTxRead(2*kept, manyEntries-2*kept)
		solo.releaseBrake(kind)
		solo.wantSmallTxRead(2*(manyEntries-2*kept), 0)
	}
}

func TestMovedFilesAreBatched(t *testing.T) {
	t.Parallel()
	solo := newSoloSite(t)
	for _, file := range append(solo.addManyFiles(), solo.addManyFiles()...) {
		solo.step(event.AttachmentRead{NowMillis: solo.clock(), System: "desk", Key: solo.key, Attachment: file, Sum: sha256.Sum256([]byte("x")), Bytes: 1})
	}
	solo.readUntilDone()
	solo.move()
	solo.wantSmallTxRead(3, 0) // the ops link the new key and withdraw the reports that the record is missing and unshared
}

// Many long comments are split over several transactions, because a real store limits their size.
func TestManyCommentsAreEmittedInSmallTransactions(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	metered := &meteredStore{Store: acme.store}
	acme.store = metered
	for range 60 {
		_, err := acme.sys.AddComment("jane", a, strings.Repeat("long ", 8000), false, time.Time{})
		w.must(err)
	}
	w.runUntilIdle()
	if rec, _ := globex.sys.Get(b); len(rec.Comments()) != 60 {
		t.Errorf("globex has %d comments", len(rec.Comments()))
	}
	if metered.largest > 700<<10 {
		t.Errorf("the largest transaction wrote %d bytes", metered.largest)
	}
}

// A new record does not wait behind a bulk load, even where creates run one at a time.
func TestNewRecordOvertakesBulkLoad(t *testing.T) {
	t.Parallel()
	const n = 150
	for _, correlation := range []bool{true, false} {
		caps := memory.All()
		caps.Correlation = correlation
		w := newWorld(t, 1, caps)
		acme, globex := w.sites[0], w.sites[1]
		create := func() connectors.Key {
			w.now++
			return acme.sys.Create("jane", textFields("title", "t", "description", "d", "status", "new"), time.Time{})
		}
		for range n {
			create()
		}
		w.now += dayMillis
		for range n {
			acme.list()
		}
		first := create()
		for acme.list(); acme.recordOf(first).IsZero() && (acme.feed() || acme.work()); {
		}
		if st := acme.status(); st.Linked > n/2 {
			t.Errorf("the new record was read after the bulk load: %+v", st)
		}
		for acme.work() || acme.publish() || globex.feed() {
		}
		second := create()
		for acme.readAndPublish(second); globex.feed(); {
		}
		id := acme.recordOf(second)
		created := func() bool {
			return slices.ContainsFunc(globex.notices, func(n effect.Notice) bool { return n.Kind == effect.NoticeCreated && n.Record == id })
		}
		for !created() && globex.work() {
			w.now++
		}
		if before := len(globex.sys.Keys()); !created() || before > n/2 {
			t.Errorf("correlation %v: created %v, after %d creates", correlation, created(), before)
		}
		w.runUntilIdle()
		w.wantAgentCreates(t, n+2)
	}
}

// An edit waits neither for a bulk load to be read nor for the partner to create its records.
func TestLiveEditsOvertakeBulkLoad(t *testing.T) {
	t.Parallel()
	const n = 150
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.createAndList(n)
	acme.edit(a, "title", "live")
	acme.list()
	for acme.countNotices(effect.NoticeEdit) == 0 && acme.work() {
	}
	if st := acme.status(); st.Linked > n/2 {
		t.Errorf("the edit was read after the bulk load: %+v", st)
	}
	for acme.work() || acme.publish() || globex.feed() {
	}
	acme.edit(a, "title", "still live")
	acme.readAndPublish(a)
	for globex.feed() {
	}
	for rec, _ := globex.sys.Get(b); rec.Fields["title"].AsText() != "still live" && globex.work(); rec, _ = globex.sys.Get(b) {
		w.now++
	}
	if created := len(globex.sys.Keys()); created > n/2 {
		t.Errorf("the edit was written after %d creates", created)
	}
	w.runUntilIdle()
	if created := len(globex.sys.Keys()); created != n+1 {
		t.Errorf("globex has %d records", created)
	}
}

func TestDisclosureTakesSeveralSteps(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	w.sites = w.sites[:1]
	const n = 400 // more than one step scans or publishes
	for i := range n {
		_, err := acme.sys.AddComment("jane", a, fmt.Sprint("remark ", i), false, time.Time{})
		w.must(err)
		acme.createTicket(fmt.Sprint("ticket ", i))
	}
	w.runUntilIdle()
	initech := w.admit("initech")
	w.without(initech, func() { w.runFor(10 * time.Minute) })
	if text := initech.decryptable(); strings.Count(text, "remark ") != n || strings.Count(text, "ticket ") != n {
		t.Errorf("%d comments and %d tickets, want %d", strings.Count(text, "remark "), strings.Count(text, "ticket "), n)
	}
}

// newBulkWorld returns a world without histories in which acme has shared n records. They have the
// same keys at both sites.
func newBulkWorld(t *testing.T, seed uint64, n int) (w *world, keys []connectors.Key) {
	caps := memory.All()
	caps.History = false
	w = newWorld(t, seed, caps)
	for i := range n {
		keys = append(keys, w.sites[0].createRecord("", fmt.Sprint("record ", i)))
		w.runUntilIdle()
	}
	return w, keys
}

// editAtOnce sets a field of several records, and syncs them in one step.
func (s *site) editAtOnce(keys []connectors.Key, field, text string) {
	var items []connectors.Item
	for _, key := range keys {
		s.edit(key, field, text)
		rec, err := s.conn.ReadOne(s.w.t.Context(), key)
		s.w.must(err)
		items = append(items, connectors.Item{Key: key, Revision: rec.Revision, Record: &rec})
	}
	s.step(event.Listed{NowMillis: s.clock(), System: "desk", Items: items, Current: true})
}
