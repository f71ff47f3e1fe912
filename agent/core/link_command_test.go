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

func (s *site) link(record crdt.RecordID, key connectors.Key) core.CommandResult {
	s.w.t.Helper()
	return s.runCommand(core.LinkCommand{NowMillis: s.clock(), System: "desk", Record: record, Key: key})
}

func (s *site) unlink(record crdt.RecordID, key connectors.Key) core.CommandResult {
	s.w.t.Helper()
	return s.runCommand(core.LinkCommand{NowMillis: s.clock(), System: "desk", Record: record, Key: key, Unlink: true})
}

// wantNoCreatesOrDeletes checks that nobody made or deleted anything since the counts were reset.
func (w *world) wantNoCreatesOrDeletes() {
	w.t.Helper()
	for _, s := range w.sites {
		s.wantWrites(connectors.WriteCreate, 0)
		s.wantWrites(connectors.WriteDelete, 0)
	}
}

// A record and its local one are told apart and tied again: between the two nothing
// travels, both stay, and nothing is made, also by an agent that lost its disk.
func TestUnlinkAndLinkAgain(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	id := acme.recordOf(a)
	if got := acme.unlink(id, a); got != (core.CommandResult{}) {
		t.Fatalf("%+v", got)
	}
	w.runUntilIdle()
	acme.edit(a, "title", "mine")
	globex.edit(b, "title", "theirs")
	w.runUntilIdle()
	acme.crashes++
	acme.store = newStore()
	acme.restart()
	w.runUntilIdle()
	acme.wantField(a, "title", "mine")
	globex.wantField(b, "title", "theirs")
	w.wantNoCreatesOrDeletes()
	if len(acme.holds()) > 0 {
		t.Errorf("holds %+v", acme.holds())
	}
	if got := acme.unlink(id, a); got.Refusal.Code != "link.none" {
		t.Errorf("apart twice: %+v", got)
	}
	if got := acme.link(id, a); got != (core.CommandResult{}) {
		t.Fatalf("%+v", got)
	}
	w.runUntilIdle()
	acme.wantField(a, "title", "theirs") // the later edit
	acme.edit(a, "title", "together")
	w.runUntilIdle()
	globex.wantField(b, "title", "together")
	w.wantNoCreatesOrDeletes()
}

// Words that are not safe to follow change nothing.
func TestInvalidLinkCommandsAreRefused(t *testing.T) {
	w, acme, globex, a, _ := newSharedTicket(t, nil)
	other := acme.createRecord("", "another")
	w.runUntilIdle()
	id, second := acme.recordOf(a), acme.recordOf(other)
	head := w.hub.head
	for want, got := range map[string]core.CommandResult{
		"link.record": acme.link(crdt.RecordID{7}, "99"),
		"link.tied":   acme.link(id, other),
		"link.none":   acme.unlink(id, other),
		"merge.grant": acme.runCommand(core.MergeCommand{NowMillis: w.now, Pact: "ops", First: id, Second: second}),
	} {
		if got.Refusal.Code != want {
			t.Errorf("%+v, want %s", got, want)
		}
	}
	if got := acme.link(id, a); !got.AlreadyDone {
		t.Errorf("tied twice: %+v", got)
	}
	w.runUntilIdle()
	if w.hub.head != head || len(globex.sys.Keys()) != 2 {
		t.Errorf("%d ops", w.hub.head-head)
	}
}

