package display

import (
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Direction is the way in which a field's values flow, from the point of view of one site.
type Direction string

// Directions.
const (
	Both      Direction = "send and receive"
	Send      Direction = "send"
	Receive   Direction = "receive"
	NotShared Direction = "not shared"
	Internal  Direction = "between your systems" // the pact has no other member
)

// PactField describes one shared field, or one part of its items.
type PactField struct {
	// Name is "FIELD", or "TYPE.FIELD" in a related record type. A part has the suffix ".PART".
	Name       string
	Definition *pact.Field
	Direction  Direction
	// Writers names the current members that may write the field, or is "all members".
	Writers string
	// Rules has a sentence for each other term of the field that differs from the default.
	Rules []string
}

// PactFields returns the fields of all record types of p, from the point of view of site.
func PactFields(p *pact.Pact, site crdt.Site) (fields []PactField) {
	for _, t := range p.RecordTypes() {
		for i := range t.Fields {
			f := &t.Fields[i]
			whole := PactField{qualifiedName(p, t.Name, f), f, direction(p, f, site), membersAmong(p, f.Writers), fieldRules(f)}
			fields = append(fields, whole)
			for j := range f.Parts {
				part := whole
				part.Name, part.Definition = whole.Name+"."+string(f.Parts[j].Name), &f.Parts[j]
				part.Rules = fieldRules(part.Definition)
				fields = append(fields, part)
			}
		}
	}
	return fields
}

// qualifiedName returns the PactField.Name of the field f of the record type typ.
func qualifiedName(p *pact.Pact, typ crdt.Type, f *pact.Field) string {
	if typ != p.Whole().Record {
		return string(typ) + "." + string(f.Name)
	}
	return string(f.Name)
}

func direction(p *pact.Pact, f *pact.Field, site crdt.Site) Direction {
	others := lists.Without(p.Members, func(m crdt.Site) bool { return m == site })
	switch sends, receives := f.MayWrite(site) && len(others) > 0, slices.ContainsFunc(others, f.MayWrite); {
	case len(p.Members) == 1 && !p.Ended():
		return Internal
	case sends && receives:
		return Both
	case sends:
		return Send
	case receives:
		return Receive
	}
	return NotShared
}

// membersAmong names the current members in a list of writers, which is empty for all.
func membersAmong(p *pact.Pact, sites []crdt.Site) string {
	if len(sites) == 0 {
		return "all members"
	}
	return Join(lists.Filter(sites, p.IsMember))
}
