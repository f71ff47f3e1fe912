package core_test

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/connectors"
)

// soloSite is a site with one record. Its ops stay in the outbox, because the model hub is slow
// with many.
type soloSite struct {
	*site
	key connectors.Key
}

func newSoloSite(t *testing.T) *soloSite {
	t.Helper()
	w, acme, _ := newKeyedWorld(t, 1, nil)
	solo := &soloSite{acme, acme.createRecord("k1", "old")}
	w.runUntilIdle()
	return solo
}

// readUntilDone reads the record until the agent requests no further read. Attachment transfers
// never complete.
func (solo *soloSite) readUntilDone() {
	for range 2 {
		solo.w.now += time.Minute.Milliseconds()
		for calls, again := 0, true; again; calls++ {
			if calls > manyEntries/20 { // a step handles more than 20 entries
				solo.w.fatalf("the record is read endlessly")
			}
			_, ev := solo.site.read(solo.key)()
			again = slices.ContainsFunc(solo.stepEffects(solo.withCurrentTime(ev)), func(e effect.Effect) bool {
				read, ok := e.(effect.Read)
				return ok && read.Key == solo.key
			})
		}
	}
}

// deleteComments deletes all comments except the first kept.
func (solo *soloSite) deleteComments(kept int) {
	rec, _ := solo.sys.Get(solo.key)
	for _, c := range rec.Comments()[kept:] {
		solo.w.must(solo.sys.DeleteEntry(solo.key, comments, c.Key))
	}
}

func (solo *soloSite) addManyFiles() (keys []string) {
	for i := range manyEntries {
		key, err := solo.sys.AddAttachment("jane", solo.key, strconv.Itoa(i), []byte("x"), false, time.Time{})
		solo.w.must(err)
		keys = append(keys, key)
	}
	return keys
}

func (solo *soloSite) move() {
	moved, err := solo.sys.Move(solo.key)
	solo.w.must(err)
	solo.readUntilDone()
	solo.key = moved
}

// wantSmallTxRead reads the record with a smallTxStore, which fails unless the agent splits its
// work into batches. It checks the number of new ops and of all holds.
func (solo *soloSite) wantSmallTxRead(ops, wantHolds int) {
	solo.w.t.Helper()
	unlimited, before, held := solo.store, solo.unsent(), 0
	solo.store = smallTxStore{unlimited}
	solo.readUntilDone()
	solo.store = unlimited
	solo.view(func(tx store.Tx) error {
		return waits.EachHold(tx, "desk", nil, func(model.Hold) error { held++; return nil })
	})
	if emitted := solo.unsent() - before; emitted != ops || held != wantHolds {
		solo.w.t.Errorf("%d ops and %d holds, want %d and %d", emitted, held, ops, wantHolds)
	}
}

func (solo *soloSite) unsent() (n int) {
	solo.view(func(tx store.Tx) error {
		all, err := outbox.Unacked(tx, "ops", 0, 10*manyEntries)
		n = len(slices.DeleteFunc(all, isShadowDigest))
		return err
	})
	return n
}

// testCollection fails on the comment "?", so each such comment is held.
func TestHeldEntriesAreBatched(t *testing.T) {
	t.Parallel()
	solo := newSoloSite(t)
	solo.addManyComments("jane", solo.key, "?")
	solo.addManyComments("jane", solo.key, "?")
	solo.wantSmallTxRead(0, 2*manyEntries)
	solo.move()
	solo.wantSmallTxRead(3, 2*manyEntries) // the ops link the new key and withdraw the reports that the record is missing and unshared
}

func TestNewFilesAreBatched(t *testing.T) {
	t.Parallel()
	solo := newSoloSite(t)
	solo.addManyFiles()
	solo.wantSmallTxRead(0, 0)
}

// When a record is linked to another local record, the old entry links must be dropped. Otherwise
// the new record would seem to have lost those entries.
func TestEntryLinksAreDroppedInBatches(t *testing.T) {
	t.Parallel()
	solo := newSoloSite(t)
	solo.addManyComments("jane", solo.key, "#")
	solo.addManyComments("jane", solo.key, "#")
	solo.readUntilDone()
	id := solo.recordOf(solo.key)
	solo.store = smallTxStore{solo.store}
	solo.unlink(id, solo.key)
	solo.key = solo.createRecord("k1", "old")
	solo.link(id, solo.key)
	solo.wantSmallTxRead(2, 0) // the ops withdraw the reports that the record is unlinked and unshared
}
