package core_test

import (
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

func entryWrites(update, remove bool) func(*connectors.Capabilities) {
	return func(c *connectors.Capabilities) {
		c.EditCollections(func(name connectors.Collection, entries *connectors.CollectionCapabilities) bool {
			entries.Update, entries.Delete = update && name != files, remove
			return true
		})
	}
}

// wantKept fails unless both sites, or else neither, have an alerting hold for content that remains.
func wantKept(author, receiver *site, want bool) {
	author.w.t.Helper()
	for s, code := range map[*site]string{author: model.CodeEntryKeptElsewhere, receiver: model.CodeEntryNotRemoved} {
		got := false
		for _, h := range s.holds() {
			got = got || h.Code == code && !h.Quiet && h.Key != ""
		}
		if got != want {
			s.w.fatalf("%s: hold %s is %t, want %t: %+v", s.name, code, got, want, s.holds())
		}
	}
}

func TestWithdrawnContentIsRemovedInTheBestWay(t *testing.T) {
	t.Parallel()
	const secret, redacted = "card 4111 fails", "card ▇▇▇▇ fails"
	for name, c := range map[string]struct {
		update, remove bool
		denied         []memory.Call
		edit           string // "" deletes the comment
		want           string
	}{
		"no delete":           {update: true, want: "(withdrawn)"},
		"delete denied":       {update: true, remove: true, denied: []memory.Call{memory.CallDeleteEntry}, want: "(withdrawn)"},
		"both denied":         {update: true, remove: true, denied: []memory.Call{memory.CallDeleteEntry, memory.CallUpdateEntry}, want: secret},
		"only way denied":     {remove: true, denied: []memory.Call{memory.CallDeleteEntry}, want: secret},
		"neither":             {want: secret},
		"edit, no update":     {remove: true, edit: redacted, want: redacted},
		"edit, update denied": {update: true, remove: true, denied: []memory.Call{memory.CallUpdateEntry}, edit: redacted, want: redacted},
		"edit, neither":       {edit: redacted, want: secret},
	} {
		t.Run(name, func(t *testing.T) {
			_, acme, globex, a, b := newSharedTicket(t, entryWrites(c.update, c.remove))
			key := acme.comment(a, secret)
			if c.denied != nil {
				globex.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Class: connectors.ClassDenied, Calls: c.denied})
			}
			if c.edit == "" {
				acme.deleteEntry(a, comments, key)
			} else {
				acme.editEntry(a, comments, connectors.EntryInput{Key: key, Body: c.edit})
			}
			globex.wantEntries(b, comments, c.want)
			wantKept(acme, globex, c.want == secret)

			rec, _ := globex.sys.Get(b)
			globex.deleteEntry(b, comments, rec.Comments()[0].Key)
			wantKept(acme, globex, false)
		})
	}
}

func TestWithdrawnContentLeavesTheRegisters(t *testing.T) {
	t.Parallel()
	_, acme, globex, a, b := newSharedTicket(t, nil)
	count := func() (n int) {
		globex.view(func(tx store.Tx) error {
			id, _, err := shadow.ByKey(tx, "desk", b)
			globex.w.must(err)
			ids, err := localfeed.Children(tx, "ops", id)
			for _, child := range ids {
				for _, f := range []crdt.Field{"comments", "uploads"} {
					r, err := localfeed.Register(tx, crdt.Key{Pact: "ops", Type: tickets().EntriesType(f), Record: child, Field: pact.FieldEntry})
					globex.w.must(err)
					if v, err := globex.cfg.Keyring.Open(&r.Op); err == nil && strings.Contains(v.String(), "secret") {
						n++
					}
				}
			}
			return err
		})
		return n
	}
	comment, file := acme.comment(a, "secret"), acme.attach(a, "secret.png", "x")
	before := count()
	acme.deleteEntry(a, comments, comment)
	acme.w.must(acme.sys.DeleteEntry(a, connectors.Attachments, file))
	acme.w.runUntilIdle()
	if after := count(); before != 2 || after != 0 {
		t.Errorf("%d registers had the content and %d still do, want 2 and 0", before, after)
	}
}

func TestRestrictedRecordOnlyWithdraws(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	one, two, three := acme.comment(a, "smokes"), acme.comment(a, "pin 1234"), acme.comment(a, "burns")
	w.must(acme.sys.SetRestricted(a, true))
	acme.deleteEntry(a, comments, one)
	acme.editEntry(a, comments, connectors.EntryInput{Key: two, Body: "pin"})
	acme.editEntry(a, comments, connectors.EntryInput{Key: three, Body: "burns more"})
	globex.wantEntries(b, comments, "burns")
	w.must(acme.sys.SetRestricted(a, false))
	w.runUntilIdle()
	globex.wantEntries(b, comments, "burns more", "pin")
}

func TestCopyInRestrictedRecordIsHeldUntilItResumes(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	key := acme.comment(a, "smokes")
	w.must(globex.sys.SetRestricted(b, true))
	acme.deleteEntry(a, comments, key)
	globex.wantEntries(b, comments, "smokes")
	if h := acme.holds()["~held/globex/desk"]; h.Code != model.CodeEntryKeptElsewhere {
		t.Errorf("holds %+v", acme.holds())
	}
	w.must(globex.sys.SetRestricted(b, false))
	w.runUntilIdle()
	globex.wantEntries(b, comments)
	wantKept(acme, globex, false)
}

