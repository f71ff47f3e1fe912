package core

import (
	"errors"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
)

// desiredRegister is like [Desired], but reads the outbox only once per record and step. It is
// called repeatedly for every field, and few fields have pending ops.
func (s *step) desiredRegister(key crdt.Key) (crdt.Register, error) {
	r, err := inbox.Register(s.tx, key)
	if err != nil {
		return r, err
	}
	ops, err := s.pendingOpsOf(key.Sibling(""))
	for i := range ops {
		if ops[i].Key.Field == key.Field {
			pending := crdt.NewRegister(ops[i], crdt.Position{})
			r = *crdt.Join(&r, &pending)
		}
	}
	return r, err
}

// pendingOpsOf returns a record's ops in the outbox, oldest first within each field.
func (s *step) pendingOpsOf(record crdt.Key) ([]crdt.Op, error) {
	if ops, known := s.pendingOps[record]; known {
		return ops, nil
	}
	entries, err := outbox.PendingOf(s.tx, record)
	if err != nil {
		return nil, err
	}
	ops := make([]crdt.Op, len(entries))
	for i := range entries {
		ops[i] = entries[i].Op
	}
	if s.pendingOps == nil {
		s.pendingOps = map[crdt.Key][]crdt.Op{}
	}
	s.pendingOps[record] = ops
	return ops, nil
}

// appendToOutbox calls [outbox.Append] and updates the cache of pending ops.
func (s *step) appendToOutbox(op crdt.Op, finish func(*crdt.Op) error) (crdt.Op, error) {
	op, err := outbox.Append(s.tx, op, s.now, finish)
	if ops, known := s.pendingOps[op.Key.Sibling("")]; known && err == nil {
		s.pendingOps[op.Key.Sibling("")] = append(ops, op)
	}
	return op, err
}

// dropFromOutbox removes an op that will never appear in the feed.
func (s *step) dropFromOutbox(e outbox.Entry) error {
	delete(s.pendingOps, e.Op.Key.Sibling(""))
	return errors.Join(outbox.Drop(s.tx, e), s.wakeAwaitingRecord(&e))
}
