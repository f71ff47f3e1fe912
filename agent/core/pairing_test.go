package core_test

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// newSyncedByOtherTool returns two records that another tool synced. Acme has shared its record,
// and globex is paused. Each has a comment from an hour ago and a new one.
func newSyncedByOtherTool(t *testing.T) (w *world, acme, globex *site, a, b connectors.Key) {
	t.Helper()
	w = newWorld(t, 1, memory.All())
	acme, globex = w.sites[0], w.sites[1]
	acme.configure(func(s *model.System) { s.ShareNumber = true })
	globex.pause(untilResumed)
	a = acme.sys.Create("jane", textFields("title", "printer"), time.Time{})
	b = globex.sys.Create("old tool", textFields("title", "printer"), time.Time{})
	acme.addComment(a, "old")
	globex.addComment(b, "copy of old")
	w.now += time.Hour.Milliseconds()
	acme.addComment(a, "recent")
	globex.addComment(b, "copy of recent")
	w.runSeconds(5)
	return w, acme, globex, a, b
}

// pair links b to the only record whose number a partner has published.
func (s *site) pair(b connectors.Key, sinceMillis int64) {
	s.w.t.Helper()
	var numbers []reports.Number
	s.view(func(tx store.Tx) (err error) {
		numbers, err = reports.Numbers(tx, s.cfg.Keyring, s.cfg.Pacts["ops"])
		return err
	})
	if len(numbers) != 1 || numbers[0].Site != "acme" || numbers[0].Number == "" {
		s.w.t.Fatalf("numbers = %+v, want one from acme", numbers)
	}
	e := event.PairCommand{NowMillis: s.clock(), System: "desk", Record: numbers[0].Record, Key: b, SinceMillis: sinceMillis}
	if got := s.runCommand(e); got != (effect.CommandResult{}) {
		s.w.t.Fatalf("pair = %+v, want success", got)
	}
}

// addComment adds a public comment as a user. Unlike comment, it does not sync.
func (s *site) addComment(key connectors.Key, body string) {
	_, err := s.sys.AddComment("jane", key, body, false, time.Time{})
	s.w.must(err)
}

func (s *site) wantCommentCount(key connectors.Key, want int) {
	s.w.t.Helper()
	if rec, _ := s.sys.Get(key); len(rec.Comments()) != want {
		s.w.t.Errorf("%s has the comments %+v, want %d", s.name, rec.Comments(), want)
	}
}

func TestPairedRecordsCopyOnlyNewComments(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSyncedByOtherTool(t)
	globex.pair(b, 0)
	globex.addComment(b, "right after linking")
	globex.resume()
	w.runUntilIdle()
	acme.wantCommentCount(a, 3)
	globex.wantCommentCount(b, 3)

	globex.store = newStore()
	globex.restart()
	acme.addComment(a, "after the store was lost")
	acme.edit(a, "title", "scanner")
	w.runUntilIdle()
	acme.wantCommentCount(a, 4)
	globex.wantCommentCount(b, 4)
	globex.wantField(b, "title", "scanner")
	w.wantNoCreatesOrDeletes()
}

func TestPairedRecordsCopyCommentsSinceTheOtherToolStopped(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSyncedByOtherTool(t)
	globex.pair(b, w.now-30*time.Minute.Milliseconds())
	globex.resume()
	w.runUntilIdle()
	acme.wantCommentCount(a, 3)
	globex.wantCommentCount(b, 3)
	w.wantNoCreatesOrDeletes()
}

func TestExcludedRecordStaysOutAfterStoreLoss(t *testing.T) {
	t.Parallel()
	w, acme, globex, _, b := newSyncedByOtherTool(t)
	globex.pair(b, 0)
	other := globex.sys.Create("old tool", textFields("title", "partner unknown"), time.Time{})
	globex.runCommand(event.ExcludeCommand{NowMillis: globex.clock(), System: "desk", Key: other})
	globex.resume()
	w.runUntilIdle()
	globex.store = newStore()
	globex.restart()
	w.runUntilIdle()
	if keys := acme.sys.Keys(); len(keys) != 1 {
		t.Errorf("acme has the records %v, want one", keys)
	}
}

func TestExcludedPairIsCreatedOnNeitherSide(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSyncedByOtherTool(t)
	globex.runCommand(event.ExcludeCommand{NowMillis: globex.clock(), System: "desk", Key: b, Record: acme.recordOf(a)})
	globex.resume()
	w.runUntilIdle()
	globex.pair(b, 0)
	acme.edit(a, "title", "scanner")
	w.runUntilIdle()
	globex.wantField(b, "title", "scanner")
	w.wantNoCreatesOrDeletes()
}
