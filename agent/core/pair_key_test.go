package core_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// handLinks is an escalation within one company, in which people link records.
type handLinks struct {
	*escalation
	keepers []end // the systems that have room for pair keys
}

// eachHandLinks runs a test with room for pair keys in both systems, and in each system alone.
func eachHandLinks(t *testing.T, test func(*handLinks)) {
	t.Parallel()
	for i := range 12 {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			e := newEscalation(t, escalationOptions{seed: uint64(i), entryKeys: i&2 != 0})
			test(&handLinks{e, [][]end{{e.desk, e.team}, {e.desk}, {e.team}}[i/4]})
		})
	}
}

// settle syncs, and writes the pair keys as the driver does.
func (h *handLinks) settle() {
	h.runUntilIdle()
	for _, s := range h.keepers {
		s.site.view(func(tx store.Tx) error {
			return links.EachPendingTask(tx, s.name, "", func(key connectors.Key, _ string, task *agentv1.NoteTask) {
				if pairKey, ok := links.PairKeyOf(task); ok {
					s.SetPairKey(key, pairKey)
				}
			})
		})
	}
}

func (h *handLinks) command(ev event.Event) {
	h.t.Helper()
	if got := h.desk.site.runCommand(ev); got != (effect.CommandResult{}) {
		h.fatalf("%+v: %+v", ev, got)
	}
	h.settle()
}

func (s end) recordOf(key connectors.Key) (id crdt.RecordID) {
	s.site.view(func(tx store.Tx) (err error) { id, _, err = shadow.ByKey(tx, s.name, key); return err })
	return id
}

func (h *handLinks) unlink(s end, key connectors.Key) {
	h.command(event.LinkCommand{NowMillis: h.now, System: s.name, Record: s.recordOf(key), Unlink: true})
}

func (h *handLinks) link(s end, id crdt.RecordID, key connectors.Key) {
	h.command(event.LinkCommand{NowMillis: h.now, System: s.name, Record: id, Key: key})
}

// newBug creates an issue with a comment, which the team does not share.
func (h *handLinks) newBug(title string) connectors.Key {
	bug := h.team.Create("dev", textFields("title", title), time.Time{})
	h.team.say("dev", bug, "about "+title, false, "trace.txt")
	h.runUntilIdle()
	return bug
}

// shareBug shares an issue, of which the desk creates no copy.
func (h *handLinks) shareBug(bug connectors.Key) {
	h.desk.site.step(event.SyncRequested{NowMillis: h.now, System: "team", Key: bug})
	h.runUntilIdle()
}

// makeDeskManual has the desk share only on request, and create no tickets.
func (h *handLinks) makeDeskManual() {
	sys := h.desk.site.cfg.Systems["desk"]
	sys.Manual, sys.LinkOnly = true, true
	h.desk.site.cfg.Systems["desk"] = sys
}

func TestRestoreFindsARecordThatReplacedTheCopy(t *testing.T) {
	for backupAt := range 4 {
		t.Run(fmt.Sprint("backup before step ", backupAt), func(t *testing.T) {
			eachHandLinks(t, func(h *handLinks) {
				var ticket, issue connectors.Key
				var restore func()
				bug := h.newBug("crash")
				for i, step := range []func(){
					func() { ticket, issue = h.escalate("printer") },
					func() { h.unlink(h.team, issue) },
					func() { h.link(h.team, h.desk.recordOf(ticket), bug) },
					func() { h.wantSyncing(ticket, bug) },
				} {
					if i == backupAt {
						restore = h.backUp()
					}
					step()
				}
				h.wantUnchanged(restore)
				h.team.say("dev", issue, "confidential", false)
				h.wantSyncing(ticket, bug)
				h.desk.wantCount(ticket, "confidential", 0)
				h.team.wantCount(issue, "question", 0)
			})
		})
	}
}

func TestRestoreRepeatsAnUnlinkAndARelink(t *testing.T) {
	for backupAt := range 3 {
		t.Run(fmt.Sprint("backup before step ", backupAt), func(t *testing.T) {
			eachHandLinks(t, func(h *handLinks) {
				var ticket, issue connectors.Key
				var restore func()
				for i, step := range []func(){
					func() { ticket, issue = h.escalate("printer"); h.wantSyncing(ticket, issue) },
					func() { h.unlink(h.desk, ticket) },
					func() { h.link(h.desk, h.team.recordOf(issue), ticket) },
				} {
					if i == backupAt {
						restore = h.backUp()
					}
					step()
				}
				h.wantUnchanged(restore)
				h.wantSyncing(ticket, issue)
			})
		})
	}
}

func TestRelinkAfterALostStoreAddsNoComment(t *testing.T) {
	eachHandLinks(t, func(h *handLinks) {
		ticket, issue := h.escalate("printer")
		talkWithFiles(h.desk, ticket, "jane")
		h.team.say("dev", issue, "try this", false, "fix.txt")
		for i, s := range []end{h.desk, h.team} {
			key := []connectors.Key{ticket, issue}[i]
			id := s.recordOf(key)
			h.wantUnchanged(func() {
				h.unlink(s, key)
				s.site.loseStore()
				h.runUntilIdle()
				h.link(s, id, key)
			})
		}
		h.wantSyncing(ticket, issue)
	})
}

