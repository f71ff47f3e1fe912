// Package outbox stores the ops that an agent has emitted and that the hub's feed does not cover
// yet, in the order of emission. The feed covers an op once the agent has read it up to the offset
// at which the hub applied that op. An [Outbox] changes them, and the functions are queries on a [store.Tx]. Neither
// makes sync decisions.
//
// An op is immutable once it has a sequence number, because the hub may already have it under that
// ID. To change an op, the agent reissues it as a new op at the end. It is signed later in the same
// transaction, by [Outbox.SignNew]. The signed batches are in the log of package localfeed, where they stay when the feed
// has returned them.
//
// Within agent, it may import localfeed, store and table.
package outbox

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// State is the bookkeeping of one pact's outbox.
type State struct {
	Next uint64 // position of the next entry; positions ascend, but with gaps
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
	tx         store.Tx
	pact       crdt.Pact
	stateRow   *table.Cell[State]
	state      *State             // in stateRow
	page       *table.Cell[*page] // the one that was used last, or nil
	pageNumber uint64
	scratch    []Entry // if set, it has the entries of each page in turn
}

// Open returns the outbox of a pact.
func Open(tx store.Tx, pact crdt.Pact) (*Outbox, error) {
	row, err := states.At(string(pact)).Cell(tx)
	if err != nil {
		return nil, err
	}
	row.Row.Next = max(row.Row.Next, pageSize)
	return &Outbox{tx: tx, pact: pact, stateRow: row, state: &row.Row}, nil
}

// Append adds e, whose op must have the number of [Outbox.NextSeq], and sets its Position and After. From then on, e is
// like a result of Peek.
func (o *Outbox) Append(e *Entry) error {
	s, op := o.state, &e.Op
	if !s.Author.IsZero() && op.Author.Compare(s.Author) < 0 {
		return fmt.Errorf("%w: %s, newest %s", ErrAuthor, op.Author, s.Author)
	}
	if next := o.NextSeq(op.Author); op.Seq != next {
		return fmt.Errorf("outbox: op %s must have the number %d", op.ID(), next)
	}
	if err := op.Validate(); err != nil {
		return fmt.Errorf("outbox: %w", err)
	}
	e.After = s.Last
	if err := o.addToPage(e); err != nil {
		return err
	}
	s.Next, s.Len, s.Author, s.Seq, s.Last = e.Position+1, s.Len+1, op.Author, op.Seq, op.ID()
	record, err := localfeed.OpenRecord(o.tx, &op.Key)
	if err != nil {
		return err
	}
	if err := record.AddPending(e.Position); err != nil {
		return err
	}
	return o.stateRow.Save()
}

// SignNew calls sign for each batch of the entries that were appended since its previous call, and stores the
// signatures that sign sets. If sign reports true, the batch can later be passed to [Outbox.Echo].
func (o *Outbox) SignNew(sign func([]*Entry) (expectEcho bool, err error)) error {
	s := o.state
	for number := max(s.FirstUnsigned, s.first, pageSize) / pageSize; number*pageSize < s.Next; number++ {
		entries, err := o.entriesOf(number)
		if err != nil {
			return err
		}
		left := lists.Without(entries, func(e *Entry) bool { return e == nil })
		if len(left) == 0 {
			continue
		}
		expectEcho, err := sign(left)
		if err != nil {
			return err
		}
		ops := lists.Map(left, func(e *Entry) *crdt.Op { return &e.Op })
		if err := localfeed.PutOwnBatch(o.tx, o.pact, number, ops); err != nil {
			return err
		}
		if expectEcho && len(left) == len(entries) {
			if err := localfeed.ExpectEcho(o.tx, number, ops); err != nil {
				return err
			}
		}
	}
	next := (s.Next + pageSize - 1) / pageSize * pageSize
	if s.FirstUnsigned == next || s.Author.IsZero() {
		return nil
	}
	s.Next, s.FirstUnsigned = next, next
	return o.stateRow.Save()
}

