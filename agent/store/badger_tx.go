package store

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dgraph-io/badger/v4"
	"github.com/entente-sync/entente/agent/store/valuelog"
)

// ErrDamaged means that a row or file does not match its checksum, or that a file is missing. The
// contents of such a store must not be trusted.
var ErrDamaged = errors.New("agent store is damaged")

// shortcuts holds what updates remember about the latest commit in order to avoid calls to Badger. A
// view cannot use it, because its snapshot may be older.
type shortcuts struct {
	starts    scanStarts
	cache     rowCache
	locations locations
	filters   [256]keyFilter // indexed by table, which is a key's first byte
}

// forgetRows is called after a failed commit, whose rows may not be in the database.
func (s *shortcuts) forgetRows() { s.cache, s.locations = rowCache{}, locations{} }

// badgerTx buffers the writes of one transaction on top of a database snapshot.
type badgerTx struct {
	txn        *badger.Txn
	values     *valuelog.Log
	iter       *badger.Iterator // created by the first scan and reused
	*shortcuts                  // nil in a read-only transaction
	// viewStarts are the start keys for the snapshot of a read-only transaction.
	viewStarts []scanStart

	writes *writeSet // nil in a read-only transaction
	// skipTo maps a scanned prefix to the key at which its next scan may start: this transaction
	// has overwritten or deleted every stored row before that key.
	skipTo map[string]string
	// stagedBytes is an upper bound of what the staged rows add to Badger's write-ahead log.
	stagedBytes int
	// freedBytes is the known size of the values in the value log whose rows were deleted or left the log.
	freedBytes int
}

var errEmptyKey = errors.New("agent store: empty key")

func (t *badgerTx) Get(key []byte) ([]byte, bool, error) {
	r, err := t.get(key)
	return r.value(), r.exists(), err
}

func (t *badgerTx) get(key []byte) (row, error) {
	if len(key) == 0 {
		return row{}, errEmptyKey
	}
	if t.writes == nil {
		return t.load(key)
	}
	t.cache.isRead[key[0]] = true
	if r, written := t.writes.get(key); written {
		return r, nil
	}
	if r, known := t.committed(key, keyHash(key)); known {
		return r, nil
	}
	r, err := t.load(key)
	if err != nil {
		return row{}, err
	}
	if !r.exists() {
		r = missingRow(key)
		if filter := &t.filters[key[0]]; filter.recordMiss() {
			filter.build(t.iterator(), key[0])
		}
	}
	t.cache.put(r)
	return r, nil
}

// committed returns the committed row of key if that is known without a call to Badger.
func (t *badgerTx) committed(key []byte, hash uint32) (r row, known bool) {
	if !t.filters[key[0]].mayHave(hash) {
		return row{}, true
	}
	return t.cache.get(key, hash)
}

// load reads the committed row of key from the disk.
func (t *badgerTx) load(key []byte) (row, error) {
	if t.writes != nil {
		if p, ok := t.locations.get(key); ok {
			return readPointed(t.values, key, p)
		}
	}
	item, err := t.txn.Get(key)
	if errors.Is(err, badger.ErrKeyNotFound) {
		return row{}, nil
	}
	if err != nil {
		return row{}, fmt.Errorf("agent store: get: %w", err)
	}
	return readRow(t.values, item)
}

func (t *badgerTx) Set(key, value []byte) error { return t.write(newRow(key, value)) }

func (t *badgerTx) Delete(key []byte) error { return t.write(missingRow(key)) }

func (t *badgerTx) write(r row) error {
	if t.writes == nil {
		return ErrReadOnly
	}
	if r.keyLen == 0 {
		return errEmptyKey
	}
	t.writes.put(r)
	if r.exists() {
		t.starts.recordWrite(r.key())
	}
	return nil
}

// stageWrites stages the buffered changes. bulk selects the value log for the large ones.
func (t *badgerTx) stageWrites(bulk bool) error {
	for _, r := range t.writes.rows {
		if old, known := t.committed(r.key(), r.hash); known && old.exists() == r.exists() && bytes.Equal(old.value(), r.value()) {
			continue // unchanged
		}
		t.filters[r.data[0]].recordWrite(r)
		t.cache.put(r)
		if err := t.stage(r, bulk && len(r.stored()) >= loggedBytesMin); err != nil {
			return err
		}
	}
	return nil
}

// logEntryBytes is an upper bound on the write-ahead log's overhead per row.
const logEntryBytes = 64

// stage adds r to Badger's transaction. If logged is set, it adds r to the value log, and only a
// pointer to the transaction.
func (t *badgerTx) stage(r row, logged bool) (err error) {
	t.stagedBytes += int(r.keyLen) + logEntryBytes
	switch {
	case !r.exists():
		t.freedBytes += t.locations.forget(r.key())
		err = t.txn.Delete(r.key())
	case logged:
		p := t.values.Add(r.stored())
		t.locations.put(r.key(), p)
		err = t.txn.SetEntry(&badger.Entry{Key: r.key(), Value: p.Bytes(), UserMeta: metaPointer})
	default:
		t.freedBytes += t.locations.forget(r.key())
		t.stagedBytes += len(r.stored())
		err = t.txn.Set(r.key(), r.stored())
	}
	if errors.Is(err, badger.ErrTxnTooBig) {
		return ErrTooBig
	} else if err != nil {
		return fmt.Errorf("agent store: write: %w", err)
	}
	return nil
}

// discard releases the transaction's resources. It cannot be committed afterward.
func (t *badgerTx) discard() {
	t.closeIterator()
	t.txn.Discard()
}

