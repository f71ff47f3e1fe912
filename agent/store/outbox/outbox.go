// Package outbox stores the ops that an agent has emitted and that the hub's feed does not cover
// yet, in the order of emission. The feed covers an op once the agent has read it up to the offset
// at which the hub applied that op. An [Outbox] changes them, and the functions are queries on a [store.Tx]. Neither
// makes sync decisions.
//
// An op is immutable once it has a sequence number, because the hub may already have it under that
// ID. To change an op, the agent reissues it as a new op at the end. Only its proof is added later,
// by [Outbox.SignNew] in the same transaction.
//
// Within agent, it may import store and table.
package outbox

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// State is the bookkeeping of one pact's outbox.
type State struct {
	Next uint64 // position of the next entry, starting at 1
	// Author and Seq identify the newest op ever appended.
	Author crdt.Author
	Seq    crdt.Seq
	// Last becomes the next entry's After. It is the op appended last, unless ResetAcks changed it.
	Last crdt.OpID
	// Len is the number of entries.
	Len uint64
	// FirstUnsigned is the position at which SignNew continues.
	FirstUnsigned uint64
	// No entry precedes the position first, and no unacknowledged one precedes firstUnacked.
	first, firstUnacked uint64
	indexed             uint64 // entries that have no tag; see index.go
	appliedFrom         uint64 // Entry.Applied is outdated before this position
}

// Entry is one op in the outbox.
type Entry struct {
	Position uint64
	Op       crdt.Op
	// SinceMillis is when the op entered the outbox, on the agent's clock.
	SinceMillis int64
	// After is the preceding op in this outbox, possibly of an earlier incarnation, or zero if
	// there is none. A hub that does not know After reports a gap.
	After crdt.OpID
	// Acked reports whether the hub has applied the op. If so, the feed covers it at Offset.
	Acked  bool
	Offset crdt.Offset
	// Rebase, if not nil, replaces Op.Base when the op is reissued. It is set when the op that this
	// one was based on is refused.
	Rebase *crdt.Base
	// Awaited reports whether a write is waiting for the hub's result for this op.
	Awaited bool
	// Applied reports whether all of this agent's systems had the op's version when it was emitted.
	// It may be outdated; see IsApplied.
	Applied bool
}

// Base returns the base that the op would have if it were reissued.
func (e *Entry) Base() crdt.Base {
	if e.Rebase != nil {
		return *e.Rebase
	}
	return e.Op.Base
}

// ErrAuthor means that an op's author is an older incarnation than the outbox's newest op.
var ErrAuthor = errors.New("outbox: author is older than the newest op")

// Outbox is the outbox of one pact within one transaction. Several can be in use at once only if that
// is a [table.Buffer].
type Outbox struct {
	tx       store.Tx
	pact     crdt.Pact
	stateRow *table.Cell[State]
	state    *State // in stateRow
	page     openPage
}

// Open returns the outbox of a pact.
func Open(tx store.Tx, pact crdt.Pact) (*Outbox, error) {
	row, err := states.At(string(pact)).Cell(tx)
	if err != nil {
		return nil, err
	}
	row.Row.Next = max(row.Row.Next, 1)
	return &Outbox{tx: tx, pact: pact, stateRow: row, state: &row.Row}, nil
}

// Append assigns a copy of op the next sequence number of its author, and appends it. If finish is not
// nil, it is called after the number is assigned, to set a value that depends on the op's ID. The result
// is as for Peek.
func (o *Outbox) Append(op *crdt.Op, nowMillis int64, finish func(*crdt.Op) error) (*Entry, error) {
	s, seq := o.state, o.state.Seq+1
	if op.Author != s.Author {
		if !s.Author.IsZero() && op.Author.Compare(s.Author) < 0 {
			return nil, fmt.Errorf("%w: %s, newest %s", ErrAuthor, op.Author, s.Author)
		}
		if err := authorRow(o.pact, op.Author).Put(o.tx, &agentv1.OutboxAuthor{FirstPosition: s.Next}); err != nil {
			return nil, err
		}
		seq = 1
	}
	at, err := o.newSlot()
	if err != nil {
		return nil, err
	}
	at.Op = *op
	if at.Op.Seq, at.Op.Proof = seq, nil; finish != nil {
		if err := finish(&at.Op); err != nil {
			return nil, err
		}
	}
	if err := at.Op.Validate(); err != nil {
		return nil, fmt.Errorf("outbox: %w", err)
	}
	at.Position, at.SinceMillis, at.After = s.Next, nowMillis, s.Last
	s.Next, s.Len, s.Author, s.Seq, s.Last = s.Next+1, s.Len+1, op.Author, seq, at.Op.ID()
	if err := at.setOp(o.tx, at.Op); err != nil {
		return nil, err
	}
	if err := o.addToIndex(at); err != nil {
		return nil, err
	}
	if err := o.page.entries.Save(); err != nil {
		return nil, err
	}
	return &at.Entry, o.stateRow.Save()
}

