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

// registerCache holds the registers of the records that a step has used. The rules ask for them many
// times, mostly for one record after the other.
type registerCache struct {
	records  map[crdt.RecordID]*cachedRecord
	last     *cachedRecord
	appended []*cachedRecord // the records with new ops

	outbox     *outbox.Outbox // the one that was used last, or nil
	outboxPact crdt.Pact
}

type cachedRecord struct {
	key                     crdt.Key      // without a field
	next                    *cachedRecord // with the same ID, but another type or pact
	received                localfeed.Record
	pending                 []*outbox.Entry
	numAppended             int // the last ops of pending are from this step
	hasReceived, hasPending bool
}

func (r *cachedRecord) has(key *crdt.Key) bool {
	return r.key.Record == key.Record && r.key.Type == key.Type && r.key.Pact == key.Pact
}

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

// ReceivedRegister returns the result of [localfeed.Register].
func ReceivedRegister(t *Txn, key crdt.Key) (r crdt.Register, err error) {
	received, err := ReceivedRecord(t, &key)
	if err == nil {
		err = received.Register(&key, &r)
	}
	return r, err
}

// DesiredRegister is like [Desired], but much faster. If the result is in the outbox, it has no digest.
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

// DesiredID returns the ID of the op in DesiredRegister, and is faster still.
func DesiredID(t *Txn, key crdt.Key) (crdt.OpID, error) {
	id, _, err := findDesired(t, &key)
	return id, err
}

// findDesired returns the ID of a register's newest op, and that op if it is in the outbox and not yet
// in the local feed. It leaves the register's record in t.registers.last.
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

// PendingEntriesOf returns the result of [outbox.Outbox.PeekAll].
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

// AppendOp calls [outbox.Outbox.Append] and updates the cache. New ops go through record.EmitOp.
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
		const usualOps = 8 // of a new record
		c.pending = slices.Grow(c.pending, usualOps)
	}
	c.pending, c.numAppended = append(c.pending, e), c.numAppended+1
	return nil
}

// DropOp calls [outbox.Outbox.Drop] and updates the cache.
func DropOp(t *Txn, e *outbox.Entry) error {
	c := t.registers.of(&e.Op.Key)
	c.hasPending, c.numAppended = false, 0
	o, err := t.Outbox(e.Op.Key.Pact)
	if err != nil {
		return err
	}
	return o.Drop(e.Position)
}

// TrimOutbox calls [outbox.Outbox.DropCovered] and updates the cache.
func TrimOutbox(t *Txn, name crdt.Pact, cursor crdt.Offset, release func(*outbox.Entry) (bool, error)) (more bool, err error) {
	o, err := t.Outbox(name)
	if err != nil {
		return false, err
	}
	more, err = o.DropCovered(cursor, release)
	ForgetRegisters(t)
	return more, err
}

// ForgetRegisters must be called after [outbox.Outbox.Echo] has stored registers.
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

// MarkAppliedOps sets [outbox.Entry.Applied] for the step's ops. Their echo in the feed then need not
// read the shadows.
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
	if op.Key.Field != crdt.FieldLifecycle {
		return !op.Key.Field.Reserved()
	}
	l, err := crdt.DecodeLifecycle(op.Value)
	return err == nil && !l.Deleted && op.Base == crdt.Base{}
}

// loadAllShadows appends the shadows of key's record in all systems. It returns nil if any lacks one or has
// paused it.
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
