package store

import (
	"bytes"

	"github.com/dgraph-io/badger/v4"
)

// keyFilter is a Bloom filter of the committed keys of one table. Most rows that a new record asks
// for do not exist, and Badger needs almost as long to establish that as to read a row.
//
// Deleted keys stay in the filter, and it fills up as the table grows. So it is built, and built
// again, whenever the lookups that it has failed to prevent have cost as much as reading the table's
// keys. Only the running update may use it. The zero value contains every key.
type keyFilter struct {
	words   []uint64 // each key sets four bits of one word
	entries int      // estimate of Badger's entries in the table, with old versions and deletions
	misses  int      // lookups of missing rows since the last attempt to build the filter
}

const (
	// entriesPerMiss is the number of entries that an iterator passes in the time of one lookup.
	entriesPerMiss   = 16
	filterEntriesMin = 1024
	// entriesPerWord lets a table grow to four times its size with 3% false positives.
	entriesPerWord = 2
)

// bits returns the word and the bits of a key's hash.
func (f *keyFilter) bits(hash uint32) (word *uint64, mask uint64) {
	mixed := uint64(hash) * 0x9e3779b97f4a7c15 >> 40
	mask = 1<<(mixed&63) | 1<<(mixed>>6&63) | 1<<(mixed>>12&63) | 1<<(mixed>>18)
	return &f.words[uint64(hash)*uint64(len(f.words))>>32], mask
}

func (f *keyFilter) mayHave(hash uint32) bool {
	if f.words == nil {
		return true
	}
	word, mask := f.bits(hash)
	return *word&mask == mask
}

// recordWrite is called for each row of a commit, before that commit.
func (f *keyFilter) recordWrite(r row) {
	f.entries++
	if f.words != nil && r.exists() {
		f.add(r.hash)
	}
}

func (f *keyFilter) add(hash uint32) {
	word, mask := f.bits(hash)
	*word |= mask
}

// recordMiss counts a lookup that found nothing, and reports whether it is time to build the filter.
func (f *keyFilter) recordMiss() (due bool) {
	f.misses++
	return f.misses*entriesPerMiss >= max(f.entries, filterEntriesMin)
}

// build reads the table's keys from iter, which must show all versions of the latest commit. If the
// table is much larger than estimated, build only raises the estimate.
func (f *keyFilter) build(iter *badger.Iterator, table byte) {
	limit := 2 * max(f.entries, filterEntriesMin)
	f.entries, f.misses = 0, 0
	var hashes []uint32
	var key []byte
	prefix := []byte{table}
	for iter.Seek(prefix); iter.ValidForPrefix(prefix); iter.Next() {
		if f.entries++; f.entries > limit {
			f.entries *= 2
			return
		}
		if item := iter.Item(); !bytes.Equal(item.Key(), key) { // the newest version comes first
			if key = item.KeyCopy(key); !item.IsDeletedOrExpired() {
				hashes = append(hashes, keyHash(key))
			}
		}
	}
	f.words = make([]uint64, max(f.entries, filterEntriesMin)/entriesPerWord)
	for _, hash := range hashes {
		f.add(hash)
	}
}
