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

// ErrDamaged means that a row or a file does not match its checksum, or that a file is
// missing: the disk or the database lost bytes. Nothing may be concluded from such
// a store.
var ErrDamaged = errors.New("agent store is damaged")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// badgerTx is one transaction: what it wrote so far, over one state of the
// database. It adds a checksum over key and value to every row, since the database
// does not notice every lost bit.
type badgerTx struct {
	txn    *badger.Txn
	walk   *badger.Iterator // made by the first scan, used by all
	fronts *fronts          // nil in a view, which cannot write
	recent *recent          // nil in a view, which may show an older state

	writes map[string][]byte // nil values are deletions
	order  []string          // keys of writes, sorted
	// passed has, for the prefix of a queue, the key before which every row of the
	// database is among the writes.
	passed map[string]string
}

func (t *badgerTx) Get(key []byte) ([]byte, bool, error) {
	if v, ok := t.writes[string(key)]; ok {
		return bytes.Clone(v), v != nil, nil
	}
	if t.recent == nil {
		v, err := t.stands(key)
		return v, v != nil, err
	}
	v, known := t.recent.get(key)
	if !known {
		var err error
		if v, err = t.stands(key); err != nil {
			return nil, false, err
		}
		t.recent.put(string(key), v)
	}
	return bytes.Clone(v), v != nil, nil
}

// stands returns the value that the database has under key, nil if there is none.
func (t *badgerTx) stands(key []byte) ([]byte, error) {
	if none, err := t.none(string(key)); err != nil || none {
		return nil, err
	}
	item, err := t.txn.Get(key)
	if errors.Is(err, badger.ErrKeyNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("agent store: get: %w", err)
	}
	return open(item)
}

func (t *badgerTx) Set(key, value []byte) error {
	return t.write(key, append(make([]byte, 0, len(value)), value...))
}

func (t *badgerTx) Delete(key []byte) error { return t.write(key, nil) }

func (t *badgerTx) write(key, value []byte) error {
	if t.fronts == nil {
		return ErrReadOnly
	}
	if len(key) == 0 {
		return errors.New("agent store: an empty key")
	}
	name := string(key)
	if _, known := t.writes[name]; !known {
		i, _ := slices.BinarySearch(t.order, name)
		t.order = slices.Insert(t.order, i, name)
	}
	t.writes[name] = value
	if value != nil {
		t.fronts.written(name)
	}
	return nil
}

