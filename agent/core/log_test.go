package core_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// comment lets jane comment, and brings that to the other site.
func (s *site) comment(key connectors.Key, body string, internal bool) string {
	entry, err := s.sys.AddComment("jane", key, body, internal, time.Time{})
	s.w.must(err)
	s.w.runUntilIdle()
	return entry
}

// amend changes an entry, whoever wrote it.
func (s *site) amend(key connectors.Key, log connectors.Collection, d connectors.EntryInput) {
	s.w.must(s.sys.AmendEntry(key, log, d))
	s.w.runUntilIdle()
}

func (s *site) deleteEntry(key connectors.Key, log connectors.Collection, entry string) {
	s.w.must(s.sys.DeleteEntry(key, log, entry))
	s.w.runUntilIdle()
}

// says fails unless a log of a record has exactly these texts, without bylines.
func (s *site) says(key connectors.Key, log connectors.Collection, want ...string) {
	s.w.t.Helper()
	rec, _ := s.sys.Get(key)
	var got []string
	for _, e := range rec.Children[log] {
		_, text, found := strings.Cut(e.Body, "):\n")
		if !found {
			text = e.Body
		}
		got = append(got, text)
	}
	if !slices.Equal(got, want) {
		s.w.fatalf("%s: %s of %s are %q, want %q", s.name, log, key, got, want)
	}
}

const comments, worklogs = connectors.Comments, connectors.Worklogs

func TestWhatBecomesOfACommentFollows(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	one := acme.comment(a, "smokes", false)
	acme.comment(a, "burns", false)
	globex.says(b, comments, "smokes", "burns")
	acme.amend(a, comments, connectors.EntryInput{Key: one, Body: "smokes a lot"})
	globex.says(b, comments, "smokes a lot", "burns")
	acme.deleteEntry(a, comments, one)
	globex.says(b, comments, "burns")
	globex.wantWrites(connectors.WriteAddEntry, 2)
	globex.wantWrites(connectors.WriteUpdateEntry, 1)
	globex.wantWrites(connectors.WriteDeleteEntry, 1)
	acme.wantWrites(connectors.WriteUpdateEntry, 0)
	if n := len(acme.holds()) + len(globex.holds()); n > 0 {
		t.Errorf("%d holds", n)
	}
	w.checkInvariants(worldConfig{})
}

// A comment that a read does not show may be late: only a second one, a staleness
// bound later, says that it was deleted.
func TestOneLookIsNoDeletionOfAComment(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	one := acme.comment(a, "smokes", false)
	acme.comment(a, "burns", false)
	w.must(acme.sys.DeleteEntry(a, comments, one))
	acme.observe(a)
	if len(acme.pending()) > 0 {
		t.Error("one look was believed")
	}
	acme.observe(a)
	if len(acme.pending()) > 0 {
		t.Error("two looks at one moment were believed")
	}
	w.runUntilIdle()
	globex.says(b, comments, "burns")
}

// An account that lost the right to see some comments does not see them deleted.
func TestWhatAReadMayNotShowIsNotDeleted(t *testing.T) {
	_, acme, globex, a, b := newSharedTicket(t, nil)
	acme.comment(a, "smokes", false)
	acme.comment(a, "burns", false)
	globex.says(b, comments, "smokes", "burns")
	rec, _ := acme.sys.Get(a)
	rec.SetEntries(connectors.Comments, rec.Comments()[:1])
	look := func() {
		for range 2 {
			acme.w.now += 60_000
			acme.step(core.Observed{NowMillis: acme.clock(), System: "desk", Record: rec})
		}
	}
	rec.Partial = []connectors.Collection{comments}
	if look(); len(acme.pending()) > 0 {
		t.Error("what the account may not see passes for deleted")
	}
	rec.Partial = nil
	if look(); len(acme.pending()) != 1 {
		t.Errorf("%d ops after a comment was deleted", len(acme.pending()))
	}
}

func TestACommentThatMayNotBeWithdrawnStaysElsewhere(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	for _, s := range w.sites {
		keep := *tickets()
		keep.Fields = slices.Clone(keep.Fields)
		keep.Fields[0].Withdraw = false
		s.cfg.Pacts = map[crdt.Pact]*pact.Pact{"ops": &keep}
	}
	one, two := acme.comment(a, "smokes", false), acme.comment(a, "burns", false)
	acme.comment(a, "rings", false)
	acme.deleteEntry(a, comments, one)
	if h := acme.holds()["comments"]; h.Code != "entry.kept" || !h.Quiet {
		t.Errorf("hold %+v", h)
	}
	acme.amend(a, comments, connectors.EntryInput{Key: two, Body: "secret", Internal: true})
	globex.says(b, comments, "smokes", "burns", "rings")
	if loud := acme.notes(core.NoticeHoldOpened); loud != 1 {
		t.Errorf("%d loud holds: what became internal and stays elsewhere is to be told, and nothing else", loud)
	}
}

