package core_test

import (
	"bytes"
	"fmt"
	"iter"
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// prefetchSpy collects the keys of the stored shadows and registers that updates read without a Prefetch.
type prefetchSpy struct {
	store.Store
	hinted, unhinted map[string]bool
}

type spiedTx struct {
	store.Tx
	spy *prefetchSpy
}

func (s *prefetchSpy) Update(fn func(store.Tx) error) error {
	return s.Store.Update(func(tx store.Tx) error { return fn(spiedTx{tx, s}) })
}

func (tx spiedTx) Prefetch(keys iter.Seq[[]byte]) {
	for key := range keys {
		tx.spy.hinted[string(key)] = true
	}
}

func (tx spiedTx) Get(key []byte) ([]byte, bool, error) {
	value, ok, err := tx.Tx.Get(key)
	isOfRecord := bytes.HasPrefix(key, table.Shadows.At().Key()) || bytes.HasPrefix(key, table.Records.At().Key())
	if ok && isOfRecord && !tx.spy.hinted[string(key)] {
		tx.spy.unhinted[string(key)] = true
	}
	return value, ok, err
}

// With a cold page cache, each row that is read without a Prefetch waits for the disk.
func TestBulkEditPrefetchesTheRowsOfItsRecords(t *testing.T) {
	t.Parallel()
	w, keys := newBulkWorld(t, 2, 60)
	spyOn := func(s *site) *prefetchSpy {
		spy := &prefetchSpy{s.store, map[string]bool{}, map[string]bool{}}
		s.store = spy
		return spy
	}
	acme, globex := w.sites[0], w.sites[1]
	spies := map[string]*prefetchSpy{"listing": spyOn(acme), "feed": spyOn(globex)}
	acme.editAtOnce(keys, "title", "second")
	for acme.publish() {
		continue
	}
	for globex.feed() {
		continue
	}
	for name, spy := range spies {
		if len(spy.hinted) < 2*len(keys) || len(spy.unhinted) > 1 { // the lease is a record too
			t.Errorf("%s: %d rows were prefetched for %d records, and %d others were read", name, len(spy.hinted), len(keys), len(spy.unhinted))
		}
	}
}

// newBulkWorld returns a world without histories in which acme has shared n records. They have the
// same keys at both sites.
func newBulkWorld(t *testing.T, seed uint64, n int) (w *world, keys []connectors.Key) {
	caps := memory.All()
	caps.History = false
	w = newWorld(t, seed, caps)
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
