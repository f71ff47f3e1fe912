package store

import (
	"errors"
	"testing"

	"github.com/dgraph-io/ristretto/v2/z"
)

func TestUpdateReleasesPooledBuilder(t *testing.T) {
	s, err := Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	pool, pooled := builderPool(s.db), z.NewAllocator(1<<20, "")
	if pool == nil {
		t.Error("this version of Badger has no field allocPool")
	}
	pool.Return(pooled)
	err = s.Update(func(tx Tx) error { return tx.Set([]byte("k"), nil) })
	next := pool.Get(0, "")
	defer next.Release()
	if err := errors.Join(err, s.Close()); err != nil || next == pooled {
		t.Errorf("still pooled: %v, error: %v", next == pooled, err)
	}
}
