package core_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
)

func TestLostStoreRecognizesEntriesFromBeforeMove(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	b := globex.createRecord("k1", "old")
	w.runUntilIdle()
	a := acme.sys.Keys()[0]
	globex.internalComment(b, "ok")
	globex.comment(b, "ok")
	again := globex.comment(b, "ok")
	hidden := globex.comment(b, "oops")
	acme.comment(a, "theirs")
	globex.attach(b, "plan.txt", "the plan")
	b, err := globex.sys.Move(b)
	w.must(err)
	w.runUntilIdle()
	globex.comment(b, "ok")
	w.must(globex.sys.UpdateEntry(b, comments, connectors.EntryInput{Key: hidden, Body: "oops", Internal: true}))
	globex.loseStore()
	w.runUntilIdle()
	globex.editEntry(b, comments, connectors.EntryInput{Key: again, Body: "still mine"})
	globex.wantEntries(b, comments, "ok", "ok", "still mine", "oops", "theirs", "ok")
	acme.wantEntries(a, comments, "ok", "still mine", "theirs", "ok")
	acme.wantFiles(a, "plan.txt=the plan")
	globex.wantFiles(b, "plan.txt=the plan")
}

// A file is identified by its content, not by its name and size.
func TestFilesGetNewKeysInAMove(t *testing.T) {
	t.Parallel()
	w, acme, globex := newKeyedWorld(t, 1, nil)
	b := globex.createRecord("k1", "old")
	w.runUntilIdle()
	a := acme.sys.Keys()[0]
	names := []string{"a", "b", "c", "d"}
	for _, name := range names {
		globex.attach(b, name, "one")
	}
	w.must(globex.sys.Delete(b))
	w.now += time.Hour.Milliseconds()
	b = globex.createRecord("k1", "old")
	for i, content := range []string{"one", "one", "one", "two"} {
		_, err := globex.sys.AddAttachment("joe", b, names[i], []byte(content), false, time.Time{})
		w.must(err)
	}
	w.runUntilIdle()
	acme.wantFiles(a, "a=one", "b=one", "c=one", "d=one", "d=two")
	globex.wantFiles(b, "a=one", "b=one", "c=one", "d=two", "d=one")
}

// A long collection is processed in several steps. After a store loss, the entries that a step has
// not reached yet must not count as missing and be written again.
func TestLostStoreDoesNotCopyOwnEntries(t *testing.T) {
	t.Parallel()
	w, acme, _, a, _ := newSharedTicket(t, nil)
	for i := range 20 {
		acme.comment(a, strconv.Itoa(i)+strings.Repeat("x", 16<<10))
	}
	acme.loseStore()
	w.runUntilIdle()
	if rec, _ := acme.sys.Get(a); len(rec.Comments()) != 20 {
		t.Errorf("%d comments, want 20", len(rec.Comments()))
	}
}

// A step processes a limited number of bytes, and a held entry does not count toward them.
// Otherwise every step would stop at it and request another read.
func TestOversizeCommentDoesNotBlockLaterOnes(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	for _, body := range []string{strings.Repeat("x", 2<<20), "next"} {
		_, err := acme.sys.AddComment("jane", a, body, false, time.Time{})
		w.must(err)
	}
	acme.list()
	for calls := 0; acme.work(); calls++ {
		if calls > 20 {
			t.Fatal("the record is reread forever")
		}
	}
	w.runUntilIdle()
	globex.wantEntries(b, comments, "next")
}
