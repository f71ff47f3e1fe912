package core

import (
	"errors"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
)

// desiredRegister is like [Desired], but reads the outbox only once per record and step. It is
// called repeatedly for every field, and few fields have pending ops.
func (t *step) desiredRegister(key crdt.Key) (crdt.Register, error) {
	r, err := inbox.Register(t.tx, key)
	if err != nil {
		return r, err
	}
	ops, err := t.pendingOpsOf(key.Sibling(""))
	for i := range ops {
		if ops[i].Key.Field == key.Field {
			pending := crdt.NewRegister(ops[i], crdt.Position{})
			r = *crdt.Join(&r, &pending)
		}
	}
	return r, err
}

// pendingOpsOf returns a record's ops in the outbox, oldest first within each field.
func (t *step) pendingOpsOf(record crdt.Key) ([]crdt.Op, error) {
	if ops, known := t.pendingOps[record]; known {
		return ops, nil
	}
	entries, err := outbox.PendingOf(t.tx, record)
	if err != nil {
		return nil, err
	}
	ops := make([]crdt.Op, len(entries))
	for i := range entries {
		ops[i] = entries[i].Op
	}
	if t.pendingOps == nil {
		t.pendingOps = map[crdt.Key][]crdt.Op{}
	}
	t.pendingOps[record] = ops
	return ops, nil
}

// appendToOutbox calls [outbox.Append] and updates the cache of pending ops.
func (t *step) appendToOutbox(op crdt.Op, finish func(*crdt.Op) error) (crdt.Op, error) {
	op, err := outbox.Append(t.tx, op, t.now, finish)
	if ops, known := t.pendingOps[op.Key.Sibling("")]; known && err == nil {
		t.pendingOps[op.Key.Sibling("")] = append(ops, op)
	}
	return op, err
}

// dropFromOutbox removes an op that will never appear in the feed.
func (t *step) dropFromOutbox(e outbox.Entry) error {
	delete(t.pendingOps, e.Op.Key.Sibling(""))
	return errors.Join(outbox.Drop(t.tx, e), t.wakeAwaitingRecord(&e))
}
