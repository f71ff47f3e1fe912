package table

import (
	"github.com/entente-sync/entente/agent/store"
)

// Buffer is a transaction that keeps the rows of [Table.Buffered] tables in decoded form. Such a row is
// decoded once, and encoded once for each Flush, however often it is read and written. All other
// accesses see these writes, except that a running scan may miss those of its callback.
//
// Most tables are empty most of the time. A Buffer detects that, and then answers their reads itself.
type Buffer struct {
	tx      store.Tx
	dirty   []anyCell // in order of their first change, so that the writes are deterministic
	tables  [256]tableState
	scratch []byte // holds a key during one call of tx
}

// tableState is the part of a Buffer that belongs to one table.
type tableState struct {
	last    anyCell // the cell that was used last, or nil
	lastKey string
	cells   map[string]anyCell
	content content
	misses  uint8 // reads that found no row, up to missesMax
}

// content is whether a table has rows.
type content uint8

const (
	contentUnknown content = iota
	contentNone
	contentSome // the table has or had a row
)

// missesMax is the number of reads without a result after which a table is checked for rows.
const missesMax = 3

// BufferOf returns tx if it is a Buffer, and otherwise a new Buffer on top of it. The caller must not
// use the underlying transaction until it has called Flush for the last time.
func BufferOf(tx store.Tx) *Buffer {
	if b, ok := tx.(*Buffer); ok {
		return b
	}
	return &Buffer{tx: tx}
}

// Buffered returns a view of t whose rows a [Buffer] keeps. All readers then share the memory that a row
// refers to, so a caller that modifies it must Put the row.
func (t *Table[R]) Buffered() *Table[R] {
	view := *t
	view.buffered = true
	return &view
}

// Flush writes the changed rows to the underlying transaction. They stay in the buffer.
func (b *Buffer) Flush() error {
	for _, c := range b.dirty {
		if err := c.flush(); err != nil {
			return err
		}
	}
	b.dirty = b.dirty[:0]
	return nil
}

// Get implements store.Tx.
func (b *Buffer) Get(key []byte) ([]byte, bool, error) {
	if len(key) == 0 {
		return b.tx.Get(nil)
	}
	if c := b.find(key); c != nil {
		if err := c.flush(); err != nil {
			return nil, false, err
		}
	}
	return b.getStored(key)
}

// getStored is Get for a key without a changed cell.
func (b *Buffer) getStored(key []byte) ([]byte, bool, error) {
	if b.tables[key[0]].content == contentNone {
		return nil, false, nil
	}
	value, ok, err := b.tx.Get(b.borrow(key))
	if err != nil {
		return nil, false, err
	}
	return value, ok, b.countRead(key[0], ok)
}

// Set implements store.Tx.
func (b *Buffer) Set(key, value []byte) error {
	if len(key) > 0 {
		b.forget(key)
		b.tables[key[0]].content = contentSome
	}
	return b.tx.Set(b.borrow(key), value)
}

// Delete implements store.Tx.
func (b *Buffer) Delete(key []byte) error {
	if len(key) > 0 {
		b.forget(key)
		if b.tables[key[0]].content == contentNone {
			return nil
		}
	}
	return b.tx.Delete(b.borrow(key))
}

// Scan implements store.Tx.
func (b *Buffer) Scan(prefix, from []byte, fn func(key, value []byte) error) error {
	if len(prefix) == 0 {
		if err := b.Flush(); err != nil {
			return err
		}
		return b.tx.Scan(prefix, from, fn)
	}
	table := &b.tables[prefix[0]]
	if table.content == contentNone {
		return nil
	}
	if len(table.cells) > 0 {
		for _, c := range b.dirty {
			if c.state().key[0] != prefix[0] {
				continue
			}
			if err := c.flush(); err != nil {
				return err
			}
		}
	}
	if table.content == contentSome {
		return b.tx.Scan(prefix, from, fn)
	}
	found := false
	err := b.tx.Scan(prefix, from, func(key, value []byte) error {
		found = true
		return fn(key, value)
	})
	if err != nil {
		return err
	}
	return b.countRead(prefix[0], found)
}

// countRead records whether a read of a table found a row. After missesMax reads that did not, it checks whether the table
// has any. It does so even if this transaction has added some, because the store can then answer the other reads cheaply.
func (b *Buffer) countRead(prefix byte, found bool) error {
	table := &b.tables[prefix]
	if found {
		table.content, table.misses = contentSome, missesMax
	}
	if table.misses == missesMax {
		return nil
	}
	if table.misses++; table.misses < missesMax {
		return nil
	}
	result := contentNone
	err := b.tx.Scan([]byte{prefix}, nil, func(_, _ []byte) error {
		result = contentSome
		return store.ErrStop
	})
	if err == nil && table.content == contentUnknown {
		table.content = result
	}
	return err
}

// borrow returns a copy of key that is valid until the next call. The original can then stay on its
// caller's stack.
func (b *Buffer) borrow(key []byte) []byte {
	b.scratch = append(b.scratch[:0], key...)
	return b.scratch
}

// find returns the cell of key, which must not be empty, or nil.
func (b *Buffer) find(key []byte) anyCell {
	table := &b.tables[key[0]]
	if table.last == nil || table.lastKey != string(key) {
		if table.last = table.cells[string(key)]; table.last != nil {
			table.lastKey = table.last.state().key
		}
	}
	return table.last
}

func (b *Buffer) forget(key []byte) {
	if c := b.find(key); c != nil {
		b.drop(c)
	}
}

// drop removes a cell without writing it.
func (b *Buffer) drop(c anyCell) {
	if s := c.state(); !s.dropped {
		s.dropped, s.dirty = true, false
		table := &b.tables[s.key[0]]
		delete(table.cells, s.key)
		table.last = nil
	}
}
