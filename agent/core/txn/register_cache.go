package txn

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file gives a step access to registers. A register has a received version in the local feed, and may have pending ops,
// which are this agent's ops in the outbox. The newest of these is the desired version, which the systems should have.

// registerCache holds the registers of the records that a step has used. The rules ask for the registers many times, and mostly
// for one record after another.
type registerCache struct {
	records  map[crdt.RecordID]*cachedRecord
	last     *cachedRecord   // the record that was used last
	appended []*cachedRecord // the records with new ops

	outbox     *outbox.Outbox // the outbox that was used last, or nil
	outboxPact crdt.Pact      // the pact of that outbox
}

// cachedRecord has the registers of one record.
type cachedRecord struct {
	key                     crdt.Key      // without a field
	next                    *cachedRecord // another record with the same ID, but another type or pact
	received                localfeed.Record
	pending                 []*outbox.Entry
	numAppended             int  // how many ops at the end of pending are from this step
	hasReceived, hasPending bool // whether received and pending are loaded
}

func (r *cachedRecord) has(key *crdt.Key) bool {
	return r.key.Record == key.Record && r.key.Type == key.Type && r.key.Pact == key.Pact
}

// of returns the cache entry for key's record, and adds an empty entry if there is none. It also stores the entry in c.last.
func (c *registerCache) of(key *crdt.Key) *cachedRecord {
	if c.last != nil && c.last.has(key) {
		return c.last
	}
	first := c.records[key.Record]
	for c.last = first; c.last != nil; c.last = c.last.next {
		if c.last.has(key) {
			return c.last
		}
	}
	if c.records == nil {
		c.records = map[crdt.RecordID]*cachedRecord{}
	}
	c.last = &cachedRecord{key: key.Sibling(""), next: first}
	c.records[key.Record] = c.last
	return c.last
}

// Outbox returns the outbox of a pact. Entries must be added and removed through AppendOp, DropOp and
// TrimOutbox.
func (t *Txn) Outbox(name crdt.Pact) (o *outbox.Outbox, err error) {
	c := &t.registers
	if c.outbox == nil || c.outboxPact != name {
		c.outbox, err = outbox.Open(t.Tx, name)
		c.outboxPact = name
	}
	return c.outbox, err
}

// ReceivedRecord returns key's record in the local feed.
func ReceivedRecord(t *Txn, key *crdt.Key) (r localfeed.Record, err error) {
	c := t.registers.of(key)
	if !c.hasReceived {
		c.received, err = localfeed.OpenRecord(t.Tx, key)
		c.hasReceived = err == nil
	}
	return c.received, err
}

// ReceivedRegister returns a register as the local feed has it, without this agent's pending ops.
func ReceivedRegister(t *Txn, key crdt.Key) (r crdt.Register, err error) {
	received, err := ReceivedRecord(t, &key)
	if err == nil {
		err = received.Register(&key, &r)
	}
	return r, err
}

// DesiredRegister returns the desired version of a register. It is like [Desired], but much faster. If the version comes from
// the outbox, the result lacks the digest (hash) of its op.
func (t *Txn) DesiredRegister(key crdt.Key) (r crdt.Register, err error) {
	_, pending, err := findDesired(t, &key)
	switch {
	case err != nil:
	case pending == nil:
		err = t.registers.last.received.Register(&key, &r)
	default:
		r.Op = *pending
	}
	return r, err
}

// DesiredID returns only the ID of the op that DesiredRegister would return, and is faster still.
func DesiredID(t *Txn, key crdt.Key) (crdt.OpID, error) {
	id, _, err := findDesired(t, &key)
	return id, err
}

// findDesired returns the ID of a register's newest op. pending is that op if it is in the outbox and not yet in the local feed,
// and otherwise nil. findDesired leaves the register's record in t.registers.last.
func findDesired(t *Txn, key *crdt.Key) (id crdt.OpID, pending *crdt.Op, err error) {
	received, err := ReceivedRecord(t, key)
	if err != nil {
		return id, nil, err
	}
	id, stamp, err := received.Version(key)
	if err != nil {
		return id, nil, err
	}
	entries, err := pendingEntries(t, key)
	id, pending = plan.NewestOf(key.Field, id, stamp, entries)
	return id, pending, err
}

// PendingEntriesOf returns the outbox entries of key's record, oldest first. It ignores key.Field.
func (t *Txn) PendingEntriesOf(key crdt.Key) ([]*outbox.Entry, error) { return pendingEntries(t, &key) }

func pendingEntries(t *Txn, key *crdt.Key) ([]*outbox.Entry, error) {
	c := t.registers.of(key)
	if c.hasPending {
		return c.pending, nil
	}
	o, err := t.Outbox(key.Pact)
	if err != nil {
		return nil, err
	}
	c.pending, err = o.PeekAll(key)
	c.hasPending = err == nil
	return c.pending, err
}

