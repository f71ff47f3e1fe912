package core_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// A moved or recreated record has each comment and file once, and its outdated values are not
// edits.
func TestRecordKeepsSyncingUnderAnotherKey(t *testing.T) {
	t.Parallel()
	for _, recreated := range []bool{false, true} {
		w, acme, globex := newKeyedWorld(t, 1, nil)
		b := globex.createRecord("k1", "old")
		w.runUntilIdle()
		a := acme.sys.Keys()[0]
		mine := globex.comment(b, "mine")
		acme.comment(a, "theirs")
		globex.attach(b, "plan.txt", "the plan")
		acme.edit(a, "title", "new")
		want := "mine"
		if recreated {
			w.must(globex.sys.Delete(b))
			b = globex.createRecord("k1", "old")
			w.runUntilIdle()
		} else {
			var err error
			b, err = globex.sys.Move(b)
			w.must(err)
			w.runUntilIdle()
			want = "still mine"
			globex.editEntry(b, comments, connectors.EntryInput{Key: mine, Body: want})
		}
		for s, key := range map[*site]connectors.Key{acme: a, globex: b} {
			s.wantField(key, "title", "new")
			s.wantEntries(key, comments, want, "theirs")
			s.wantFiles(key, "plan.txt=the plan")
			if len(s.holds()) > 0 {
				t.Errorf("recreated %v: %s holds %+v", recreated, s.name, s.holds())
			}
		}
	}
}

// Arguments for the merge function of newMergeableRecords.
const doMerge, undoMerge = false, true

// newMergeableRecords returns two records that globex may merge. keys are acme's, the merge
// target's first.
func newMergeableRecords(t *testing.T) (w *world, acme, globex *site, keys []connectors.Key, merge func(undo bool)) {
	t.Helper()
	w, acme, globex, a, _ := newSharedTicket(t, nil)
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Merges = []crdt.Site{"globex"}
	}
	keys = []connectors.Key{a, acme.createRecord("", "the printer")}
	w.runUntilIdle()
	one, two := acme.recordOf(keys[0]), acme.recordOf(keys[1])
	if string(two[:]) < string(one[:]) {
		keys[0], keys[1] = keys[1], keys[0]
	}
	return w, acme, globex, keys, func(undo bool) {
		if got := globex.runCommand(event.MergeCommand{NowMillis: w.now, Pact: "ops", First: one, Second: two, Unmerge: undo}); got != (effect.CommandResult{}) {
			t.Fatalf("result = %+v, want success", got)
		}
	}
}

func TestUnmergedRecordResumesSync(t *testing.T) {
	t.Parallel()
	w, acme, globex, keys, merge := newMergeableRecords(t)
	a, b := keys[1], globex.counterparts(acme, keys)[1]
	acme.comment(a, "before")
	acme.setStock(a, 10)
	w.runUntilIdle()
	merge(doMerge)
	w.runUntilIdle()
	acme.setStock(a, 9)
	globex.setStock(b, 8)
	merge(undoMerge)
	w.runUntilIdle()
	acme.wantEntries(a, comments, "before")
	acme.wantStock(a, 7)
	globex.wantStock(b, 7)
}

func TestLateEditOfMergeSourceRecordsConflict(t *testing.T) {
	t.Parallel()
	w, acme, globex, keys, merge := newMergeableRecords(t)
	target := globex.counterparts(acme, keys)[0]
	merge(doMerge)
	globex.edit(target, "title", "unseen")
	globex.observe(target)
	w.now += 1000
	acme.edit(keys[1], "title", "late")
	acme.observe(keys[1])
	w.runUntilIdle()
	globex.wantField(target, "title", "late")
	if !w.hub.lostValues["unseen"] {
		t.Errorf("conflicts %v", w.hub.lostValues)
	}
}

func TestMergeWaitsForWriteToSource(t *testing.T) {
	t.Parallel()
	w, acme, globex, keys, merge := newMergeableRecords(t)
	b := globex.counterparts(acme, keys)[1]
	globex.edit(b, "title", "in flight")
	globex.observe(b)
	for globex.publish() || acme.feed() {
		continue
	}
	for st := (core.SystemStatus{}); st.Intents == 0; {
		if !acme.work() {
			t.Fatal("acme planned no write")
		}
		acme.view(func(tx store.Tx) (err error) { st, err = core.StatusOf(tx, "desk"); return err })
	}
	merge(doMerge)
	for globex.publish() || acme.feed() {
		continue
	}
	w.runUntilIdle()
	if acme.holdOn(keys[1]) != "record.merged" {
		t.Errorf("holds %+v", acme.holds())
	}
}

func TestCopiesAreRecognizedAfterRelink(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	globex.comment(b, "once")
	id := acme.recordOf(a)
	acme.unlink(id, a)
	w.runUntilIdle()
	acme.link(id, a)
	w.runUntilIdle()
	globex.wantEntries(b, comments, "once")
}

func TestOwnUnmergeInFeedDoesNotUndoUnlink(t *testing.T) {
	t.Parallel()
	w, partner, merger, keys, merge := newMergeableRecords(t)
	keys = merger.counterparts(partner, keys)
	merge(doMerge)
	w.runUntilIdle()
	merge(undoMerge)
	if got := merger.unlink(merger.recordOf(keys[1]), keys[1]); got != (effect.CommandResult{}) {
		t.Fatalf("result = %+v, want success", got)
	}
	for merger.publish() {
		continue
	}
	if w.runUntilIdle(); !merger.recordOf(keys[1]).IsZero() {
		t.Error("the unlinked record was linked again")
	}
}
