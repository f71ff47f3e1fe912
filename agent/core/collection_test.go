package core_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// comment adds a public comment as a user, runs until idle, and returns the comment's key.
func (s *site) comment(key connectors.Key, body string) string {
	return s.commentAndSync(key, body, false)
}

// internalComment is like comment, but the comment is internal.
func (s *site) internalComment(key connectors.Key, body string) string {
	return s.commentAndSync(key, body, true)
}

func (s *site) commentAndSync(key connectors.Key, body string, internal bool) string {
	entry, err := s.sys.AddComment("jane", key, body, internal, time.Time{})
	s.w.must(err)
	s.w.runUntilIdle()
	return entry
}

// editEntry changes an entry of any author, and syncs it.
func (s *site) editEntry(key connectors.Key, collection connectors.Collection, d connectors.EntryInput) {
	s.w.must(s.sys.UpdateEntry(key, collection, d))
	s.w.runUntilIdle()
}

func (s *site) deleteEntry(key connectors.Key, collection connectors.Collection, entry string) {
	s.w.must(s.sys.DeleteEntry(key, collection, entry))
	s.w.runUntilIdle()
}

// wantEntries fails unless a collection of a record has exactly these texts, ignoring bylines.
func (s *site) wantEntries(key connectors.Key, collection connectors.Collection, want ...string) {
	s.w.t.Helper()
	rec, _ := s.sys.Get(key)
	var got []string
	for _, e := range rec.Children[collection] {
		_, text, found := strings.Cut(e.Body, "):\n")
		if !found {
			text = e.Body
		}
		got = append(got, text)
	}
	if !slices.Equal(got, want) {
		s.w.fatalf("%s: %s of %s are %q, want %q", s.name, collection, key, got, want)
	}
}

const comments, worklogs = connectors.Comments, connectors.Worklogs

func TestCommentEditAndDeleteAreSynced(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	one := acme.comment(a, "smokes")
	acme.comment(a, "burns")
	globex.wantEntries(b, comments, "smokes", "burns")
	acme.editEntry(a, comments, connectors.EntryInput{Key: one, Body: "smokes a lot"})
	globex.wantEntries(b, comments, "smokes a lot", "burns")
	acme.deleteEntry(a, comments, one)
	globex.wantEntries(b, comments, "burns")
	globex.wantWrites(connectors.WriteAddEntry, 2)
	globex.wantWrites(connectors.WriteUpdateEntry, 1)
	globex.wantWrites(connectors.WriteDeleteEntry, 1)
	acme.wantWrites(connectors.WriteUpdateEntry, 0)
	if n := len(acme.holds()) + len(globex.holds()); n > 0 {
		t.Errorf("%d holds", n)
	}
	w.checkInvariants(worldConfig{})
}

// A comment that becomes internal is deleted at other sites, and is sent again when it becomes
// public.
func TestCommentMadeInternalIsDeletedElsewhere(t *testing.T) {
	t.Parallel()
	_, acme, globex, a, b := newSharedTicket(t, nil)
	one := acme.comment(a, "smokes")
	acme.comment(a, "burns")
	acme.editEntry(a, comments, connectors.EntryInput{Key: one, Body: "smokes, says the boss", Internal: true})
	globex.wantEntries(b, comments, "burns")
	acme.editEntry(a, comments, connectors.EntryInput{Key: one, Body: "the boss is wrong", Internal: true})
	globex.wantEntries(b, comments, "burns")
	acme.editEntry(a, comments, connectors.EntryInput{Key: one, Body: "smokes"})
	globex.wantEntries(b, comments, "burns", "smokes")
}

func TestUnsupportedCommentDeleteIsHeld(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) {
		c.EditCollections(func(_ connectors.Collection, entries *connectors.CollectionCapabilities) bool {
			entries.Update, entries.Delete = false, false
			return true
		})
	})
	one := acme.comment(a, "smokes")
	acme.comment(a, "burns")
	acme.deleteEntry(a, comments, one)
	globex.wantEntries(b, comments, "smokes", "burns")
	if h := globex.holds()[wholeRecord]; h.Code != "entry.not_removed" || h.Quiet {
		t.Errorf("hold %+v", h)
	}
	rec, _ := globex.sys.Get(b)
	globex.deleteEntry(b, comments, rec.Comments()[0].Key) // an operator deletes the copy, as the hold asks
	if len(globex.holds()) > 0 {
		t.Errorf("holds %+v", globex.holds())
	}
	globex.wantEntries(b, comments, "burns")
	w.checkInvariants(worldConfig{})
}

