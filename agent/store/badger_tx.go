package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/dgraph-io/badger/v4"
)

// ErrDamaged means that a row or file does not match its checksum, or that a file is missing. The
// contents of such a store must not be trusted.
var ErrDamaged = errors.New("agent store is damaged")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// storedRow is a checksum of a key and a value, followed by that value. Badger does not detect all
// corruption. A nil storedRow is a row that does not exist.
type storedRow []byte

const checksumBytes = 4

func (r storedRow) value() []byte {
	if r == nil {
		return nil
	}
	return r[checksumBytes:len(r):len(r)]
}

// badgerTx buffers the writes of one transaction on top of a database snapshot.
type badgerTx struct {
	txn    *badger.Txn
	iter   *badger.Iterator // created by the first scan and reused
	starts *scanStarts      // nil in a read-only transaction
	cache  *rowCache        // nil in a read-only transaction, whose snapshot may be older
	// viewStarts are the start keys for the snapshot of a read-only transaction.
	viewStarts []scanStart

	writes *writeSet // nil in a read-only transaction
	// skipTo maps a scanned prefix to the key at which its next scan may start: this transaction
	// has overwritten or deleted every stored row before that key.
	skipTo map[string]string
}

func (t *badgerTx) Get(key []byte) ([]byte, bool, error) {
	if t.writes == nil {
		r, err := t.load(key)
		return r.value(), r != nil, err
	}
	r, known := t.writes.rows[string(key)]
	if !known {
		r, known = t.cache.get(key)
	}
	if !known {
		var err error
		if r, err = t.load(key); err != nil {
			return nil, false, err
		}
		t.cache.put(string(key), r)
	}
	return r.value(), r != nil, nil
}

// load returns the committed row of key.
func (t *badgerTx) load(key []byte) (storedRow, error) {
	if empty, err := t.knownEmpty(string(key)); err != nil || empty {
		return nil, err
	}
	item, err := t.txn.Get(key)
	if errors.Is(err, badger.ErrKeyNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("agent store: get: %w", err)
	}
	return checkedRow(item)
}

func (t *badgerTx) Set(key, value []byte) error {
	var sum [checksumBytes]byte // set by commit
	return t.write(key, bytes.Join([][]byte{sum[:], value}, nil))
}

func (t *badgerTx) Delete(key []byte) error { return t.write(key, nil) }

func (t *badgerTx) write(key []byte, r storedRow) error {
	if t.starts == nil {
		return ErrReadOnly
	}
	if len(key) == 0 {
		return errors.New("agent store: empty key")
	}
	name := string(key)
	t.writes.put(name, r)
	if r != nil {
		t.starts.recordWrite(name)
	}
	return nil
}

// commit writes the buffered changes to stable storage.
func (t *badgerTx) commit() error {
	for name, r := range t.writes.rows {
		key := []byte(name)
		if old, known := t.cache.get(key); known && (old == nil) == (r == nil) && bytes.Equal(old.value(), r.value()) {
			continue // unchanged
		}
		var err error
		if r == nil {
			err = t.txn.Delete(key)
		} else {
			binary.LittleEndian.PutUint32(r, checksum(key, r.value()))
			err = t.txn.Set(key, r)
		}
		if errors.Is(err, badger.ErrTxnTooBig) {
			return ErrTooBig
		}
		if err != nil {
			return fmt.Errorf("agent store: write: %w", err)
		}
	}
	if err := t.txn.Commit(); err != nil {
		return fmt.Errorf("agent store: commit: %w", err)
	}
	return nil
}

// discard releases the transaction's resources. It cannot be committed afterward.
func (t *badgerTx) discard() {
	t.closeIterator()
	t.txn.Discard()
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
	for size := chunkMin; ; size = min(4*size, chunkMax) {
		rows, more, err := t.collect(string(prefix), string(from), size)
		if err != nil {
			return err
		}
		for _, r := range rows {
			if err := fn([]byte(r.key), r.value); err != nil {
				if errors.Is(err, ErrStop) {
					return nil
				}
				return err
			}
		}
		if !more {
			return nil
		}
		from = append([]byte(rows[len(rows)-1].key), 0)
	}
}

type row struct {
	key   string
	value []byte
}

