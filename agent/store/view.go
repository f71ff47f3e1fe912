package store

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"strings"

	"github.com/dgraph-io/badger/v4"

	"github.com/entente-sync/entente/agent/store/rowlog"
)

// ErrDamaged means that a row or file does not match its checksum, or that a file is missing. The
// contents of such a store must not be trusted.
var ErrDamaged = errors.New("agent store is damaged")

var errEmptyKey = errors.New("agent store: empty key")

// viewTx reads one state of the store: a snapshot of Badger, and the changes that follow it.
type viewTx struct {
	db      *badger.DB
	txn     *badger.Txn      // nil until it is needed
	iter    *badger.Iterator // created by the first scan and reused
	changes *changes
	starts  startFinder
	read    func(rowlog.Pointer) (rowlog.Row, error)
}

func (t *viewTx) Set(_, _ []byte) error { return ErrReadOnly }

func (t *viewTx) Delete([]byte) error { return ErrReadOnly }

func (t *viewTx) Prefetch(iter.Seq[[]byte]) {}

func (t *viewTx) Version() uint64 { return 0 }

func (t *viewTx) Get(key []byte) ([]byte, bool, error) {
	if len(key) == 0 {
		return nil, false, errEmptyKey
	}
	at, err := t.search(key)
	if err != nil || at.IsZero() {
		return nil, false, err
	}
	r, err := t.readRow(string(key), at)
	return r.Value, err == nil, err
}

// search returns the pointer of a key, or zero.
func (t *viewTx) search(key []byte) (at rowlog.Pointer, err error) {
	recent := t.changes[key[0]].scan(string(key), string(key))
	if c, ok := recent.next(); ok && c.key == string(key) {
		return c.at, nil
	}
	if !isValidKey(key) {
		return at, nil
	}
	item, err := t.snapshot().Get(key)
	if errors.Is(err, badger.ErrKeyNotFound) {
		return at, nil
	}
	if err != nil {
		return at, readError(err)
	}
	return pointerOf(item)
}

// readRow reads the row at a pointer, and checks that it has the key.
func (t *viewTx) readRow(key string, at rowlog.Pointer) (rowlog.Row, error) {
	r, err := t.read(at)
	if err != nil {
		return rowlog.Row{}, readError(err)
	}
	if string(r.Key) != key || r.Deleted {
		return rowlog.Row{}, fmt.Errorf("%w: the index points to the wrong row", ErrDamaged)
	}
	return r, nil
}

func pointerOf(item *badger.Item) (p rowlog.Pointer, err error) {
	err = item.Value(func(b []byte) (err error) {
		p, err = rowlog.ParsePointer(b)
		return err
	})
	if err != nil {
		return p, readError(err)
	}
	return p, nil
}

func readError(err error) error {
	if errors.Is(err, rowlog.ErrDamaged) {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return fmt.Errorf("agent store: read: %w", err)
}

func (t *viewTx) snapshot() *badger.Txn {
	if t.txn == nil {
		t.txn = t.db.NewTransaction(false)
	}
	return t.txn
}

// iterator returns an iterator over all versions of Badger's entries.
func (t *viewTx) iterator() *badger.Iterator {
	if t.iter == nil {
		// Without AllVersions, a seek skips deleted rows far beyond its prefix.
		t.iter = t.snapshot().NewIterator(badger.IteratorOptions{AllVersions: true})
	}
	return t.iter
}

// discard releases the transaction's resources.
func (t *viewTx) discard() {
	if t.iter != nil {
		t.iter.Close()
	}
	if t.txn != nil {
		t.txn.Discard()
	}
}

// A scan collects rows in chunks before it calls fn, so that fn may write and scan too. Chunks start
// small because most scans need only the first row.
const (
	chunkMin = 2
	chunkMax = 256
)

func (t *viewTx) Scan(prefix, from []byte, fn func(key, value []byte) error) (err error) {
	if len(prefix) > 0 {
		err = t.scanTable(string(prefix), string(from), fn)
	}
	for table := 0; len(prefix) == 0 && table < len(t.changes) && err == nil; table++ {
		err = t.scanTable(string([]byte{byte(table)}), string(from), fn)
	}
	if errors.Is(err, ErrStop) {
		return nil
	}
	return err
}

func (t *viewTx) scanTable(prefix, from string, fn func(key, value []byte) error) error {
	for size := chunkMin; ; size = min(4*size, chunkMax) {
		rows, more, err := t.collect(prefix, from, size)
		if err != nil {
			return err
		}
		if more {
			from = string(rows[len(rows)-1].Key) + "\x00"
		}
		for _, r := range rows {
			if err := fn(r.Key, r.Value); err != nil {
				return err
			}
		}
		if !more {
			return nil
		}
	}
}

// collect returns at most size rows with the prefix, starting at from. If more is true, further rows may
// follow and rows is not empty.
func (t *viewTx) collect(prefix, from string, size int) (rows []rowlog.Row, more bool, err error) {
	start, first, err := t.starts.findStart(prefix, from)
	if err != nil || !strings.HasPrefix(start, prefix) {
		return nil, false, err
	}
	if first != nil {
		return []rowlog.Row{*first}, true, nil
	}
	rows, deleted, err := t.merge(prefix, start, size)
	if err == nil && from <= prefix {
		t.starts.recordScan(prefix, rows, deleted)
	}
	return rows, len(rows) == size, err
}

// merge is collect without the cached starts. It also returns the number of deleted rows that it skipped.
func (t *viewTx) merge(prefix, from string, size int) (rows []rowlog.Row, deleted int, err error) {
	recent := t.changes[prefix[0]].scan(prefix, from)
	stored := storedCursor{iter: t.iterator(), prefix: []byte(prefix)}
	stored.iter.Seek([]byte(from))
	c, hasRecent := recent.next()
	s, hasStored, err := stored.next()
	for err == nil && len(rows) < size && (hasRecent || hasStored) {
		next := c
		if !hasRecent || hasStored && s.key < c.key {
			next = s
		} else {
			c, hasRecent = recent.next()
		}
		if next.at.IsZero() {
			deleted++
		} else if r, err := t.readRow(next.key, next.at); err != nil {
			return nil, 0, err
		} else {
			rows = append(rows, r)
		}
		if hasStored && s.key == next.key {
			s, hasStored, err = stored.next()
		}
	}
	return rows, deleted, err
}

// storedCursor returns the newest version of each of Badger's keys with a prefix.
type storedCursor struct {
	iter         *badger.Iterator
	prefix, last []byte
}

func (s *storedCursor) next() (c change, ok bool, err error) {
	for ; s.iter.ValidForPrefix(s.prefix); s.iter.Next() {
		item := s.iter.Item()
		if bytes.Equal(item.Key(), s.last) || string(item.Key()) == checkpointKey {
			continue
		}
		s.last = item.KeyCopy(s.last)
		if c.key = string(s.last); !item.IsDeletedOrExpired() {
			c.at, err = pointerOf(item)
		}
		return c, true, err
	}
	return c, false, nil
}
