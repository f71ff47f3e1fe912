package table

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
)

// ErrCorrupt means that a stored key or row cannot be decoded.
var ErrCorrupt = errors.New("agent store has a corrupt row")

// Table is a table whose rows have type R.
type Table[R any] struct {
	*layout
	encode   func(buf *[]byte, row R) error // appends
	decode   func([]byte) (R, error)
	missing  func() R // the result for a row that does not exist
	buffered bool
}

// Convert returns a view of t whose rows have the domain type R. decode may keep the fields of its
// message but not the message itself, which is reused.
func Convert[R any, M proto.Message](t *Table[M], encode func(R) M, decode func(*Decoder, M) R) *Table[R] {
	type scratch struct {
		message M
		decoder Decoder
	}
	pool := sync.Pool{New: func() any { return &scratch{message: t.missing()} }}
	return &Table[R]{
		layout:  t.layout,
		encode:  func(buf *[]byte, row R) error { return marshal(buf, encode(row)) },
		missing: func() (zero R) { return zero },
		decode: func(b []byte) (row R, err error) {
			s := pool.Get().(*scratch)
			if err = unmarshal(b, s.message); err == nil {
				row = decode(&s.decoder, s.message)
				err, s.decoder.err = s.decoder.err, nil
			}
			proto.Reset(s.message)
			pool.Put(s)
			return row, err
		},
	}
}

// At returns the row with the given key parts.
func (t *Table[R]) At(parts ...string) (r Row[R]) {
	r.table = t
	r.key.set(t.prefix, parts)
	return r
}

// Range returns the rows whose keys begin with the given parts.
func (t *Table[R]) Range(parts ...string) (r Range[R]) {
	r.table = t
	r.prefix.set(t.prefix, parts)
	return r
}

// IsKnownEmpty reports whether tx is a [Buffer] that has found t to be empty. Frequent readers test that
// before they build a key or a callback.
func (t *Table[R]) IsKnownEmpty(tx store.Tx) bool {
	b, ok := tx.(*Buffer)
	return ok && b.tables[t.prefix].content == contentNone
}

// decodeStored decodes the result of Tx.Get. It also returns the stored size, which is 0 if the row does
// not exist.
func (t *Table[R]) decodeStored(b []byte, ok bool, err error) (row R, size int, _ error) {
	if err != nil || !ok {
		return t.missing(), 0, err
	}
	if row, err = t.decode(b); err != nil {
		return t.missing(), 0, t.wrap(err)
	}
	return row, len(b), nil
}

var rowBuffers = sync.Pool{New: func() any { return new([]byte) }}

// marshal encodes a row. The caller returns the result to rowBuffers.
func (t *Table[R]) marshal(row R) (buf *[]byte, err error) {
	buf = rowBuffers.Get().(*[]byte)
	*buf = (*buf)[:0]
	return buf, t.wrap(t.encode(buf, row))
}

// Encode returns the stored form of a row.
func (t *Table[R]) Encode(row R) ([]byte, error) {
	buf, err := t.marshal(row)
	defer rowBuffers.Put(buf)
	return bytes.Clone(*buf), err
}

// Row is the address of one row, which need not exist.
type Row[R any] struct {
	table *Table[R]
	key   inlineKey
}

// Key returns the row's key.
func (r Row[R]) Key() Key { return bytes.Clone(r.key.bytes()) }

// Get reads the row. If it does not exist or there is an error, ok is false and row is an empty
// message, or the zero R in a converted table.
func (r Row[R]) Get(tx store.Tx) (row R, ok bool, err error) {
	if b := r.table.bufferOf(tx); b != nil {
		return r.table.getBuffered(b, r.key.bytes())
	}
	row, size, err := r.table.decodeStored(get(tx, r.key.bytes()))
	return row, size > 0, err
}

// Load is like Get, for callers that treat a missing row like an empty one.
func (r Row[R]) Load(tx store.Tx) (R, error) {
	row, _, err := r.Get(tx)
	return row, err
}

// Exists reports whether the row exists, without decoding it.
func (r Row[R]) Exists(tx store.Tx) (bool, error) {
	if b := r.table.bufferOf(tx); b != nil {
		if c, found := b.find(r.key.bytes()).(*Cell[R]); found {
			return c.exists, nil
		}
	}
	_, ok, err := get(tx, r.key.bytes())
	return ok, err
}

// Put writes the row. A nil message is stored as an empty one.
func (r Row[R]) Put(tx store.Tx, row R) error {
	if b := r.table.bufferOf(tx); b != nil {
		return r.table.setBuffered(b, r.key.bytes(), row, true)
	}
	_, err := r.Write(tx, row)
	return err
}

// Add writes the row unless it exists, and reports whether it did.
func (r Row[R]) Add(tx store.Tx, row R) (bool, error) {
	if exists, err := r.Exists(tx); err != nil || exists {
		return false, err
	}
	return true, r.Put(tx, row)
}

