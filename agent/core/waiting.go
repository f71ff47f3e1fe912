package core

import (
	"errors"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
)

// desiredRegister is Desired in the transaction of this step. It is asked for every field of
// a record, mostly more than once, and few of them have ops that wait: a step looks
// for these once a record.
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

// pendingOpsOf returns the ops of a record that stand in the outbox, those of one field
// oldest first.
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

// appendToOutbox puts an op at the end of the outbox: see outbox.Append.
func (s *step) appendToOutbox(op crdt.Op, finish func(*crdt.Op) error) (crdt.Op, error) {
	op, err := outbox.Append(s.tx, op, s.now, finish)
	if ops, known := s.pendingOps[op.Key.Sibling("")]; known && err == nil {
		s.pendingOps[op.Key.Sibling("")] = append(ops, op)
	}
	return op, err
}

// dropFromOutbox takes an op out of the outbox that the hub will never show.
func (s *step) dropFromOutbox(e outbox.Entry) error {
	delete(s.pendingOps, e.Op.Key.Sibling(""))
	return errors.Join(outbox.Drop(s.tx, e), s.wakeAwaitingRecord(&e))
}
