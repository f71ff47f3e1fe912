package core_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// forEachLoss runs test with a deleted and with a stale store. prepare returns the function that loses a site's later state.
func forEachLoss(t *testing.T, test func(t *testing.T, prepare func(*site) (lose func()))) {
	t.Run("deleted", func(t *testing.T) {
		test(t, func(s *site) func() { return s.loseStore })
	})
	t.Run("stale", func(t *testing.T) {
		test(t, func(s *site) func() {
			backup := s.store.(*store.Memory).Clone()
			return func() {
				s.w.now += 1000
				s.store = backup
				s.restart()
			}
		})
	})
}

func TestDiscardedDeletionsStayDiscardedAfterARecovery(t *testing.T) {
	t.Parallel()
	forEachLoss(t, func(t *testing.T, prepare func(*site) func()) {
		w, acme, _, keys := newManyTickets(t, 4, nil)
		lose := prepare(acme)
		acme.setBrakeLimit(model.BrakeDeleteOut, 1)
		for _, key := range keys[:3] {
			w.must(acme.sys.Delete(key))
		}
		w.runUntilIdle()
		acme.discardBrake(model.BrakeDeleteOut)
		w.runUntilIdle()
		acme.setBrakeLimit(model.BrakeDeleteOut, 10)
		w.must(acme.sys.Delete(keys[3])) // while the agent is down
		lose()
		w.runUntilIdle()
		acme.restart()
		w.now += 3 * time.Hour.Milliseconds()
		acme.observe(keys[2])
		w.runUntilIdle()
		if n := acme.countDeleted(keys); n != 2 || len(acme.holds()) > 0 {
			t.Errorf("%d deletions were sent, want 2; holds %+v", n, acme.holds())
		}
	})
}

func TestKeptRecordsStayAfterARecovery(t *testing.T) {
	t.Parallel()
	forEachLoss(t, func(t *testing.T, prepare func(*site) func()) {
		w, acme, globex, keys := newManyTickets(t, 3, nil)
		allowDeletes(w, model.DeletePolicy{Delete: true}, "acme")
		lose := prepare(globex)
		globex.setBrakeLimit(model.BrakeDeleteIn, 1)
		for _, key := range keys[:3] {
			w.must(acme.sys.Delete(key))
		}
		w.runUntilIdle()
		if n := globex.discardBrake(model.BrakeDeleteIn); n != 2 {
			t.Fatalf("%d deletions were held, want 2", n)
		}
		w.runUntilIdle()
		globex.setBrakeLimit(model.BrakeDeleteIn, 10)
		lose()
		w.runUntilIdle()
		kept := globex.sys.Keys()
		if len(kept) != 3 {
			t.Fatalf("globex has the tickets %v, want 3; holds %+v", kept, globex.holds())
		}

		w.must(acme.sys.Undelete(keys[2]))
		w.runUntilIdle()
		acme.edit(keys[2], "title", "back")
		w.runUntilIdle()
		globex.wantField(kept[1], "title", "back")
		w.must(acme.sys.Delete(keys[2])) // the decision was about the first deletion
		w.runUntilIdle()
		if n := len(globex.sys.Keys()); n != 2 {
			t.Errorf("globex has %d tickets after a new deletion, want 2", n)
		}
	})
}

func TestDiscardedDeleteOfACommentIsNotSentAfterARecovery(t *testing.T) {
	t.Parallel()
	forEachLoss(t, func(t *testing.T, prepare func(*site) func()) {
		w, acme, globex, a, b := newSharedTicket(t, nil)
		acme.setBrakeLimit(model.BrakeDeleteOut, 1)
		one, two := acme.comment(a, "one"), acme.comment(a, "two")
		lose := prepare(acme)
		acme.deleteEntry(a, comments, one)
		acme.deleteEntry(a, comments, two)
		acme.discardBrake(model.BrakeDeleteOut)
		w.runUntilIdle()
		acme.setBrakeLimit(model.BrakeDeleteOut, 10)
		lose()
		w.runUntilIdle()
		acme.comment(a, "three")
		globex.wantEntries(b, comments, "two", "three")
	})
}

// looseningClient is a system in which only a comment's text shows its files, so that they are loose once the comment is deleted.
type looseningClient struct{ *memory.Connector }

func (c looseningClient) ReadOne(ctx context.Context, key connectors.Key) (connectors.Record, error) {
	rec, err := c.Connector.ReadOne(ctx, key)
	all := slices.Clone(rec.Attachments())
	for i, f := range all {
		if f.Comment != "" && model.IndexOfEntry(rec.Comments(), f.Comment) < 0 {
			all[i].Comment, all[i].Internal, all[i].Loose = "", false, true
			rec.SetEntries(connectors.Attachments, all)
		}
	}
	return rec, err
}

func TestFileOfADeletedInternalCommentStaysAfterARecovery(t *testing.T) {
	t.Parallel()
	for name, options := range map[string]string{"by default": "", "with all files": ", all_files: true"} {
		t.Run(name, func(t *testing.T) {
			forEachLoss(t, func(t *testing.T, prepare func(*site) func()) {
				w, acme, globex, a, b := newFileWorld(t, memory.All(), options)
				acme.conn = looseningClient{acme.sys.Connector()}
				lose := prepare(acme)
				file := acme.drop(a, "secret")
				note, err := acme.sys.ShowFiles("dev", a, "for us", true, file)
				w.must(err)
				w.runUntilIdle()
				acme.deleteEntry(a, comments, note)
				acme.comment(a, "hello") // the hub then knows more than the backup

				lose()
				w.runUntilIdle()
				w.now += time.Hour.Milliseconds()
				acme.edit(a, "title", "read again")
				w.runUntilIdle()
				globex.wantThread(b, "hello")

				acme.show("dev", a, "here", file)
				w.runUntilIdle()
				globex.wantThread(b, "hello", "here secret")
			})
		})
	}
}