// SignNew passes the ops that were appended since its previous call to sign, if there are any, and
// stores the proofs that sign sets.
func (o *Outbox) SignNew(sign func([]crdt.Op) error) error {
	const opsMax = 8 * pageSize // about one tree of new records, and small enough for the CPU's cache
	s := o.state
	var ops []crdt.Op
	for from := max(s.FirstUnsigned, 1); from < s.Next; from = s.FirstUnsigned {
		end := min(from+opsMax, s.Next)
		ops = slices.Grow(ops[:0], int(end-from))
		err := o.walk(from, end, func(at *slot) error {
			op, err := at.wholeOp(o.tx)
			ops = append(ops, op)
			return err
		})
		if err != nil {
			return err
		}
		if err := sign(ops); err != nil {
			return err
		}
		signed := ops
		err = o.walk(from, end, func(at *slot) error {
			err := at.setOp(o.tx, signed[0])
			signed = signed[1:]
			return cmp.Or(err, o.page.entries.Save())
		})
		if s.FirstUnsigned = end; err != nil {
			return err
		}
		if err := o.stateRow.Save(); err != nil {
			return err
		}
	}
	return nil
}

// findSlot returns the slot of the op with the given ID, or nil.
func (o *Outbox) findSlot(id crdt.OpID) (*slot, error) {
	s := o.state
	if s.Len == 0 {
		return nil, nil
	}
	first := s.Next - uint64(s.Seq) // an author's ops have consecutive positions
	if id.Author != s.Author {
		author, ok, err := authorRow(o.pact, id.Author).Get(o.tx)
		if err != nil || !ok {
			return nil, err
		}
		first = author.FirstPosition
	}
	position := first + uint64(id.Seq) - 1
	if position < s.first {
		return nil, nil
	}
	at, err := o.slotAt(position)
	if at == nil || at.Op.Seq != id.Seq || at.Op.Author != id.Author {
		return nil, err
	}
	return at, nil
}

// Peek returns the entry of the op with the given ID, or nil. It must not be modified, and is valid until
// it is removed or the transaction ends. Its op lacks its value and proof if the value is large; see [Find].
func (o *Outbox) Peek(id crdt.OpID) (*Entry, error) {
	at, err := o.findSlot(id)
	if at == nil {
		return nil, err
	}
	return &at.Entry, nil
}

// PeekAll is like Peek for the entries of key's record, oldest first. It ignores key.Field.
func (o *Outbox) PeekAll(key *crdt.Key) ([]*Entry, error) {
	slots, err := o.slotsOf(key)
	return table.Map(slots, func(at *slot) *Entry { return &at.Entry }), err
}

// Ack records that the hub applied the op at a position and that the feed covers it at offset. It
// clears Entry.Awaited.
func (o *Outbox) Ack(position uint64, offset crdt.Offset) error {
	at, err := o.slotAt(position)
	if at == nil {
		return err
	}
	at.Acked, at.Offset = true, offset
	o.page.acks.Row[position%pageSize] = uint64(offset) + 1
	if err := o.page.acks.Save(); err != nil {
		return err
	}
	if at.Awaited {
		if err := o.update(position, func(at *slot) { at.Awaited = false }); err != nil {
			return err
		}
	}
	if err := o.seek(&o.state.firstUnacked, isUnacked); err != nil {
		return err
	}
	return o.stateRow.Save()
}

