package core_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
)

// addFollower creates another customer's ticket, which follows id and the comments of globex.
func (s *site) addFollower(id crdt.RecordID, title string) connectors.Key {
	s.w.t.Helper()
	key := s.sys.Create("kim", textFields("title", title, "description", "second customer", "status", "new"), time.Time{})
	if got := s.runCommand(event.LinkCommand{NowMillis: s.clock(), System: "desk", Record: id, Key: key, Follow: "globex/desk"}); got != (effect.CommandResult{}) {
		s.w.fatalf("follow: %+v", got)
	}
	return key
}

func TestFollowersGetTheStatusAndTheDevelopersComments(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.comment(a, "first customer")
	reproduced := globex.comment(b, "reproduced")
	globex.edit(b, "status", "open")
	w.runUntilIdle()
	followers := []connectors.Key{acme.addFollower(acme.recordOf(a), "scanner"), acme.addFollower(acme.recordOf(a), "scanner")}
	w.runUntilIdle()
	acme.wantField(followers[0], "status", "open")

	// A follower's own changes stay in it, until the record's status next changes.
	acme.comment(followers[0], "mine")
	acme.edit(followers[0], "status", "new", "title", "my scanner")
	acme.attach(a, "first.txt", "first customer")
	acme.edit(a, "description", "first customer")
	globex.comment(b, "fixed")
	acme.wantField(followers[0], "status", "new")
	globex.wantField(b, "status", "open")
	globex.edit(b, "status", "done")
	globex.deleteEntry(b, comments, reproduced)
	w.runFor(time.Minute)
	w.runUntilIdle()

	acme.wantEntries(followers[0], comments, "mine", "fixed")
	acme.wantEntries(followers[1], comments, "fixed")
	acme.wantEntries(a, comments, "first customer", "fixed")
	globex.wantEntries(b, comments, "first customer", "fixed")
	for _, key := range followers {
		acme.wantField(key, "status", "done")
		acme.wantField(key, "description", "second customer")
		acme.wantFiles(key)
		if rec, _ := acme.sys.Get(key); slices.ContainsFunc(rec.Comments(), func(c connectors.Entry) bool { return c.Author.Self && !c.Internal }) {
			t.Errorf("%s has a public copy: %+v", key, rec.Comments())
		}
	}
	globex.wantTitles("printer")
	acme.wantHoldCodes()
	acme.wantVerified()
	globex.wantVerified()

	acme.editShadowToo(followers[1], "status", "new")
	acme.startVerify(0, 0)
	if found := acme.awaitVerify(); len(found) != 1 {
		t.Errorf("verify found %q, want the status of a follower", found)
	}
}

func TestFollowersSurviveCrashesAndALostStore(t *testing.T) {
	t.Parallel()
	for seed := range uint64(12) {
		w, acme, globex, a, b := newSharedTicket(t, func(c *connectors.Capabilities) { c.History, c.Correlation = seed%2 == 0, seed%3 != 0 },
			memory.Fault{Kind: memory.FailAfter, Share: 0.3, Calls: []memory.Call{memory.CallUpdate, memory.CallAddEntry}})
		follower := acme.addFollower(acme.recordOf(a), "scanner")
		w.runUntilIdle()
		var want []string
		for i := range 4 {
			want = append(want, fmt.Sprint("step ", i))
			globex.addComment(b, want[i])
			globex.edit(b, "status", []string{"open", "done"}[i%2])
			for range seed + uint64(3*i) {
				globex.list()
				_ = globex.work() || globex.publish() || acme.feed() || acme.work()
			}
			if acme.restart(); i == 2 {
				w.runUntilIdle()
				acme.loseStore()
			}
		}
		w.runUntilIdle()
		acme.wantEntries(follower, comments, want...)
		acme.wantField(follower, "status", "done")
		globex.wantTitles("printer")
		globex.wantEntries(b, comments, want...)
	}
}

func TestFollowingEnds(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(acme *site, first, follower connectors.Key){
		"unlink":  func(acme *site, _, follower connectors.Key) { acme.unlink(acme.recordOf(follower), follower) },
		"erasure": func(acme *site, first, _ connectors.Key) { acme.erase(first, false) },
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, nil)
			follower := acme.addFollower(acme.recordOf(a), "scanner")
			w.runUntilIdle()
			end(acme, a, follower)
			w.runWithPurges()
			acme.loseStore()
			globex.comment(b, "too late")
			acme.wantEntries(follower, comments)
			acme.wantLinkedTo(follower, crdt.RecordID{})
			globex.wantTitles("printer") // it is not shared as a new record either
		})
	}
}

func TestFollowerGetsNoCommentsOfAHelpDesk(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	globex.configure(func(sys *model.System) {
		sys.Capabilities.Audience = connectors.AudienceCustomer
	})
	follower := acme.addFollower(acme.recordOf(a), "scanner")
	globex.comment(b, "a customer of globex")
	w.runUntilIdle()
	acme.wantEntries(follower, comments)
	acme.wantEntries(a, comments, "a customer of globex")
}

func TestLinkThatKeepsTheTextsOfBothSides(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1, memory.All())
	acme, globex := w.sites[0], w.sites[1]
	acme.configure(func(sys *model.System) { sys.LinkOnly, sys.Manual = true, true })
	b := globex.sys.Create("dev", textFields("title", "null pointer", "description", "trace", "status", "open"), time.Time{})
	w.runUntilIdle()
	local := textFields("title", "printer", "description", "smokes", "status", "new")
	a := acme.sys.Create("jane", local, time.Time{})
	acme.runCommand(event.LinkCommand{NowMillis: acme.clock(), System: "desk", Record: globex.recordOf(b), Key: a, Local: local})
	w.runUntilIdle()
	acme.loseStore()
	w.runUntilIdle()
	acme.wantField(a, "title", "printer")
	globex.wantField(b, "title", "null pointer")
	globex.wantField(b, "description", "trace")
	w.wantEverywhere(a, b, "status", "open")
	acme.edit(a, "title", "printer crashes")
	w.runUntilIdle()
	globex.wantField(b, "title", "printer crashes")
}
