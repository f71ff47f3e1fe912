package core

import (
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// RegistersOf returns the registers of a record's fields, including unacknowledged local ops:
// scalars, the parts of sets and counters, and the content and lifecycle of each child entry.
func RegistersOf(tx store.Tx, p *pact.Pact, id crdt.RecordID) ([]crdt.Register, error) {
	t, record := &step{tx: tx}, crdt.Key{Pact: p.Name, Type: p.Record, Record: id}
	out, err := t.partRegisters(record)
	if err != nil {
		return nil, err
	}
	children, err := inbox.Children(tx, p.Name, id)
	if err != nil {
		return nil, err
	}
	var keys []crdt.Key
	for i := range p.Fields {
		f := &p.Fields[i]
		if !f.Type.IsCollection() {
			keys = append(keys, record.Sibling(f.Name))
			continue
		}
		for _, child := range children {
			at := crdt.Key{Pact: p.Name, Type: p.EntriesType(f.Name), Record: child, Field: pact.FieldEntry}
			keys = append(keys, at, at.Sibling(crdt.FieldLifecycle))
		}
	}
	for _, key := range keys {
		r, err := t.desiredRegister(key)
		if err != nil {
			return nil, err
		}
		out = append(out, r)
	}
	return slices.DeleteFunc(out, func(r crdt.Register) bool { return r.IsZero() }), nil
}

// CounterTotal returns the value of a counter. ok is false if it is unknown.
func CounterTotal(tx store.Tx, p *pact.Pact, id crdt.RecordID, f crdt.Field) (n int64, ok bool, err error) {
	c, problem, err := (&step{tx: tx}).loadCounter(p, id, f)
	return c.total, problem == nil && !c.newest.IsZero(), err
}
