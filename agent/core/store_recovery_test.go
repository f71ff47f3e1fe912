package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// recovery is a world in which the agent of one site, victim, is about to lose its store.
type recovery struct {
	*world
	partner, victim *site
	partnerKey      connectors.Key
	victimKey       connectors.Key
	snapshot        func() // copies the victim's store
	restart         func() // starts the victim on that copy, or on an empty store, and runs until idle
}

func (r *recovery) wantEverywhere(field, want string) {
	r.t.Helper()
	r.partner.wantField(r.partnerKey, field, want)
	r.victim.wantField(r.victimKey, field, want)
}

func (r *recovery) wantConflicts(want int) {
	r.t.Helper()
	if got := r.partner.openConflicts(); len(got) != want || len(r.partner.holds())+len(r.victim.holds()) > 0 {
		r.fatalf("%d conflicts, want %d; holds %v %v", len(got), want, r.partner.holds(), r.victim.holds())
	}
}

// forEachRecovery runs test with a stale and a deleted store, on systems with and without
// history, at the site that created the record and at the one that has its copy.
func forEachRecovery(t *testing.T, test func(*recovery)) {
	t.Helper()
	for _, loss := range []string{"stale", "deleted"} {
		for _, history := range []string{"history", "no history"} {
			for _, role := range []string{"origin", "copy"} {
				t.Run(loss+"/"+history+"/"+role, func(t *testing.T) {
					r := &recovery{}
					r.world, r.partner, r.victim, r.partnerKey, r.victimKey = newSharedTicket(t, func(c *connectors.Capabilities) { c.History = history == "history" })
					if role == "origin" {
						r.partner, r.victim, r.partnerKey, r.victimKey = r.victim, r.partner, r.victimKey, r.partnerKey
					}
					var backup *store.Memory
					r.snapshot = func() { backup = r.victim.store.(*store.Memory).Clone() }
					r.restart = func() {
						if loss == "stale" {
							r.now += 1000
							r.victim.store = backup
							r.victim.restart()
						} else {
							r.victim.loseStore()
						}
						r.runUntilIdle()
					}
					test(r)
					r.wantNoCreatesOrDeletes()
				})
			}
		}
	}
}

func TestRecoveryKeepsAnEditBackToAnOlderValue(t *testing.T) {
	t.Parallel()
	for name, published := range map[string]bool{"published since the copy": true, "only received": false} {
		t.Run(name, func(t *testing.T) {
			forEachRecovery(t, func(r *recovery) {
				r.snapshot()
				if published {
					r.victim.edit(r.victimKey, "title", "any edit")
				}
				r.partner.edit(r.partnerKey, "status", "done")
				r.runUntilIdle()
				r.victim.edit(r.victimKey, "status", "new")
				r.restart()
				r.wantEverywhere("status", "new")
				r.wantConflicts(0)
			})
		})
	}
}

func TestRecoveryDoesNotRepublishAnOutdatedEdit(t *testing.T) {
	t.Parallel()
	for _, titles := range [][]string{{"v2"}, {"v2", "v3"}, {"printer"}} {
		forEachRecovery(t, func(r *recovery) {
			r.snapshot()
			r.victim.edit(r.victimKey, "title", "v1")
			r.runUntilIdle()
			for _, title := range titles {
				r.partner.edit(r.partnerKey, "title", title)
				r.partner.readAndPublish(r.partnerKey)
			}
			r.victim.edit(r.victimKey, "description", "makes the record newer")
			r.restart()
			r.wantEverywhere("title", titles[len(titles)-1])
			r.wantEverywhere("description", "makes the record newer")
			r.wantConflicts(0)
		})
	}
}

func TestRecoveryMakesNoConflictForASingleEditor(t *testing.T) {
	t.Parallel()
	for name, local := range map[string]bool{"local editor": true, "remote editor": false} {
		t.Run(name, func(t *testing.T) {
			forEachRecovery(t, func(r *recovery) {
				editor, key := r.partner, r.partnerKey
				if local {
					editor, key = r.victim, r.victimKey
				}
				r.snapshot()
				editor.edit(key, "title", "v1")
				r.runUntilIdle()
				editor.edit(key, "title", "v2", "description", "first change")
				editor.edit(key, "title", "v3")
				r.partner.readAndPublish(r.partnerKey)
				r.restart()
				r.wantEverywhere("title", "v3")
				r.wantEverywhere("description", "first change")
				r.wantConflicts(0)
			})
		})
	}
}

func TestRecoveryRecordsARealConflict(t *testing.T) {
	t.Parallel()
	for _, winner := range []string{"local", "remote"} {
		forEachRecovery(t, func(r *recovery) {
			r.snapshot()
			r.victim.edit(r.victimKey, "title", "v1")
			r.runUntilIdle()
			if winner == "remote" {
				r.victim.edit(r.victimKey, "title", "local")
			}
			r.partner.edit(r.partnerKey, "title", "remote")
			r.partner.readAndPublish(r.partnerKey)
			if winner == "local" {
				r.victim.edit(r.victimKey, "title", "local")
			}
			r.restart()
			r.wantEverywhere("title", winner)
			r.wantConflicts(1)
		})
	}
}

func TestRecoveryKeepsAClearedField(t *testing.T) {
	t.Parallel()
	forEachRecovery(t, func(r *recovery) {
		r.snapshot()
		r.partner.edit(r.partnerKey, "description", "filled")
		r.runUntilIdle()
		r.must(r.victim.sys.Edit("jane", r.victimKey, map[string]value.Value{"description": value.Null()}, time.Time{}))
		r.restart()
		r.wantEverywhere("description", "")
		r.wantConflicts(0)
	})
}

