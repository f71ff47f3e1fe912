package core_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// absentAtAcme is the register in which acme reports that its system no longer returns a record.
const absentAtAcme = "~absent/acme/desk"

// wantHeldKeys fails unless the site has exactly these holds, each given as "key code".
func (s *site) wantHeldKeys(want ...string) (held []model.Hold) {
	s.w.t.Helper()
	s.view(func(tx store.Tx) (err error) { held, err = waits.ListHolds(tx, ""); return err })
	var got []string
	for _, h := range held {
		got = append(got, string(h.Key)+" "+h.Code)
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		s.w.fatalf("%s holds %q, want %q", s.name, got, want)
	}
	return held
}

func TestPartnerSeesAMoveUntilTheRecordIsBack(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newMovedOutWorld(t)
	globex.wantHeldKeys("1 record.missing_elsewhere")
	globex.addComment(b, "written meanwhile")
	globex.retryHold(absentAtAcme)
	w.runSeconds(5)
	globex.wantHeldKeys("1 record.missing_elsewhere")

	w.must(acme.sys.SetProject(a, ""))
	w.runSeconds(5)
	acme.wantEntries(a, connectors.Comments, "written meanwhile")
	acme.wantHeldKeys()
	globex.wantHeldKeys()
	if globex.countJournalLines(b, journal.Held) != 1 || globex.countJournalLines(b, journal.HoldClosed) != 1 {
		t.Errorf("globex's journal: %+v", globex.journalLines(b))
	}
}

func TestPartnerSeesThatAccessWasLost(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, b := newSharedTicket(t, nil)
	acme.sys.SetFaults(memory.Fault{Kind: memory.Denied, Calls: []memory.Call{memory.CallRead}})
	globex.edit(b, "title", "unread")
	w.runSeconds(5)
	acme.wantHeldKeys("1 record.denied")
	globex.wantHeldKeys("1 record.missing_elsewhere")
}

func TestPartnerSeesADeletionThatIsNotSynced(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, _ := newSharedTicket(t, nil)
	w.must(acme.sys.Delete(a))
	w.runUntilIdle()
	globex.wantHeldKeys("1 record.missing_elsewhere")
	w.must(acme.sys.Undelete(a))
	w.runUntilIdle()
	globex.wantHeldKeys()
}

func TestAbsenceHoldEndsWithTheLocalRecord(t *testing.T) {
	t.Parallel()
	w, _, globex, _, b := newMovedOutWorld(t)
	w.must(globex.sys.Delete(b))
	w.runSeconds(5)
	globex.wantHeldKeys("1 record.deleted_here")
}

// addTicket creates a ticket at acme and syncs it. Both sites give it the same key.
func addTicket(w *world, title string) connectors.Key {
	key := w.sites[0].sys.Create("jane", textFields("title", title, "status", "new"), time.Time{})
	w.runUntilIdle()
	return key
}

// mergedTickets merges ticket 2, which has entries from both sites, into ticket 1 within acme's
// system. Ticket 1 is then the survivor.
func mergedTickets(t *testing.T) (w *world, acme, globex *site) {
	t.Helper()
	w, acme, globex, _, _ = newSharedTicket(t, nil)
	addTicket(w, "duplicate")
	acme.comment("2", "from acme")
	globex.comment("2", "from globex")
	acme.addComment("2", "just before the merge")
	w.must(acme.sys.Merge("2", "1"))
	w.runUntilIdle()
	return w, acme, globex
}

func TestMergeIsVisibleAndExportsNothingTwice(t *testing.T) {
	t.Parallel()
	_, acme, globex := mergedTickets(t)
	globex.wantEntries("1", connectors.Comments, "just before the merge")
	globex.wantEntries("2", connectors.Comments, "from acme", "from globex")
	acme.wantEntries("1", connectors.Comments, "from acme", "from globex", "just before the merge")
	if h := acme.wantHeldKeys("2 record.merged_here")[0]; !strings.Contains(h.Message, "merged into 1,") {
		t.Errorf("acme's hold: %s", h.Message)
	}
	if h := globex.wantHeldKeys("2 record.merged_elsewhere")[0]; !strings.Contains(h.Message, "counterpart of 1;") {
		t.Errorf("globex's hold: %s", h.Message)
	}
}

func TestEntriesOfAMergedRecordGoToTheSurvivor(t *testing.T) {
	t.Parallel()
	w, acme, globex := mergedTickets(t)
	globex.edit("2", "title", "not the survivor's title")
	globex.comment("2", "after the merge")
	all := []string{"from acme", "from globex", "just before the merge", "after the merge"}
	check := func() {
		t.Helper()
		acme.wantEntries("1", connectors.Comments, all...)
		acme.wantField("1", "title", "printer")
		globex.wantEntries("1", connectors.Comments, "just before the merge")
		globex.wantHeldKeys("2 record.merged_elsewhere")
	}
	check()
	acme.loseStore()
	w.runUntilIdle()
	check()
}

