package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"strings"

	"github.com/dgraph-io/badger/v4"

	"github.com/entente-sync/entente/proto/platform/badgerdir"
)

// ErrDamaged means that a row or file does not match its checksum, or that a row or file is missing. The
// contents of such a store must not be trusted.
var ErrDamaged = errors.New("agent store is damaged")

var errRowChecksum = fmt.Errorf("%w: a row does not match its checksum", ErrDamaged)

var errInvalidKey = errors.New("agent store: a key is empty, too long or reserved")

// isValidKey reports whether a row may have the key.
func isValidKey(key []byte) bool {
	const keyBytesMax = 65_000
	return len(key) > 0 && len(key) <= keyBytesMax && !bytes.HasPrefix(key, []byte("!badger"))
}

// Each value ends with the CRC32C of its key and content, because a data file is verified only once after Open.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func checksum(key, value []byte) uint32 {
	return crc32.Update(crc32.Checksum(key, castagnoli), castagnoli, value)
}

// checkedValue returns the verified value of an item. Badger copies that to memory of the item, which only an iterator reuses.
func checkedValue(item *badger.Item) (b []byte, err error) {
	err = item.Value(func(value []byte) error {
		b = value
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("agent store: read: %w", err)
	}
	n := len(b) - crc32.Size
	if n < 0 || binary.BigEndian.Uint32(b[n:]) != checksum(item.Key(), b[:n]) {
		return nil, errRowChecksum
	}
	return b[:n:n], nil
}

// badgerTx is a snapshot of the database, with the writes of an update. It gives Badger those only at the commit, because
// Badger would sort all of them for each scan.
type badgerTx struct {
	txn       *badger.Txn
	iter      *badger.Iterator // created by the first scan and reused
	stoppedAt string           // the key at which iter is, or ""
	fronts    *fronts
	// unverified must be asked before each read of txn.
	unverified *badgerdir.Unverified
	// writes has the values with room for their checksums, or nil for deletions. It is nil in a view.
	writes map[string][]byte
	// written has the keys of writes by table, which is a key's first byte. The first sorted of each are in order.
	written map[byte]*writtenKeys
	spare   []byte // memory for the values of writes, which the next update uses again
	// stored describes the committed rows that an update has looked up, which saves the commit a second lookup. It is nil in a view.
	stored map[string]storedRow
}

type writtenKeys struct {
	keys   []string
	sorted int
}

// from returns the keys that are at least key, in order. w may be nil.
func (w *writtenKeys) from(key string) []string {
	if w == nil {
		return nil
	}
	if added := len(w.keys) - w.sorted; added > 16 {
		slices.Sort(w.keys)
		w.sorted = len(w.keys)
	}
	for ; w.sorted < len(w.keys); w.sorted++ {
		next := w.keys[w.sorted]
		i, _ := slices.BinarySearch(w.keys[:w.sorted], next)
		copy(w.keys[i+1:], w.keys[i:w.sorted])
		w.keys[i] = next
	}
	i, _ := slices.BinarySearch(w.keys, key)
	return w.keys[i:]
}

// discard releases the transaction's resources.
func (t *badgerTx) discard() {
	if t.iter != nil {
		t.iter.Close()
	}
	t.txn.Discard()
}

func (t *badgerTx) Get(key []byte) ([]byte, bool, error) {
	if value, ok := t.writes[string(key)]; ok {
		return bytes.Clone(value), value != nil, nil
	}
	return t.getStored(key)
}

func (t *badgerTx) getStored(key []byte) ([]byte, bool, error) {
	if len(key) == 0 {
		return nil, false, errInvalidKey
	}
	if !isValidKey(key) || t.fronts.excludes(key) {
		return nil, false, nil
	}
	item, err := t.item(key)
	if err != nil {
		return nil, false, err
	}
	var row storedRow
	var value []byte
	if item != nil {
		if row, err = describe(item); err != nil {
			return nil, false, err
		}
		if value, err = t.valueOf(item); err != nil {
			return nil, false, err
		}
	}
	if t.stored != nil {
		t.stored[string(key)] = row
	}
	return value, row.exists, nil
}

func (t *badgerTx) Set(key, value []byte) error {
	size := len(value) + crc32.Size
	if size > len(t.spare) {
		return t.write(key, append(make([]byte, 0, size), value...))
	}
	own := append(t.spare[:0:size], value...)
	t.spare = t.spare[size:]
	return t.write(key, own)
}

func (t *badgerTx) Delete(key []byte) error { return t.write(key, nil) }

func (t *badgerTx) write(key, value []byte) error {
	switch {
	case t.writes == nil:
		return ErrReadOnly
	case !isValidKey(key):
		return errInvalidKey
	}
	k, before := string(key), len(t.writes)
	if t.writes[k] = value; len(t.writes) > before {
		if t.written[key[0]] == nil {
			t.written[key[0]] = new(writtenKeys)
		}
		t.written[key[0]].keys = append(t.written[key[0]].keys, k)
	}
	return nil
}

// change is the write of one key. A nil value deletes it.
type change struct {
	key, value []byte
	meta       byte
	old        storedRow // the row that it replaces
}

// sizeOf returns an upper bound on what the changes add to Badger's write-ahead log.
func sizeOf(changes []change) (size int) {
	const entryBytes = 48
	for i := range changes {
		size += len(changes[i].key) + len(changes[i].value) + entryBytes
	}
	return size
}

// changes returns the writes of t, in no order. It leaves out those that change nothing, so an idle agent needs no syncs.
func (t *badgerTx) changes() ([]change, error) {
	changes := make([]change, 0, len(t.writes)+1) // the digest follows
	for k, value := range t.writes {
		key := []byte(k)
		if old, known := t.stored[k]; !known || old.mayEqual(key, value) {
			oldValue, exists, err := t.getStored(key)
			if err != nil {
				return nil, err
			}
			if exists == (value != nil) && bytes.Equal(oldValue, value) {
				continue
			}
		}
		changes = append(changes, change{key: key, value: value, old: t.stored[k]})
	}
	return changes, nil
}

// stage passes c to txn.
func (c *change) stage(txn *badger.Txn) (err error) {
	if c.value == nil {
		err = txn.Delete(c.key)
	} else {
		err = txn.SetEntry(badger.NewEntry(c.key, binary.BigEndian.AppendUint32(c.value, checksum(c.key, c.value))).WithMeta(c.meta))
	}
	if errors.Is(err, badger.ErrTxnTooBig) {
		return ErrTooBig
	} else if err != nil {
		return fmt.Errorf("agent store: write: %w", err)
	}
	return nil
}

// A scan collects rows in chunks before it calls fn, so that fn may write and scan too. Chunks start
// small because most scans need only the first row.
const (
	chunkMin = 1
	chunkMax = 32
)

func (t *badgerTx) Scan(prefix, from []byte, fn func(key, value []byte) error) (err error) {
	if len(prefix) > 0 {
		err = t.scanTable(string(prefix), string(from), fn)
	}
	for table := 0; len(prefix) == 0 && table <= math.MaxUint8 && err == nil; table++ {
		err = t.scanTable(string([]byte{byte(table)}), string(from), fn)
	}
	return IgnoreStop(err)
}

// row is a key with its value. In a scan, the value is nil if it has not been read.
type row struct {
	key   string
	value []byte
}

func (t *badgerTx) scanTable(prefix, from string, fn func(key, value []byte) error) error {
	for size := chunkMin; ; size = min(4*size, chunkMax) {
		rows, err := t.collect(prefix, max(prefix, from), size)
		if err != nil {
			return err
		}
		for _, r := range rows {
			if err := fn([]byte(r.key), r.value); err != nil {
				return err
			}
		}
		if len(rows) < size {
			return nil
		}
		from = rows[size-1].key + "\x00"
	}
}

// collect returns the first size rows with the prefix, starting at from.
func (t *badgerTx) collect(prefix, from string, size int) (rows []row, err error) {
	written := t.written[prefix[0]].from(from)
	addWritten := func(before string) {
		for ; len(rows) < size && len(written) > 0 && written[0] < before; written = written[1:] {
			if value := t.writes[written[0]]; value != nil {
				rows = append(rows, row{written[0], bytes.Clone(value)})
			}
		}
	}
	err = t.walkStored(prefix, from, func(key string, item *badger.Item) (more bool, err error) {
		if addWritten(key); len(rows) == size {
			return false, nil
		}
		if len(written) > 0 && written[0] == key {
			addWritten(key + "\x00")
			return len(rows) < size, nil
		}
		r := row{key: key}
		if item != nil {
			r.value, err = t.valueOf(item)
			r.value = bytes.Clone(r.value)
		} else {
			r.value, _, err = t.getStored([]byte(key))
		}
		rows = append(rows, r)
		return len(rows) < size, err
	})
	addWritten(prefixEnd(prefix))
	return rows, err
}

// walkStored calls visit for the committed rows with the prefix, starting at from. It passes a nil item for a key from a front.
func (t *badgerTx) walkStored(prefix, from string, visit func(key string, item *badger.Item) (more bool, err error)) error {
	known := t.fronts.best(prefix)
	i, _ := slices.BinarySearch(known.keys, from)
	for _, key := range known.keys[i:] {
		if !strings.HasPrefix(key, prefix) {
			return nil
		}
		if more, err := visit(key, nil); err != nil || !more {
			return err
		}
	}
	if start := max(from, known.end); !strings.HasPrefix(start, prefix) {
		return nil
	}
	verified, err := t.unverified.VerifyScan([]byte(max(from, known.end)))
	if err != nil {
		return verifyError(err)
	}
	if t.iter == nil {
		// Without AllVersions, a seek skips deleted rows far beyond its prefix.
		t.iter, t.stoppedAt = t.txn.NewIterator(badger.IteratorOptions{AllVersions: true}), ""
	}
	// A walk that begins within the front extends it.
	learned, learns, deleted := front{prefix: prefix, end: prefixEnd(prefix)}, t.writes != nil && from <= max(prefix, known.end), 0
	var last string
	if start := max(from, known.end); t.stoppedAt != "" && start == t.stoppedAt+"\x00" { // the next chunk of a scan
		last = t.stoppedAt
	} else {
		t.iter.Seek([]byte(start))
	}
	for t.stoppedAt = ""; t.iter.ValidForPrefix([]byte(prefix)); t.iter.Next() {
		item := t.iter.Item()
		if verified != nil && bytes.Compare(item.Key(), verified) > 0 {
			if verified, err = t.unverified.VerifyScan(item.Key()); err != nil {
				return verifyError(err)
			}
		}
		if string(item.Key()) == last || !isValidKey(item.Key()) {
			continue
		}
		if last = string(item.Key()); item.IsDeletedOrExpired() {
			deleted++
			continue
		}
		if learns {
			learned.keys = append(learned.keys, last)
		}
		if more, err := visit(last, item); err != nil {
			return err
		} else if !more {
			learned.end, t.stoppedAt = last+"\x00", last
			break
		}
	}
	if learns {
		t.fronts.extend(known, learned, deleted)
	}
	return nil
}

// prefixEnd returns a key greater than every key with the prefix.
func prefixEnd(prefix string) string {
	for i := len(prefix) - 1; i >= 0; i-- {
		if prefix[i] < 0xff {
			return prefix[:i] + string([]byte{prefix[i] + 1})
		}
	}
	return afterAllKeys
}

var afterAllKeys = strings.Repeat("\xff", 1<<16)