// Echo stores the leading registers from the feed without reading their records, and returns their number, if they are
// exactly one batch that expects that. Otherwise it returns 0.
func (o *Outbox) Echo(to *localfeed.Receiver, registers []crdt.Register) (int, error) {
	first := &registers[0]
	position, err := o.locate(first.Op.ID())
	if position == 0 || position%pageSize != 0 || position < o.state.appliedFrom {
		return 0, err
	}
	m := o.page.Row.encode()
	n := len(m.Flags)
	if m.Echoed || len(registers) < n {
		return 0, nil
	}
	for i := range registers[:n] {
		r := &registers[i]
		if r.Op.Batch != first.Op.Batch || r.Op.Author != first.Op.Author || r.Op.Seq != first.Op.Seq+crdt.Seq(i) ||
			r.Origin != (crdt.Position{Epoch: first.Origin.Epoch, Offset: first.Origin.Offset + crdt.Offset(i)}) {
			return 0, nil
		}
	}
	if ok, err := to.PutEcho(position/pageSize, registers[:n]); err != nil || !ok {
		return 0, err
	}
	m.Echoed = true
	return n, o.page.Save()
}

// Peek returns the entry of the op with the given ID, or nil. It must not be modified, and is valid until
// it is removed or the transaction ends.
func (o *Outbox) Peek(id crdt.OpID) (*Entry, error) {
	position, err := o.locate(id)
	if position == 0 {
		return nil, err
	}
	return o.entryAt(position)
}

// PeekSent is like Peek, but does not decode the op's batch if the caller passes the op as sent. It then sets only
// Position, Op, Acked and Awaited.
func (o *Outbox) PeekSent(id crdt.OpID, sent *crdt.Op) (e Entry, found bool, err error) {
	position, err := o.locate(id)
	if position == 0 {
		return e, false, err
	}
	if sent != nil {
		flags := o.page.Row.flags(position)
		return Entry{Position: position, Op: *sent, Acked: flags&flagAcked != 0, Awaited: flags&flagAwaited != 0}, true, nil
	}
	at, err := o.entryAt(position)
	if at == nil {
		return e, false, err
	}
	return *at, true, nil
}

// PeekAll is like Peek for the entries of key's record, oldest first. It ignores key.Field.
func (o *Outbox) PeekAll(key *crdt.Key) ([]*Entry, error) {
	if o.state.Len == 0 {
		return nil, nil
	}
	record, err := localfeed.OpenRecord(o.tx, key)
	if err != nil {
		return nil, err
	}
	entries := slices.Grow([]*Entry(nil), len(record.Pending()))
	for _, position := range record.Pending() {
		e, err := o.entryAt(position)
		if e == nil {
			return nil, cmp.Or(err, fmt.Errorf("%w: outbox entry %d is missing", table.ErrCorrupt, position))
		}
		entries = append(entries, e)
	}
	return entries, nil
}

// Ack records that the hub applied the op at a position and that the feed covers it at offset. It
// clears Entry.Awaited.
func (o *Outbox) Ack(position uint64, offset crdt.Offset) error {
	p, err := o.pageWith(position)
	if p == nil {
		return err
	}
	if i := position % pageSize; p.entries != nil {
		p.entries[i].Acked, p.entries[i].Offset, p.entries[i].Awaited = true, offset, false
	} else {
		p.m.Flags[i], p.m.Offsets[i] = p.m.Flags[i]&^flagAwaited|flagAcked, uint64(offset)
	}
	if err := o.page.Save(); err != nil {
		return err
	}
	if err := o.seek(&o.state.firstUnacked, isUnacked); err != nil {
		return err
	}
	return o.stateRow.Save()
}

func isUnacked(flags byte) bool { return flags&flagAcked == 0 }

// MarkApplied sets Entry.Applied at a position.
func (o *Outbox) MarkApplied(position uint64) error {
	return o.update(position, func(at *Entry) { at.Applied = true })
}