// collect returns about size rows starting at from, including buffered writes. If more is true,
// further rows may follow and rows is not empty.
func (t *badgerTx) collect(prefix, from string, size int) (rows []row, more bool, err error) {
	fromStart := from <= prefix
	if fromStart {
		from = prefix
	}
	if empty, err := t.knownEmpty(prefix); err != nil {
		return nil, false, err
	} else if !empty {
		if rows, err = t.scanCommitted(prefix, from, fromStart, size); err != nil {
			return nil, false, err
		}
	}
	more = len(rows) == size
	last := ""
	if more {
		last = rows[size-1].key
	}
	written := 0
	for key, r := range t.writes.scan(prefix, from) {
		if more && key > last {
			break
		}
		if written == size { // the rest belongs to the next chunk
			rows, more = slices.DeleteFunc(rows, func(r row) bool { return r.key >= key }), true
			break
		}
		rows = append(rows, row{key, r.value()})
		written++
	}
	slices.SortFunc(rows, func(a, b row) int { return strings.Compare(a.key, b.key) })
	return rows, more, nil
}

// knownEmpty reports whether the database has no row with the prefix because the first row of its
// table sorts later. That saves a lookup in the many tables that are usually empty. It may scan the
// table to find its first row.
func (t *badgerTx) knownEmpty(prefix string) (bool, error) {
	if t.starts == nil || len(prefix) < 2 {
		return false, nil
	}
	table := prefix[:1]
	if t.starts.find(table) == nil {
		if _, err := t.scanCommitted(table, table, true, 1); err != nil {
			return false, err
		}
	}
	start := t.starts.get(table)
	return start > prefix && !strings.HasPrefix(start, prefix), nil
}

// scanCommitted returns at most size committed rows that this transaction has not overwritten.
func (t *badgerTx) scanCommitted(prefix, from string, fromStart bool, size int) (rows []row, err error) {
	if t.iter == nil {
		opts := badger.DefaultIteratorOptions
		opts.PrefetchValues = false // values are stored next to their keys
		opts.AllVersions = true     // otherwise a seek skips deleted rows far beyond prefix
		t.iter = t.txn.NewIterator(opts)
	}
	for _, at := range t.viewStarts {
		if strings.HasPrefix(prefix, at.prefix) {
			from = max(from, at.key)
		}
	}
	fromStart = fromStart && t.starts != nil
	skipTo, skipped := t.skipTo[prefix]
	if fromStart {
		if from = max(t.starts.get(prefix), skipTo); !strings.HasPrefix(from, prefix) {
			return nil, nil
		}
	}
	start, key, deleted := prefixEnd(prefix), "", 0
	for t.iter.Seek([]byte(from)); t.iter.ValidForPrefix([]byte(prefix)) && len(rows) < size; t.iter.Next() {
		item := t.iter.Item()
		if string(item.Key()) == key {
			continue // an older version
		}
		if key = string(item.Key()); item.IsDeletedOrExpired() {
			deleted++
			continue
		}
		start = min(start, key)
		if t.writes.has(key) {
			if fromStart && len(rows) == 0 {
				t.skipTo[prefix] = key + "\x00"
			}
			continue
		}
		r, err := checkedRow(item)
		if err != nil {
			return nil, err
		}
		rows = append(rows, row{key, r.value()})
	}
	if fromStart && !skipped { // not after skipTo: the rows that it skips reappear if the update fails
		t.starts.recordScan(prefix, min(start, t.firstWritten(prefix, start)), deleted)
	}
	return rows, nil
}

// firstWritten returns the first key with the prefix that this transaction has set, or fallback if
// there is none.
func (t *badgerTx) firstWritten(prefix, fallback string) string {
	for key := range t.writes.scan(prefix, prefix) {
		return key
	}
	return fallback
}

// checkedRow returns a copy of item's value after verifying its checksum.
func checkedRow(item *badger.Item) (storedRow, error) {
	raw, err := item.ValueCopy(nil)
	if err != nil {
		return nil, fmt.Errorf("agent store: read: %w", err)
	}
	if len(raw) < checksumBytes || binary.LittleEndian.Uint32(raw) != checksum(item.Key(), raw[checksumBytes:]) {
		return nil, fmt.Errorf("%w: row of %d bytes", ErrDamaged, len(raw))
	}
	return raw, nil
}

func checksum(key, value []byte) uint32 {
	return crc32.Update(crc32.Checksum(key, castagnoli), castagnoli, value)
}
