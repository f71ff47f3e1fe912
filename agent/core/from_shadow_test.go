package core_test

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/connectors"
)

func uniqueRevisions(c *connectors.Capabilities) { c.UniqueRevisions, c.History = true, false }

// callsAfterEdit edits a record at another site, delivers the ops to s in one batch, and returns the
// kinds of the calls that this step starts.
func (s *site) callsAfterEdit(editor *site, key connectors.Key, pairs ...string) (calls []string) {
	editor.edit(key, pairs...)
	editor.readAndPublish(key)
	var f inbox.Feed
	s.view(func(tx store.Tx) (err error) { f, err = inbox.GetFeed(tx, "ops"); return err })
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
	w, acme, globex, a, b := newSharedTicket(t, uniqueRevisions)
	if calls := globex.callsAfterEdit(acme, a, "title", "new"); !slices.Equal(calls, []string{"write"}) || globex.status().Reads != 0 {
		t.Errorf("calls = %v with %d queued items, want one write and none", calls, globex.status().Reads)
	}
	w.runUntilIdle()
	globex.wantField(b, "title", "new")
	globex.wantWrites(connectors.WriteUpdate, 1)
}

func TestQueuedUpdateFromShadowNeedsNoRead(t *testing.T) {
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
