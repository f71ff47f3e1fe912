package txn

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// registerCache holds the registers of the records that a step has used. The rules ask for them many
// times, mostly for one record after the other.
type registerCache struct {
	records  map[crdt.Key]*cachedRecord
	last     *cachedRecord
	appended []*cachedRecord // the records with new ops
}

type cachedRecord struct {
	key                     crdt.Key // without a field
	received                inbox.Record
	pending                 []crdt.Op
	numAppended             int // the last ops of pending are from this step
	hasReceived, hasPending bool
}

func (c *registerCache) of(key *crdt.Key) *cachedRecord {
	if r := c.last; r != nil && r.key.Record == key.Record && r.key.Type == key.Type && r.key.Pact == key.Pact {
		return r
	}
	record := key.Sibling("")
	if c.last = c.records[record]; c.last == nil {
		if c.records == nil {
			c.records = map[crdt.Key]*cachedRecord{}
		}
		c.last = &cachedRecord{key: record}
		c.records[record] = c.last
	}
	return c.last
}

// ReceivedRegister returns the result of [inbox.Unsigned].
func ReceivedRegister(t *Txn, key crdt.Key) (r crdt.Register, err error) {
	c := t.registers.of(&key)
	if !c.hasReceived {
		if c.received, err = inbox.LoadRecord(t.Tx, key); err != nil {
			return r, err
		}
		c.hasReceived = true
	}
	return c.received.Unsigned(t.Tx, key)
}

// StoreRegister calls [inbox.PutCounted] and updates the cache.
func StoreRegister(t *Txn, r *crdt.Register, usage *inbox.Usage) (changed bool, err error) {
	if t.registers.last != nil {
		t.registers.of(&r.Op.Key).hasReceived = false
	}
	return inbox.PutCounted(t.Tx, r, usage)
}

// DesiredRegister is like [Desired], but much faster. Its result has no digest and may lack the proof;
// see [inbox.Unsigned].
func (t *Txn) DesiredRegister(key crdt.Key) (r crdt.Register, err error) {
	if r, err = ReceivedRegister(t, key); err != nil {
		return r, err
	}
	ops, err := t.PendingOpsOf(key)
	var newest *crdt.Op
	for i := range ops {
		if op := &ops[i]; op.Key.Field == key.Field && isNewer(op, &r.Op) {
			r, newest = crdt.Register{Op: *op}, op
		}
	}
	if newest != nil && newest.Value == nil {
		var e outbox.Entry
		e, _, err = outbox.Find(t.Tx, key.Pact, newest.ID())
		r.Op.Value, newest.Value = e.Op.Value, e.Op.Value
	}
	return r, err
}

// isNewer is [crdt.Register.Compare] for ops without digests.
func isNewer(a, b *crdt.Op) bool {
	return cmp.Or(cmp.Compare(a.Stamp, b.Stamp), a.Author.Compare(b.Author), cmp.Compare(a.Seq, b.Seq)) > 0
}

// PendingOpsOf returns the ops of key's record in the outbox, oldest first. They may lack their values.
// It ignores key.Field.
func (t *Txn) PendingOpsOf(key crdt.Key) ([]crdt.Op, error) {
	c := t.registers.of(&key)
	if c.hasPending {
		return c.pending, nil
	}
	ops, err := outbox.PeekOps(t.Tx, key)
	c.pending, c.hasPending = ops, err == nil
	return ops, err
}

// AppendOp calls [outbox.Append] and updates the cache. New ops go through ops.Emit.
func (t *Txn) AppendOp(op crdt.Op, finish func(*crdt.Op) error) (crdt.Op, error) {
	if _, err := t.PendingOpsOf(op.Key); err != nil {
		return op, err
	}
	op, err := outbox.Append(t.Tx, op, t.Now, finish)
	if err != nil {
		return op, err
	}
	c := t.registers.of(&op.Key)
	if c.numAppended == 0 {
		t.registers.appended = append(t.registers.appended, c)
	}
	c.pending, c.numAppended = append(c.pending, op), c.numAppended+1
	return op, nil
}

// DropOp calls [outbox.Drop] and updates the cache.
func (t *Txn) DropOp(e outbox.Entry) error {
	c := t.registers.of(&e.Op.Key)
	c.hasPending, c.numAppended = false, 0
	return outbox.Drop(t.Tx, e)
}

// TrimOutbox calls [outbox.DropCovered] and updates the cache.
func TrimOutbox(t *Txn, name crdt.Pact, cursor crdt.Offset, release func(*outbox.Entry) (bool, error)) (more bool, err error) {
	more, err = outbox.DropCovered(t.Tx, name, cursor, release)
	for _, c := range t.registers.records { // order does not matter
		c.hasPending, c.numAppended = false, 0
	}
	return more, err
}

// markAppliedOps sets [outbox.Entry.Applied] for the step's ops. Their echo in the feed then need not
// read the shadows.
func markAppliedOps(t *Txn) error {
	for _, c := range t.registers.appended {
		ops := c.pending[len(c.pending)-c.numAppended:]
		if !slices.ContainsFunc(ops, func(op crdt.Op) bool { return mayBeApplied(&op) }) {
			continue
		}
		shadows, err := loadAllShadows(t, c.key)
		if err != nil {
			return err
		}
		for i := range ops {
			op := &ops[i]
			lacks := func(sh *shadow.Record) bool {
				return op.Key.Field != crdt.FieldLifecycle && sh.Fields[op.Key.Field].Version.ID != op.ID()
			}
			if len(shadows) == 0 || !mayBeApplied(op) || slices.ContainsFunc(shadows, lacks) {
				continue
			}
			if err := outbox.MarkApplied(t.Tx, op.Key.Pact, op.ID()); err != nil {
				return err
			}
		}
	}
	return nil
}

// mayBeApplied reports whether op is the edit of a field, or shares a new record.
func mayBeApplied(op *crdt.Op) bool {
	if op.Key.Field != crdt.FieldLifecycle {
		return !op.Key.Field.Reserved()
	}
	l, err := crdt.DecodeLifecycle(op.Value)
	return err == nil && !l.Deleted && op.Base == crdt.Base{}
}

// loadAllShadows returns the shadows of key's record in all systems, or nil if any lacks one or has
// paused it.
func loadAllShadows(t *Txn, key crdt.Key) (all []*shadow.Record, err error) {
	if p := t.Config.View(key.Pact, key.Type); p == nil || p.Record != key.Type {
		return nil, nil
	}
	for _, system := range t.SystemsFor(key.Pact, key.Type) {
		sh, err := t.LoadShadow(system, key.Record)
		if err != nil || sh == nil || sh.State().IsPaused() {
			return nil, err
		}
		all = append(all, sh)
	}
	return all, nil
}
