package core_test

import (
	"testing"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// A record under another key has each comment and file once, and its old values are no edits.
func TestRecordGoesOnUnderAnotherKey(t *testing.T) {
	for _, remade := range []bool{false, true} {
		w, acme, globex := keyed(t, 1, nil)
		b := globex.thing("k1", "old")
		w.rest()
		a := acme.sys.Keys()[0]
		mine := globex.comment(b, "mine", false)
		acme.comment(a, "theirs", false)
		globex.attach(b, "plan.txt", "the plan", false)
		acme.edit(a, "title", "new")
		want := "mine"
		if remade {
			w.must(globex.sys.Delete(b))
			b = globex.thing("k1", "old")
			w.rest()
		} else {
			var err error
			b, err = globex.sys.Move(b)
			w.must(err)
			w.rest()
			want = "still mine"
			globex.amend(b, comments, connectors.EntryInput{Key: mine, Body: want})
		}
		for s, key := range map[*site]connectors.Key{acme: a, globex: b} {
			s.shows(key, "title", "new")
			s.says(key, comments, want, "theirs")
			s.holdsFiles(key, "plan.txt=the plan")
			if len(s.holds()) > 0 {
				t.Errorf("made again %v: %s holds %+v", remade, s.name, s.holds())
			}
		}
	}
}

// doubled is a world of two records that globex may join; keys are acme's, the leader's first.
func doubled(t *testing.T) (w *world, acme, globex *site, keys []connectors.Key, join func(apart bool)) {
	t.Helper()
	w, acme, globex, a, _ := calm(t, nil)
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Merges = []crdt.Site{"globex"}
	}
	keys = []connectors.Key{a, acme.thing("", "the printer")}
	w.rest()
	one, two := acme.recordOf(keys[0]), acme.recordOf(keys[1])
	if string(two[:]) < string(one[:]) {
		keys[0], keys[1] = keys[1], keys[0]
	}
	return w, acme, globex, keys, func(apart bool) {
		if got := globex.ask(core.MergeCommand{NowMillis: w.now, Pact: "ops", First: one, Second: two, Unmerge: apart}); got != (core.CommandResult{}) {
			t.Fatalf("%+v", got)
		}
	}
}

func TestFollowerGoesOnWhereItStopped(t *testing.T) {
	w, acme, globex, keys, join := doubled(t)
	a, b := keys[1], globex.twins(acme, keys)[1]
	acme.comment(a, "before", false)
	acme.stock(a, 10)
	w.rest()
	join(false)
	w.rest()
	acme.stock(a, 9)
	globex.stock(b, 8)
	join(true)
	w.rest()
	acme.says(a, comments, "before")
	acme.stocks(a, 7)
	globex.stocks(b, 7)
}

func TestLateEditOfAFollowerKeepsWhatItReplaces(t *testing.T) {
	w, acme, globex, keys, join := doubled(t)
	lead := globex.twins(acme, keys)[0]
	join(false)
	globex.edit(lead, "title", "unseen")
	globex.observe(lead)
	w.now += 1000
	acme.edit(keys[1], "title", "late")
	acme.observe(keys[1])
	w.rest()
	globex.shows(lead, "title", "late")
	if !w.hub.lost["unseen"] {
		t.Errorf("conflicts %v", w.hub.lost)
	}
}

func TestMergeWaitsForAWriteOfTheFollower(t *testing.T) {
	w, acme, globex, keys, join := doubled(t)
	b := globex.twins(acme, keys)[1]
	globex.edit(b, "title", "under way")
	globex.observe(b)
	for globex.publish() || acme.feed() {
		continue
	}
	for st := (core.SystemStatus{}); st.Intents == 0; {
		if !acme.work() {
			t.Fatal("nothing is written")
		}
		acme.view(func(tx store.Tx) (err error) { st, err = core.StatusOf(tx, "desk"); return err })
	}
	join(false)
	for globex.publish() || acme.feed() {
		continue
	}
	w.rest()
	if acme.holdOn(keys[1]) != "record.merged" {
		t.Errorf("holds %+v", acme.holds())
	}
}

func TestCopiesAreKnownWhenTiedAgain(t *testing.T) {
	w, acme, globex, a, b := calm(t, nil)
	globex.comment(b, "once", false)
	id := acme.recordOf(a)
	for _, apart := range []bool{true, false} {
		acme.tie(id, a, apart)
		w.rest()
	}
	globex.says(b, comments, "once")
}

func TestOwnUndoOfAMergeComesBackAfterAnUnlink(t *testing.T) {
	w, first, acme, keys, join := doubled(t)
	keys = acme.twins(first, keys)
	join(false)
	w.rest()
	join(true)
	if got := acme.tie(acme.recordOf(keys[1]), keys[1], true); got != (core.CommandResult{}) {
		t.Fatalf("%+v", got)
	}
	for acme.publish() {
		continue
	}
	if w.rest(); !acme.recordOf(keys[1]).IsZero() {
		t.Error("tied again")
	}
}
