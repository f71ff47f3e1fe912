package core_test

import (
	"crypto/sha256"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/pact"
)

// lone is a site with one thing, whose ops stay in its outbox: the model hub is slow with many.
type lone struct {
	*site
	key connectors.Key
}

func newLone(t *testing.T) *lone {
	t.Helper()
	w, acme, _ := keyed(t, 1, nil)
	l := &lone{acme, acme.thing("k1", "old")}
	w.rest()
	return l
}

// read has the thing read until nothing is left to do. Files that are asked for never come.
func (l *lone) read() {
	for range 2 {
		l.w.now += time.Minute.Milliseconds()
		for calls, again := 0, true; again; calls++ {
			if calls > longLog/20 {
				l.w.fatalf("the record is read without end")
			}
			_, ev := l.site.read(l.key)()
			again = slices.Contains(l.effects(l.stamped(ev)), core.Effect(core.Read{System: "desk", Key: l.key}))
		}
	}
}

// drop deletes all comments but the first few.
func (l *lone) drop(kept int) {
	rec, _ := l.sys.Get(l.key)
	for _, c := range rec.Comments()[kept:] {
		l.w.must(l.sys.DeleteEntry(l.key, comments, c.Key))
	}
}

func (l *lone) pile() (keys []string) {
	for i := range longLog {
		key, err := l.sys.AddAttachment("jane", l.key, strconv.Itoa(i), []byte("x"), false, time.Time{})
		l.w.must(err)
		keys = append(keys, key)
	}
	return keys
}

func (l *lone) move() {
	moved, err := l.sys.Move(l.key)
	l.w.must(err)
	l.read()
	l.key = moved
}

// narrowly reads with a narrow store, and checks how many ops that makes and what is held then.
func (l *lone) narrowly(ops, holds int) {
	l.w.t.Helper()
	wide, before, held := l.store, l.unsent(), 0
	l.store = narrow{wide}
	l.read()
	l.store = wide
	l.view(func(tx store.Tx) error {
		return core.EachHold(tx, "desk", nil, func(core.Hold) error { held++; return nil })
	})
	if said := l.unsent() - before; said != ops || held != holds {
		l.w.t.Errorf("%d ops and %d holds, want %d and %d", said, held, ops, holds)
	}
}

func (l *lone) unsent() (n int) {
	l.view(func(tx store.Tx) error {
		all, err := outbox.Unacked(tx, "ops", 0, 10*longLog)
		n = len(slices.DeleteFunc(all, isCheckpoint))
		return err
	})
	return n
}

func TestPortionsOfDeletedEntries(t *testing.T) {
	for kept, kind := range []core.BrakeKind{core.BrakeRestored, core.BrakeDeleteOut} {
		l := newLone(t)
		l.limit(core.BrakeDeleteOut, 1)
		l.talk("jane", l.key, "#")
		l.read()
		l.drop(kept)
		l.narrowly(kept, longLog-2*kept)
		l.told(kind, false)
		l.narrowly(longLog-2*kept, 0)
	}
}

func TestPortionsOfHeldEntries(t *testing.T) {
	l := newLone(t)
	l.talk("jane", l.key, "?")
	l.talk("jane", l.key, "?")
	l.narrowly(0, 2*longLog)
	l.move()
	l.narrowly(2, 2*longLog) // the new link, and that the record is back
}

func TestPortionsOfNewFiles(t *testing.T) {
	l := newLone(t)
	l.pile()
	l.narrowly(0, 0)
}

func TestPortionsOfMovedFiles(t *testing.T) {
	l := newLone(t)
	for _, file := range append(l.pile(), l.pile()...) {
		l.step(core.AttachmentRead{NowMillis: l.clock(), System: "desk", Key: l.key, Attachment: file, Sum: sha256.Sum256([]byte("x")), Bytes: 1})
	}
	l.read()
	l.move()
	l.narrowly(2, 0) // the new link, and that the record is back
}

// No tie outlasts its link: the next local record would seem to have lost that entry.
func TestPortionsOfAnUnlinkedLog(t *testing.T) {
	l := newLone(t)
	l.talk("jane", l.key, "#")
	l.talk("jane", l.key, "#")
	l.read()
	id := l.recordOf(l.key)
	l.store = narrow{l.store}
	l.tie(id, l.key, true)
	l.key = l.thing("k1", "old")
	l.tie(id, l.key, false)
	l.narrowly(0, 0)
}

func TestPortionsOfEntriesThatCannotBeWritten(t *testing.T) {
	l := newLone(t)
	globex := l.w.sites[1]
	globex.talk("jane", globex.sys.Keys()[0], "#")
	l.w.sites = []*site{globex}
	l.w.rest()
	for l.feed() {
		continue
	}
	field, _ := l.cfg.Pacts["ops"].Field("comments")
	field.Visibility = pact.VisibilityInternal
	l.configure(func(sys *core.System) { setInternal(&sys.Capabilities, false) })
	l.narrowly(0, longLog)
}