// Two records that are one thing are joined: the leader takes over what is newer in the
// other, each system shows it in one record, and the other stays, tied to nothing. Told
// apart again, both are what they were.
func TestMergeAndItsUndo(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Merges = []crdt.Site{"globex"}
	}
	a2 := acme.createRecord("", "the printer") // somebody's second ticket
	w.runUntilIdle()
	b2 := globex.sys.Keys()[1]
	one, two := acme.recordOf(a), acme.recordOf(a2)
	target, leads, source, globexSource := a, b, a2, b2
	if string(two[:]) < string(one[:]) {
		target, leads, source, globexSource = a2, b2, a, b
	}
	for _, s := range w.sites {
		s.sys.ResetCounts()
	}
	merge := core.MergeCommand{NowMillis: w.now, Pact: "ops", First: one, Second: two}
	if got := globex.runCommand(merge); got != (core.CommandResult{}) {
		t.Fatalf("%+v", got)
	}
	if got := globex.runCommand(merge); !got.AlreadyDone {
		t.Errorf("joined twice: %+v", got)
	}
	w.runUntilIdle()
	acme.wantField(target, "title", "the printer")
	globex.wantField(leads, "title", "the printer")
	if acme.holdOn(source) != "record.merged" || globex.holdOn(globexSource) != "record.merged" {
		t.Errorf("holds %+v, %+v", acme.holds(), globex.holds())
	}
	acme.edit(source, "title", "nobody sees this")
	acme.edit(target, "title", "goes on")
	w.runUntilIdle()
	globex.wantField(leads, "title", "goes on")
	globex.wantField(globexSource, "title", "the printer")
	w.wantNoCreatesOrDeletes()
	merge.Unmerge = true
	if got := globex.runCommand(merge); got != (core.CommandResult{}) {
		t.Fatalf("%+v", got)
	}
	w.runUntilIdle()
	acme.edit(source, "title", "two again")
	w.runUntilIdle()
	globex.wantField(globexSource, "title", "two again")
	globex.wantField(leads, "title", "goes on")
	w.wantNoCreatesOrDeletes()
	if len(acme.holds())+len(globex.holds()) > 0 {
		t.Errorf("holds %+v, %+v", acme.holds(), globex.holds())
	}
}

// An edit of the follower by a site that had not heard of the merge is not lost.
func TestEditOfMergeSourceIsCopiedToTarget(t *testing.T) {
	w, acme, globex, a, _ := newSharedTicket(t, func(c *connectors.Capabilities) { *c = memory.All() })
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Merges = []crdt.Site{"globex"}
	}
	a2 := acme.createRecord("", "the printer")
	w.runUntilIdle()
	one, two := acme.recordOf(a), acme.recordOf(a2)
	target, source := a, a2
	if string(two[:]) < string(one[:]) {
		target, source = a2, a
	}
	acme.edit(source, "title", "late")
	acme.observe(source)
	globex.runCommand(core.MergeCommand{NowMillis: w.now, Pact: "ops", First: one, Second: two})
	w.runUntilIdle()
	acme.wantField(target, "title", "late")
}

func TestMergeDuringACreate(t *testing.T) {
	for name, leads := range map[string]bool{"of the leader": true, "of the follower": false} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, _, b := newSharedTicket(t, nil)
			w.allowMerges()
			one, two := crdt.RecordID{}, globex.recordOf(b)
			for one.IsZero() || leads != (two.String() < one.String()) {
				w.runUntilIdle()
				key := globex.createRecord("", "another")
				globex.readAndPublish(key)
				one, two = two, globex.recordOf(key)
			}
			for !acme.hasOpenIntent() && acme.feed() {
				continue
			}
			globex.runCommand(core.MergeCommand{NowMillis: w.now, Pact: "ops", First: one, Second: two})
			for globex.publish() || acme.feed() {
				continue
			}
			w.runUntilIdle()
			keys := acme.sys.Keys()
			source := keys[len(keys)-1]
			if leads {
				source = keys[len(keys)-2]
			}
			if code, id := acme.holdOn(source), acme.recordOf(source); code != "record.merged" || !id.IsZero() {
				t.Errorf("the follower's record is tied to %s, and held as %q", id, code)
			}
		})
	}
}

func TestRereadUnmergeDoesNotUndoUnlink(t *testing.T) {
	w, acme, _, keys, merge := newMergeableRecords(t)
	for _, undo := range []bool{false, true} {
		merge(undo)
		w.runUntilIdle()
	}
	acme.unlink(acme.recordOf(keys[1]), keys[1])
	w.runUntilIdle()
	acme.step(core.RereadFeed{NowMillis: w.now, Pact: "ops"})
	if w.runUntilIdle(); !acme.recordOf(keys[1]).IsZero() {
		t.Error("tied again")
	}
}

