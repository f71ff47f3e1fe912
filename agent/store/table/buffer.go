package table

import "github.com/entente-sync/entente/agent/store"

// Buffer is a transaction that keeps the rows of [Table.Buffered] tables in decoded form. Such a row is
// decoded once, and encoded once for each Flush, however often it is read and written. All other
// accesses see these writes, except that a running scan may miss those of its callback.
type Buffer struct {
	tx     store.Tx
	cells  map[string]anyCell
	dirty  []anyCell // in order of their first change, so that the writes are deterministic
	tables [256]bool // the prefixes that occur in cells
}

// BufferOf returns tx if it is a Buffer, and otherwise a new Buffer on top of it. The caller must not
// use the underlying transaction until it has called Flush for the last time.
func BufferOf(tx store.Tx) *Buffer {
	if b, ok := tx.(*Buffer); ok {
		return b
	}
	return &Buffer{tx: tx, cells: map[string]anyCell{}}
}

// Buffered returns a view of t whose rows a [Buffer] keeps. All readers then share the memory that a row
// refers to, so whoever modifies it must Put the row.
func (t *Table[R]) Buffered() *Table[R] {
	view := *t
	view.buffered = true
	return &view
}

// Flush writes the changed rows to the underlying transaction. They stay in the buffer.
func (b *Buffer) Flush() error {
	for _, c := range b.dirty {
		if err := c.flush(b.tx); err != nil {
			return err
		}
	}
	b.dirty = b.dirty[:0]
	return nil
}

// Get implements store.Tx.
func (b *Buffer) Get(key []byte) ([]byte, bool, error) {
	if c := b.find(key); c != nil {
		if err := c.flush(b.tx); err != nil {
			return nil, false, err
		}
	}
	return b.tx.Get(key)
}

// Set implements store.Tx.
func (b *Buffer) Set(key, value []byte) error {
	b.forget(key)
	return b.tx.Set(key, value)
}

// Delete implements store.Tx.
func (b *Buffer) Delete(key []byte) error {
	b.forget(key)
	return b.tx.Delete(key)
}

// Scan implements store.Tx.
func (b *Buffer) Scan(prefix, from []byte, fn func(key, value []byte) error) error {
	if len(prefix) == 0 || b.tables[prefix[0]] {
		if err := b.Flush(); err != nil {
			return err
		}
	}
	return b.tx.Scan(prefix, from, fn)
}

func (b *Buffer) find(key []byte) anyCell {
	if len(key) == 0 || !b.tables[key[0]] {
		return nil
	}
	return b.cells[string(key)]
}

func (b *Buffer) forget(key []byte) {
	if c := b.find(key); c != nil {
		c.discard()
		delete(b.cells, string(key))
	}
}

// cell is a row in a Buffer.
type cell[R any] struct {
	at            Row[R]
	row           R
	exists, dirty bool
}

type anyCell interface {
	flush(store.Tx) error
	discard()
}

func (c *cell[R]) discard() { c.dirty = false }

func (c *cell[R]) flush(tx store.Tx) error {
	if !c.dirty {
		return nil
	}
	if c.dirty = false; !c.exists {
		return tx.Delete(c.at.Key)
	}
	_, err := c.at.Write(tx, c.row)
	return err
}

// bufferOf returns the Buffer that keeps r, or nil.
func (r Row[R]) bufferOf(tx store.Tx) *Buffer {
	if b, ok := tx.(*Buffer); ok && r.table.buffered {
		return b
	}
	return nil
}

func (r Row[R]) getBuffered(b *Buffer) (row R, ok bool, err error) {
	if c, found := b.cells[string(r.Key)].(*cell[R]); found {
		return c.row, c.exists, nil
	}
	if row, ok, err = r.read(b); err == nil {
		c := r.newCell(b)
		c.row, c.exists = row, ok
	}
	return row, ok, err
}

func (r Row[R]) setBuffered(b *Buffer, row R, exists bool) {
	c, found := b.cells[string(r.Key)].(*cell[R])
	if !found {
		b.forget(r.Key) // another view of the table may have the row
		c = r.newCell(b)
	}
	if !c.dirty {
		b.dirty = append(b.dirty, c)
	}
	c.row, c.exists, c.dirty = row, exists, true
}

func (r Row[R]) newCell(b *Buffer) *cell[R] {
	c := &cell[R]{at: r}
	b.cells[string(r.Key)], b.tables[r.Key[0]] = c, true
	return c
}
