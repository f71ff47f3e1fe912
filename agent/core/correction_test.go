package core_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

const corrected = "Correction of an earlier comment:\n\n"

func (s *site) correct(key connectors.Key, comment, text string) {
	s.editEntry(key, comments, connectors.EntryInput{Key: comment, Body: text})
}

func TestCorrectionArrivesOnceAsANewComment(t *testing.T) {
	t.Parallel()
	add := []memory.Call{memory.CallAddEntry}
	for name, c := range map[string]struct {
		update    bool
		fault     memory.Fault
		afterward func(*site)
	}{
		"no update":       {},
		"update denied":   {update: true, fault: memory.Fault{Kind: memory.Denied, Calls: []memory.Call{memory.CallUpdateEntry}}},
		"lost response":   {fault: memory.Fault{Kind: memory.FailAfter, Calls: add, Times: 1}},
		"late write":      {fault: memory.Fault{Kind: memory.Late, Calls: add, Times: 1, Duration: 3 * time.Second}},
		"restarted agent": {afterward: (*site).restart},
		"lost store":      {afterward: (*site).loseStore},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, entryWrites(c.update, false))
			key, want := acme.comment(a, "Restart db1"), []string{"Restart db1"}
			for _, text := range []string{"Restart db2", "Restart db3", "Restart db1"} {
				globex.sys.SetFaults(c.fault)
				if acme.correct(a, key, text); c.afterward != nil {
					c.afterward(globex)
					w.runUntilIdle()
				}
				want = append(want, corrected+text)
				globex.wantEntries(b, comments, want...)
				acme.wantEntries(a, comments, text)
				globex.wantHolds()
			}
			globex.wantAlerts(0)
			globex.wantVerified()
		})
	}
}

func TestCorrectionIsNotRepeatedAfterACrash(t *testing.T) {
	t.Parallel()
	for steps := range 4 {
		for name, crash := range map[string]func(*site){"restart": (*site).restart, "lost store": (*site).loseStore} {
			t.Run(fmt.Sprint(name, " after ", steps), func(t *testing.T) {
				w, acme, globex, a, b := newSharedTicket(t, entryWrites(false, false))
				w.must(acme.sys.UpdateEntry(a, comments, connectors.EntryInput{Key: acme.comment(a, "Restart db1"), Body: "Restart db2"}))
				acme.observe(a)
				for acme.publish() {
					continue
				}
				globex.runUntilWrite(b)
				for range steps {
					globex.work()
				}
				crash(globex)
				w.runUntilIdle()
				globex.wantEntries(b, comments, "Restart db1", corrected+"Restart db2")
				acme.wantEntries(a, comments, "Restart db2")
			})
		}
	}
}

func TestWithdrawalCoversCorrections(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		remove bool
		edit   string // "" deletes the comment
		want   []string
	}{
		"deleted":  {remove: true},
		"redacted": {remove: true, edit: "Restart db3, card ▇▇▇▇", want: []string{"Restart db3, card ▇▇▇▇"}},
		"kept":     {},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, entryWrites(false, c.remove))
			key := acme.comment(a, "Restart db1, card 4111")
			acme.correct(a, key, "Restart db2, card 4111")
			acme.correct(a, key, "Restart db3, card 4111")
			globex.loseStore()
			if w.runUntilIdle(); c.edit == "" {
				acme.deleteEntry(a, comments, key)
			} else {
				acme.correct(a, key, c.edit)
			}
			for left := 3; !c.remove && left > 0; left-- { // an operator deletes them, the newest first
				wantKept(acme, globex, true)
				if named := strings.Count(globex.holds()[wholeRecord].Message, "comment "); named != left {
					t.Errorf("the hold names %d comments, want %d", named, left)
				}
				rec, _ := globex.sys.Get(b)
				globex.deleteEntry(b, comments, rec.Comments()[left-1].Key)
			}
			globex.wantEntries(b, comments, c.want...)
			globex.wantHolds()
			acme.wantHolds()
		})
	}
}

// The old text counts as taken out, but the partner still needs the new one.
func TestRewrittenCommentArrivesAlthoughItsCopyStays(t *testing.T) {
	t.Parallel()
	const old = "Please restart the database before the night shift begins"
	_, acme, globex, a, b := newSharedTicket(t, entryWrites(false, false))
	acme.correct(a, acme.comment(a, old), "False alarm, do nothing")
	globex.wantEntries(b, comments, old, corrected+"False alarm, do nothing")
	wantKept(acme, globex, true)
}

func TestUsersMayDeleteACorrectedCopy(t *testing.T) {
	t.Parallel()
	_, acme, globex, a, b := newSharedTicket(t, entryWrites(false, false))
	key := acme.comment(a, "Restart db1")
	acme.correct(a, key, "Restart db2")
	rec, _ := globex.sys.Get(b)
	globex.deleteEntry(b, comments, rec.Comments()[0].Key)
	acme.correct(a, key, "Restart db3")
	globex.wantEntries(b, comments, corrected+"Restart db2", corrected+"Restart db3")
	globex.wantHolds()
}

func TestCorrectedWorklogNeverCountsTwice(t *testing.T) {
	t.Parallel()
	for _, remove := range []bool{true, false} {
		w, acme, globex, a, b := newSharedTicket(t, entryWrites(false, remove))
		key, err := acme.sys.AddWorklog("jane", a, time.Hour, "new fan", time.UnixMilli(w.now))
		w.must(err)
		w.runUntilIdle()
		acme.editEntry(a, worklogs, connectors.EntryInput{Key: key, Body: "new fan", Seconds: 7200})
		globex.wantEntries(b, worklogs, "new fan")
		rec, _ := globex.sys.Get(b)
		h := globex.holds()[wholeRecord]
		if updated, alerts := rec.Children[worklogs][0].Seconds == 7200, h.Code == model.CodeEntryUpdateUnsupported && !h.Quiet; updated != remove || alerts == remove {
			t.Errorf("with delete %t: worklogs %+v, and the hold %+v", remove, rec.Children[worklogs], h)
		}
	}
}
