package outbox

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Entries are appended, sent, acknowledged and removed in order, so consecutive ones share a row. Their
// values share another, because acknowledging and removing an entry does not need them.
const (
	pageSize = 32
	// inlineBytesMax limits a value in a shared row. A larger one is spilled to a row of its own, so that
	// appending to that row is cheap.
	inlineBytesMax = 1 << 10
)

// page holds the entries whose positions have the same quotient by pageSize, in order.
type page []slot

// slot is an entry without its op's value.
type slot struct {
	Entry
	spilled bool // the value is in spilledRow
	indexed bool // see index.go
}

// pageValues holds the values of a page by the remainder of their position. It may still have those
// of removed entries.
type pageValues *[pageSize][]byte

func (s *slot) spilledRow() table.Row[*agentv1.OutboxValue] {
	return table.OutboxValues.At(string(s.Op.Key.Pact), table.Number(s.Position))
}

// load returns the entry with its value.
func (s *slot) load(tx store.Tx) (e Entry, err error) {
	e = s.Entry
	if s.spilled {
		var m *agentv1.OutboxValue
		m, err = s.spilledRow().Load(tx)
		e.Op.Value = m.Value
	} else {
		var all pageValues
		if all, err = valuesRow(s.Op.Key.Pact, s.Position).Load(tx); all != nil {
			e.Op.Value = all[s.Position%pageSize]
		}
	}
	if err == nil && len(e.Op.Value) == 0 {
		err = fmt.Errorf("%w: the value of outbox entry %d is missing", table.ErrCorrupt, s.Position)
	}
	return e, err
}

// setValue stores the value of the entry. If it exceeds inlineBytesMax, the caller must store the page.
func (s *slot) setValue(tx store.Tx, value []byte) error {
	if s.spilled = s.spilled || len(value) > inlineBytesMax; s.spilled {
		return s.spilledRow().Put(tx, &agentv1.OutboxValue{Value: value})
	}
	row := valuesRow(s.Op.Key.Pact, s.Position)
	all, err := row.Load(tx)
	if err != nil {
		return err
	}
	if all == nil {
		all = new([pageSize][]byte)
	}
	all[s.Position%pageSize] = value
	return row.Put(tx, all)
}

// index returns the index of the slot at a position, or -1.
func (p page) index(position uint64) int {
	if len(p) == 0 || position < p[0].Position {
		return -1
	}
	i := int(min(position-p[0].Position, uint64(len(p)-1))) // right unless an entry was dropped
	for p[i].Position > position {
		i--
	}
	if p[i].Position != position {
		return -1
	}
	return i
}

// getSlot returns the slot at a position, or nil. It is valid until the outbox changes.
func getSlot(tx store.Tx, pact crdt.Pact, position uint64) (*slot, error) {
	p, err := pageRow(pact, position).Load(tx)
	if i := p.index(position); i >= 0 {
		return &p[i], nil
	}
	return nil, err
}

// update applies change to the slot at a position, if there is one.
func update(tx store.Tx, pact crdt.Pact, position uint64, change func(*slot) error) error {
	row := pageRow(pact, position)
	p, err := row.Load(tx)
	i := p.index(position)
	if i < 0 {
		return err
	}
	if err := change(&p[i]); err != nil {
		return err
	}
	return row.Put(tx, p)
}

// walk calls fn for the slots from the position from up to but excluding end, until fn returns
// store.ErrStop. fn must not add or remove entries.
func walk(tx store.Tx, pact crdt.Pact, from, end uint64, fn func(*slot) error) error {
	for ; from < end; from += pageSize - from%pageSize {
		p, err := pageRow(pact, from).Load(tx)
		if err != nil {
			return err
		}
		for i := max(p.index(from), 0); i < len(p) && p[i].Position < end; i++ {
			if p[i].Position < from {
				continue
			}
			if err := fn(&p[i]); errors.Is(err, store.ErrStop) {
				return nil
			} else if err != nil {
				return err
			}
		}
	}
	return nil
}

// addEntry stores and indexes e, which must follow all entries. The caller stores s.
func addEntry(tx store.Tx, s *State, e *Entry) error {
	row := pageRow(e.Op.Key.Pact, e.Position)
	p, err := row.Load(tx)
	if err != nil {
		return err
	}
	if len(p) == cap(p) { // most pages get either a few entries or all
		const few = 4
		size := pageSize
		if s.Len == 0 {
			size = few
		}
		p = append(make(page, 0, size), p...)
	}
	p = append(p, slot{Entry: *e})
	at := &p[len(p)-1]
	at.Op.Value = nil
	s.Len++
	if err := at.setValue(tx, e.Op.Value); err != nil {
		return err
	}
	if err := addToIndex(tx, s, at); err != nil {
		return err
	}
	return row.Put(tx, p)
}

// removeEntries removes the entries from the position from up to but excluding end. The caller stores s.
func removeEntries(tx store.Tx, pact crdt.Pact, s *State, from, end uint64) error {
	for ; from < end; from += pageSize - from%pageSize {
		row := pageRow(pact, from)
		p, err := row.Load(tx)
		if err != nil {
			return err
		}
		kept := p[:0]
		for i := range p {
			if p[i].Position < from || p[i].Position >= end {
				kept = append(kept, p[i])
			} else if err := releaseSlot(tx, s, &p[i]); err != nil {
				return err
			}
		}
		switch {
		case len(kept) == len(p):
		case len(kept) == 0:
			err = errors.Join(row.Delete(tx), valuesRow(pact, from).Delete(tx))
		default:
			err = row.Put(tx, kept)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// releaseSlot removes what belongs to an entry outside of its page.
func releaseSlot(tx store.Tx, s *State, at *slot) error {
	s.Len--
	if at.spilled {
		if err := at.spilledRow().Delete(tx); err != nil {
			return err
		}
	}
	return removeFromIndex(tx, s, at)
}