// IsApplied reports whether op is in the outbox and MarkApplied has marked it, unless ForgetApplied was
// called after the op was appended.
func (o *Outbox) IsApplied(op *crdt.Op) (bool, error) {
	at, err := o.Peek(op.ID())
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

// NextSeq returns the sequence number of the next op of an author.
func (o *Outbox) NextSeq(author crdt.Author) crdt.Seq {
	if author != o.state.Author {
		return 1
	}
	return o.state.Seq + 1
}

// MarkAwaited records that a write is waiting for the hub's result for the op at a position.
func (o *Outbox) MarkAwaited(position uint64) error {
	return o.update(position, func(at *Entry) { at.Awaited = true })
}

// Rebase sets the base that the op at a position gets if it is reissued.
func (o *Outbox) Rebase(position uint64, base crdt.Base) error {
	return o.update(position, func(at *Entry) { at.Rebase = &base })
}

// Drop removes the entry at a position.
func (o *Outbox) Drop(position uint64) error {
	if err := o.remove(position); err != nil {
		return err
	}
	return o.advance()
}

// advance moves the start of the outbox past removed entries, and deletes the pages before it.
func (o *Outbox) advance() error {
	s := o.state
	from := max(s.first, pageSize) / pageSize
	if err := o.seek(&s.first, func(byte) bool { return true }); err != nil {
		return err
	}
	if err := o.seek(&s.firstUnacked, isUnacked); err != nil {
		return err
	}
	for number := from; number < s.first/pageSize; number++ {
		if err := pageRow(o.pact, number).Delete(o.tx); err != nil {
			return err
		}
	}
	return o.stateRow.Save()
}

// dropMax limits the entries that one call of DropCovered removes.
const dropMax = 2048

// DropCovered removes the leading acknowledged entries that the feed cursor has passed. It first passes
// each to release, as Peek returns it, and stops if that returns false. release must not change the
// outbox. It is not called for an entry that Echo has stored, unless that is awaited. DropCovered removes a limited number, and reports whether it reached that limit.
func (o *Outbox) DropCovered(cursor crdt.Offset, release func(*Entry) (bool, error)) (more bool, err error) {
	n := 0
	err = o.walkFlags(o.state.first, o.state.firstUnacked, func(position uint64, flags byte) error {
		p := o.page.Row
		if p.offset(position) > cursor || n == dropMax {
			return store.ErrStop
		}
		if !p.m.Echoed || flags&flagAwaited != 0 {
			e, err := o.entryAt(position)
			if err != nil {
				return err
			}
			if ok, err := release(e); !ok || err != nil {
				return cmp.Or(err, store.ErrStop)
			}
		}
		n++
		return o.remove(position)
	})
	if err != nil || n == 0 {
		return false, err
	}
	return n == dropMax, o.advance()
}

// ResetAcks marks every entry as unacknowledged and chains each to the entry before it. A hub with
// a new epoch may not know the refused ops that were between them.
func (o *Outbox) ResetAcks() (err error) {
	s := o.state
	if s.Last, err = Predecessor(o.tx, o.pact); err != nil {
		return err
	}
	err = o.walk(s.first, s.Next, func(at *Entry) error {
		at.Acked, at.Offset, at.After, s.Last = false, 0, s.Last, at.Op.ID()
		return o.page.Save()
	})
	if err != nil {
		return err
	}
	s.firstUnacked = s.first
	return o.stateRow.Save()
}

// PruneLog calls [localfeed.Prune], and keeps the ops that are in the outbox.
func PruneLog(tx store.Tx, name crdt.Pact) (more bool, err error) {
	o, err := Open(tx, name)
	if err != nil {
		return false, err
	}
	return localfeed.Prune(tx, name, func(op *crdt.Op) (bool, error) {
		e, err := o.Peek(op.ID())
		return e != nil, err
	})
}
