package pact

import (
	"cmp"
	"sort"
	"strings"

	"github.com/entente-sync/entente/crdt"
)

// View returns the pact as seen from one of its record types, or false if it has no such type.
// Record, Key, Fields and Table of a view belong to that type, and so do the results of Field,
// FieldForRegister and EntriesType. Its other methods cover the whole pact, and Related is nil. The
// view of the first type is the pact itself.
func (p *Pact) View(name crdt.Type) (*Pact, bool) {
	if name == p.Record {
		return p, true
	}
	whole := p.Whole()
	t, ok := whole.RecordType(name)
	if !ok {
		return nil, false
	}
	if name == whole.Record {
		return whole, true
	}
	view := *whole
	view.Record, view.Key, view.Fields, view.Related, view.whole = t.Name, t.Key, t.Fields, nil, whole
	view.PrimaryKey = t.PrimaryKey
	view.Table = t.Table
	return &view, true
}

// ViewFor returns the view for records of type typ or, if those are child records, for their
// parents. For an unknown type it returns the whole pact.
func (p *Pact) ViewFor(typ crdt.Type) *Pact {
	record, _, _ := strings.Cut(string(typ), ".")
	if view, ok := p.View(crdt.Type(record)); ok {
		return view
	}
	return p.Whole()
}

// Views returns the view for each record type, starting with the first.
func (p *Pact) Views() []*Pact {
	p = p.Whole()
	views := []*Pact{p}
	for _, t := range p.Related {
		views = append(views, p.ViewFor(t.Name))
	}
	return views
}

// Whole returns the pact that p is a view of, or else p.
func (p *Pact) Whole() *Pact { return cmp.Or(p.whole, p) }

// Target returns the record type that the reference f of p.Record, or of its items, points to.
func (p *Pact) Target(f *Field) crdt.Type { return cmp.Or(f.To, p.Record) }

// RecordTypes returns all record types, starting with the first.
func (p *Pact) RecordTypes() []RecordType {
	p = p.Whole()
	return append([]RecordType{p.firstType()}, p.Related...)
}

// RecordType returns the record type with the given name.
func (p *Pact) RecordType(name crdt.Type) (RecordType, bool) {
	p = p.Whole()
	if name == p.Record {
		return p.firstType(), true
	}
	if i, ok := sort.Find(len(p.Related), func(i int) int { return cmp.Compare(name, p.Related[i].Name) }); ok {
		return p.Related[i], true
	}
	return RecordType{}, false
}

func (p *Pact) firstType() RecordType {
	return RecordType{Name: p.Record, Key: p.Key, PrimaryKey: p.PrimaryKey, Fields: p.Fields, Table: p.Table}
}

// Field returns the shared field with the given name.
func (t RecordType) Field(name crdt.Field) (*Field, bool) {
	return findField(t.Fields, name)
}

func findField(fields []Field, name crdt.Field) (*Field, bool) {
	const fewFields = 16 // testing them all for equality is faster than a binary search
	if len(fields) <= fewFields {
		for i := range fields {
			if fields[i].Name == name {
				return &fields[i], true
			}
		}
		return nil, false
	}
	i, ok := sort.Find(len(fields), func(i int) int { // by index, to avoid copying a Field
		return strings.Compare(string(name), string(fields[i].Name))
	})
	if !ok {
		return nil, false
	}
	return &fields[i], true
}

// FieldForRegister returns the shared field that a register belongs to: the field with that name,
// or the set or counter that the register is part of.
func (t RecordType) FieldForRegister(register crdt.Field) (*Field, bool) {
	base, _, _ := strings.Cut(string(register), "/")
	f, ok := t.Field(crdt.Field(base))
	if !ok || !f.hasRegister(register) {
		return nil, false
	}
	return f, true
}

// FieldForKey returns the shared field that a register of any record type belongs to. For the
// registers of a child record, that is its collection.
func (p *Pact) FieldForKey(key crdt.Key) (*Field, bool) {
	if t, ok := p.RecordType(key.Type); ok {
		return t.FieldForRegister(key.Field)
	}
	f := p.collectionOf(key.Type)
	return f, f != nil
}

// collectionOf returns the collection field whose child records have type typ, or nil.
func (p *Pact) collectionOf(typ crdt.Type) *Field {
	parent, name, _ := strings.Cut(string(typ), ".")
	t, _ := p.RecordType(crdt.Type(parent))
	f, ok := t.Field(crdt.Field(name))
	if !ok || !f.Type.IsCollection() {
		return nil
	}
	return f
}

// IDTypes returns the types that an ID can have in p: that of the records, and that of each
// collection's entries.
func (p *Pact) IDTypes() []crdt.Type {
	types := []crdt.Type{p.Record}
	for i := range p.Fields {
		if f := &p.Fields[i]; f.Type.IsCollection() {
			types = append(types, p.EntriesType(f.Name))
		}
	}
	return types
}