func isUnacked(at *slot) bool { return !at.Acked }

// MarkApplied sets Entry.Applied at a position.
func (o *Outbox) MarkApplied(position uint64) error {
	return o.update(position, func(at *slot) { at.Applied = true })
}

// IsApplied reports whether op is in the outbox and MarkApplied has marked it, unless ForgetApplied was
// called after the op was appended.
func (o *Outbox) IsApplied(op *crdt.Op) (bool, error) {
	at, err := o.findSlot(op.ID())
	return at != nil && at.Applied && at.Position >= o.state.appliedFrom && at.Op.Stamp == op.Stamp && at.Op.Key == op.Key, err
}

// ForgetApplied makes IsApplied false for all current entries. It must be called when the agent's systems
// may have changed.
func (o *Outbox) ForgetApplied() error {
	if o.state.Len == 0 {
		return nil
	}
	o.state.appliedFrom = o.state.Next
	return o.stateRow.Save()
}

// NextSeq returns the sequence number that Append will assign to the next op of an author.
func (o *Outbox) NextSeq(author crdt.Author) crdt.Seq {
	if author != o.state.Author {
		return 1
	}
	return o.state.Seq + 1
}

// MarkAwaited records that a write is waiting for the hub's result for the op at a position.
func (o *Outbox) MarkAwaited(position uint64) error {
	return o.update(position, func(at *slot) { at.Awaited = true })
}

// Rebase sets the base that the op at a position gets if it is reissued.
func (o *Outbox) Rebase(position uint64, base crdt.Base) error {
	return o.update(position, func(at *slot) { at.Rebase = &base })
}

// Drop removes the entry at a position.
func (o *Outbox) Drop(position uint64) error { return o.dropRange(position, position+1) }

// dropRange removes the entries from the position from up to but excluding end.
func (o *Outbox) dropRange(from, end uint64) error {
	if err := o.remove(from, end); err != nil {
		return err
	}
	oldFirst := o.state.first
	first := oldFirst
	if err := o.seek(&first, func(*slot) bool { return true }); err != nil {
		return err
	}
	o.state.first = first
	if err := o.seek(&o.state.firstUnacked, isUnacked); err != nil {
		return err
	}
	if err := o.dropTags(oldFirst); err != nil {
		return err
	}
	return o.stateRow.Save()
}

// dropMax limits the entries that one call of DropCovered removes.
const dropMax = 2048

// DropCovered removes the leading acknowledged entries that the feed cursor has passed. It first passes
// each to release, as Peek returns it, and stops if that returns false. release must not change the
// outbox. DropCovered removes a limited number, and reports whether it reached that limit.
func (o *Outbox) DropCovered(cursor crdt.Offset, release func(*Entry) (bool, error)) (more bool, err error) {
	end, n := o.state.first, 0
	err = o.walk(o.state.first, o.state.firstUnacked, func(at *slot) error {
		if at.Offset > cursor || n == dropMax {
			return store.ErrStop
		}
		if ok, err := release(&at.Entry); !ok || err != nil {
			return cmp.Or(err, store.ErrStop)
		}
		end, n = at.Position+1, n+1
		return nil
	})
	if err != nil || n == 0 {
		return false, err
	}
	return n == dropMax, o.dropRange(max(o.state.first, 1), end)
}

// ResetAcks marks every entry as unacknowledged and chains each to the entry before it. A hub with
// a new epoch may not know the refused ops that were between them.
func (o *Outbox) ResetAcks() (err error) {
	s := o.state
	if s.Last, err = Predecessor(o.tx, o.pact); err != nil {
		return err
	}
	err = o.walk(s.first, s.Next, func(at *slot) error {
		after := s.Last
		at.Acked, at.Offset, s.Last = false, 0, at.Op.ID()
		if err := o.page.acks.Delete(); err != nil || at.After == after {
			return err
		}
		at.After = after
		return o.page.entries.Save()
	})
	if err != nil {
		return err
	}
	s.firstUnacked = s.first
	return o.stateRow.Save()
}
