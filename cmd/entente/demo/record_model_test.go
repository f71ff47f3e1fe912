package demo

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// syncsField reports whether both sides have a field of a record type.
func (p *recordPair) syncsField(typ, field string) bool {
	first, _ := p.recordType(0, typ)
	second, _ := p.recordType(1, typ)
	return slices.Contains(first.Fields, field) && slices.Contains(second.Fields, field)
}

// lookup returns the expected record with the given identifying field. There must be one.
func (p *recordPair) lookup(typ, id string) *userRecord {
	return p.records[slices.IndexFunc(p.records, func(r *userRecord) bool { return r.typ == typ && r.id() == id })]
}

// editBoth edits a record on both sides while neither agent can reach its system, so the edits are
// concurrent. If both set a field, the second side's value is expected.
func (p *recordPair) editBoth(r *userRecord, edits [2]fieldMap) (err error) {
	var types [2]simkit.RecordType
	for side := range types {
		types[side], _ = p.recordType(side, r.typ)
	}
	p.sides[0].server.Edit(func(first simkit.Editor) {
		p.sides[1].server.Edit(func(second simkit.Editor) {
			for side, e := range []simkit.Editor{first, second} {
				if len(edits[side]) > 0 {
					err = errors.Join(err, p.put(e, types[side], r.id(), edits[side]))
				}
			}
		})
	})
	for side, edit := range edits {
		maps.DeleteFunc(edit, func(name, _ string) bool { return slices.Contains(types[side].Own, name) })
		maps.Copy(r.fields, edit)
	}
	return err
}

// compare returns an error unless both systems show each expected record once, and no others.
func (p *recordPair) compare() (err error) {
	for side, s := range p.sides {
		counts := map[string]int{}
		for _, r := range p.records {
			t, ok := p.recordType(side, r.typ)
			if !ok || r.origin != side && !p.syncs(r.typ) {
				continue
			}
			counts[r.typ]++
			s.server.Edit(func(e simkit.Editor) { err = cmp.Or(err, compareRecord(r, t, p.find(e, r.typ, r.id()))) })
		}
		delete(counts, typeProduct) // a variant without a product gets one of its own
		delete(counts, typeStock)
		for typ, want := range counts {
			s.server.Edit(func(e simkit.Editor) {
				if got := len(rawRows(e, typ)); got != want && err == nil {
					err = fmt.Errorf("%d records of type %s, want %d", got, typ, want)
				}
			})
		}
		if err != nil {
			return fmt.Errorf("%s: %w", s, err)
		}
	}
	return nil
}

func compareRecord(r *userRecord, t simkit.RecordType, rows []simkit.Row) error {
	if len(rows) != 1 {
		return fmt.Errorf("%d copies of %s %s", len(rows), r.typ, r.id())
	}
	for _, name := range lists.Without(t.Fields, func(name string) bool { return slices.Contains(t.Own, name) }) {
		text, set := r.fields[name]
		want, err := simkit.ParseField(name, text)
		got := rows[0].Fields[name]
		if got.IsNull() && name == "company" && strings.HasPrefix(string(rows[0].Key), "00Q") { // a lead in Salesforce has only the company's name
			got = rows[0].Fields["company_name"]
		}
		if set && (err != nil || !includes(got, want)) {
			return fmt.Errorf("%s %s has %s %q, want %q", r.typ, r.id(), name, simkit.FormatField(name, got), text)
		}
	}
	return nil
}

// includes reports whether got equals want, except for the order of lists and for additional parts,
// such as the title that a store adds to a line item.
func includes(got, want value.Value) bool {
	switch want.Kind() {
	case value.KindMap:
		return !slices.ContainsFunc(want.Keys(), func(key string) bool {
			g, _ := got.Get(key)
			w, _ := want.Get(key)
			return !includes(g, w)
		})
	case value.KindList:
		for i := range want.Len() {
			found := false
			for j := range got.Len() {
				found = found || includes(got.At(j), want.At(i))
			}
			if !found {
				return false
			}
		}
		return got.Len() == want.Len()
	}
	return got.Equal(want)
}
