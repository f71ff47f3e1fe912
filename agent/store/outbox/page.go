package outbox

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
)

// Entries are appended, sent, acknowledged and removed in order, so consecutive ones share a row. Their
// acknowledgments share another, so that a full page is usually written only once.
const (
	pageSize = 32
	// inlineBytesMax limits a value in a page. A larger one is spilled to a row of its own, so that
	// appending to the page is cheap.
	inlineBytesMax = 1 << 10
)

// page holds the entries whose positions have the same quotient by pageSize, by the remainder. It is nil
// if there are none.
type page *[pageSize]slot

// acks holds 0 for each position of a page that is not acknowledged, and else its Entry.Offset plus 1.
type acks [pageSize]uint64

// slot is an entry, unless its position is 0.
type slot struct {
	Entry
	spilled bool // Op lacks its value and proof, and spilledRow has the whole op
	indexed bool // see index.go
}

// openPage holds the rows of the page that an Outbox used last.
type openPage struct {
	number  uint64
	entries *table.Cell[page]
	acks    *table.Cell[acks]
}

func (s *slot) spilledRow() table.Row[crdt.Op] {
	return opRows.At(string(s.Op.Key.Pact), table.Number(s.Position))
}

// load sets e to the entry with its whole op.
func (s *slot) load(tx store.Tx, e *Entry) (err error) {
	*e = s.Entry
	e.Op, err = s.wholeOp(tx)
	return err
}

// wholeOp returns the entry's op with its value and proof.
func (s *slot) wholeOp(tx store.Tx) (op crdt.Op, err error) {
	if op = s.Op; s.spilled {
		if op, err = s.spilledRow().Load(tx); err != nil {
			return op, err
		}
	}
	if len(op.Value) == 0 {
		return op, fmt.Errorf("%w: the value of outbox entry %d is missing", table.ErrCorrupt, s.Position)
	}
	return op, nil
}

// setOp sets the op of the entry. The caller saves its page.
func (s *slot) setOp(tx store.Tx, op crdt.Op) error {
	if s.Op, s.spilled = op, len(op.Value) > inlineBytesMax; !s.spilled {
		return nil
	}
	s.Op.Value, s.Op.Proof = nil, nil
	return s.spilledRow().Put(tx, op)
}

// turnTo sets o.page to the page of a position.
func (o *Outbox) turnTo(position uint64) (err error) {
	p := openPage{number: position / pageSize}
	if o.page.entries != nil && o.page.number == p.number {
		return nil
	}
	if p.entries, err = pages.At(string(o.pact), table.Number(p.number)).Cell(o.tx); err != nil {
		return err
	}
	if p.acks, err = ackRows.At(string(o.pact), table.Number(p.number)).Cell(o.tx); err != nil {
		return err
	}
	o.page = p
	return nil
}

// slotAt returns the slot at a position, or nil, and turns to its page.
func (o *Outbox) slotAt(position uint64) (*slot, error) {
	if err := o.turnTo(position); err != nil || o.page.entries.Row == nil {
		return nil, err
	}
	at := &o.page.entries.Row[position%pageSize]
	if at.Position == 0 {
		return nil, nil
	}
	ack := o.page.acks.Row[position%pageSize]
	at.Acked, at.Offset = ack > 0, crdt.Offset(max(ack, 1)-1)
	return at, nil
}

// update applies change to the slot at a position, if there is one.
func (o *Outbox) update(position uint64, change func(*slot)) error {
	at, err := o.slotAt(position)
	if at == nil {
		return err
	}
	change(at)
	return o.page.entries.Save()
}

// walk calls fn for the slots from the position from up to but excluding end, until fn returns
// store.ErrStop. During each call, o.page is the slot's page.
func (o *Outbox) walk(from, end uint64, fn func(*slot) error) error {
	for position := max(from, o.state.first); position < end; position++ {
		at, err := o.slotAt(position)
		if at != nil {
			err = fn(at)
		}
		if errors.Is(err, store.ErrStop) {
			return nil
		} else if err != nil {
			return err
		}
	}
	return nil
}

// seek moves *position up to the first entry that matches, or to the end of the outbox.
func (o *Outbox) seek(position *uint64, match func(*slot) bool) error {
	from := *position
	*position = o.state.Next
	return o.walk(from, o.state.Next, func(at *slot) error {
		if !match(at) {
			return nil
		}
		*position = at.Position
		return store.ErrStop
	})
}

// newSlot returns the empty slot for the next entry, and turns to its page.
func (o *Outbox) newSlot() (*slot, error) {
	if err := o.turnTo(o.state.Next); err != nil {
		return nil, err
	}
	if o.page.entries.Row == nil {
		o.page.entries.Row = new([pageSize]slot)
	}
	return &o.page.entries.Row[o.state.Next%pageSize], nil
}

// remove removes the entries from the position from up to but excluding end. The caller saves the state.
func (o *Outbox) remove(from, end uint64) error {
	for ; from < end; from += pageSize - from%pageSize {
		if err := o.turnTo(from); err != nil {
			return err
		}
		entries, kept := o.page.entries, false
		for i := 0; entries.Row != nil && i < pageSize; i++ {
			if at := &entries.Row[i]; at.Position < from || at.Position >= end {
				kept = kept || at.Position != 0
			} else if err := o.release(at); err != nil {
				return err
			}
		}
		var err error
		if kept {
			err = entries.Save()
		} else {
			err = errors.Join(entries.Delete(), o.page.acks.Delete())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// release empties a slot, and removes what belongs to it outside of its page.
func (o *Outbox) release(at *slot) error {
	o.state.Len--
	if at.spilled {
		if err := at.spilledRow().Delete(o.tx); err != nil {
			return err
		}
	}
	err := o.removeFromIndex(at)
	at.Position = 0
	return err
}
