package table

import (
	"bytes"
	"fmt"

	"github.com/entente-sync/entente/agent/store"
)

// Cache keeps the decoded rows of [Table.Retained] tables from one update of a store to the next. In a
// bulk change, several steps within a second use each such row. The zero Cache is empty. It is not
// safe for concurrent use.
type Cache struct {
	buffer  *Buffer // nil if the cache is empty
	version uint64  // the state of the store that buffer has
}

const (
	// retainMillis is how long a Cache keeps a row, so that an idle agent frees the memory.
	retainMillis = 3000
	// cellBytes is charged for each row besides its stored size.
	cellBytes = 256
)

// Retained is like [Table.Buffered], but a [Cache] also keeps the newest rows, up to a stored size of
// bytesMax. A row must not differ in any way that matters from the result of encoding and decoding it.
func (t *Table[R]) Retained(bytesMax int) *Table[R] {
	view := t.Buffered()
	view.retainedBytes = bytesMax
	return view
}

// retainedCells lists the cells of one table that outlive their transactions, oldest first.
type retainedCells struct {
	cells           []retainedCell
	bytes, bytesMax int
}

type retainedCell struct {
	anyCell
	bytes       int
	sinceMillis int64
}

// Update calls fn with a Buffer on top of tx, which must be an update, and flushes it. The cache is
// emptied if fn fails, if tx is rolled back, or if another update writes to the store.
func (c *Cache) Update(tx store.Tx, nowMillis int64, fn func(*Buffer) error) error {
	b := c.buffer
	if c.buffer = nil; b == nil || c.version != tx.Version() {
		b = BufferOf(tx)
	}
	b.tx = tx
	if err := fn(b); err != nil {
		return err
	}
	if err := b.Flush(); err != nil {
		return err
	}
	b.retain(nowMillis)
	c.buffer, c.version, b.tx = b, tx.Version(), nil
	return nil
}

// retain drops the cells that may not outlive the transaction.
func (b *Buffer) retain(nowMillis int64) {
	for _, c := range b.added {
		s, limit := c.state(), c.retainedBytes()
		if limit == 0 || !s.exists || s.dropped {
			b.drop(c)
			continue
		}
		kept := &b.tables[s.key[0]].retained
		kept.cells = append(kept.cells, retainedCell{c, s.size + cellBytes, nowMillis})
		kept.bytes, kept.bytesMax = kept.bytes+s.size+cellBytes, limit
	}
	clear(b.added)
	b.added = b.added[:0]
	for i := range b.tables {
		table := &b.tables[i]
		b.evict(&table.retained, nowMillis)
		if len(table.cells) == 0 && table.content == contentSome {
			*table = tableState{} // it may have become empty
		}
	}
}

func (b *Buffer) evict(kept *retainedCells, nowMillis int64) {
	for ; len(kept.cells) > 0; kept.cells = kept.cells[1:] {
		oldest := &kept.cells[0]
		age := nowMillis - oldest.sinceMillis
		if kept.bytes <= kept.bytesMax && age >= 0 && age < retainMillis && oldest.state().exists {
			return
		}
		b.drop(oldest.anyCell)
		kept.bytes -= oldest.bytes
		*oldest = retainedCell{}
	}
}

// Verify returns an error if a row in b differs from the stored one, which means that it was changed
// without being stored. Tests call it after every Flush, so it checks only a sample of a large table.
func (b *Buffer) Verify() error {
	const sampleRows = 64
	for i := range b.tables {
		n := 0
		for _, c := range b.tables[i].cells { // in any order
			if n++; n > sampleRows {
				break
			}
			if err := c.verify(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *Cell[R]) verify() error {
	if c.table.retainedBytes == 0 {
		return nil
	}
	stored, exists, err := c.buffer.tx.Get([]byte(c.key))
	if err != nil || !exists && !c.exists {
		return err
	}
	if c.exists {
		buf, err := c.table.marshal(c.Row)
		if err != nil {
			return err
		}
		defer rowBuffers.Put(buf)
		if bytes.Equal(*buf, stored) {
			return nil
		}
	}
	return c.table.wrap(fmt.Errorf("row %q was changed but not stored", c.key))
}
