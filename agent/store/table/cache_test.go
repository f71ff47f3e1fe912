package table

import (
	"errors"
	"testing"

	"github.com/entente-sync/entente/agent/store"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

func TestCacheKeepsOnlyCommittedRows(t *testing.T) {
	row, errInjected := LinkCounts.Retained(1<<20).At("desk"), errors.New("injected error")
	set := func(n int64) func(*Buffer) error {
		return func(b *Buffer) error { return row.Put(b, &agentv1.LinkCount{Linked: n}) }
	}
	for name, c := range map[string]struct {
		between func(s store.Store, cache *Cache) error
		want    int64
		shared  bool
	}{
		"nothing happens": {func(store.Store, *Cache) error { return nil }, 1, true},
		"another update writes": {func(s store.Store, _ *Cache) error {
			return s.Update(func(tx store.Tx) error { return row.Put(tx, &agentv1.LinkCount{Linked: 2}) })
		}, 2, false},
		"a step fails": {func(s store.Store, cache *Cache) error {
			return s.Update(func(tx store.Tx) error {
				return cache.Update(tx, 0, func(b *Buffer) error { return errors.Join(set(2)(b), errInjected) })
			})
		}, 1, false},
		"the commit fails": {func(s store.Store, cache *Cache) error {
			return s.Update(func(tx store.Tx) error { return errors.Join(cache.Update(tx, 0, set(2)), errInjected) })
		}, 1, false},
		"time passes": {func(s store.Store, cache *Cache) error {
			return s.Update(func(tx store.Tx) error { return cache.Update(tx, retainMillis, func(*Buffer) error { return nil }) })
		}, 1, false},
	} {
		onDisk, err := store.Open(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range []store.Store{store.NewMemory(), onDisk} {
			var cache Cache
			var got *agentv1.LinkCount
			first := &agentv1.LinkCount{Linked: 1}
			update := func(fn func(*Buffer) error) error {
				return s.Update(func(tx store.Tx) error { return cache.Update(tx, 0, fn) })
			}
			err := update(func(b *Buffer) error { return row.Put(b, first) })
			if other := c.between(s, &cache); !errors.Is(other, errInjected) {
				err = errors.Join(err, other)
			}
			err = errors.Join(err, update(func(b *Buffer) (err error) { got, err = row.Load(b); return err }), s.Close())
			if err != nil || got.Linked != c.want || (got == first) != c.shared {
				t.Errorf("%s, %T: got %v, shared %v, error %v", name, s, got, got == first, err)
			}
		}
	}
}

func TestVerifyFindsARowThatWasNotStored(t *testing.T) {
	err := store.NewMemory().Update(func(tx store.Tx) error {
		b, count := BufferOf(tx), &agentv1.LinkCount{Linked: 1}
		if err := errors.Join(LinkCounts.Retained(1<<20).At("desk").Put(b, count), b.Flush(), b.Verify()); err != nil {
			return err
		}
		if count.Linked++; b.Verify() == nil {
			t.Error("the change was not found")
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