// A collection that becomes empty at once is held: an account that lost the permission to read
// comments sees the same.
func TestSuddenlyEmptyCollectionIsBraked(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	one, two := acme.comment(a, "smokes"), acme.comment(a, "burns")
	for _, key := range []string{one, acme.comment(a, "hums"), acme.comment(a, "rings")} {
		w.must(acme.sys.DeleteEntry(a, comments, key))
	}
	acme.deleteEntry(a, comments, two)
	globex.wantEntries(b, comments, "smokes", "burns", "hums", "rings")
	if b := acme.brakeStatus(model.BrakeRestored); b.Waiting != 4 {
		t.Fatalf("brake %+v", b)
	}
	acme.comment(a, "new") // does not release the brake
	acme.observe(a)
	w.runUntilIdle()
	globex.wantEntries(b, comments, "smokes", "burns", "hums", "rings", "new")
	acme.releaseBrake(model.BrakeRestored)
	w.runUntilIdle()
	globex.wantEntries(b, comments, "new")
}

func TestWorklogIsWrittenOnce(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	globex.sys.SetFaults(memory.Fault{Kind: memory.FailAfter, Calls: []memory.Call{memory.CallAddEntry, memory.CallUpdateEntry, memory.CallDeleteEntry}, Times: 3})
	at := time.UnixMilli(w.now).Add(-time.Hour).UTC()
	key, err := acme.sys.AddWorklog("jane", a, 90*time.Minute, "new fan", at)
	w.must(err)
	w.runUntilIdle()
	globex.wantEntries(b, worklogs, "new fan")
	rec, _ := globex.sys.Get(b)
	if got := rec.Worklogs()[0]; got.Seconds != 5400 || !got.At.Equal(at) {
		t.Errorf("worklog %+v, want 5400 s at %s", got, at)
	}
	acme.editEntry(a, worklogs, connectors.EntryInput{Key: key, Body: "new fan", Seconds: 7200})
	if rec, _ = globex.sys.Get(b); rec.Worklogs()[0].Seconds != 7200 {
		t.Errorf("worklog %+v", rec.Worklogs())
	}
	acme.deleteEntry(a, worklogs, key)
	globex.wantEntries(b, worklogs)
	globex.wantWrites(connectors.WriteAddEntry, 1)
}

// setInternal sets whether comments and worklogs can be internal.
func setInternal(c *connectors.Capabilities, internal bool) {
	c.EditCollections(func(name connectors.Collection, entries *connectors.CollectionCapabilities) bool {
		if name != connectors.Attachments {
			entries.Internal = internal
		}
		return true
	})
}

func TestInternalCopyThatBecomesPublicAlerts(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	follower := acme.addFollower(acme.recordOf(a), "scanner") // its copies are internal
	w.runUntilIdle()
	globex.addComment(b, "our code is a mess")
	var copied connectors.Entry
	for copied.Key == "" {
		globex.list()
		if !globex.work() && !globex.publish() && !acme.feed() && !acme.work() {
			w.now += 1000
		}
		if rec, _ := acme.sys.Get(follower); len(rec.Comments()) > 0 {
			copied = rec.Comments()[0]
		}
	}
	w.must(acme.sys.UpdateEntry(follower, comments, connectors.EntryInput{Key: copied.Key, Body: copied.Body}))
	w.runUntilIdle()
	if h := acme.holds()["comments"]; h.Code != "entry.copy_changed" || h.Quiet {
		t.Errorf("hold %+v", h)
	}
	acme.editEntry(follower, comments, connectors.EntryInput{Key: copied.Key, Body: copied.Body, Internal: true})
	acme.wantHolds()
}
