package core_test

import (
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
)

func (s *site) link(record crdt.RecordID, key connectors.Key) effect.CommandResult {
	s.w.t.Helper()
	return s.runCommand(event.LinkCommand{NowMillis: s.clock(), System: "desk", Record: record, Key: key})
}

func (s *site) unlink(record crdt.RecordID, key connectors.Key) effect.CommandResult {
	s.w.t.Helper()
	return s.runCommand(event.LinkCommand{NowMillis: s.clock(), System: "desk", Record: record, Key: key, Unlink: true})
}

// wantNoCreatesOrDeletes fails if an agent created or deleted a record since the counts were reset.
func (w *world) wantNoCreatesOrDeletes() {
	w.t.Helper()
	for _, s := range w.sites {
		s.wantWrites(connectors.WriteCreate, 0)
		s.wantWrites(connectors.WriteDelete, 0)
	}
}

// While unlinked, both records stay and nothing syncs between them. No record is created, even
// after the store is lost.
func TestUnlinkAndLinkAgain(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	id := acme.recordOf(a)
	if got := acme.unlink(id, a); got != (effect.CommandResult{}) {
		t.Fatalf("result = %+v, want success", got)
	}
	w.runUntilIdle()
	acme.edit(a, "title", "mine")
	globex.edit(b, "title", "theirs")
	w.runUntilIdle()
	acme.store = newStore()
	acme.restart()
	w.runUntilIdle()
	acme.wantField(a, "title", "mine")
	globex.wantField(b, "title", "theirs")
	w.wantNoCreatesOrDeletes()
	if len(acme.holds()) > 0 {
		t.Errorf("holds %+v", acme.holds())
	}
	if got := acme.unlink(id, a); got.Refusal.Code != "link.not_linked" {
		t.Errorf("second unlink: %+v", got)
	}
	if got := acme.link(id, a); got != (effect.CommandResult{}) {
		t.Fatalf("result = %+v, want success", got)
	}
	w.runUntilIdle()
	acme.wantField(a, "title", "theirs") // the later edit
	acme.edit(a, "title", "together")
	w.runUntilIdle()
	globex.wantField(b, "title", "together")
	w.wantNoCreatesOrDeletes()
}

// A refused or redundant command changes nothing.
func TestInvalidLinkCommandsAreRefused(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, _ := newSharedTicket(t, nil)
	other := acme.createRecord("", "another")
	w.runUntilIdle()
	id, second := acme.recordOf(a), acme.recordOf(other)
	head := w.hub.head
	for want, got := range map[string]effect.CommandResult{
		"admin.not_found":     acme.link(crdt.RecordID{7}, "99"),
		"link.already_linked": acme.link(id, other),
		"link.not_linked":     acme.unlink(id, other),
		"admin.other_site":    acme.runCommand(event.MergeCommand{NowMillis: w.now, Pact: "ops", First: id, Second: second}),
	} {
		if got.Refusal.Code != want {
			t.Errorf("%+v, want %s", got, want)
		}
	}
	if got := acme.link(id, a); !got.AlreadyDone {
		t.Errorf("second link: %+v", got)
	}
	w.runUntilIdle()
	if w.hub.head != head || len(globex.sys.Keys()) != 2 {
		t.Errorf("%d new ops, want none and no new record", w.hub.head-head)
	}
}

