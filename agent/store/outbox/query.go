package outbox

import (
	"math"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
)

// GetState returns the state of a pact's outbox.
func GetState(tx store.Tx, pact crdt.Pact) (State, error) {
	s, err := states.At(string(pact)).Load(tx)
	s.Next = max(s.Next, 1)
	return s, err
}

// Find returns the entry of the op with the given ID.
func Find(tx store.Tx, pact crdt.Pact, id crdt.OpID) (e Entry, ok bool, err error) {
	o, err := Open(tx, pact)
	if err != nil {
		return e, false, err
	}
	at, err := o.findSlot(id)
	if at == nil {
		return e, false, err
	}
	err = at.load(tx, &e)
	return e, err == nil, err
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
	slots, err := o.slotsOf(&key)
	if len(slots) == 0 {
		return nil, err
	}
	out = make([]Entry, len(slots))
	for i, at := range slots {
		if err := at.load(tx, &out[i]); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// Unacked returns at most limit unacknowledged entries, starting at position from (0 for the first).
func Unacked(tx store.Tx, pact crdt.Pact, from uint64, limit int) ([]Entry, error) {
	o, err := Open(tx, pact)
	if err != nil {
		return nil, err
	}
	return o.list(max(from, o.state.firstUnacked), limit, isUnacked)
}

// Run is the ops at consecutive positions, each of which is the next one's Entry.After.
type Run struct {
	Position uint64    // of the first op
	After    crdt.OpID // of the first op
	Ops      []crdt.Op
}

// UnackedRun returns the Run that starts with the first entry of [Unacked]. It ends after limit ops, or
// once their values have bytesMax.
func UnackedRun(tx store.Tx, pact crdt.Pact, from uint64, limit, bytesMax int) (r Run, err error) {
	o, err := Open(tx, pact)
	if err != nil {
		return r, err
	}
	err = o.walk(max(from, o.state.firstUnacked), o.state.Next, func(at *slot) error {
		n := len(r.Ops)
		switch {
		case n == 0 && at.Acked:
			return nil
		case n == 0:
			r = Run{at.Position, at.After, make([]crdt.Op, 0, min(uint64(limit), o.state.Next-at.Position))}
		case n == limit || bytesMax <= 0 || at.Acked || at.Position != r.Position+uint64(n) || at.After != r.Ops[n-1].ID():
			return store.ErrStop
		}
		op, err := at.wholeOp(tx)
		r.Ops, bytesMax = append(r.Ops, op), bytesMax-len(op.Value)
		return err
	})
	return r, err
}

// List returns all entries in order.
func List(tx store.Tx, pact crdt.Pact) ([]Entry, error) { return listFirst(tx, pact, math.MaxInt) }

// First returns the oldest entry, or the zero Entry if the outbox is empty.
func First(tx store.Tx, pact crdt.Pact) (Entry, error) {
	all, err := listFirst(tx, pact, 1)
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

func listFirst(tx store.Tx, pact crdt.Pact, limit int) ([]Entry, error) {
	o, err := Open(tx, pact)
	if err != nil {
		return nil, err
	}
	return o.list(0, limit, func(*slot) bool { return true })
}

// list returns the first entries that match, from a position on.
func (o *Outbox) list(from uint64, limit int, match func(*slot) bool) (out []Entry, err error) {
	if o.state.Len == 0 || from >= o.state.Next {
		return nil, nil
	}
	out = make([]Entry, 0, min(uint64(limit), o.state.Len, o.state.Next-from))
	err = o.walk(from, o.state.Next, func(at *slot) error {
		if !match(at) {
			return nil
		}
		out = append(out, Entry{})
		if err := at.load(o.tx, &out[len(out)-1]); err != nil || len(out) < limit {
			return err
		}
		return store.ErrStop
	})
	return out, err
}