// commit puts what was written on stable storage.
func (t *badgerTx) commit() error {
	for _, key := range t.order {
		value := t.writes[key]
		if was, known := t.recent.get([]byte(key)); known && (was == nil) == (value == nil) && bytes.Equal(was, value) {
			continue // it stands there
		}
		var err error
		if value == nil {
			err = t.txn.Delete([]byte(key))
		} else {
			row := binary.LittleEndian.AppendUint32(make([]byte, 0, 4+len(value)), checksum([]byte(key), value))
			err = t.txn.Set([]byte(key), append(row, value...))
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

// end releases what the transaction holds. Its commit comes before or never.
func (t *badgerTx) end() {
	t.rest()
	t.txn.Discard()
}

// rest gives back the iterator, which a commit wants.
func (t *badgerTx) rest() {
	if t.walk != nil {
		t.walk.Close()
		t.walk = nil
	}
}

// A scan collects rows in portions, so that fn may write and scan itself. Most
// scans want the first row only.
const (
	portionMin = 2
	portionMax = 256
)

func (t *badgerTx) Scan(prefix, from []byte, fn func(key, value []byte) error) error {
	for size := portionMin; ; size = min(4*size, portionMax) {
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

// collect returns about size rows from a key onwards, and whether there may be
// more: then there is at least one.
func (t *badgerTx) collect(prefix, from string, size int) (rows []row, more bool, err error) {
	whole := from <= prefix
	if whole {
		from = prefix
	}
	if none, err := t.none(prefix); err != nil {
		return nil, false, err
	} else if !none {
		if rows, err = t.stored(prefix, from, whole, size); err != nil {
			return nil, false, err
		}
	}
	more = len(rows) == size
	last := ""
	if more {
		last = rows[size-1].key
	}
	i, _ := slices.BinarySearch(t.order, from)
	for ; i < len(t.order) && strings.HasPrefix(t.order[i], prefix) && (!more || t.order[i] <= last); i++ {
		if value := t.writes[t.order[i]]; value != nil {
			rows = append(rows, row{t.order[i], bytes.Clone(value)})
		}
	}
	slices.SortFunc(rows, func(a, b row) int { return strings.Compare(a.key, b.key) })
	return rows, more, nil
}

// none reports whether the database has nothing below prefix because all that begins
// with the same byte comes later, as in a table without rows: much of what is asked for
// is what a record rarely has.
func (t *badgerTx) none(prefix string) (bool, error) {
	if t.fronts == nil || len(prefix) < 2 {
		return false, nil
	}
	table := prefix[:1]
	if t.fronts.find(table) == nil {
		if _, err := t.stored(table, table, true, 1); err != nil {
			return false, err
		}
	}
	front := t.fronts.of(table)
	return front > prefix && !strings.HasPrefix(front, prefix), nil
}

// stored returns at most size rows of the database that this transaction has not written.
func (t *badgerTx) stored(prefix, from string, whole bool, size int) (rows []row, err error) {
	if t.walk == nil {
		opts := badger.DefaultIteratorOptions
		opts.PrefetchValues = false // they stand beside the keys
		opts.AllVersions = true     // otherwise a seek walks over what was deleted, far beyond prefix
		t.walk = t.txn.NewIterator(opts)
	}
	whole = whole && t.fronts != nil
	passed, again := t.passed[prefix]
	if whole {
		if from = max(t.fronts.of(prefix), passed); !strings.HasPrefix(from, prefix) {
			return nil, nil
		}
	}
	front, known, deleted := after(prefix), "", 0
	for t.walk.Seek([]byte(from)); t.walk.ValidForPrefix([]byte(prefix)) && len(rows) < size; t.walk.Next() {
		item := t.walk.Item()
		if string(item.Key()) == known {
			continue // an older version
		}
		if known = string(item.Key()); item.IsDeletedOrExpired() {
			deleted++
			continue
		}
		front = min(front, known)
		if _, newer := t.writes[known]; newer {
			if whole && len(rows) == 0 {
				t.passed[prefix] = known + "\x00"
			}
			continue
		}
		value, err := open(item)
		if err != nil {
			return nil, err
		}
		rows = append(rows, row{known, value})
	}
	if whole && !again { // what was passed is back if the update fails
		t.fronts.found(prefix, min(front, t.first(prefix, front)), deleted)
	}
	return rows, nil
}

// first returns the first row that this transaction wrote below prefix, otherwise
// if there is none.
func (t *badgerTx) first(prefix, otherwise string) string {
	for i, _ := slices.BinarySearch(t.order, prefix); i < len(t.order) && strings.HasPrefix(t.order[i], prefix); i++ {
		if t.writes[t.order[i]] != nil {
			return t.order[i]
		}
	}
	return otherwise
}

// open copies the value of item and checks it.
func open(item *badger.Item) ([]byte, error) {
	raw, err := item.ValueCopy(nil)
	if err != nil {
		return nil, fmt.Errorf("agent store: read: %w", err)
	}
	if len(raw) < 4 || binary.LittleEndian.Uint32(raw) != checksum(item.Key(), raw[4:]) {
		return nil, fmt.Errorf("%w: row of %d bytes", ErrDamaged, len(raw))
	}
	return raw[4:], nil
}

func checksum(key, value []byte) uint32 {
	return crc32.Update(crc32.Checksum(key, castagnoli), castagnoli, value)
}
