package core_test

import (
	"crypto/sha256"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/pact"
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
	l := &soloSite{acme, acme.createRecord("k1", "old")}
	w.runUntilIdle()
	return l
}

// readUntilDone reads the record until the agent requests no further read. Attachment transfers
// never complete.
func (l *soloSite) readUntilDone() {
	for range 2 {
		l.w.now += time.Minute.Milliseconds()
		for calls, again := 0, true; again; calls++ {
			if calls > manyEntries/20 {
				l.w.fatalf("the record is read endlessly")
			}
			_, ev := l.site.read(l.key)()
			again = slices.Contains(l.stepEffects(l.withCurrentTime(ev)), effect.Effect(effect.Read{System: "desk", Key: l.key}))
		}
	}
}

// deleteComments deletes all comments except the first kept.
func (l *soloSite) deleteComments(kept int) {
	rec, _ := l.sys.Get(l.key)
	for _, c := range rec.Comments()[kept:] {
		l.w.must(l.sys.DeleteEntry(l.key, comments, c.Key))
	}
}

func (l *soloSite) addManyFiles() (keys []string) {
	for i := range manyEntries {
		key, err := l.sys.AddAttachment("jane", l.key, strconv.Itoa(i), []byte("x"), false, time.Time{})
		l.w.must(err)
		keys = append(keys, key)
	}
	return keys
}

func (l *soloSite) move() {
	moved, err := l.sys.Move(l.key)
	l.w.must(err)
	l.readUntilDone()
	l.key = moved
}

// wantSmallTxRead reads the record with a smallTxStore, and checks the number of new ops and of all
// holds.
func (l *soloSite) wantSmallTxRead(ops, wantHolds int) {
	l.w.t.Helper()
	wide, before, held := l.store, l.unsent(), 0
	l.store = smallTxStore{wide}
	l.readUntilDone()
	l.store = wide
	l.view(func(tx store.Tx) error {
		return holds.Each(tx, "desk", nil, func(holds.Hold) error { held++; return nil })
	})
	if emitted := l.unsent() - before; emitted != ops || held != wantHolds {
		l.w.t.Errorf("%d ops and %d holds, want %d and %d", emitted, held, ops, wantHolds)
	}
}

func (l *soloSite) unsent() (n int) {
	l.view(func(tx store.Tx) error {
		all, err := outbox.Unacked(tx, "ops", 0, 10*manyEntries)
		n = len(slices.DeleteFunc(all, isCheckpoint))
		return err
	})
	return n
}

func TestDeletedEntriesAreBatched(t *testing.T) {
	for kept, kind := range []model.BrakeKind{model.BrakeRestored, model.BrakeDeleteOut} {
		l := newSoloSite(t)
		l.setBrakeLimit(model.BrakeDeleteOut, 1)
		l.addManyComments("jane", l.key, "#")
		l.readUntilDone()
		l.deleteComments(kept)
		l.wantSmallTxRead(kept, manyEntries-2*kept)
		l.resolveBrake(kind, false)
		l.wantSmallTxRead(manyEntries-2*kept, 0)
	}
}

func TestHeldEntriesAreBatched(t *testing.T) {
	l := newSoloSite(t)
	l.addManyComments("jane", l.key, "?")
	l.addManyComments("jane", l.key, "?")
	l.wantSmallTxRead(0, 2*manyEntries)
	l.move()
	l.wantSmallTxRead(2, 2*manyEntries) // the new link and the end of the absence
}

func TestNewFilesAreBatched(t *testing.T) {
	l := newSoloSite(t)
	l.addManyFiles()
	l.wantSmallTxRead(0, 0)
}

func TestMovedFilesAreBatched(t *testing.T) {
	l := newSoloSite(t)
	for _, file := range append(l.addManyFiles(), l.addManyFiles()...) {
		l.step(event.AttachmentRead{NowMillis: l.clock(), System: "desk", Key: l.key, Attachment: file, Sum: sha256.Sum256([]byte("x")), Bytes: 1})
	}
	l.readUntilDone()
	l.move()
	l.wantSmallTxRead(2, 0) // the new link and the end of the absence
}

// Entry links must not survive a link to another local record, which would seem to have lost those
// entries.
func TestEntryLinksAreDroppedInBatches(t *testing.T) {
	l := newSoloSite(t)
	l.addManyComments("jane", l.key, "#")
	l.addManyComments("jane", l.key, "#")
	l.readUntilDone()
	id := l.recordOf(l.key)
	l.store = smallTxStore{l.store}
	l.unlink(id, l.key)
	l.key = l.createRecord("k1", "old")
	l.link(id, l.key)
	l.wantSmallTxRead(0, 0)
}

func TestUnwritableEntriesAreBatched(t *testing.T) {
	l := newSoloSite(t)
	globex := l.w.sites[1]
	globex.addManyComments("jane", globex.sys.Keys()[0], "#")
	l.w.sites = []*site{globex}
	l.w.runUntilIdle()
	for l.feed() {
		continue
	}
	field, _ := l.cfg.Pacts["ops"].Field("comments")
	field.Visibility = pact.VisibilityInternal
	l.configure(func(sys *model.System) { setInternal(&sys.Capabilities, false) })
	l.wantSmallTxRead(0, manyEntries)
}
