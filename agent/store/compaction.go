package store

import (
	"slices"
	"time"

	"github.com/dgraph-io/badger/v4"
)

// awaitCompactions waits while compactions are behind, because Badger's own remedies need too much memory.
// It piles up full memtables once level 0 has levelZeroTablesMax tables. And if level 0 is full while
// the level below is busy, it merges level 0 into one table, which it builds in memory.
func awaitCompactions(db *badger.DB) {
	const waitMax = 10 * time.Second // a compaction may fail again and again
	for began := time.Now(); isBehind(db.Levels()) && time.Since(began) < waitMax; {
		time.Sleep(10 * time.Millisecond)
	}
}

// isBehind reports whether level 0 must not get another table.
func isBehind(levels []badger.LevelInfo) bool {
	isBusyBase := func(l badger.LevelInfo) bool { return l.IsBaseLevel && l.Size >= l.TargetSize }
	tables := levels[0].NumTables
	return tables >= levelZeroTablesMax-1 || tables >= levelZeroTables-1 && slices.ContainsFunc(levels[:len(levels)-1], isBusyBase)
}
