package demo

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// Record types, as simkit.RecordType.String names them.
const (
	typeContact    = contactPact + ".contact"
	typeCompany    = contactPact + ".company"
	typeLead       = contactPact + ".lead"
	typeCampaign   = contactPact + ".campaign"
	typeMembership = contactPact + ".membership"
	typeProduct    = catalogPact + ".product"
	typeVariant    = catalogPact + ".variant"
	typeStock      = catalogPact + ".stock"
	typeOrder      = orderPact + ".order"
	typeCustomer   = orderPact + ".customer"
)

// identifyingField names the field by which the check recognizes a record in both systems.
var identifyingField = map[string]string{
	typeContact: "email", typeCompany: "name", typeLead: "email", typeCampaign: "name", typeMembership: "contact",
	typeProduct: "handle", typeVariant: "sku", typeStock: "sku", typeOrder: "note", typeCustomer: "email",
}

// expectedRecord is a record as both systems should show it. Fields are as in simkit.FormatField. A
// reference is the identifying field of its target.
type expectedRecord struct {
	typ    string
	fields fieldMap
	origin int // the side that created it
}

func (r *expectedRecord) id() string { return r.fields[identifyingField[r.typ]] }

// recordType returns a side's description of a record type. ok is false if the side lacks it or
// the pair does not sync its pact.
func (p *RecordPair) recordType(side int, typ string) (t simkit.RecordType, ok bool) {
	for _, t := range p.sides[side].recordTypes() {
		if t.String() == typ && p.view(typ) != nil {
			return t, true
		}
	}
	return t, false
}

// view returns the pact of a record type as seen from that type, or nil.
func (p *RecordPair) view(typ string) *pact.Pact {
	for _, whole := range p.pacts {
		for _, v := range whole.Views() {
			if string(v.Name)+"."+string(v.Record) == typ {
				return v
			}
		}
	}
	return nil
}

// syncs reports whether both sides have a record type.
func (p *RecordPair) syncs(typ string) bool {
	_, first := p.recordType(0, typ)
	_, second := p.recordType(1, typ)
	return first && second
}

// syncsField reports whether both sides have a field of a record type.
func (p *RecordPair) syncsField(typ, field string) bool {
	first, _ := p.recordType(0, typ)
	second, _ := p.recordType(1, typ)
	return slices.Contains(first.Fields, field) && slices.Contains(second.Fields, field)
}

// mapRefs returns the fields of a record with each reference, also within items, replaced by f.
func (p *RecordPair) mapRefs(typ string, fields map[string]value.Value, f func(target, ref string) string) map[string]value.Value {
	view := p.view(typ)
	var walk func(schema []pact.Field, fields map[string]value.Value) map[string]value.Value
	walk = func(schema []pact.Field, fields map[string]value.Value) map[string]value.Value {
		fields = maps.Clone(fields)
		for i, field := range schema {
			name := string(field.Name)
			switch v := fields[name]; {
			case v.IsNull():
			case field.Type == pact.TypeRef:
				target := string(view.Name) + "." + string(view.Target(&schema[i]))
				if target == orderPact+".product" { // the order pact links variants
					target = typeVariant
				}
				fields[name] = value.Text(f(target, v.AsText()))
			case field.Type == pact.TypeItems:
				items, _ := connectors.ItemsOf(v)
				for i := range items {
					items[i] = walk(field.Parts, items[i])
				}
				fields[name] = connectors.Items(items)
			}
		}
		return fields
	}
	return walk(view.Fields, fields)
}

// rows returns the records of one type, with references as in expectedRecord.
func (p *RecordPair) rows(e simkit.Editor, typ string) []simkit.Row {
	rows := slices.Clone(rawRows(e, typ))
	for i := range rows {
		rows[i].Fields = p.mapRefs(typ, rows[i].Fields, func(target, key string) string {
			for _, row := range rawRows(e, target) {
				if string(row.Key) == key {
					return row.Fields[identifyingField[target]].AsText()
				}
			}
			return "unknown " + key
		})
	}
	return rows
}

func rawRows(e simkit.Editor, typ string) []simkit.Row {
	name, record, _ := strings.Cut(typ, ".")
	return e.Rows(name, record)
}

// find returns the rows with the given identifying field.
func (p *RecordPair) find(e simkit.Editor, typ, id string) []simkit.Row {
	return slices.DeleteFunc(p.rows(e, typ), func(row simkit.Row) bool { return row.Fields[identifyingField[typ]].AsText() != id })
}