func TestEmptiedCollectionIsWithdrawnOnlyIfItStaysEmpty(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	one, two := acme.comment(a, "smokes"), acme.comment(a, "burns")
	rec, _ := acme.sys.Get(a)
	rec.SetEntries(comments, nil)
	for range 3 {
		w.now += 10_000
		acme.step(event.Observed{NowMillis: acme.clock(), System: "desk", Record: rec})
	}
	w.runUntilIdle()
	globex.wantWrites(connectors.WriteDeleteEntry, 0)
	w.must(acme.sys.DeleteEntry(a, comments, one))
	acme.deleteEntry(a, comments, two)
	globex.wantEntries(b, comments)
}

func TestWorklogMadeInternalIsWithdrawn(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { setInternal(c, true) })
	key, err := acme.sys.AddWorklog("jane", a, time.Hour, "new fan", time.UnixMilli(w.now))
	w.must(err)
	w.runUntilIdle()
	globex.wantEntries(b, worklogs, "new fan")
	acme.editEntry(a, worklogs, connectors.EntryInput{Key: key, Body: "new fan", Seconds: 3600, Internal: true})
	globex.wantEntries(b, worklogs)
	acme.editEntry(a, worklogs, connectors.EntryInput{Key: key, Body: "new fan", Seconds: 3600})
	globex.wantEntries(b, worklogs, "new fan")
}

func TestCorrectionIsNoWithdrawal(t *testing.T) {
	t.Parallel()
	for name, remove := range map[string]bool{"append only": false, "no update": true} {
		t.Run(name, func(t *testing.T) {
			_, acme, globex, a, b := newSharedTicket(t, entryWrites(false, remove))
			key := acme.comment(a, "It is represenetd twice, and the password is swordfish")
			acme.editEntry(a, comments, connectors.EntryInput{Key: key, Body: "It is represented twice, and the password is swordfish"})
			wantKept(acme, globex, false)
			globex.wantWrites(connectors.WriteAddEntry, 2)
			globex.wantWrites(connectors.WriteDeleteEntry, 0)

			acme.editEntry(a, comments, connectors.EntryInput{Key: key, Body: "It is represented twice, and the password is in the vault"})
			wantKept(acme, globex, !remove)
			if remove {
				globex.wantEntries(b, comments, "It is represented twice, and the password is in the vault")
			}
		})
	}
}

func TestHoldsForKeptFileNameIt(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, _ := newSharedTicket(t, entryWrites(false, false))
	w.must(acme.sys.DeleteEntry(a, connectors.Attachments, acme.attach(a, "passport.png", "x")))
	w.runUntilIdle()
	report, kept := acme.holds()["~held/globex/desk"], globex.holds()[wholeRecord]
	if report.PactField() != "uploads" || kept.PactField() != "uploads" || kept.Value != "passport.png" {
		t.Errorf("holds %+v and %+v", report, kept)
	}
}

func TestRedactedDescriptionIsReportedIfItStaysReadable(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ history, keeps, denied, want bool }{
		"overwritten":    {},
		"in the history": {history: true, want: true},
		"kept unseen":    {keeps: true, want: true},
		"write refused":  {denied: true, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, func(caps *connectors.Capabilities) { caps.History, caps.KeepsOldTexts = c.history, c.keeps })
			for _, text := range []string{"It smoeks since Monday. My card is 4111x1111", "It smokes. My card is 4111x1111"} {
				acme.edit(a, "description", text)
				w.runUntilIdle()
				wantKept(acme, globex, false)
			}
			if c.denied {
				globex.sys.SetFaults(memory.Fault{Kind: memory.FailBefore, Class: connectors.ClassInvalid, Calls: []memory.Call{memory.CallUpdate}})
			}
			acme.edit(a, "description", "It smokes. My card is ▇▇▇▇")
			w.runUntilIdle()
			wantKept(acme, globex, c.want)

			globex.edit(b, "title", "later") // a further read must not end the holds
			w.runUntilIdle()
			wantKept(acme, globex, c.want)
		})
	}
}

func TestCopyWithVersionsIsReplacedOnlyIfTextIsTakenOut(t *testing.T) {
	t.Parallel()
	_, acme, globex, a, b := newSharedTicket(t, func(caps *connectors.Capabilities) {
		caps.EditCollections(func(_ connectors.Collection, c *connectors.CollectionCapabilities) bool {
			c.KeepsVersions = true
			return true
		})
	})
	key := acme.comment(a, "It smoeks. Jane is on sick leave.")
	for deletes, text := range []string{"It smokes. Jane is on sick leave.", "It smokes."} {
		acme.editEntry(a, comments, connectors.EntryInput{Key: key, Body: text})
		globex.wantEntries(b, comments, text)
		globex.wantWrites(connectors.WriteDeleteEntry, deletes)
	}
}
