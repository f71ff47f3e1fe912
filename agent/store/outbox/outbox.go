// Package outbox stores the ops that an agent has emitted and that the hub's feed does not cover
// yet, in the order of emission. The feed covers an op once the agent has read it up to the offset
// at which the hub applied that op. The functions operate on a [store.Tx] and make no sync
// decisions.
//
// An op is immutable once it has a sequence number, because the hub may already have it under that
// ID. To change an op, the agent reissues it as a new op at the end. Only its proof is added later,
// by [SignNew] in the same transaction.
package outbox

import (
	"cmp"
	"errors"
	"fmt"
	"math"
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

// GetState returns the state of a pact's outbox.
func GetState(tx store.Tx, pact crdt.Pact) (State, error) {
	s, err := states.At(string(pact)).Load(tx)
	s.Next = max(s.Next, 1)
	return s, err
}

func putState(tx store.Tx, pact crdt.Pact, s State) error { return states.At(string(pact)).Put(tx, s) }

// Append assigns op the next sequence number of its author and appends it to the outbox. If finish
// is not nil, it is called after the number is assigned, to set a value that depends on the op's
// ID.
func Append(tx store.Tx, op crdt.Op, nowMillis int64, finish func(*crdt.Op) error) (crdt.Op, error) {
	s, err := GetState(tx, op.Key.Pact)
	if err != nil {
		return op, err
	}
	switch c := op.Author.Compare(s.Author); {
	case c == 0:
		s.Seq++
	case s.Author.IsZero() || c > 0:
		s.Author, s.Seq = op.Author, 1
		if err := authorRow(op.Key.Pact, op.Author).Put(tx, &agentv1.OutboxAuthor{FirstPosition: s.Next}); err != nil {
			return op, err
		}
	default:
		return op, fmt.Errorf("%w: %s, newest %s", ErrAuthor, op.Author, s.Author)
	}
	op.Seq = s.Seq
	if finish != nil {
		if err := finish(&op); err != nil {
			return op, err
		}
	}
	if err := op.Validate(); err != nil {
		return op, fmt.Errorf("outbox: %w", err)
	}
	e := Entry{Position: s.Next, Op: op, SinceMillis: nowMillis, After: s.Last}
	s.Next, s.Last = s.Next+1, op.ID()
	if err := addEntry(tx, &s, &e); err != nil {
		return op, err
	}
	return op, putState(tx, op.Key.Pact, s)
}

// SignNew passes the ops that were appended since its previous call to sign, if there are any, and
// stores the values that sign sets.
func SignNew(tx store.Tx, pact crdt.Pact, sign func([]crdt.Op) error) error {
	s, err := GetState(tx, pact)
	first := max(s.FirstUnsigned, 1)
	if err != nil || first == s.Next {
		return err
	}
	ops, slots := make([]crdt.Op, 0, s.Next-first), make([]*slot, 0, s.Next-first)
	err = walk(tx, pact, first, s.Next, func(at *slot) error {
		e, err := at.load(tx)
		ops, slots = append(ops, e.Op), append(slots, at)
		return err
	})
	if err != nil {
		return err
	}
	if err := sign(ops); err != nil {
		return err
	}
	for i, at := range slots {
		if v := ops[i].Value; len(v) > inlineBytesMax {
			err = update(tx, pact, at.Position, func(at *slot) error { return at.setValue(tx, v) })
		} else {
			err = at.setValue(tx, v)
		}
		if err != nil {
			return err
		}
	}
	s.FirstUnsigned = s.Next
	return putState(tx, pact, s)
}

// findSlot returns the slot of the op with the given ID, or nil.
func findSlot(tx store.Tx, pact crdt.Pact, id crdt.OpID) (*slot, error) {
	s, err := GetState(tx, pact)
	if err != nil || s.Len == 0 {
		return nil, err
	}
	first := s.Next - uint64(s.Seq) // an author's ops have consecutive positions
	if id.Author != s.Author {
		author, ok, err := authorRow(pact, id.Author).Get(tx)
		if err != nil || !ok {
			return nil, err
		}
		first = author.FirstPosition
	}
	position := first + uint64(id.Seq) - 1
	if position < s.first {
		return nil, nil
	}
	at, err := getSlot(tx, pact, position)
	if at == nil || at.Op.ID() != id {
		return nil, err
	}
	return at, nil
}

// Find returns the entry of the op with the given ID.
func Find(tx store.Tx, pact crdt.Pact, id crdt.OpID) (e Entry, ok bool, err error) {
	at, err := findSlot(tx, pact, id)
	if at == nil {
		return e, false, err
	}
	e, err = at.load(tx)
	return e, err == nil, err
}

// Peek is like Find, but faster, because the entry's op has no value.
func Peek(tx store.Tx, pact crdt.Pact, id crdt.OpID) (e Entry, ok bool, err error) {
	at, err := findSlot(tx, pact, id)
	if at == nil {
		return e, false, err
	}
	return at.Entry, true, nil
}

// Pending returns the entries of one register, oldest first.
func Pending(tx store.Tx, key crdt.Key) ([]Entry, error) {
	all, err := PendingOf(tx, key)
	return slices.DeleteFunc(all, func(e Entry) bool { return e.Op.Key.Field != key.Field }), err
}

// PendingOf returns the entries of key's record, oldest first. It ignores key.Field.
func PendingOf(tx store.Tx, key crdt.Key) (out []Entry, err error) {
	slots, err := slotsOf(tx, key)
	if len(slots) == 0 {
		return nil, err
	}
	tx, out = sharePages(tx), make([]Entry, len(slots))
	for i, at := range slots {
		if out[i], err = at.load(tx); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// PeekOps returns the ops of the entries that PendingOf returns, without their values.
func PeekOps(tx store.Tx, key crdt.Key) ([]crdt.Op, error) {
	slots, err := slotsOf(tx, key)
	return table.Map(slots, func(at *slot) crdt.Op { return at.Op }), err
}

// sharePages returns a transaction in which reading several entries decodes each row once, even if tx
// is a view. It must not be used for writes.
func sharePages(tx store.Tx) store.Tx { return table.BufferOf(tx) }

// Unacked returns at most limit unacknowledged entries, starting at position from (0 for the first).
func Unacked(tx store.Tx, pact crdt.Pact, from uint64, limit int) ([]Entry, error) {
	s, err := GetState(tx, pact)
	if from = max(from, s.firstUnacked); err != nil || from >= s.Next {
		return nil, err
	}
	tx = sharePages(tx)
	out := make([]Entry, 0, min(uint64(limit), s.Next-from))
	err = walk(tx, pact, from, s.Next, func(at *slot) error {
		if at.Acked {
			return nil
		}
		e, err := at.load(tx)
		if out = append(out, e); err == nil && len(out) >= limit {
			return store.ErrStop
		}
		return err
	})
	return out, err
}

// Ack records that the hub applied e's op and that the feed covers it at offset. It clears
// Entry.Awaited.
func Ack(tx store.Tx, e Entry, offset crdt.Offset) error {
	pact := e.Op.Key.Pact
	err := update(tx, pact, e.Position, func(at *slot) error {
		at.Acked, at.Offset, at.Awaited = true, offset, false
		return nil
	})
	if err != nil {
		return err
	}
	s, err := GetState(tx, pact)
	if err != nil {
		return err
	}
	if err := seek(tx, pact, &s.firstUnacked, s.Next, isUnacked); err != nil {
		return err
	}
	return putState(tx, pact, s)
}

func isUnacked(at *slot) bool { return !at.Acked }

// seek moves *position up to the first entry that matches, or to end if there is none.
func seek(tx store.Tx, pact crdt.Pact, position *uint64, end uint64, match func(*slot) bool) error {
	from := *position
	*position = end
	return walk(tx, pact, from, end, func(at *slot) error {
		if !match(at) {
			return nil
		}
		*position = at.Position
		return store.ErrStop
	})
}

// MarkApplied sets Entry.Applied for the op with the given ID, if it is in the outbox.
func MarkApplied(tx store.Tx, pact crdt.Pact, id crdt.OpID) error {
	at, err := findSlot(tx, pact, id)
	if at == nil {
		return err
	}
	return update(tx, pact, at.Position, func(at *slot) error {
		at.Applied = true
		return nil
	})
}

// IsApplied reports whether op is in the outbox and MarkApplied has marked it, unless ForgetApplied was
// called after the op was appended.
func IsApplied(tx store.Tx, op *crdt.Op) (bool, error) {
	at, err := findSlot(tx, op.Key.Pact, op.ID())
	if at == nil || !at.Applied || at.Op.Key != op.Key || at.Op.Stamp != op.Stamp {
		return false, err
	}
	s, err := GetState(tx, op.Key.Pact)
	return err == nil && at.Position >= s.appliedFrom, err
}

// ForgetApplied makes IsApplied false for all current entries. It must be called when the agent's systems
// may have changed.
func ForgetApplied(tx store.Tx, pact crdt.Pact) error {
	s, err := GetState(tx, pact)
	if err != nil || s.Len == 0 {
		return err
	}
	s.appliedFrom = s.Next
	return putState(tx, pact, s)
}

// MarkAwaited records that a write is waiting for the hub's result for e's op.
func MarkAwaited(tx store.Tx, e Entry) error {
	return update(tx, e.Op.Key.Pact, e.Position, func(at *slot) error {
		at.Awaited = true
		return nil
	})
}

// Rebase sets the base that e's op gets if it is reissued.
func Rebase(tx store.Tx, e Entry, base crdt.Base) error {
	return update(tx, e.Op.Key.Pact, e.Position, func(at *slot) error {
		at.Rebase = &base
		return nil
	})
}

// Drop removes an entry.
func Drop(tx store.Tx, e Entry) error { return dropRange(tx, e.Op.Key.Pact, e.Position, e.Position+1) }

// dropRange removes the entries from the position from up to but excluding end.
func dropRange(tx store.Tx, pact crdt.Pact, from, end uint64) error {
	s, err := GetState(tx, pact)
	if err != nil {
		return err
	}
	if err := removeEntries(tx, pact, &s, from, end); err != nil {
		return err
	}
	oldFirst := s.first
	if err := seek(tx, pact, &s.first, s.Next, func(*slot) bool { return true }); err != nil {
		return err
	}
	if err := seek(tx, pact, &s.firstUnacked, s.Next, isUnacked); err != nil {
		return err
	}
	if err := dropTags(tx, pact, &s, oldFirst); err != nil {
		return err
	}
	return putState(tx, pact, s)
}

// dropMax limits the entries that one call of DropCovered removes.
const dropMax = 2048

// DropCovered removes the leading acknowledged entries that the feed cursor has passed. It first passes
// each to release, without its op's value, and stops if that returns false. release must not change
// the outbox or keep the entry. DropCovered removes a limited number, and reports whether it reached
// that limit.
func DropCovered(tx store.Tx, pact crdt.Pact, cursor crdt.Offset, release func(*Entry) (bool, error)) (more bool, err error) {
	s, err := GetState(tx, pact)
	if err != nil {
		return false, err
	}
	end, n := s.first, 0
	err = walk(tx, pact, s.first, s.firstUnacked, func(at *slot) error {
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
	return n == dropMax, dropRange(tx, pact, s.first, end)
}

// First returns the oldest entry, or the zero Entry if the outbox is empty.
func First(tx store.Tx, pact crdt.Pact) (Entry, error) {
	all, err := list(tx, pact, 1)
	if len(all) == 0 {
		return Entry{}, err
	}
	return all[0], err
}

// Predecessor returns the op that precedes the outbox's first entry, or the last op if the outbox
// is empty. The outcome of all ops up to it is known. It is zero if there is no such op.
func Predecessor(tx store.Tx, pact crdt.Pact) (crdt.OpID, error) {
	s, err := GetState(tx, pact)
	if err != nil || s.Len == 0 {
		return s.Last, err
	}
	first, err := First(tx, pact)
	return first.After, err
}

// ResetAcks marks every entry as unacknowledged and chains each to the entry before it. A hub with
// a new epoch may not know the refused ops that were between them.
func ResetAcks(tx store.Tx, pact crdt.Pact) error {
	s, err := GetState(tx, pact)
	if err != nil {
		return err
	}
	if s.Last, err = Predecessor(tx, pact); err != nil {
		return err
	}
	err = walk(tx, pact, s.first, s.Next, func(next *slot) error {
		return update(tx, pact, next.Position, func(at *slot) error {
			at.Acked, at.Offset, at.After = false, 0, s.Last
			s.Last = at.Op.ID()
			return nil
		})
	})
	if err != nil {
		return err
	}
	s.firstUnacked = s.first
	return putState(tx, pact, s)
}

// List returns all entries in order.
func List(tx store.Tx, pact crdt.Pact) ([]Entry, error) { return list(tx, pact, math.MaxInt) }

func list(tx store.Tx, pact crdt.Pact, limit int) (out []Entry, err error) {
	s, err := GetState(tx, pact)
	if err != nil || s.Len == 0 {
		return nil, err
	}
	tx = sharePages(tx)
	err = walk(tx, pact, s.first, s.Next, func(at *slot) error {
		e, err := at.load(tx)
		if out = append(out, e); err == nil && len(out) == limit {
			return store.ErrStop
		}
		return err
	})
	return out, err
}
