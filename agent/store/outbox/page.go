package outbox

import (
	"errors"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Entries are appended, sent, acknowledged and removed in order, so consecutive ones share a row.
const (
	pageSize = 16
	// inlineBytesMax limits a value in a page. A larger one is spilled to a row of its own, so that
	// rewriting a page is cheap.
	inlineBytesMax = 1 << 10
)

// page holds the entries whose positions have the same quotient by pageSize, in order.
type page []slot

// slot is an entry in a page.
type slot struct {
	Entry
	spilled bool // Op.Value is in valueRow
}

func (s *slot) valueRow() table.Row[*agentv1.OutboxValue] {
	return table.OutboxValues.At(string(s.Op.Key.Pact), table.Number(s.Position))
}

// load returns the entry with its value.
func (s *slot) load(tx store.Tx) (Entry, error) {
	e := s.Entry
	if !s.spilled {
		return e, nil
	}
	m, ok, err := s.valueRow().Get(tx)
	if err == nil && !ok {
		err = fmt.Errorf("%w: the value of outbox entry %d is missing", table.ErrCorrupt, s.Position)
	}
	e.Op.Value = m.Value
	return e, err
}

func (s *slot) setValue(tx store.Tx, value []byte) error {
	if s.spilled = s.spilled || len(value) > inlineBytesMax; !s.spilled {
		s.Op.Value = value
		return nil
	}
	s.Op.Value = nil
	return s.valueRow().Put(tx, &agentv1.OutboxValue{Value: value})
}

// index returns the index of the slot at a position, or -1.
func (p page) index(position uint64) int {
	for i := range p {
		if p[i].Position == position {
			return i
		}
	}
	return -1
}

func getEntry(tx store.Tx, pact crdt.Pact, position uint64) (e Entry, ok bool, err error) {
	p, err := pageRow(pact, position).Load(tx)
	i := p.index(position)
	if i < 0 {
		return e, false, err
	}
	e, err = p[i].load(tx)
	return e, err == nil, err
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
		for i := range p {
			if p[i].Position < from || p[i].Position >= end {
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

// addEntry stores e, which must follow all entries, and indexes it by its record.
func addEntry(tx store.Tx, e *Entry) error {
	row, indexRow := pageRow(e.Op.Key.Pact, e.Position), recordRow(e.Op.Key)
	p, err := row.Load(tx)
	if err != nil {
		return err
	}
	if p == nil {
		p = make(page, 0, pageSize)
	}
	p = append(p, slot{Entry: *e})
	if err := p[len(p)-1].setValue(tx, e.Op.Value); err != nil {
		return err
	}
	index, err := indexRow.Load(tx)
	if err != nil {
		return err
	}
	index.Positions = append(index.Positions, e.Position)
	return errors.Join(row.Put(tx, p), indexRow.Put(tx, index))
}

// removeEntry reverses addEntry.
func removeEntry(tx store.Tx, e *Entry) (existed bool, err error) {
	row, indexRow := pageRow(e.Op.Key.Pact, e.Position), recordRow(e.Op.Key)
	p, err := row.Load(tx)
	i := p.index(e.Position)
	if i < 0 {
		return false, err
	}
	if p[i].spilled {
		if err := p[i].valueRow().Delete(tx); err != nil {
			return false, err
		}
	}
	index, err := indexRow.Load(tx)
	if err != nil {
		return false, err
	}
	if at := slices.Index(index.Positions, e.Position); at >= 0 {
		index.Positions = without(index.Positions, at)
	}
	p = without(p, i)
	return true, errors.Join(putOrDelete(tx, row, p, len(p)), putOrDelete(tx, indexRow, index, len(index.Positions)))
}

// without removes element i. That is usually the first, and then nothing is moved.
func without[S ~[]E, E any](list S, i int) S {
	if i == 0 {
		return list[1:]
	}
	return slices.Delete(list, i, i+1)
}

// putOrDelete stores a row with n elements, or deletes it if it has none.
func putOrDelete[R any](tx store.Tx, at table.Row[R], row R, n int) error {
	if n == 0 {
		return at.Delete(tx)
	}
	return at.Put(tx, row)
}
