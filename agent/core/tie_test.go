package core_test

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt"
)

func (s *site) tie(record crdt.RecordID, key connectors.Key, apart bool) core.CommandResult {
	s.w.t.Helper()
	return s.ask(core.LinkCommand{NowMillis: s.clock(), System: "desk", Record: record, Key: key, Unlink: apart})
}

// still checks that nobody made or deleted anything since the counts were reset.
func (w *world) still() {
	w.t.Helper()
	for _, s := range w.sites {
		s.wrote(connectors.WriteCreate, 0)
		s.wrote(connectors.WriteDelete, 0)
	}
}

// A record and its local one are told apart and tied again: between the two nothing
// travels, both stay, and nothing is made, also by an agent that lost its disk.
func TestUnlinkAndLinkAgain(t *testing.T) {
	w, acme, globex, a, b := calm(t, nil)
	id := acme.recordOf(a)
	if got := acme.tie(id, a, true); got != (core.CommandResult{}) {
		t.Fatalf("%+v", got)
	}
	w.rest()
	acme.edit(a, "title", "mine")
	globex.edit(b, "title", "theirs")
	w.rest()
	acme.crashes++
	acme.store = newStore()
	acme.open()
	w.rest()
	acme.shows(a, "title", "mine")
	globex.shows(b, "title", "theirs")
	w.still()
	if len(acme.holds()) > 0 {
		t.Errorf("holds %+v", acme.holds())
	}
	if got := acme.tie(id, a, true); got.Refusal.Code != "link.none" {
		t.Errorf("apart twice: %+v", got)
	}
	if got := acme.tie(id, a, false); got != (core.CommandResult{}) {
		t.Fatalf("%+v", got)
	}
	w.rest()
	acme.shows(a, "title", "theirs") // the later edit
	acme.edit(a, "title", "together")
	w.rest()
	globex.shows(b, "title", "together")
	w.still()
}

// Words that are not safe to follow change nothing.
func TestTieIsRefused(t *testing.T) {
	w, acme, globex, a, _ := calm(t, nil)
	other := acme.thing("", "another")
	w.rest()
	id, second := acme.recordOf(a), acme.recordOf(other)
	head := w.hub.head
	for want, got := range map[string]core.CommandResult{
		"link.record": acme.tie(crdt.RecordID{7}, "99", false),
		"link.tied":   acme.tie(id, other, false),
		"link.none":   acme.tie(id, other, true),
		"merge.grant": acme.ask(core.MergeCommand{NowMillis: w.now, Pact: "ops", First: id, Second: second}),
	} {
		if got.Refusal.Code != want {
			t.Errorf("%+v, want %s", got, want)
		}
	}
	if got := acme.tie(id, a, false); !got.AlreadyDone {
		t.Errorf("tied twice: %+v", got)
	}
	w.rest()
	if w.hub.head != head || len(globex.sys.Keys()) != 2 {
		t.Errorf("%d ops", w.hub.head-head)
	}
}

// Two records that are one thing are joined: the leader takes over what is newer in the
// other, each system shows it in one record, and the other stays, tied to nothing. Told
// apart again, both are what they were.
func TestMergeAndItsUndo(t *testing.T) {
	w, acme, globex, a, b := calm(t, nil)
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Merges = []crdt.Site{"globex"}
	}
	a2 := acme.thing("", "the printer") // somebody's second ticket
	w.rest()
	b2 := globex.sys.Keys()[1]
	one, two := acme.recordOf(a), acme.recordOf(a2)
	lead, leads, follows, followsThere := a, b, a2, b2
	if string(two[:]) < string(one[:]) {
		lead, leads, follows, followsThere = a2, b2, a, b
	}
	for _, s := range w.sites {
		s.sys.ResetCounts()
	}
	join := core.MergeCommand{NowMillis: w.now, Pact: "ops", First: one, Second: two}
	if got := globex.ask(join); got != (core.CommandResult{}) {
		t.Fatalf("%+v", got)
	}
	if got := globex.ask(join); !got.AlreadyDone {
		t.Errorf("joined twice: %+v", got)
	}
	w.rest()
	acme.shows(lead, "title", "the printer")
	globex.shows(leads, "title", "the printer")
	if acme.holdOn(follows) != "record.merged" || globex.holdOn(followsThere) != "record.merged" {
		t.Errorf("holds %+v, %+v", acme.holds(), globex.holds())
	}
	acme.edit(follows, "title", "nobody sees this")
	acme.edit(lead, "title", "goes on")
	w.rest()
	globex.shows(leads, "title", "goes on")
	globex.shows(followsThere, "title", "the printer")
	w.still()
	join.Unmerge = true
	if got := globex.ask(join); got != (core.CommandResult{}) {
		t.Fatalf("%+v", got)
	}
	w.rest()
	acme.edit(follows, "title", "two again")
	w.rest()
	globex.shows(followsThere, "title", "two again")
	globex.shows(leads, "title", "goes on")
	w.still()
	if len(acme.holds())+len(globex.holds()) > 0 {
		t.Errorf("holds %+v, %+v", acme.holds(), globex.holds())
	}
}

// An edit of the follower by a site that had not heard of the merge is not lost.
func TestEditOfAMergedRecordIsCarriedOver(t *testing.T) {
	w, acme, globex, a, _ := calm(t, func(c *connectors.Capabilities) { *c = memory.All() })
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Merges = []crdt.Site{"globex"}
	}
	a2 := acme.thing("", "the printer")
	w.rest()
	one, two := acme.recordOf(a), acme.recordOf(a2)
	lead, follows := a, a2
	if string(two[:]) < string(one[:]) {
		lead, follows = a2, a
	}
	acme.edit(follows, "title", "late")
	acme.observe(follows)
	globex.ask(core.MergeCommand{NowMillis: w.now, Pact: "ops", First: one, Second: two})
	w.rest()
	acme.shows(lead, "title", "late")
}