// put sets fields of the record with the given identifying field, or creates it. It ignores fields
// that the system lacks.
func (p *RecordPair) put(e simkit.Editor, t simkit.RecordType, id string, fields fieldMap) error {
	values := map[string]value.Value{}
	for _, name := range t.Fields {
		if text, set := fields[name]; set {
			v, err := simkit.ParseField(name, text)
			if err != nil {
				return err
			}
			values[name] = v
		}
	}
	values = p.mapRefs(t.String(), values, func(target, id string) string {
		if rows := p.find(e, target, id); len(rows) > 0 {
			return string(rows[0].Key)
		}
		return "unknown " + id
	})
	if rows := p.find(e, t.String(), id); len(rows) > 0 {
		maps.DeleteFunc(values, func(name string, v value.Value) bool {
			return t.String() == typeStock && name != "available" // a variant may come with its stock record
		})
		return e.EditRow(t.Pact, t.Record, rows[0].Key, values)
	}
	_, err := e.CreateRow(t.Pact, t.Record, values)
	return err
}

// create adds a record as a user of one side, unless that side lacks its type or the other side
// could not create a copy.
func (p *RecordPair) create(side int, typ string, fields fieldMap) (err error) {
	t, ok := p.recordType(side, typ)
	if other, _ := p.recordType(1-side, typ); !ok || other.ReadOnly {
		return nil
	}
	r := &expectedRecord{typ: typ, fields: fields, origin: side}
	maps.DeleteFunc(fields, func(name, _ string) bool { return !slices.Contains(t.Fields, name) })
	p.sides[side].server.Edit(func(e simkit.Editor) { err = p.put(e, t, r.id(), fields) })
	if err != nil {
		return fmt.Errorf("%s: create %s %s: %w", p.sides[side], typ, r.id(), err)
	}
	p.expected = append(p.expected, r)
	return nil
}

// createPerson adds a contact with its company, or a customer.
func (p *RecordPair) createPerson(side int, first, last, company string) error {
	person := fieldMap{"email": strings.ToLower(first) + "@example.com", "first_name": first, "last_name": last}
	contact := maps.Clone(person)
	contact["company"], contact["tags"] = company, "press, vip"
	contact["address"] = "city=Boston, country=US, line1=1 Main St, postal_code=02134, region=MA"
	return errors.Join(p.create(side, typeCustomer, person), p.create(side, typeCompany, fieldMap{"name": company}), p.create(side, typeContact, contact))
}

// createProduct adds a product with one variant, whose SKU is its title in upper case, and its stock.
func (p *RecordPair) createProduct(side int, title, price string, stock int) error {
	handle, sku := strings.ToLower(title), strings.ToUpper(title)
	return errors.Join(
		p.create(side, typeProduct, fieldMap{"handle": handle, "title": title, "status": "active", "tags": "new, sale"}),
		p.create(side, typeVariant, fieldMap{"sku": sku, "product": handle, "title": "Blue " + handle, "price": price}),
		p.create(side, typeStock, fieldMap{"sku": sku, "location": "default", "variant": sku, "available": strconv.Itoa(stock)}),
	)
}

// lookup returns the expected record with the given identifying field. There must be one.
func (p *RecordPair) lookup(typ, id string) *expectedRecord {
	return p.expected[slices.IndexFunc(p.expected, func(r *expectedRecord) bool { return r.typ == typ && r.id() == id })]
}

// editBoth edits a record on both sides while neither agent can reach its system, so the edits are
// concurrent. If both set a field, the second side's value is expected.
func (p *RecordPair) editBoth(r *expectedRecord, edits [2]fieldMap) (err error) {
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
	maps.Copy(r.fields, edits[0])
	maps.Copy(r.fields, edits[1])
	return err
}

// compare returns an error unless both systems show each expected record once, and no others.
func (p *RecordPair) compare() (err error) {
	for side, s := range p.sides {
		counts := map[string]int{}
		for _, r := range p.expected {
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

func compareRecord(r *expectedRecord, t simkit.RecordType, rows []simkit.Row) error {
	if len(rows) != 1 {
		return fmt.Errorf("%d copies of %s %s", len(rows), r.typ, r.id())
	}
	for _, name := range t.Fields {
		text, set := r.fields[name]
		want, err := simkit.ParseField(name, text)
		if got := rows[0].Fields[name]; set && (err != nil || !includes(got, want)) {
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