// A merge joins two shared records: the one with the lower ID is the target, and the other the
// source. Afterward, the target has the source's newer values, and the source's local records are
// unlinked and held. After the unmerge, both records sync separately again.
func TestMergeAndItsUndo(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	for _, s := range w.sites {
		s.cfg.Pacts["ops"].Merges = []crdt.Site{"globex"}
	}
	a2 := acme.createRecord("", "the printer") // a duplicate ticket
	w.runUntilIdle()
	b2 := globex.sys.Keys()[1]
	one, two := acme.recordOf(a), acme.recordOf(a2)
	target, globexTarget, source, globexSource := a, b, a2, b2
	if string(two[:]) < string(one[:]) {
		target, globexTarget, source, globexSource = a2, b2, a, b
	}
	for _, s := range w.sites {
		s.sys.ResetCounts()
	}
	merge := event.MergeCommand{NowMillis: w.now, Pact: "ops", First: one, Second: two}
	if got := globex.runCommand(merge); got != (effect.CommandResult{}) {
		t.Fatalf("result = %+v, want success", got)
	}
	if got := globex.runCommand(merge); !got.AlreadyDone {
		t.Errorf("second merge: %+v", got)
	}
	w.runUntilIdle()
	acme.wantField(target, "title", "the printer")
	globex.wantField(globexTarget, "title", "the printer")
	if acme.holdOn(source) != "record.merged" || globex.holdOn(globexSource) != "record.merged" {
		t.Errorf("holds %+v, %+v", acme.holds(), globex.holds())
	}
	acme.edit(source, "title", "nobody sees this")
	acme.edit(target, "title", "goes on")
	w.runUntilIdle()
	globex.wantField(globexTarget, "title", "goes on")
	globex.wantField(globexSource, "title", "the printer")
	w.wantNoCreatesOrDeletes()
	merge.Unmerge = true
	if got := globex.runCommand(merge); got != (effect.CommandResult{}) {
		t.Fatalf("result = %+v, want success", got)
	}
	w.runUntilIdle()
	acme.edit(source, "title", "two again")
	w.runUntilIdle()
	globex.wantField(globexSource, "title", "two again")
	globex.wantField(globexTarget, "title", "goes on")
	w.wantNoCreatesOrDeletes()
	if len(acme.holds())+len(globex.holds()) > 0 {
		t.Errorf("holds %+v, %+v", acme.holds(), globex.holds())
	}
}

// An edit of the merge source by a site that has not received the merge is not lost.
func TestEditOfMergeSourceIsCopiedToTarget(t *testing.T) {
	t.Parallel()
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
	globex.runCommand(event.MergeCommand{NowMillis: w.now, Pact: "ops", First: one, Second: two})
	w.runUntilIdle()
	acme.wantField(target, "title", "late")
}

func TestMergeDuringACreate(t *testing.T) {
	t.Parallel()
	for name, isTarget := range map[string]bool{"of the target": true, "of the source": false} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, _, b := newSharedTicket(t, nil)
			w.allowMerges()
			one, two := crdt.RecordID{}, globex.recordOf(b)
			for one.IsZero() || isTarget != (two.String() < one.String()) {
				w.runUntilIdle()
				key := globex.createRecord("", "another")
				globex.readAndPublish(key)
				one, two = two, globex.recordOf(key)
			}
			for !acme.hasOpenIntent() && acme.feed() {
				continue
			}
			globex.runCommand(event.MergeCommand{NowMillis: w.now, Pact: "ops", First: one, Second: two})
			for globex.publish() || acme.feed() {
				continue
			}
			w.runUntilIdle()
			keys := acme.sys.Keys()
			source := keys[len(keys)-1]
			if isTarget {
				source = keys[len(keys)-2]
			}
			if code, id := acme.holdOn(source), acme.recordOf(source); code != "record.merged" || !id.IsZero() {
				t.Errorf("the source's local record is linked to %s with hold %q, want unlinked and record.merged", id, code)
			}
		})
	}
}

func TestRereadUnmergeDoesNotUndoUnlink(t *testing.T) {
	t.Parallel()
	w, acme, _, keys, merge := newMergeableRecords(t)
	for _, undo := range []bool{false, true} {
		merge(undo)
		w.runUntilIdle()
	}
	acme.unlink(acme.recordOf(keys[1]), keys[1])
	w.runUntilIdle()
	acme.step(event.RereadFeed{NowMillis: w.now, Pact: "ops"})
	if w.runUntilIdle(); !acme.recordOf(keys[1]).IsZero() {
		t.Error("the unlinked record was linked again")
	}
}