// iterator returns an iterator over all versions of the committed rows.
func (t *badgerTx) iterator() *badger.Iterator {
	if t.iter == nil {
		// Without AllVersions, a seek skips deleted rows far beyond its prefix.
		t.iter = t.txn.NewIterator(badger.IteratorOptions{AllVersions: true})
	}
	return t.iter
}

// closeIterator closes the iterator. Badger requires that before a commit.
func (t *badgerTx) closeIterator() {
	if t.iter != nil {
		t.iter.Close()
		t.iter = nil
	}
}

// Scan collects rows in chunks before it calls fn, so that fn may write and scan too. Chunks start
// small because most scans need only the first row.
const (
	chunkMin = 2
	chunkMax = 256
)

func (t *badgerTx) Scan(prefix, from []byte, fn func(key, value []byte) error) error {
	rows, err := t.knownFirst(prefix, from)
	more := true
	for size := chunkMin; err == nil; size = min(4*size, chunkMax) {
		for _, r := range rows {
			if err := fn(bytes.Clone(r.key()), r.value()); err != nil {
				if errors.Is(err, ErrStop) {
					return nil
				}
				return err
			}
		}
		if !more {
			return nil
		}
		if len(rows) > 0 {
			from = append(rows[len(rows)-1].key(), 0)
		}
		rows, more, err = t.collect(prefix, from, size)
	}
	return err
}

// knownFirst returns the first row of a scan if that row has the prefix's start key. It is then usually
// cached, which saves a seek in every level.
func (t *badgerTx) knownFirst(prefix, from []byte) ([]row, error) {
	if t.writes == nil {
		return nil, nil
	}
	at := t.starts.find(string(prefix))
	if at == nil || !strings.HasPrefix(at.key, at.prefix) || at.key < string(from) {
		return nil, nil
	}
	r, err := t.get([]byte(at.key))
	if !r.exists() {
		return nil, err
	}
	return []row{r}, nil
}

// collect returns about size rows starting at from, including buffered writes. If more is true,
// further rows may follow and rows is not empty.
func (t *badgerTx) collect(prefix, from []byte, size int) (rows []row, more bool, err error) {
	fromStart := bytes.Compare(from, prefix) <= 0
	if fromStart {
		from = prefix
	}
	if empty, err := t.knownEmpty(prefix); err != nil {
		return nil, false, err
	} else if !empty {
		if rows, err = t.scanCommitted(string(prefix), string(from), fromStart, size); err != nil {
			return nil, false, err
		}
	}
	if more = len(rows) == size; !t.writes.changes(prefix) {
		return rows, more, nil
	}
	written := 0
	for r := range t.writes.scan(string(prefix), string(from)) {
		if more && compareKeys(r, rows[size-1]) > 0 {
			break
		}
		if written == size { // the rest belongs to the next chunk
			rows, more = slices.DeleteFunc(rows, func(other row) bool { return compareKeys(other, r) >= 0 }), true
			break
		}
		rows = append(rows, r)
		written++
	}
	slices.SortFunc(rows, compareKeys)
	return rows, more, nil
}

func compareKeys(a, b row) int { return bytes.Compare(a.key(), b.key()) }

// knownEmpty reports whether the database has no row with the prefix because the first row of its
// table sorts later. That saves a seek in the many tables that are usually empty. It may scan the
// table to find its first row.
func (t *badgerTx) knownEmpty(prefix []byte) (bool, error) {
	if t.writes == nil || len(prefix) < 2 {
		return false, nil
	}
	table := string(prefix[:1])
	if t.starts.find(table) == nil {
		if _, err := t.scanCommitted(table, table, true, 1); err != nil {
			return false, err
		}
	}
	start := t.starts.get(table)
	return start[:min(len(start), len(prefix))] > string(prefix), nil
}

// scanCommitted returns at most size committed rows that this transaction has not overwritten.
func (t *badgerTx) scanCommitted(prefix, from string, fromStart bool, size int) (rows []row, err error) {
	for _, at := range t.viewStarts {
		if strings.HasPrefix(prefix, at.prefix) {
			from = max(from, at.key)
		}
	}
	skipTo, skipped := t.skipTo[prefix]
	if t.writes == nil {
		fromStart = false
	} else {
		from = max(from, t.starts.get(prefix), skipTo)
	}
	if !strings.HasPrefix(from, prefix) {
		return nil, nil
	}
	start, deleted, within, iter := prefixEnd(prefix), 0, []byte(prefix), t.iterator()
	var key []byte
	for iter.Seek([]byte(from)); len(rows) < size && iter.ValidForPrefix(within); iter.Next() {
		item := iter.Item()
		if bytes.Equal(item.Key(), key) {
			continue // an older version
		}
		if key = item.KeyCopy(key); item.IsDeletedOrExpired() {
			deleted++
			continue
		}
		if string(key) < start {
			start = string(key)
		}
		if _, written := t.writes.get(key); written {
			if fromStart && len(rows) == 0 {
				t.skipTo[prefix] = string(key) + "\x00"
			}
			continue
		}
		r, err := readRow(t.values, item)
		if err != nil {
			return nil, err
		}
		rows = append(rows, r)
	}
	if fromStart && !skipped { // not after skipTo: the rows that it skips reappear if the update fails
		t.starts.recordScan(prefix, min(start, t.firstWritten(prefix, start)), deleted)
	}
	return rows, nil
}

// firstWritten returns the first key with the prefix that this transaction has set, or fallback if
// there is none.
func (t *badgerTx) firstWritten(prefix, fallback string) string {
	for r := range t.writes.scan(prefix, prefix) {
		return string(r.key())
	}
	return fallback
}
