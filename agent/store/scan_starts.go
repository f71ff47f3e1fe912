package store

import "strings"

// scanStarts caches the first live key of key prefixes that are used as queues. Deleted rows stay
// in Badger until a compaction, and every scan would otherwise have to skip them. No committed row
// with a prefix sorts before that prefix's start key. Only the running update may use the cache;
// a view gets a copy.
type scanStarts [256][]scanStart // indexed by table, which is a key's first byte

type scanStart struct{ prefix, key string }

const (
	// startPrefixMax excludes the prefixes of single records, which are numerous and not worth
	// caching.
	startPrefixMax = 32
	startsMax      = 64 // per table
)

func (f *scanStarts) find(prefix string) *scanStart {
	if prefix != "" {
		for i := range f[prefix[0]] {
			if at := &f[prefix[0]][i]; at.prefix == prefix {
				return at
			}
		}
	}
	return nil
}

// get returns the key at which a scan of prefix may start.
func (f *scanStarts) get(prefix string) string {
	if at := f.find(prefix); at != nil {
		return at.key
	}
	return prefix
}

// recordScan records the first live key that a scan of prefix found after skipping the given number
// of deleted rows. If it skipped none, only the start of a whole table is added to the cache.
func (f *scanStarts) recordScan(prefix, key string, deleted int) {
	if at := f.find(prefix); at != nil {
		at.key = key
	} else if len(prefix) == 1 || deleted > 0 && prefix != "" && len(prefix) <= startPrefixMax {
		known := f[prefix[0]]
		f[prefix[0]] = append(known[:min(len(known), startsMax-1)], scanStart{prefix, key}) // when full, replace the last entry
	}
}

// recordWrite lowers the start keys to include key, which will exist if the update commits.
func (f *scanStarts) recordWrite(key []byte) {
	for i, at := range f[key[0]] {
		if string(key) < at.key && string(key[:min(len(key), len(at.prefix))]) == at.prefix {
			f[key[0]][i].key = string(key)
		}
	}
}

// prefixEnd returns a key greater than every key with the prefix.
func prefixEnd(prefix string) string {
	for i := len(prefix) - 1; i >= 0; i-- {
		if prefix[i] < 0xff {
			return prefix[:i] + string([]byte{prefix[i] + 1})
		}
	}
	return strings.Repeat("\xff", len(prefix)+1<<16) // longer than any key
}