func TestMergeMeetsACreate(t *testing.T) {
	for name, leads := range map[string]bool{"of the leader": true, "of the follower": false} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, _, b := calm(t, nil)
			w.joinable()
			one, two := crdt.RecordID{}, globex.recordOf(b)
			for one.IsZero() || leads != (two.String() < one.String()) {
				w.rest()
				key := globex.thing("", "another")
				globex.tell(key)
				one, two = two, globex.recordOf(key)
			}
			for !acme.flying() && acme.feed() {
				continue
			}
			globex.ask(core.MergeCommand{NowMillis: w.now, Pact: "ops", First: one, Second: two})
			for globex.publish() || acme.feed() {
				continue
			}
			w.rest()
			keys := acme.sys.Keys()
			follows := keys[len(keys)-1]
			if leads {
				follows = keys[len(keys)-2]
			}
			if code, id := acme.holdOn(follows), acme.recordOf(follows); code != "record.merged" || !id.IsZero() {
				t.Errorf("the follower's record is tied to %s, and held as %q", id, code)
			}
		})
	}
}

func TestUndoneMergeThatIsReadAgainTiesNothing(t *testing.T) {
	w, acme, _, keys, join := doubled(t)
	for _, apart := range []bool{false, true} {
		join(apart)
		w.rest()
	}
	acme.tie(acme.recordOf(keys[1]), keys[1], true)
	w.rest()
	acme.step(core.RereadFeed{NowMillis: w.now, Pact: "ops"})
	if w.rest(); !acme.recordOf(keys[1]).IsZero() {
		t.Error("tied again")
	}
}

func TestLostStoreKeepsATieToAnotherRecord(t *testing.T) {
	w, acme, globex, a, b := calm(t, nil)
	id, other := acme.recordOf(a), acme.thing("", "the right one")
	acme.tie(id, a, true)
	acme.tie(id, other, false)
	w.rest()
	acme.recovered()
	acme.edit(a, "title", "the wrong one")
	w.rest()
	globex.shows(b, "title", "the right one")
	w.still()
}

func TestOldStoreLearnsOfAnUnlink(t *testing.T) {
	w, acme, globex, a, b := calm(t, nil)
	backup := acme.store.(*store.Memory).Clone()
	acme.tie(acme.recordOf(a), a, true)
	w.rest()
	acme.edit(a, "title", "ours alone")
	acme.store = backup
	acme.open()
	w.rest()
	globex.shows(b, "title", "printer")
	w.still()
}

// A merge and its undo hand a local record from one record to the other.
func TestMergeSharesNothingThatLeftTheMatch(t *testing.T) {
	for _, leaves := range []string{"before", "unread", "before the undo"} {
		t.Run(leaves, func(t *testing.T) {
			w, acme, globex, a, _ := matched(t)
			w.joinable()
			keys := []connectors.Key{a, acme.thing("", "second")}
			acme.label(keys[1], true)
			w.rest()
			if acme.recordOf(keys[1]).String() < acme.recordOf(keys[0]).String() {
				slices.Reverse(keys)
			}
			join := core.MergeCommand{NowMillis: w.now, Pact: "ops", First: acme.recordOf(keys[0]), Second: acme.recordOf(keys[1])}
			acme.tie(join.First, "", true)
			if leaves == "before the undo" {
				acme.ask(join)
				w.rest()
				join.Unmerge = true
			}
			if acme.label(keys[1], false); leaves != "unread" {
				w.rest()
			}
			join.NowMillis = acme.clock()
			acme.ask(join)
			w.rest()
			acme.edit(keys[1], "title", "secret")
			w.rest()
			for _, key := range globex.sys.Keys() {
				if rec, _ := globex.sys.Get(key); rec.Fields["title"].AsText() == "secret" {
					t.Errorf("%s shows it", key)
				}
			}
		})
	}
}

func TestCommentThatIsDeletedWhileApartIsTakenBack(t *testing.T) {
	for name, same := range map[string]bool{"linked again": true, "unless it is another record": false} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := calm(t, nil)
			entry := acme.comment(a, "ours", false)
			globex.comment(b, "theirs", false)
			id := acme.recordOf(a)
			acme.tie(id, a, true)
			acme.deleteEntry(a, comments, entry)
			want := []string{"theirs"}
			if !same {
				a, want = acme.thing("", "the right one"), []string{"ours", "theirs"}
			}
			acme.tie(id, a, false)
			w.rest()
			globex.says(b, comments, want...)
			if len(acme.holds()) > 0 {
				t.Errorf("holds %v", acme.holds())
			}
		})
	}
}

// Our own write is no edit of this side when the two meet again, however late it came.
func TestOurLateWriteLosesAMeeting(t *testing.T) {
	w, acme, globex, a, b := calm(t, nil)
	id := globex.recordOf(b)
	acme.edit(a, "title", "older")
	acme.tell(a)
	acme.edit(a, "title", "newer")
	w.now += 5000
	for globex.feed() || globex.work() {
		continue
	}
	globex.shows(b, "title", "older")
	globex.tie(id, b, true)
	w.rest()
	globex.tie(id, b, false)
	w.rest()
	acme.shows(a, "title", "newer")
	globex.shows(b, "title", "newer")
}
