package store

import (
	"errors"
	"testing"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/ristretto/v2/z"
)

func TestCheckpointReleasesPooledBuilder(t *testing.T) {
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
	err = errors.Join(err, s.locked(t.Context(), s.checkpoint))
	next := pool.Get(0, "")
	defer next.Release()
	if err := errors.Join(err, s.Close()); err != nil || next == pooled {
		t.Errorf("still pooled: %v, error: %v", next == pooled, err)
	}
}

func TestIsBehind(t *testing.T) {
	for _, c := range []struct {
		tables, base int // in level 0; the number of the base level
		baseSize     int64
		want         bool
	}{
		{levelZeroTables - 2, 1, 200, false},
		{levelZeroTables - 1, 1, 200, true},
		{levelZeroTables - 1, 2, 200, false}, // the last level is never compacted
		{levelZeroTables, 1, 99, false},
		{levelZeroTablesMax - 1, 2, 0, true},
	} {
		levels := []badger.LevelInfo{{NumTables: c.tables}, {}, {}}
		levels[c.base] = badger.LevelInfo{IsBaseLevel: true, Size: c.baseSize, TargetSize: 100}
		if got := isBehind(levels); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