func TestFilesOfAMergedRecord(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, _ := newSharedTicket(t, nil)
	addTicket(w, "duplicate")
	acme.attach("2", "acme.txt", "a")
	globex.attach("2", "globex.txt", "g")
	w.runUntilIdle()
	_, err := acme.sys.AddAttachment("jane", "2", "unsent.txt", []byte("u"), false, time.Time{})
	w.must(err)
	w.must(acme.sys.Merge("2", "1"))
	w.runUntilIdle()
	globex.attach("2", "later.txt", "l")
	w.runUntilIdle()
	for s, want := range map[*site]int{acme: 4, globex: 1} {
		if rec, _ := s.sys.Get("1"); len(rec.Attachments()) != want {
			t.Errorf("%s has the files %+v, want %d", s.name, rec.Attachments(), want)
		}
	}
}

func TestEntriesFollowAChainOfMerges(t *testing.T) {
	t.Parallel()
	w, acme, globex := mergedTickets(t)
	last := addTicket(w, "last")
	w.must(acme.sys.Merge("1", last))
	w.runUntilIdle()
	globex.comment("2", "after both")
	acme.wantEntries(last, connectors.Comments, "from acme", "from globex", "just before the merge", "after both")
	globex.wantEntries(last, connectors.Comments)
	globex.wantHeldKeys("1 record.merged_elsewhere", "2 record.merged_elsewhere")
}

func TestEntriesWaitUntilTheSurvivorIsShared(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	outside := acme.sys.Create("jane", textFields("title", "outside", "status", "new"), time.Time{})
	w.must(acme.sys.SetProject(outside, "other"))
	acme.comment(a, "early")
	w.must(acme.sys.Merge(a, outside))
	globex.addComment(b, "waits")
	w.runSeconds(5)
	if h := globex.wantHeldKeys("1 record.merged_elsewhere")[0]; !strings.Contains(h.Message, "not shared") {
		t.Errorf("globex's hold: %s", h.Message)
	}
	acme.wantEntries(outside, connectors.Comments, "early")

	w.must(acme.sys.SetProject(outside, ""))
	w.runSeconds(5)
	acme.wantEntries(outside, connectors.Comments, "early", "waits")
}

// A read can miss a deleted row before the database's log reports the delete.
func TestAbsenceHoldEndsWithTheAgentsDelete(t *testing.T) {
	t.Parallel()
	w, acme, globex := newShops(t, 1)
	key := acme.addCustomer("ana")
	w.runUntilIdle()
	client := acme.related["customer"]
	acme.related["customer"] = missingClient{client}
	w.must(acme.tables["customer"].Delete(key))
	w.runSeconds(5)
	if got := globex.allHolds(); len(got) != 1 || got[0].Code != model.CodeMissingElsewhere {
		t.Fatalf("holds = %+v, want one for the missing record", got)
	}
	acme.related["customer"] = client
	globex.related["customer"] = missingClient{globex.related["customer"]}
	w.now += time.Hour.Milliseconds()
	w.runSeconds(10)
	globex.want("customer")
	globex.wantNoHolds()
}

// missingClient does not find deleted records, and lists them without their tombstones.
type missingClient struct{ memory.Client }

func (c missingClient) ReadOne(ctx context.Context, key connectors.Key) (connectors.Record, error) {
	rec, err := c.Client.ReadOne(ctx, key)
	if rec.Deleted {
		return connectors.Record{}, &connectors.Error{Class: connectors.ClassNotFound}
	}
	return rec, err
}

func (c missingClient) List(ctx context.Context, cursor connectors.Cursor, limit int) (connectors.Page, error) {
	page, err := c.Client.List(ctx, cursor, limit)
	for i := range page.Items {
		page.Items[i].Deleted, page.Items[i].Record = nil, nil
	}
	return page, err
}

// Without the tombstone, a later read would be retried for minutes, and delay all deletes of its system.
func TestTombstoneOfAnUnlinkedKeyOutlastsItsRead(t *testing.T) {
	t.Parallel()
	w, acme, _ := newShops(t, 1)
	w.runUntilIdle()
	w.must(acme.store.Update(func(tx store.Tx) error {
		x := txn.New(tx, acme.cfg, w.now)
		w.must(waits.SaveTombstone(x, "customer", connectors.Item{Key: "7", Deleted: &connectors.Tombstone{}}))
		for read := range 2 {
			if rec, err := waits.DeletedRecord(x, "customer", "7"); err != nil || rec == nil {
				t.Errorf("read %d: got %v, %v; want a deleted record", read, rec, err)
			}
		}
		return nil
	}))
}