func TestRecoveryKeepsSetEditsThatUndoOlderOnes(t *testing.T) {
	t.Parallel()
	forEachRecovery(t, func(r *recovery) {
		r.partner.setLabels(r.partnerKey, "old")
		r.runUntilIdle()
		r.snapshot()
		r.partner.setLabels(r.partnerKey, "new")
		r.runUntilIdle()
		r.victim.setLabels(r.victimKey, "old")
		r.restart()
		r.partner.wantLabels(r.partnerKey, "old")
		r.victim.wantLabels(r.victimKey, "old")
		r.wantConflicts(0)
	})
}

func TestRecoveryDoesNotRecountAReceivedDelta(t *testing.T) {
	t.Parallel()
	forEachRecovery(t, func(r *recovery) {
		r.partner.setStock(r.partnerKey, 10)
		r.runUntilIdle()
		r.snapshot()
		r.partner.setStock(r.partnerKey, 7)
		r.runUntilIdle()
		r.restart()
		r.partner.wantStock(r.partnerKey, 7)
		r.victim.wantStock(r.victimKey, 7)
		r.wantConflicts(0)
	})
}

func TestRecoveryKeepsACommentEditBackToItsOlderText(t *testing.T) {
	t.Parallel()
	forEachRecovery(t, func(r *recovery) {
		entry := r.victim.comment(r.victimKey, "first")
		r.snapshot()
		r.victim.editEntry(r.victimKey, comments, connectors.EntryInput{Key: entry, Body: "second"})
		r.must(r.victim.sys.UpdateEntry(r.victimKey, comments, connectors.EntryInput{Key: entry, Body: "first"}))
		r.restart()
		r.partner.wantEntries(r.partnerKey, comments, "first")
		r.wantConflicts(0)
	})
}

func TestRecoveryPublishesADeleteWithoutConflicts(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, _ := newSharedTicket(t, nil)
	allowDeletes(w, model.DeletePolicy{Delete: true}, "acme")
	acme.edit(a, "title", "v1")
	w.runUntilIdle()
	w.must(acme.sys.Delete(a))
	acme.loseStore()
	w.runUntilIdle()
	if got := globex.openConflicts(); len(got) > 0 || len(globex.sys.Keys()) > 0 {
		t.Errorf("%d conflicts, records %v", len(got), globex.sys.Keys())
	}
}

func TestRecoveryRecognizesTheCopyOfAnEditedComment(t *testing.T) {
	t.Parallel()
	forEachRecovery(t, func(r *recovery) {
		r.snapshot()
		entry := r.partner.comment(r.partnerKey, "first")
		r.must(r.partner.sys.UpdateEntry(r.partnerKey, comments, connectors.EntryInput{Key: entry, Body: "second"}))
		r.partner.readAndPublish(r.partnerKey)
		r.restart()
		r.partner.wantEntries(r.partnerKey, comments, "second")
		r.victim.wantEntries(r.victimKey, comments, "second")
		r.wantConflicts(0)
	})
}

func TestRecoveryAsksAgainAboutAnOpenConflict(t *testing.T) {
	t.Parallel()
	forEachRecovery(t, func(r *recovery) {
		r.setConflictPolicy(pact.PolicyAsk)
		r.snapshot()
		editConcurrently(r.victim, r.partner, r.victimKey, r.partnerKey, "title", "mine", "theirs")
		r.runUntilIdle()
		r.victim.edit(r.victimKey, "description", "a later shadow digest")
		r.runUntilIdle()
		r.restart()
		r.victim.wantField(r.victimKey, "title", "mine")
		if got, hold := r.partner.openConflicts(), r.victim.holds()["title"]; len(got) != 1 || hold.Code != "conflict.ask" {
			r.fatalf("%d conflicts, hold %+v", len(got), hold)
		}
		r.victim.skipHold("title")
		r.runUntilIdle()
		r.wantEverywhere("title", "theirs")
	})
}

func TestRecoveryDoesNotReopenAResolvedConflict(t *testing.T) {
	t.Parallel()
	forEachRecovery(t, func(r *recovery) {
		r.setConflictPolicy(pact.PolicyAsk)
		editConcurrently(r.victim, r.partner, r.victimKey, r.partnerKey, "title", "mine", "theirs")
		r.runUntilIdle()
		r.snapshot()
		r.victim.skipHold("title")
		r.runUntilIdle()
		r.restart()
		r.wantEverywhere("title", "theirs")
		r.wantConflicts(0)
	})
}

func TestRecoveryCopiesACommentThatIsPublicAgain(t *testing.T) {
	t.Parallel()
	forEachRecovery(t, func(r *recovery) {
		entry := r.partner.comment(r.partnerKey, "text")
		r.snapshot()
		r.partner.editEntry(r.partnerKey, comments, connectors.EntryInput{Key: entry, Body: "text", Internal: true})
		r.victim.wantEntries(r.victimKey, comments)
		r.must(r.partner.sys.UpdateEntry(r.partnerKey, comments, connectors.EntryInput{Key: entry, Body: "text"}))
		r.partner.readAndPublish(r.partnerKey)
		r.restart()
		r.victim.wantEntries(r.victimKey, comments, "text")
		r.wantConflicts(0)
	})
}
