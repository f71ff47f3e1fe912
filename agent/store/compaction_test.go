package store

import (
	"testing"

	"github.com/dgraph-io/badger/v4"
)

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
