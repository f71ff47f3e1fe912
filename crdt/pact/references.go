package pact

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/crdt"
)

// Refs returns the references in f: f itself, or the parts of its items that are references.
func (f *Field) Refs() (refs []*Field) {
	if f.Type.IsRef() {
		return []*Field{f}
	}
	for i := range f.Parts {
		if f.Parts[i].Type.IsRef() {
			refs = append(refs, &f.Parts[i])
		}
	}
	return refs
}

// IsForeignKey reports whether f holds the primary key of a record of type f.To. Unlike a reference, it is a plain
// value that is the same in every system, and its target need not exist. It only orders creates and deletes.
func (f *Field) IsForeignKey() bool { return f.To != "" && !f.Type.IsRef() }

// Dependencies returns the references in f, or f itself if it is a foreign key.
func (f *Field) Dependencies() []*Field {
	if f.IsForeignKey() {
		return []*Field{f}
	}
	return f.Refs()
}

// Precedes reports whether records of type target can always be created before those of type
// p.Record: it is another type, and no chain of dependencies leads from it back to p.Record.
func (p *Pact) Precedes(target crdt.Type) bool {
	reached := []crdt.Type{target}
	for next := 0; next < len(reached); next++ {
		if reached[next] == p.Record {
			return false
		}
		t, _ := p.RecordType(reached[next])
		for i := range t.Fields {
			for _, ref := range t.Fields[i].Dependencies() {
				if to := cmp.Or(ref.To, t.Name); !slices.Contains(reached, to) {
					reached = append(reached, to)
				}
			}
		}
	}
	return true
}