// What becomes internal is taken back from the others, and comes again once it is
// for them again.
func TestACommentThatBecomesInternal(t *testing.T) {
	_, acme, globex, a, b := newSharedTicket(t, nil)
	one := acme.comment(a, "smokes", false)
	acme.comment(a, "burns", false)
	acme.amend(a, comments, connectors.EntryInput{Key: one, Body: "smokes, says the boss", Internal: true})
	globex.says(b, comments, "burns")
	acme.amend(a, comments, connectors.EntryInput{Key: one, Body: "the boss is wrong", Internal: true})
	globex.says(b, comments, "burns")
	acme.amend(a, comments, connectors.EntryInput{Key: one, Body: "smokes"})
	globex.says(b, comments, "burns", "smokes")
}

func TestASystemThatKeepsCommentsAsTheyAre(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) {
		c.EditCollections(func(_ connectors.Collection, entries *connectors.CollectionCapabilities) bool {
			entries.Update, entries.Delete = false, false
			return true
		})
	})
	one := acme.comment(a, "smokes", false)
	acme.comment(a, "burns", false)
	acme.amend(a, comments, connectors.EntryInput{Key: one, Body: "smokes a lot"})
	if h := globex.holds()[""]; h.Code != "entry.amended" || !h.Quiet {
		t.Errorf("hold %+v", h)
	}
	acme.deleteEntry(a, comments, one)
	globex.says(b, comments, "smokes", "burns")
	if h := globex.holds()[""]; h.Code != "entry.withdrawn" || h.Quiet {
		t.Errorf("hold %+v", h)
	}
	rec, _ := globex.sys.Get(b)
	globex.deleteEntry(b, comments, rec.Comments()[0].Key) // a person does what it asks for
	if len(globex.holds()) > 0 {
		t.Errorf("holds %+v", globex.holds())
	}
	globex.says(b, comments, "burns")
	w.checkInvariants(worldConfig{})
}

// Only where it was written is an entry changed.
func TestACopyThatSomebodyChangesStaysAtHome(t *testing.T) {
	_, acme, globex, a, b := newSharedTicket(t, nil)
	one := acme.comment(a, "the password is x", false)
	rec, _ := globex.sys.Get(b)
	globex.amend(b, comments, connectors.EntryInput{Key: rec.Comments()[0].Key, Body: "(removed)"})
	acme.says(a, comments, "the password is x")
	acme.amend(a, comments, connectors.EntryInput{Key: one, Body: "the password is y"})
	globex.says(b, comments, "(removed)")
	if h := globex.holds()["comments"]; h.Code != "entry.copy" || !h.Quiet {
		t.Errorf("hold %+v", h)
	}
	globex.deleteEntry(b, comments, rec.Comments()[0].Key)
	globex.says(b, comments)
	acme.says(a, comments, "the password is y")
}

// An account that lost the right to see comments sees none of them.
func TestALogThatVanishesIsNoDeletion(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	one, two := acme.comment(a, "smokes", false), acme.comment(a, "burns", false)
	w.must(acme.sys.DeleteEntry(a, comments, one))
	acme.deleteEntry(a, comments, two)
	globex.says(b, comments, "smokes", "burns")
	if b := acme.braked(core.BrakeRestored); b.Waiting != 2 {
		t.Fatalf("brake %+v", b)
	}
	acme.comment(a, "new", false) // is nobody's word
	acme.observe(a)
	w.runUntilIdle()
	globex.says(b, comments, "smokes", "burns", "new")
	acme.told(core.BrakeRestored, false)
	w.runUntilIdle()
	globex.says(b, comments, "new")
}

func TestWorkIsBookedOnce(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	globex.sys.SetFaults(memory.Fault{Kind: memory.FailAfter, Calls: []memory.Call{memory.CallAppend, memory.CallAmend, memory.CallWithdraw}, Times: 3})
	at := time.UnixMilli(w.now).Add(-time.Hour).UTC()
	key, err := acme.sys.AddWork("jane", a, 90*time.Minute, "new fan", at)
	w.must(err)
	w.runUntilIdle()
	globex.says(b, worklogs, "new fan")
	rec, _ := globex.sys.Get(b)
	if got := rec.Worklogs()[0]; got.Seconds != 5400 || !got.At.Equal(at) {
		t.Errorf("booked %+v, want 5400 s at %s", got, at)
	}
	acme.amend(a, worklogs, connectors.EntryInput{Key: key, Body: "new fan", Seconds: 7200})
	if rec, _ = globex.sys.Get(b); rec.Worklogs()[0].Seconds != 7200 {
		t.Errorf("booked %+v", rec.Worklogs())
	}
	acme.deleteEntry(a, worklogs, key)
	globex.says(b, worklogs)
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
