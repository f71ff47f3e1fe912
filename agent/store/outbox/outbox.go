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
	s.Len++
	if err := addEntry(tx, &e); err != nil {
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
	ops, positions := make([]crdt.Op, 0, s.Next-first), make([]uint64, 0, s.Next-first)
	err = walk(tx, pact, first, s.Next, func(at *slot) error {
		e, err := at.load(tx)
		ops, positions = append(ops, e.Op), append(positions, e.Position)
		return err
	})
	if err != nil {
		return err
	}
	if err := sign(ops); err != nil {
		return err
	}
	for i := range ops {
		if err := update(tx, pact, positions[i], func(at *slot) error { return at.setValue(tx, ops[i].Value) }); err != nil {
			return err
		}
	}
	s.FirstUnsigned = s.Next
	return putState(tx, pact, s)
}

// Find returns the entry of the op with the given ID.
func Find(tx store.Tx, pact crdt.Pact, id crdt.OpID) (Entry, bool, error) {
	author, ok, err := authorRow(pact, id.Author).Get(tx)
	if err != nil || !ok {
		return Entry{}, false, err
	}
	e, ok, err := getEntry(tx, pact, author.FirstPosition+uint64(id.Seq)-1) // an author's ops have consecutive positions
	return e, ok && e.Op.ID() == id, err
}

// Pending returns the entries of one register, oldest first.
func Pending(tx store.Tx, key crdt.Key) ([]Entry, error) {
	all, err := PendingOf(tx, key)
	return slices.DeleteFunc(all, func(e Entry) bool { return e.Op.Key.Field != key.Field }), err
}

// PendingOf returns the entries of key's record, oldest first. It ignores key.Field.
func PendingOf(tx store.Tx, key crdt.Key) (out []Entry, err error) {
	if s, err := GetState(tx, key.Pact); err != nil || s.Len == 0 {
		return nil, err
	}
	index, err := recordRow(key).Load(tx)
	if err != nil {
		return nil, err
	}
	out = slices.Grow(out, len(index.Positions))
	for _, at := range index.Positions {
		e, ok, err := getEntry(tx, key.Pact, at)
		if err != nil {
			return nil, err
		}
		if !ok {
			return nil, fmt.Errorf("%w: outbox entry %d is missing", table.ErrCorrupt, at)
		}
		out = append(out, e)
	}
	return out, nil
}

// Unacked returns at most limit unacknowledged entries, starting at position from (0 for the first).
func Unacked(tx store.Tx, pact crdt.Pact, from uint64, limit int) ([]Entry, error) {
	s, err := GetState(tx, pact)
	if from = max(from, s.firstUnacked); err != nil || from >= s.Next {
		return nil, err
	}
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
	return advance(tx, pact, s)
}

// advance moves the lower bounds in s up to the entries that they describe, and stores s.
func advance(tx store.Tx, pact crdt.Pact, s State) error {
	seek := func(bound *uint64, match func(*slot) bool) error {
		from := *bound
		*bound = s.Next
		return walk(tx, pact, from, s.Next, func(at *slot) error {
			if !match(at) {
				return nil
			}
			*bound = at.Position
			return store.ErrStop
		})
	}
	err := errors.Join(seek(&s.first, func(*slot) bool { return true }), seek(&s.firstUnacked, func(at *slot) bool { return !at.Acked }))
	if err != nil {
		return err
	}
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
func Drop(tx store.Tx, e Entry) error { return dropAll(tx, e.Op.Key.Pact, []Entry{e}) }

func dropAll(tx store.Tx, pact crdt.Pact, entries []Entry) error {
	s, err := GetState(tx, pact)
	if err != nil {
		return err
	}
	for i := range entries {
		if existed, err := removeEntry(tx, &entries[i]); err != nil {
			return err
		} else if existed {
			s.Len--
		}
	}
	return advance(tx, pact, s)
}

// dropMax limits the entries that one call of DropCovered removes.
const dropMax = 1024

// DropCovered removes the leading acknowledged entries that the feed cursor has passed; the inbox
// now holds their outcome. It removes a limited number, returns them, and reports whether more may
// remain.
func DropCovered(tx store.Tx, pact crdt.Pact, cursor crdt.Offset) (covered []Entry, more bool, err error) {
	s, err := GetState(tx, pact)
	if err != nil {
		return nil, false, err
	}
	err = walk(tx, pact, s.first, s.firstUnacked, func(at *slot) error {
		if at.Offset > cursor || len(covered) >= dropMax {
			return store.ErrStop
		}
		if covered == nil {
			covered = make([]Entry, 0, min(s.firstUnacked-s.first, dropMax))
		}
		e, err := at.load(tx)
		covered = append(covered, e)
		return err
	})
	if err != nil || len(covered) == 0 {
		return nil, false, err
	}
	return covered, len(covered) == dropMax, dropAll(tx, pact, covered)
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
	if err != nil {
		return nil, err
	}
	err = walk(tx, pact, s.first, s.Next, func(at *slot) error {
		e, err := at.load(tx)
		if out = append(out, e); err == nil && len(out) == limit {
			return store.ErrStop
		}
		return err
	})
	return out, err
}
