package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// recovery is a world in which the agent of site c is about to lose its store.
type recovery struct {
	*world
	a, c     *site
	aKey     connectors.Key
	cKey     connectors.Key
	snapshot func() // copies the store of c
	restart  func() // starts c on that copy, or on an empty store, and runs until idle
}

func (r *recovery) wantEverywhere(field, want string) {
	r.t.Helper()
	r.a.wantField(r.aKey, field, want)
	r.c.wantField(r.cKey, field, want)
}

func (r *recovery) wantConflicts(want int) {
	r.t.Helper()
	if got := r.a.conflicts(false); len(got) != want || len(r.a.holds())+len(r.c.holds()) > 0 {
		r.fatalf("%d conflicts, want %d; holds %v %v", len(got), want, r.a.holds(), r.c.holds())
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
					r.world, r.a, r.c, r.aKey, r.cKey = newSharedTicket(t, func(c *connectors.Capabilities) { c.History = history == "history" })
					if role == "origin" {
						r.a, r.c, r.aKey, r.cKey = r.c, r.a, r.cKey, r.aKey
					}
					var backup *store.Memory
					r.snapshot = func() { backup = r.c.store.(*store.Memory).Clone() }
					r.restart = func() {
						if loss == "stale" {
							r.now += 1000
							r.c.store = backup
							r.c.restart()
						} else {
							r.c.loseStore()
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
	for name, published := range map[string]bool{"published since the copy": true, "only received": false} {
		t.Run(name, func(t *testing.T) {
			forEachRecovery(t, func(r *recovery) {
				r.snapshot()
				if published {
					r.c.edit(r.cKey, "title", "any edit")
				}
				r.a.edit(r.aKey, "status", "done")
				r.runUntilIdle()
				r.c.edit(r.cKey, "status", "new")
				r.restart()
				r.wantEverywhere("status", "new")
				r.wantConflicts(0)
			})
		})
	}
}

func TestRecoveryDoesNotRepublishAnOutdatedEdit(t *testing.T) {
	for _, titles := range [][]string{{"v2"}, {"v2", "v3"}, {"printer"}} {
		forEachRecovery(t, func(r *recovery) {
			r.snapshot()
			r.c.edit(r.cKey, "title", "v1")
			r.runUntilIdle()
			for _, title := range titles {
				r.a.edit(r.aKey, "title", title)
				r.a.readAndPublish(r.aKey)
			}
			r.c.edit(r.cKey, "description", "makes the record newer")
			r.restart()
			r.wantEverywhere("title", titles[len(titles)-1])
			r.wantEverywhere("description", "makes the record newer")
			r.wantConflicts(0)
		})
	}
}

func TestRecoveryMakesNoConflictForASingleEditor(t *testing.T) {
	for name, local := range map[string]bool{"local editor": true, "remote editor": false} {
		t.Run(name, func(t *testing.T) {
			forEachRecovery(t, func(r *recovery) {
				editor, key := r.a, r.aKey
				if local {
					editor, key = r.c, r.cKey
				}
				r.snapshot()
				editor.edit(key, "title", "v1")
				r.runUntilIdle()
				editor.edit(key, "title", "v2", "description", "first change")
				editor.edit(key, "title", "v3")
				r.a.readAndPublish(r.aKey)
				r.restart()
				r.wantEverywhere("title", "v3")
				r.wantEverywhere("description", "first change")
				r.wantConflicts(0)
			})
		})
	}
}

func TestRecoveryRecordsARealConflict(t *testing.T) {
	for _, winner := range []string{"local", "remote"} {
		forEachRecovery(t, func(r *recovery) {
			r.snapshot()
			r.c.edit(r.cKey, "title", "v1")
			r.runUntilIdle()
			if winner == "remote" {
				r.c.edit(r.cKey, "title", "local")
			}
			r.a.edit(r.aKey, "title", "remote")
			r.a.readAndPublish(r.aKey)
			if winner == "local" {
				r.c.edit(r.cKey, "title", "local")
			}
			r.restart()
			r.wantEverywhere("title", winner)
			r.wantConflicts(1)
		})
	}
}

func TestRecoveryKeepsAClearedField(t *testing.T) {
	forEachRecovery(t, func(r *recovery) {
		r.snapshot()
		r.a.edit(r.aKey, "description", "filled")
		r.runUntilIdle()
		r.must(r.c.sys.Edit("jane", r.cKey, map[string]value.Value{"description": value.Null()}, time.Time{}))
		r.restart()
		r.wantEverywhere("description", "")
		r.wantConflicts(0)
	})
}

func TestRecoveryKeepsSetEditsThatUndoOlderOnes(t *testing.T) {
	forEachRecovery(t, func(r *recovery) {
		r.a.setLabels(r.aKey, "old")
		r.runUntilIdle()
		r.snapshot()
		r.a.setLabels(r.aKey, "new")
		r.runUntilIdle()
		r.c.setLabels(r.cKey, "old")
		r.restart()
		r.a.wantLabels(r.aKey, "old")
		r.c.wantLabels(r.cKey, "old")
		r.wantConflicts(0)
	})
}

func TestRecoveryDoesNotRecountAReceivedDelta(t *testing.T) {
	forEachRecovery(t, func(r *recovery) {
		r.a.setStock(r.aKey, 10)
		r.runUntilIdle()
		r.snapshot()
		r.a.setStock(r.aKey, 7)
		r.runUntilIdle()
		r.restart()
		r.a.wantStock(r.aKey, 7)
		r.c.wantStock(r.cKey, 7)
		r.wantConflicts(0)
	})
}

func TestRecoveryKeepsACommentEditBackToItsOlderText(t *testing.T) {
	forEachRecovery(t, func(r *recovery) {
		entry := r.c.comment(r.cKey, "first", false)
		r.snapshot()
		r.c.editEntry(r.cKey, comments, connectors.EntryInput{Key: entry, Body: "second"})
		r.must(r.c.sys.UpdateEntry(r.cKey, comments, connectors.EntryInput{Key: entry, Body: "first"}))
		r.restart()
		r.a.wantEntries(r.aKey, comments, "first")
		r.wantConflicts(0)
	})
}

func TestRecoveryPublishesADeleteWithoutConflicts(t *testing.T) {
	w, acme, globex, a, _ := newSharedTicket(t, nil)
	allowDeletes(w, model.DeletePolicy{Delete: true}, "acme")
	acme.edit(a, "title", "v1")
	w.runUntilIdle()
	w.must(acme.sys.Delete(a))
	acme.loseStore()
	w.runUntilIdle()
	if got := globex.conflicts(false); len(got) > 0 || len(globex.sys.Keys()) > 0 {
		t.Errorf("%d conflicts, records %v", len(got), globex.sys.Keys())
	}
}

func TestRecoveryRecognizesTheCopyOfAnEditedComment(t *testing.T) {
	forEachRecovery(t, func(r *recovery) {
		r.snapshot()
		entry := r.a.comment(r.aKey, "first", false)
		r.must(r.a.sys.UpdateEntry(r.aKey, comments, connectors.EntryInput{Key: entry, Body: "second"}))
		r.a.readAndPublish(r.aKey)
		r.restart()
		r.a.wantEntries(r.aKey, comments, "second")
		r.c.wantEntries(r.cKey, comments, "second")
		r.wantConflicts(0)
	})
}

func TestRecoveryAsksAgainAboutAnOpenConflict(t *testing.T) {
	forEachRecovery(t, func(r *recovery) {
		r.setConflictPolicy(pact.PolicyAsk)
		r.snapshot()
		editConcurrently(r.c, r.a, r.cKey, r.aKey, "title", "mine", "theirs")
		r.runUntilIdle()
		r.c.edit(r.cKey, "description", "a later checkpoint")
		r.runUntilIdle()
		r.restart()
		r.c.wantField(r.cKey, "title", "mine")
		if got, hold := r.a.conflicts(false), r.c.holds()["title"]; len(got) != 1 || hold.Code != "conflict.ask" {
			r.fatalf("%d conflicts, hold %+v", len(got), hold)
		}
		r.c.skipHold("title")
		r.runUntilIdle()
		r.wantEverywhere("title", "theirs")
	})
}

func TestRecoveryDoesNotReopenAResolvedConflict(t *testing.T) {
	forEachRecovery(t, func(r *recovery) {
		r.setConflictPolicy(pact.PolicyAsk)
		editConcurrently(r.c, r.a, r.cKey, r.aKey, "title", "mine", "theirs")
		r.runUntilIdle()
		r.snapshot()
		r.c.skipHold("title")
		r.runUntilIdle()
		r.restart()
		r.wantEverywhere("title", "theirs")
		r.wantConflicts(0)
	})
}

func TestRecoveryCopiesACommentThatIsPublicAgain(t *testing.T) {
	forEachRecovery(t, func(r *recovery) {
		entry := r.a.comment(r.aKey, "text", false)
		r.snapshot()
		r.a.editEntry(r.aKey, comments, connectors.EntryInput{Key: entry, Body: "text", Internal: true})
		r.c.wantEntries(r.cKey, comments)
		r.must(r.a.sys.UpdateEntry(r.aKey, comments, connectors.EntryInput{Key: entry, Body: "text"}))
		r.a.readAndPublish(r.aKey)
		r.restart()
		r.c.wantEntries(r.cKey, comments, "text")
		r.wantConflicts(0)
	})
}
