package core_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/quota"
)

// newBulkWorld returns a world without histories in which acme has shared n records. They have the
// same keys at both sites.
func newBulkWorld(t *testing.T, seed uint64, n int) (w *world, keys []connectors.Key) {
	caps := memory.All()
	caps.History = false
	w = newWorld(t, seed, caps)
	for _, s := range w.sites {
		s.cfg.UnbatchedCheckpoints = 0
	}
	for i := range n {
		keys = append(keys, w.sites[0].createRecord("", fmt.Sprint("record ", i)))
		w.runUntilIdle()
	}
	return w, keys
}

// editAtOnce sets a field of several records, and syncs them in one step.
func (s *site) editAtOnce(keys []connectors.Key, field, text string) {
	var items []connectors.Item
	for _, key := range keys {
		s.edit(key, field, text)
		rec, err := s.conn.ReadOne(s.w.t.Context(), key)
		s.w.must(err)
		items = append(items, connectors.Item{Key: key, Revision: rec.Revision, Record: &rec})
	}
	s.step(event.Listed{NowMillis: s.clock(), System: "desk", Items: items, Current: true})
}

// countBatches returns the number of a site's registers that hold amendments.
func (w *world) countBatches(site crdt.Site) (n int) {
	const nullBytesMax = 100 // of a sealed null
	for key, r := range w.hub.registers {
		if key.Field == crdt.AmendmentsField(site, "desk") && len(r.Op.Value) > nullBytesMax {
			n++
		}
	}
	return n
}

func TestBulkEditPublishesOneOpForItsCheckpoints(t *testing.T) {
	t.Parallel()
	w, keys := newBulkWorld(t, 2, 20)
	acme, before := w.sites[0], w.hub.head
	acme.editAtOnce(keys, "title", "second")
	for acme.publish() {
		continue
	}
	if got, want := int(w.hub.head-before), len(keys)+acme.cfg.UnbatchedCheckpointsOrDefault()+1; got != want {
		t.Errorf("published %d ops, want %d", got, want)
	}
}

func TestOldBatchesAreEmptied(t *testing.T) {
	t.Parallel()
	w, keys := newBulkWorld(t, 2, 24)
	acme := w.sites[0]
	for part := range slices.Chunk(keys, 6) {
		acme.editAtOnce(part, "title", "second")
		w.runUntilIdle()
	}
	if n := w.countBatches("acme"); n != 4 {
		t.Errorf("%d batches after four steps", n)
	}
	acme.editAtOnce(keys, "description", "third")
	w.runUntilIdle()
	if n := w.countBatches("acme"); n != 1 {
		t.Errorf("%d batches after a step with all records", n)
	}
}

// wantRevertSurvivesLostStore checks that acme's rebuilt store captures an edit that sets a title back to
// "second". An outdated amendment would hide that edit.
func (w *world) wantRevertSurvivesLostStore(key connectors.Key) {
	w.t.Helper()
	w.sites[0].edit(key, "title", "second")
	w.sites[0].loseStore()
	w.runUntilIdle()
	w.sites[1].wantField(key, "title", "second")
}

func TestReissuedBatchStaysOlder(t *testing.T) {
	t.Parallel()
	w, keys := newBulkWorld(t, 2, 8)
	acme := w.sites[0]
	acme.editAtOnce(keys, "title", "second")
	all := acme.outbox()
	batch := all[len(all)-1].Op.ID()
	w.hub.refused[batch] = quota.CodeFreed
	for _, e := range all[:len(all)-1] {
		w.hub.publish(e, w.now)
	}
	w.hub.authors[batch.Author] = batch.Seq
	acme.editAtOnce(keys[4:], "title", "third") // with another carrier, before the refusal arrives
	w.runUntilIdle()
	w.wantRevertSurvivesLostStore(keys[7])
}

func TestBatchOfRenamedAgentIsNewer(t *testing.T) {
	t.Parallel()
	w, keys := newBulkWorld(t, 2, 8)
	acme := w.sites[0]
	acme.editAtOnce(keys, "title", "second")
	w.runUntilIdle()
	w.sites = append(w.sites, &site{name: "acme", cfg: new(*acme.cfg)})
	acme.cfg.Agent = "backup" // sorts before "main"
	w.listAgents(w.sites[:2]...)
	w.sites = w.sites[:2]
	acme.loseStore()
	w.runUntilIdle()
	acme.editAtOnce(keys[4:], "title", "third")
	w.runUntilIdle()
	w.wantRevertSurvivesLostStore(keys[7])
}