func TestRestoreKeepsTheUnlinkOfAHandLink(t *testing.T) {
	eachHandLinks(t, func(h *handLinks) {
		ticket, issue := h.escalate("printer")
		h.unlink(h.team, issue)
		bug := h.newBug("crash")
		restore := h.backUp()
		h.link(h.team, h.desk.recordOf(ticket), bug)
		h.unlink(h.team, bug)
		h.desk.say("jane", ticket, "confidential", false)
		h.wantUnchanged(restore)
	})
}

func TestRestoreFindsAnImportedPairAndItsCutoff(t *testing.T) {
	eachHandLinks(t, func(h *handLinks) {
		h.makeDeskManual()
		restore := h.backUp()
		ticket, bug := h.desk.Create("jane", textFields("title", "crash"), time.Time{}), h.newBug("crash")
		h.desk.say("other tool", ticket, "about crash", false, "trace.txt")
		h.runUntilIdle()
		id := h.idOf(h.desk, ticket)
		h.command(event.PairCommand{NowMillis: h.now, System: "team", Key: bug, Record: id, OtherSystem: "desk", OtherKey: ticket})
		h.wantSyncing(ticket, bug)
		h.wantUnchanged(restore)
		h.wantSyncing(ticket, bug)
	})
}

func TestRestoreFindsALinkThatKeptItsTextsAndAFollower(t *testing.T) {
	eachHandLinks(t, func(h *handLinks) {
		h.makeDeskManual()
		restore := h.backUp()
		bug := h.newBug("crash")
		h.shareBug(bug)
		h.now += time.Minute.Milliseconds()
		ticket := h.desk.Create("jane", textFields("title", "my printer"), time.Time{})
		rec, _ := h.desk.Get(ticket)
		h.command(event.LinkCommand{NowMillis: h.now, System: "desk", Record: h.team.recordOf(bug), Key: ticket, Local: rec.Fields})
		follower := h.desk.Create("kim", textFields("title", "mine too"), time.Time{})
		h.command(event.LinkCommand{NowMillis: h.now, System: "desk", Record: h.team.recordOf(bug), Key: follower, Follow: "acme/team"})
		h.wantUnchanged(restore)
		h.wantSyncing(ticket, bug)
		if h.keepers[0] == h.desk { // only the follower itself has its key
			h.desk.wantCount(follower, "answer", 1)
		}
	})
}

func TestLinkFromBeforePairKeysGetsThem(t *testing.T) {
	eachHandLinks(t, func(h *handLinks) {
		ticket, issue := h.escalate("printer")
		keepers, restore, bug := h.keepers, h.backUp(), h.newBug("crash")
		h.keepers = nil
		h.unlink(h.team, issue)
		h.link(h.team, h.desk.recordOf(ticket), bug)
		h.must(h.desk.site.store.Update(func(tx store.Tx) error {
			for _, s := range []end{h.desk, h.team} {
				for _, rows := range []table.Range[*agentv1.NoteTask]{table.Commands.Range(s.name), table.NoteTasks.Range(s.name)} {
					if err := rows.Keys(tx, func(key table.Key) error { return tx.Delete(key) }); err != nil {
						return err
					}
				}
			}
			return nil
		}))
		h.keepers = keepers
		h.desk.site.restart()
		h.settle()
		h.wantUnchanged(restore)
		h.wantSyncing(ticket, bug)
	})
}

func TestPairKeyIsValidOnlyInItsRecord(t *testing.T) {
	eachHandLinks(t, func(h *handLinks) {
		ticket, issue := h.escalate("printer")
		h.settle()
		for s, key := range map[end]connectors.Key{h.desk: ticket, h.team: issue} {
			if rec, _ := s.Get(key); rec.PairKey != "" {
				h.fatalf("%s has a pair key, although nobody has linked it", s.name)
			}
		}
		restore, clone, bug := h.backUp(), h.newBug("clone"), h.newBug("crash")
		h.unlink(h.team, issue)
		h.link(h.team, h.desk.recordOf(ticket), bug)
		rec, _ := h.team.Get(bug)
		h.team.SetPairKey(clone, rec.PairKey)
		h.team.SetPairKey(h.newBug("damaged"), connectors.PairKeyPrefix+string(slices.Repeat([]byte("x\n"), 40)))
		h.wantUnchanged(restore)
		h.wantSyncing(ticket, bug)
	})
}

// idOf returns the ID under which a local record would be shared.
func (h *handLinks) idOf(s end, key connectors.Key) (id crdt.RecordID) {
	s.site.view(func(tx store.Tx) (err error) {
		id, err = core.Query(tx, s.site.cfg, s.name, func(t *txn.Txn, system string) (crdt.RecordID, error) { return t.RecordID(system, key), nil })
		return err
	})
	return id
}