// Write is like Put, but encodes the row at once and returns its size in bytes.
func (r Row[R]) Write(tx store.Tx, row R) (size int, err error) {
	buf, err := r.table.marshal(row)
	if err != nil {
		return 0, err
	}
	defer rowBuffers.Put(buf)
	encoded := *buf
	if b, ok := tx.(*Buffer); ok {
		return len(encoded), b.Set(r.key.bytes(), encoded)
	}
	return len(encoded), tx.Set(r.Key(), encoded)
}

// Delete deletes the row, if it exists.
func (r Row[R]) Delete(tx store.Tx) error {
	b, ok := tx.(*Buffer)
	if !ok {
		return tx.Delete(r.Key())
	}
	if !r.table.buffered {
		return b.Delete(r.key.bytes())
	}
	return r.table.setBuffered(b, r.key.bytes(), r.table.missing(), false)
}

// get is tx.Get for a key on the stack, which a call through the interface would move to the heap.
func get(tx store.Tx, key []byte) ([]byte, bool, error) {
	if b, ok := tx.(*Buffer); ok {
		return b.Get(key)
	}
	return tx.Get(bytes.Clone(key))
}

// Remove deletes the row and reports whether it existed. Unlike Delete, it reads first, and so
// writes nothing if the row is missing.
func (r Row[R]) Remove(tx store.Tx) (existed bool, err error) {
	if existed, err = r.Exists(tx); err != nil || !existed {
		return false, err
	}
	return true, r.Delete(tx)
}

// Take is like Get, and also deletes the row.
func (r Row[R]) Take(tx store.Tx) (row R, ok bool, err error) {
	if row, ok, err = r.Get(tx); ok {
		err = r.Delete(tx)
	}
	return row, ok && err == nil, err
}

// Range is a sequence of rows in key order. Its scans stop at the callback's first error and return
// it, except that [store.ErrStop] becomes nil. The callback may write.
type Range[R any] struct {
	table  *Table[R]
	prefix inlineKey
	start  Key
}

// From returns the rows of r from key on. An empty key selects all.
func (r Range[R]) From(key Key) Range[R] {
	r.start = key
	return r
}

// After returns the rows of r that follow key. A nil key selects all.
func (r Range[R]) After(key Key) Range[R] {
	if key == nil {
		return r
	}
	return r.From(append(slices.Clip(key), 0))
}

// Scan calls fn for each row.
func (r Range[R]) Scan(tx store.Tx, fn func(Key, R) error) error {
	if r.table.IsKnownEmpty(tx) {
		return nil
	}
	t := r.table
	return tx.Scan(bytes.Clone(r.prefix.bytes()), r.start, func(key, b []byte) error {
		if err := t.checkKey(key); err != nil {
			return err
		}
		row, err := t.decode(b)
		if err != nil {
			return t.wrap(err)
		}
		return fn(key, row)
	})
}

// Keys calls fn for the key of each row, without decoding the row.
func (r Range[R]) Keys(tx store.Tx, fn func(Key) error) error {
	if r.table.IsKnownEmpty(tx) {
		return nil
	}
	t := r.table
	return tx.Scan(bytes.Clone(r.prefix.bytes()), r.start, func(key, _ []byte) error {
		if err := t.checkKey(key); err != nil {
			return err
		}
		return fn(key)
	})
}

// Any reports whether the key of some row matches. It stops at the first.
func (r Range[R]) Any(tx store.Tx, match func(Key) (bool, error)) (found bool, err error) {
	err = r.Keys(tx, func(key Key) (err error) {
		if found, err = match(key); found && err == nil {
			return store.ErrStop
		}
		return err
	})
	return found, err
}

// List returns all rows.
func (r Range[R]) List(tx store.Tx) ([]R, error) {
	if r.table.IsKnownEmpty(tx) {
		return nil, nil
	}
	var rows []R
	err := r.Scan(tx, func(_ Key, row R) error {
		rows = append(rows, row)
		return nil
	})
	return rows, err
}

// IDs returns the last key part of each row, which must be a record ID.
func (r Range[R]) IDs(tx store.Tx) ([]crdt.RecordID, error) {
	if r.table.IsKnownEmpty(tx) {
		return nil, nil
	}
	var ids []crdt.RecordID
	last := len(r.table.key) - 1
	err := r.Keys(tx, func(key Key) error {
		ids = append(ids, key.ID(last))
		return nil
	})
	return ids, err
}

// Count returns the number of rows. It reads all their keys.
func (r Range[R]) Count(tx store.Tx) (n int, err error) {
	err = r.Keys(tx, func(Key) error {
		n++
		return nil
	})
	return n, err
}

func marshal(buf *[]byte, m proto.Message) (err error) {
	length := protowire.AppendVarint(*buf, uint64(proto.Size(m)))
	*buf, err = proto.MarshalOptions{Deterministic: true, AllowPartial: true, UseCachedSize: true}.MarshalAppend(length, m)
	return err
}

func unmarshal(b []byte, m proto.Message) error {
	body, n := protowire.ConsumeBytes(b)
	if n != len(b) {
		return fmt.Errorf("%w: wrong length", ErrCorrupt)
	}
	if err := (proto.UnmarshalOptions{Merge: true, AllowPartial: true, DiscardUnknown: true}).Unmarshal(body, m); err != nil {
		return fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return nil
}
