package core

import (
	"errors"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
)

// desired is Desired in the transaction of this step. It is asked for every field of
// a record, mostly more than once, and few of them have ops that wait: a step looks
// for these once a record.
func (s *step) desired(key crdt.Key) (crdt.Register, error) {
	r, err := inbox.Register(s.tx, key)
	if err != nil {
		return r, err
	}
	ops, err := s.waitingOf(key.Sibling(""))
	for i := range ops {
		if ops[i].Key.Field == key.Field {
			said := crdt.NewRegister(ops[i], crdt.Position{})
			r = *crdt.Join(&r, &said)
		}
	}
	return r, err
}

// waitingOf returns the ops of a record that stand in the outbox, those of one field
// oldest first.
func (s *step) waitingOf(record crdt.Key) ([]crdt.Op, error) {
	if ops, known := s.waiting[record]; known {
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
	if s.waiting == nil {
		s.waiting = map[crdt.Key][]crdt.Op{}
	}
	s.waiting[record] = ops
	return ops, nil
}

// append puts an op at the end of the outbox: see outbox.Append.
func (s *step) append(op crdt.Op, finish func(*crdt.Op) error) (crdt.Op, error) {
	op, err := outbox.Append(s.tx, op, s.now, finish)
	if ops, known := s.waiting[op.Key.Sibling("")]; known && err == nil {
		s.waiting[op.Key.Sibling("")] = append(ops, op)
	}
	return op, err
}

// drop takes an op out of the outbox that the hub will never show.
func (s *step) drop(e outbox.Entry) error {
	delete(s.waiting, e.Op.Key.Sibling(""))
	return errors.Join(outbox.Drop(s.tx, e), s.judged(&e))
}
