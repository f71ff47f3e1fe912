package core_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt/pact"
)

func uniqueRevisions(c *connectors.Capabilities) { c.UniqueRevisions, c.History = true, false }

// callsAfterEdit edits a record at another site, delivers the ops to s in one batch, and returns the
// kinds of the calls that this step starts.
func (s *site) callsAfterEdit(editor *site, key connectors.Key, pairs ...string) (calls []string) {
	editor.edit(key, pairs...)
	editor.readAndPublish(key)
	var f localfeed.Feed
	s.view(func(tx store.Tx) (err error) { f, err = localfeed.GetFeed(tx, "ops"); return err })
	for _, e := range s.stepEffects(s.w.hub.feed("ops", f.Cursor(), 100, s.clock())) {
		switch e.(type) {
		case effect.Read:
			calls = append(calls, "read")
		case effect.Write:
			calls = append(calls, "write")
		}
	}
	return calls
}

func TestUpdateFromShadowNeedsNoRead(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, uniqueRevisions)
	if calls := globex.callsAfterEdit(acme, a, "title", "new"); !slices.Equal(calls, []string{"write"}) || globex.status().Reads != 0 {
		t.Errorf("calls = %v with %d queued items, want one write and none", calls, globex.status().Reads)
	}
	w.runUntilIdle()
	globex.wantField(b, "title", "new")
	globex.wantWrites(connectors.WriteUpdate, 1)
}

func TestQueuedUpdateFromShadowNeedsNoRead(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, uniqueRevisions)
	globex.pause(untilResumed)
	globex.callsAfterEdit(acme, a, "title", "new")
	globex.resume()
	if !globex.hasOpenIntent() {
		t.Error("resuming did not start the write")
	}
	w.runUntilIdle()
	globex.wantField(b, "title", "new")
}

func TestUpdateFromOutdatedShadowKeepsTheEdit(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, uniqueRevisions)
	globex.edit(b, "title", "local", "description", "kept")
	w.now += 5000
	if calls := globex.callsAfterEdit(acme, a, "title", "remote"); !slices.Equal(calls, []string{"write"}) {
		t.Errorf("calls = %v, want one write", calls)
	}
	w.runUntilIdle()
	globex.wantField(b, "title", "remote")
	acme.wantField(a, "description", "kept")
	if !w.hub.lostValues["local"] {
		t.Error("the local title is in no conflict record")
	}
}

func TestUpdateInDoubtIsReadFirst(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		prepare      func(acme, globex *site, a, b connectors.Key)
		field, value string
	}{
		"revisions may repeat": {func(_, globex *site, _, _ connectors.Key) {
			globex.configure(func(sys *model.System) { sys.Capabilities.UniqueRevisions = false })
		}, "title", "new"},
		"a local edit is held": {func(acme, globex *site, _, b connectors.Key) {
			globex.edit(b, "status", "unmapped")
			acme.w.runUntilIdle()
		}, "title", "new"},
		"the shadow has the value": {func(acme, _ *site, a, _ connectors.Key) {
			acme.edit(a, "title", "other")
			acme.readAndPublish(a)
		}, "title", "printer"},
		"entries may have to precede a status": {func(_, _ *site, _, _ connectors.Key) {}, "status", "done"},
	} {
		t.Run(name, func(t *testing.T) {
			w, acme, globex, a, b := newSharedTicket(t, uniqueRevisions)
			c.prepare(acme, globex, a, b)
			if calls := globex.callsAfterEdit(acme, a, c.field, c.value); !slices.Equal(calls, []string{"read"}) {
				t.Errorf("calls = %v, want one read", calls)
			}
			w.runUntilIdle()
			globex.wantField(b, c.field, c.value)
		})
	}
}

// The revision in the shadow covers an edit that the read did not return, such as a JSON value that
// cannot be converted.
func TestUpdateFromShadowKeepsUnreadableEdit(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, uniqueRevisions)
	globex.conn = renamedFieldClient{globex.sys.Connector(), "title"}
	globex.edit(b, "title", "unreadable")
	w.runUntilIdle()
	if calls := globex.callsAfterEdit(acme, a, "title", "new"); !slices.Equal(calls, []string{"read"}) {
		t.Errorf("calls = %v, want one read", calls)
	}
	w.runUntilIdle()
	globex.wantField(b, "title", "unreadable")
	if h := globex.holds(); len(h) > 0 {
		t.Errorf("holds %+v", h)
	}
}

// newPlainTextTicket returns a ticket whose description, like its title, can be written from the shadow.
func newPlainTextTicket(t *testing.T) (w *world, acme, globex *site, a, b connectors.Key) {
	t.Helper()
	w, acme, globex, a, b = newSharedTicket(t, uniqueRevisions)
	for _, s := range w.sites {
		p := tickets()
		pactField(p, "description").Type = pact.TypeText
		s.cfg.Pacts["ops"] = p
	}
	return w, acme, globex, a, b
}

func TestBrakeCountsUpdateFromShadowOnce(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ edited, reverted string }{{"title", "description"}, {"description", "title"}} {
		w, acme, globex, a, b := newPlainTextTicket(t)
		globex.setBrakeLimit(model.BrakeChangeIn, 2)
		rec, _ := acme.sys.Get(a)
		acme.edit(a, c.reverted, "other")
		acme.readAndPublish(a)
		globex.callsAfterEdit(acme, a, c.edited, "first", c.reverted, rec.Fields[c.reverted].AsText()) // the revert requires a read
		w.runUntilIdle()
		for _, text := range []string{"second", "third"} {
			globex.callsAfterEdit(acme, a, c.edited, text)
			w.runUntilIdle()
			globex.wantField(b, c.edited, "second")
		}
	}
}

// Few edits of the other random worlds qualify, because most of their records have work pending. Here
// users also edit titles often. Without a history, only the revision protects those edits.
func TestRandomUpdatesFromShadow(t *testing.T) {
	t.Parallel()
	rejected := 0
	for seed := uint64(1); seed <= seeds(t); seed++ {
		caps := memory.All()
		caps.Deltas, caps.MaxStaleness = nil, 4*time.Second
		uniqueRevisions(&caps)
		w := newWorld(t, seed, caps)
		for i := range 4 {
			w.sites[i%2].sys.Create("jane", textFields("title", "t", "description", "d", "status", "new"), time.Time{})
		}
		w.runUntilIdle()
		if seed%3 == 0 {
			for _, s := range w.sites {
				s.sys.SetFaults(flakyFaults...)
			}
		}
		for i := range 40 {
			s := w.sites[w.rng.IntN(2)]
			key := s.sys.Keys()[w.rng.IntN(4)]
			rec, _ := s.sys.Get(key)
			title := fmt.Sprintf("%s-title%d", s.name, i)
			w.edits[title] = &edit{value: title, previous: rec.Fields["title"].AsText(), field: "title"}
			s.edit(key, "title", title)
			if w.rng.IntN(2) == 0 { // otherwise the shadow stays outdated for a while
				s.list()
				for s.work() || s.publish() {
					continue
				}
				for _, other := range w.sites {
					for other.feed() || other.work() {
						continue
					}
				}
			}
			w.runRandomSteps(5, seed%2 == 1)
		}
		w.clearFaults()
		w.runUntilIdle()
		w.checkInvariants(worldConfig{})
		for _, s := range w.sites {
			for _, key := range s.sys.Keys() {
				for _, l := range s.journalLines(key) {
					if l.Kind == journal.Failed && l.Code == "system.conflict" {
						rejected++
					}
				}
			}
		}
	}
	if rejected == 0 {
		t.Error("no update was planned from an outdated shadow")
	}
}
