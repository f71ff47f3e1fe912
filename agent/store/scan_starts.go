package store

import (
	"strings"

	"github.com/entente-sync/entente/agent/store/rowlog"
)

// startFinder lets scans skip deleted rows, which stay in Badger until a compaction. Every scan of a
// queue would otherwise pass all that it ever had.
type startFinder interface {
	// findStart returns the key at which a scan may start. If it lacks the prefix, there are no rows.
	// first is the row with that key, or nil if it is unknown or there is none.
	findStart(prefix, from string) (start string, first *rowlog.Row, err error)
	// recordScan receives the first rows of a prefix, and the number of deleted rows that preceded them.
	recordScan(prefix string, rows []rowlog.Row, deleted int)
}

// scanStart means that no row with the prefix sorts before key.
type scanStart struct{ prefix, key string }

// startList is the startFinder of a view. It is never modified.
type startList []scanStart

func (l startList) findStart(prefix, from string) (start string, _ *rowlog.Row, _ error) {
	start = max(prefix, from)
	for _, at := range l {
		if strings.HasPrefix(prefix, at.prefix) {
			start = max(start, at.key)
		}
	}
	return start, nil, nil
}

func (startList) recordScan(string, []rowlog.Row, int) {}

// scanStarts holds the starts of whole tables, and of the prefixes that are used as queues.
type scanStarts [256]startList // indexed by table, which is a key's first byte

const (
	// startPrefixMax excludes the prefixes of single records, which are numerous and not worth
	// caching.
	startPrefixMax = 32
	startsMax      = 64 // per table
)

func (f *scanStarts) find(prefix string) *scanStart {
	for i := range f[prefix[0]] {
		if at := &f[prefix[0]][i]; at.prefix == prefix {
			return at
		}
	}
	return nil
}

// recordWrite lowers the start keys to include key.
func (f *scanStarts) recordWrite(key []byte) {
	for i, at := range f[key[0]] {
		if string(key) < at.key && string(key[:min(len(key), len(at.prefix))]) == at.prefix {
			f[key[0]][i].key = string(key)
		}
	}
}

// findStart first finds the start of the whole table, which saves a seek in the many tables that are
// usually empty. It looks up a start key directly, because that is often still the first row.
func (t *updateTx) findStart(prefix, from string) (start string, first *rowlog.Row, err error) {
	starts := &t.index.starts
	if table := prefix[:1]; table != prefix && starts.find(table) == nil {
		if _, _, err := t.collect(table, table, 1); err != nil {
			return "", nil, err
		}
	}
	start, _, _ = starts[prefix[0]].findStart(prefix, from)
	if start == max(prefix, from) || !strings.HasPrefix(start, prefix) {
		return start, nil, nil
	}
	r, ok, err := t.getRow([]byte(start))
	if !ok {
		return start, nil, err
	}
	return start, &r, nil
}

func (t *updateTx) recordScan(prefix string, rows []rowlog.Row, deleted int) {
	starts := &t.index.starts
	at := starts.find(prefix)
	if at == nil {
		if len(prefix) > 1 && (deleted == 0 || len(prefix) > startPrefixMax) {
			return
		}
		known := starts[prefix[0]]
		known = append(known[:min(len(known), startsMax-1)], scanStart{prefix: prefix}) // when full, replace the last entry
		starts[prefix[0]], at = known, &known[len(known)-1]
	}
	if len(rows) == 0 {
		at.key = prefixEnd(prefix)
	} else {
		at.key = string(rows[0].Key)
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
