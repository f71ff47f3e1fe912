package store

import (
	"reflect"
	"slices"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/ristretto/v2/z"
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

// releaseBuilders frees the memory of the table builders that Badger has finished with. Badger keeps eight
// for reuse, and each grows to more than a memtable, so they would hold over 200 MB while updates
// continue. The pool's database must be open.
func releaseBuilders(pool *z.AllocatorPool) {
	for pooled := true; pooled; {
		builder := pool.Get(0, "")
		pooled = builder.Allocated() >= blockBytes // an empty pool returns a tiny new one
		builder.Release()
	}
}

// builderPool returns db's pool, for which Badger has neither an option nor a method. It returns nil,
// which is a valid pool, if a new version of Badger has no such field.
func builderPool(db *badger.DB) *z.AllocatorPool {
	field := reflect.ValueOf(db).Elem().FieldByName("allocPool")
	if !field.IsValid() || field.Type() != reflect.TypeFor[*z.AllocatorPool]() {
		return nil
	}
	return (*z.AllocatorPool)(field.UnsafePointer())
}
