package table

import (
	"bytes"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Cell is a row in decoded form. It lets a caller that uses one row many times skip the lookups.
//
// The cell of a [Table.Buffered] table in a [Buffer] is shared, and stays current until the transaction
// ends or the row is written through another view of the table. Any other cell is a private copy, whose
// changes are written at once.
type Cell[R any] struct {
	Row R // call Save after changing it
	cellState

	table  *Table[R]
	tx     store.Tx
	buffer *Buffer // nil in a private copy
	stored []byte  // what Cell has read, until the row is written; writing the same again is left out
	absent bool    // the transaction below the buffer is known to lack the row, so a deletion is left out
}

type cellState struct {
	key                    string
	exists, dirty, dropped bool
}

type anyCell interface {
	state() *cellState
	flush() error
}

func (c *Cell[R]) state() *cellState { return &c.cellState }

// Cell returns the row as a Cell. If it does not exist, Cell.Row is as for [Row.Load].
func (r Row[R]) Cell(tx store.Tx) (*Cell[R], error) {
	t, key := r.table, r.key.bytes()
	b := t.bufferOf(tx)
	if b == nil {
		row, size, err := t.decodeStored(get(tx, key))
		return &Cell[R]{Row: row, table: t, tx: tx, cellState: cellState{key: string(key), exists: size > 0}}, err
	}
	c, err := t.findCell(b, key)
	if c != nil || err != nil {
		return c, err
	}
	stored, ok, err := b.getStored(key)
	row, size, err := t.decodeStored(stored, ok, err)
	if err != nil {
		return nil, err
	}
	c = t.newCell(b, key)
	c.Row, c.exists, c.stored = row, size > 0, stored
	return c, nil
}

// NewCell is like Cell for a row that does not exist, and saves the read.
func (r Row[R]) NewCell(tx store.Tx) (*Cell[R], error) {
	b := r.table.bufferOf(tx)
	if b != nil && b.find(r.key.bytes()) == nil {
		r.table.newCell(b, r.key.bytes()).Row = r.table.missing()
	}
	return r.Cell(tx)
}

// IsCurrent reports whether c is shared, and has all changes of its row.
func (c *Cell[R]) IsCurrent() bool { return c.buffer != nil && !c.dropped }

// Save stores Row.
func (c *Cell[R]) Save() error { return c.change(true) }

// Delete deletes the row, and resets Row.
func (c *Cell[R]) Delete() error {
	if c.Row = c.table.missing(); !c.exists {
		return nil
	}
	return c.change(false)
}

func (c *Cell[R]) change(exists bool) error {
	c.exists = exists
	if c.buffer == nil {
		return c.write(c.tx, []byte(c.key))
	}
	if !c.dirty {
		c.dirty, c.buffer.dirty = true, append(c.buffer.dirty, c)
		c.buffer.tables[c.table.prefix].content = contentSome
	}
	return nil
}

func (c *Cell[R]) flush() error {
	if !c.dirty {
		return nil
	}
	c.dirty = false
	c.buffer.scratch = append(c.buffer.scratch[:0], c.key...)
	return c.write(c.buffer.tx, c.buffer.scratch)
}

func (c *Cell[R]) write(tx store.Tx, key []byte) error {
	if !c.exists {
		if c.absent {
			return nil
		}
		c.stored = nil
		return tx.Delete(key)
	}
	buf, err := c.table.marshal(c.Row)
	if err != nil {
		return err
	}
	defer rowBuffers.Put(buf)
	if bytes.Equal(*buf, c.stored) {
		return nil
	}
	c.stored, c.absent = nil, false
	return tx.Set(key, *buf)
}

// bufferOf returns the Buffer that keeps the rows of t, or nil.
func (t *Table[R]) bufferOf(tx store.Tx) *Buffer {
	if b, ok := tx.(*Buffer); ok && t.buffered {
		return b
	}
	return nil
}

// findCell returns the cell of a key, or nil. It first evicts a cell of another view of the table.
func (t *Table[R]) findCell(b *Buffer, key []byte) (*Cell[R], error) {
	found := b.find(key)
	if c, ok := found.(*Cell[R]); ok || found == nil {
		return c, nil
	}
	err := found.flush()
	b.drop(found)
	return nil, err
}

func (t *Table[R]) getBuffered(b *Buffer, key []byte) (row R, ok bool, err error) {
	if b.tables[t.prefix].content == contentNone {
		return t.missing(), false, nil
	}
	if c, err := t.findCell(b, key); err != nil {
		return t.missing(), false, err
	} else if c != nil {
		return c.Row, c.exists, nil
	}
	row, size, err := t.decodeStored(b.getStored(key))
	if err == nil && b.tables[t.prefix].content != contentNone {
		c := t.newCell(b, key)
		c.Row, c.exists, c.absent = row, size > 0, size == 0
	}
	return row, size > 0, err
}

func (t *Table[R]) setBuffered(b *Buffer, key []byte, row R, exists bool) error {
	if !exists && b.tables[t.prefix].content == contentNone {
		return nil
	}
	c, err := t.findCell(b, key)
	if err != nil {
		return err
	}
	if c == nil {
		c = t.newCell(b, key)
	}
	c.Row = row
	return c.change(exists)
}

func (t *Table[R]) newCell(b *Buffer, key []byte) *Cell[R] {
	c, table := &Cell[R]{table: t, buffer: b, cellState: cellState{key: string(key)}}, &b.tables[t.prefix]
	if table.cells == nil {
		table.cells = map[string]anyCell{}
	}
	table.cells[c.key], table.last, table.lastKey = c, c, c.key
	return c
}

// Preload reads those rows of r that have one further key part, in a single scan. That is several times cheaper than reading
// each, but only for neighbors, so it gives up once it has passed more other rows. It has no effect but on speed.
func (r Range[R]) Preload(tx store.Tx, parts []string) error {
	const rowsMin = 16
	t, b := r.table, r.table.bufferOf(tx)
	if b == nil || len(parts) < rowsMin || t.IsKnownEmpty(tx) {
		return nil
	}
	prefix := slices.Clip(r.prefix.bytes())
	keys := lists.Map(parts, func(part string) []byte { return protowire.AppendString(prefix, part) })
	slices.SortFunc(keys, bytes.Compare)
	addNext := func(value []byte, exists bool) error {
		row, size, err := t.decodeStored(value, exists, nil)
		if err == nil && b.find(keys[0]) == nil {
			c := t.newCell(b, keys[0])
			c.Row, c.exists = row, size > 0
		}
		keys = keys[1:]
		return err
	}
	credit := 2 // the other rows that may still be passed
	err := b.tx.Scan(prefix, keys[0], func(key, value []byte) (err error) {
		for credit--; err == nil && len(keys) > 0 && bytes.Compare(keys[0], key) <= 0; credit += 2 {
			err = addNext(value, bytes.Equal(keys[0], key))
		}
		if err == nil && (credit < 0 || len(keys) == 0) {
			return store.ErrStop
		}
		return err
	})
	for err == nil && credit >= 0 && len(keys) > 0 { // they follow the last row
		err = addNext(nil, false)
	}
	return err
}