func TestLostStoreKeepsManualLink(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	id, other := acme.recordOf(a), acme.createRecord("", "the right one")
	acme.unlink(id, a)
	acme.link(id, other)
	w.runUntilIdle()
	acme.loseStore()
	acme.edit(a, "title", "the wrong one")
	w.runUntilIdle()
	globex.wantField(b, "title", "the right one")
	w.wantNoCreatesOrDeletes()
}

func TestStaleStoreRecoversAnUnlink(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	backup := acme.store.(*store.Memory).Clone()
	acme.unlink(acme.recordOf(a), a)
	w.runUntilIdle()
	acme.edit(a, "title", "ours alone")
	acme.store = backup
	acme.restart()
	w.runUntilIdle()
	globex.wantField(b, "title", "printer")
	w.wantNoCreatesOrDeletes()
}

// A merge and its undo hand a local record from one record to the other.
func TestMergeDoesNotShareOutOfScopeRecord(t *testing.T) {
	for _, leaves := range []string{"before", "unread", "before the undo"} {
		t.Run(leaves, func(t *testing.T) {
			w, acme, globex, a, _ := newScopedWorld(t)
			w.allowMerges()
			keys := []connectors.Key{a, acme.createRecord("", "second")}
			acme.setInScope(keys[1], true)
			w.runUntilIdle()
			if acme.recordOf(keys[1]).String() < acme.recordOf(keys[0]).String() {
				slices.Reverse(keys)
			}
			merge := core.MergeCommand{NowMillis: w.now, Pact: "ops", First: acme.recordOf(keys[0]), Second: acme.recordOf(keys[1])}
			acme.unlink(merge.First, "")
			if leaves == "before the undo" {
				acme.runCommand(merge)
				w.runUntilIdle()
				merge.Unmerge = true
			}
			if acme.setInScope(keys[1], false); leaves != "unread" {
				w.runUntilIdle()
			}
			merge.NowMillis = acme.clock()
			acme.runCommand(merge)
			w.runUntilIdle()
			acme.edit(keys[1], "title", "secret")
			w.runUntilIdle()
			for _, key := range globex.sys.Keys() {
				if rec, _ := globex.sys.Get(key); rec.Fields["title"].AsText() == "secret" {
					t.Errorf("%s shows it", key)
				}
			}
		})
	}
}

func TestCommentDeletedWhileUnlinkedIsDeletedOnRelink(t *testing.T) {
	for name, same := range map[string]bool{"linked again": true, "unless it is another record": false} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			entry := acme.comment(a, "ours", false)
			globex.comment(b, "theirs", false)
			id := acme.recordOf(a)
			acme.unlink(id, a)
			acme.deleteEntry(a, comments, entry)
			want := []string{"theirs"}
			if !same {
				a, want = acme.createRecord("", "the right one"), []string{"ours", "theirs"}
			}
			acme.link(id, a)
			w.runUntilIdle()
			globex.wantEntries(b, comments, want...)
			if len(acme.holds()) > 0 {
				t.Errorf("holds %v", acme.holds())
			}
		})
	}
}

// Our own write is no edit of this side when the two meet again, however late it came.
func TestOwnLateWriteLosesInitialSync(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	id := globex.recordOf(b)
	acme.edit(a, "title", "older")
	acme.readAndPublish(a)
	acme.edit(a, "title", "newer")
	w.now += 5000
	for globex.feed() || globex.work() {
		continue
	}
	globex.wantField(b, "title", "older")
	globex.unlink(id, b)
	w.runUntilIdle()
	globex.link(id, b)
	w.runUntilIdle()
	acme.wantField(a, "title", "newer")
	globex.wantField(b, "title", "newer")
}