// AppendOp appends an entry to the outbox, and updates the cache. To make a new op, use record.EmitOp instead.
func (t *Txn) AppendOp(e *outbox.Entry) error {
	op := &e.Op
	if _, err := pendingEntries(t, &op.Key); err != nil {
		return err
	}
	o, err := t.Outbox(op.Key.Pact)
	if err != nil {
		return err
	}
	if err := o.Append(e); err != nil {
		return err
	}
	c := t.registers.of(&op.Key)
	if c.numAppended == 0 {
		t.registers.appended = append(t.registers.appended, c)
	}
	if len(c.pending) == 1 {
		const usualOps = 8 // how many ops a new record usually has
		c.pending = slices.Grow(c.pending, usualOps)
	}
	c.pending, c.numAppended = append(c.pending, e), c.numAppended+1
	return nil
}

// DropOp removes an entry from the outbox, and updates the cache.
func DropOp(t *Txn, e *outbox.Entry) error {
	c := t.registers.of(&e.Op.Key)
	c.hasPending, c.numAppended = false, 0
	o, err := t.Outbox(e.Op.Key.Pact)
	if err != nil {
		return err
	}
	return o.Drop(e.Position)
}

// TrimOutbox removes the outbox entries that the feed covers up to cursor, and updates the cache. See
// [outbox.Outbox.DropCovered] for release and more.
func TrimOutbox(t *Txn, name crdt.Pact, cursor crdt.Offset, release func(*outbox.Entry) (bool, error)) (more bool, err error) {
	o, err := t.Outbox(name)
	if err != nil {
		return false, err
	}
	more, err = o.DropCovered(cursor, release)
	ForgetRegisters(t)
	return more, err
}

// ForgetRegisters invalidates the cache. It must be called after [outbox.Outbox.Echo] has stored registers, which that method
// does without the cache when the agent's own ops come back in the feed.
func ForgetRegisters(t *Txn) {
	for _, c := range t.registers.records { // order does not matter
		for ; c != nil; c = c.next {
			c.hasReceived, c.hasPending, c.numAppended = false, false, 0
		}
	}
}

// EmittedPacts returns the pacts in which the step has emitted ops, sorted.
func EmittedPacts(t *Txn) (names []crdt.Pact) {
	for _, c := range t.registers.appended {
		names = lists.Add(names, c.key.Pact)
	}
	slices.Sort(names)
	return names
}

// MarkAppliedOps sets [outbox.Entry.Applied] for each op of this step whose version all of the agent's systems already have.
// When such an op comes back in the feed, the agent need not read the shadows to look for a write.
func MarkAppliedOps(t *Txn) error {
	for _, c := range t.registers.appended {
		entries := c.pending[len(c.pending)-c.numAppended:]
		if !slices.ContainsFunc(entries, func(e *outbox.Entry) bool { return mayBeApplied(&e.Op) }) {
			continue
		}
		shadows, err := loadAllShadows(t, c.key, make([]*shadow.Record, 0, 4))
		if err != nil {
			return err
		}
		o, err := t.Outbox(c.key.Pact)
		if err != nil {
			return err
		}
		for _, e := range entries {
			op := &e.Op
			lacks := func(sh *shadow.Record) bool {
				return op.Key.Field != crdt.FieldLifecycle && sh.Field(op.Key.Field).Version.ID != op.ID()
			}
			if len(shadows) == 0 || !mayBeApplied(op) || slices.ContainsFunc(shadows, lacks) {
				continue
			}
			if err := o.MarkApplied(e.Position); err != nil {
				return err
			}
		}
	}
	return nil
}

// mayBeApplied reports whether op is the edit of a field, or shares a new record.
func mayBeApplied(op *crdt.Op) bool {
	// A reserved field belongs to the protocol. A lifecycle op shares a new record if it is no delete and has no base.
	if op.Key.Field != crdt.FieldLifecycle {
		return !op.Key.Field.Reserved()
	}
	l, err := crdt.DecodeLifecycle(op.Value)
	return err == nil && !l.Deleted && op.Base == crdt.Base{}
}

// loadAllShadows returns the slice all, extended by the shadow of key's record in every system that syncs its type. It returns
// nil if any of these systems has no shadow of the record, or does not sync it because it is restricted, out of scope or deleted
// elsewhere. It also returns nil if key names an entry.
func loadAllShadows(t *Txn, key crdt.Key, all []*shadow.Record) ([]*shadow.Record, error) {
	if p := t.Config.View(key.Pact, key.Type); p == nil || p.Record != key.Type {
		return nil, nil
	}
	for _, system := range t.SystemsForKey(key) {
		sh, err := t.LoadShadow(system, key.Record)
		if err != nil || sh == nil || sh.State().IsPaused() {
			return nil, err
		}
		all = append(all, sh)
	}
	return all, nil
}

// Registers returns all registers of key's record, as they are now.
func (t *Txn) Registers(key crdt.Key) (r plan.Registers, err error) {
	r.Key = key.Sibling("")
	received, err := ReceivedRecord(t, &key)
	if err != nil {
		return r, err
	}
	if r.Received, err = received.Snapshot(&key); err != nil {
		return r, err
	}
	r.Pending, err = pendingEntries(t, &key)
	return r, err
}
