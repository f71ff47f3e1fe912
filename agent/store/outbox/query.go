package outbox

import (
	"math"
	"slices"
	"sync"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// GetState returns the state of a pact's outbox.
func GetState(tx store.Tx, pact crdt.Pact) (State, error) {
	s, err := states.At(string(pact)).Load(tx)
	s.Next = max(s.Next, pageSize)
	return s, err
}

// Find returns the entry of the op with the given ID.
func Find(tx store.Tx, pact crdt.Pact, id crdt.OpID) (e Entry, ok bool, err error) {
	o, err := Open(tx, pact)
	if err != nil {
		return e, false, err
	}
	return o.PeekSent(id, nil)
}

// Pending returns the entries of one register, oldest first.
func Pending(tx store.Tx, key crdt.Key) ([]Entry, error) {
	all, err := PendingOf(tx, key)
	return slices.DeleteFunc(all, func(e Entry) bool { return e.Op.Key.Field != key.Field }), err
}

// PendingOf returns the entries of key's record, oldest first. It ignores key.Field.
func PendingOf(tx store.Tx, key crdt.Key) (out []Entry, err error) {
	o, err := Open(tx, key.Pact)
	if err != nil {
		return nil, err
	}
	entries, err := o.PeekAll(&key)
	return lists.Map(entries, func(e *Entry) Entry { return *e }), err
}

// Unacked returns at most limit unacknowledged entries, starting at position from (0 for the first).
func Unacked(tx store.Tx, pact crdt.Pact, from uint64, limit int) ([]Entry, error) {
	return list(tx, pact, from, limit, true)
}

// Run is a sequence of ops, each of which is the next one's Entry.After.
type Run struct {
	After crdt.OpID // of the first op
	Ops   []crdt.Op
	Next  uint64 // the position after the last op
}

var pageBuffers = sync.Pool{New: func() any { return new([pageSize]Entry) }}

// UnackedRun returns the Run that starts with the first entry of [Unacked]. It has at most limit ops and bytesMax as measured
// by size, but at least one op if there is any. It divides a signed batch only if that alone exceeds the limits.
func UnackedRun(tx store.Tx, pact crdt.Pact, from uint64, limit, bytesMax int, size func(*crdt.Op) int) (r Run, err error) {
	o, err := Open(tx, pact)
	if err != nil {
		return r, err
	}
	if !o.stateRow.IsCurrent() { // nobody else has the pages
		scratch := pageBuffers.Get().(*[pageSize]Entry)
		defer pageBuffers.Put(scratch)
		o.scratch = scratch[:]
	}
	var whole Run // without the batch that is being added
	err = o.walk(max(from, o.state.firstUnacked), o.state.Next, func(at *Entry) error {
		n := len(r.Ops)
		switch {
		case n == 0 && at.Acked:
			return nil
		case n == 0:
			r = Run{After: at.After, Ops: make([]crdt.Op, 0, min(uint64(limit), o.state.Len))}
		case at.Acked || at.After != r.Ops[n-1].ID():
			return store.ErrStop
		case at.Op.Batch == nil || at.Op.Batch != r.Ops[n-1].Batch:
			whole = r
		}
		if bytesMax -= size(&at.Op); n > 0 && (n == limit || bytesMax < 0) {
			if whole.Ops != nil {
				r = whole
			}
			return store.ErrStop
		}
		r.Ops, r.Next = append(r.Ops, at.Op), at.Position+1
		return nil
	})
	return r, err
}

// List returns all entries in order.
func List(tx store.Tx, pact crdt.Pact) ([]Entry, error) { return list(tx, pact, 0, math.MaxInt, false) }

// First returns the oldest entry, or the zero Entry if the outbox is empty.
func First(tx store.Tx, pact crdt.Pact) (Entry, error) {
	all, err := list(tx, pact, 0, 1, false)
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

// list returns the first entries from a position on.
func list(tx store.Tx, pact crdt.Pact, from uint64, limit int, onlyUnacked bool) (out []Entry, err error) {
	o, err := Open(tx, pact)
	if err != nil {
		return nil, err
	}
	if onlyUnacked {
		from = max(from, o.state.firstUnacked)
	}
	if o.state.Len == 0 || from >= o.state.Next {
		return nil, nil
	}
	out = make([]Entry, 0, min(uint64(limit), o.state.Len, o.state.Next-from))
	err = o.walk(from, o.state.Next, func(at *Entry) error {
		if onlyUnacked && at.Acked {
			return nil
		}
		if out = append(out, *at); len(out) < limit {
			return nil
		}
		return store.ErrStop
	})
	return out, err
}