func TestLostStoreKeepsManualLink(t *testing.T) {
	t.Parallel()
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
	t.Parallel()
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

// A merge or unmerge relinks a local record. If that record has left the scope, it must not sync
// again.
func TestMergeDoesNotShareOutOfScopeRecord(t *testing.T) {
	t.Parallel()
	for _, leaves := range []string{"before the merge", "unnoticed", "before the undo"} {
		t.Run(leaves, func(t *testing.T) {
			w, acme, globex, a, _ := newScopedWorld(t)
			w.allowMerges()
			keys := []connectors.Key{a, acme.createRecord("", "second")}
			acme.setInScope(keys[1], true)
			w.runUntilIdle()
			if acme.recordOf(keys[1]).String() < acme.recordOf(keys[0]).String() {
				slices.Reverse(keys)
			}
			merge := event.MergeCommand{NowMillis: w.now, Pact: "ops", First: acme.recordOf(keys[0]), Second: acme.recordOf(keys[1])}
			acme.unlink(merge.First, "")
			if leaves == "before the undo" {
				acme.runCommand(merge)
				w.runUntilIdle()
				merge.Unmerge = true
			}
			if acme.setInScope(keys[1], false); leaves != "unnoticed" {
				w.runUntilIdle()
			}
			merge.NowMillis = acme.clock()
			acme.runCommand(merge)
			w.runUntilIdle()
			acme.edit(keys[1], "title", "secret")
			w.runUntilIdle()
			for _, key := range globex.sys.Keys() {
				if rec, _ := globex.sys.Get(key); rec.Fields["title"].AsText() == "secret" {
					t.Errorf("%s has the out-of-scope title", key)
				}
			}
		})
	}
}

func TestCommentDeletedWhileUnlinkedIsDeletedOnRelink(t *testing.T) {
	t.Parallel()
	for name, same := range map[string]bool{"linked again": true, "unless it is another record": false} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			entry := acme.comment(a, "ours")
			globex.comment(b, "theirs")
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

// An administrator replaces a duplicate copy with the ticket that the team really works on.
func TestLinkToAnotherRecordCopiesTheEarlierComments(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, duplicate := newSharedTicket(t, nil)
	acme.comment(a, "it smokes")
	globex.comment(duplicate, "we are on it")
	id := globex.recordOf(duplicate)
	globex.unlink(id, duplicate)
	right := globex.createRecord("", "the right one")
	globex.link(id, right)
	w.runUntilIdle()
	globex.wantEntries(right, comments, "it smokes", "we are on it")
	acme.wantEntries(a, comments, "it smokes", "we are on it")

	// The first record has its comments already, if the administrator goes back to it.
	globex.unlink(id, right)
	globex.link(id, duplicate)
	w.runUntilIdle()
	globex.wantEntries(duplicate, comments, "it smokes", "we are on it")
	acme.wantEntries(a, comments, "it smokes", "we are on it")
}

func TestPreviewOfALinkAfterAnUnlinkShowsWhatChanges(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	id := acme.recordOf(a)
	acme.unlink(id, a)
	w.runUntilIdle()
	other := acme.createRecord("", "the right one")
	rec, _ := acme.sys.Get(other)
	var preview core.DryRunResult
	w.must(acme.store.View(func(tx store.Tx) (err error) {
		link := event.LinkCommand{NowMillis: acme.clock(), System: "desk", Record: id, Key: other}
		preview, err = core.DryRunCommand(tx, acme.cfg, link, "desk", &rec, 0)
		return err
	}))
	if !slices.ContainsFunc(preview.Ops, func(op crdt.Op) bool { return op.Key.Field == "title" }) {
		t.Errorf("the preview has %d ops and %d writes, and does not show that the title is replaced", len(preview.Ops), len(preview.Writes))
	}
}

// In an initial sync, the agent's own write does not count as a local edit, however recent it is.
func TestOwnLateWriteLosesInitialSync(t *testing.T) {
	t.Parallel()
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

// In a mirror, a ticket that somebody has entered by hand on both sides gets two copies. The administrator unlinks both copies, and
// links the two originals.
func TestLinkOfATicketThatWasSharedBeforeSendsItsComments(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, duplicate := newSharedTicket(t, nil)
	acme.comment(a, "it smokes")
	byHand := globex.createRecord("", "entered by hand")
	globex.comment(byHand, "we are on it")
	id := globex.recordOf(duplicate)
	globex.unlink(id, duplicate)
	globex.unlink(globex.recordOf(byHand), byHand)
	globex.link(id, byHand)
	w.runUntilIdle()
	acme.wantEntries(a, comments, "it smokes", "we are on it")
	globex.wantEntries(byHand, comments, "we are on it", "it smokes")

	globex.comment(byHand, "fixed")
	acme.wantEntries(a, comments, "it smokes", "we are on it", "fixed")
}

// A connector recognizes the agent's notes only if they are by its own account.
func TestNotesOfAnEarlierAccountAreNotShared(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	_, err := acme.sys.AddComment("sync", a, notemark.New(notemark.Links).Hide("Copied to Globex"), false, time.Time{})
	w.must(err)
	w.runUntilIdle()

	acme.conn = acme.sys.ConnectorOf("service")
	acme.comment(a, "it smokes")
	globex.wantEntries(b, comments, "it smokes")

	// The earlier account was a personal one, and its owner goes on working.
	_, err = acme.sys.AddComment("sync", a, "it burns", false, time.UnixMilli(acme.clock()).Add(time.Minute))
	w.must(err)
	w.runUntilIdle()
	globex.wantEntries(b, comments, "it smokes", "it burns")
}
