package demo

import (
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
	typeCampaign   = contactPact + ".campaign"
	typeMembership = contactPact + ".membership"
	typeProduct    = catalogPact + ".product"
	typeVariant    = catalogPact + ".variant"
	typeStock      = catalogPact + ".stock"
	typeOrder      = orderPact + ".order"
	typeCustomer   = orderPact + ".customer"
)

// identifyingField names the field that identifies a record in both systems.
var identifyingField = map[string]string{
	typeContact: "email", typeCompany: "name", typeCampaign: "name", typeMembership: "contact",
	typeProduct: "handle", typeVariant: "sku", typeStock: "sku", typeOrder: "note", typeCustomer: "email",
}

// userRecord is a record as a user has entered it. Fields are as in simkit.FormatField. A
// reference is the identifying field of its target.
type userRecord struct {
	typ    string
	fields fieldMap
	origin int // the side that created it
}

func (r *userRecord) id() string { return r.fields[identifyingField[r.typ]] }

// recordType returns a side's description of a record type. ok is false if the side lacks it or
// the pair does not sync its pact.
func (h *Demo) recordType(side int, typ string) (t simkit.RecordType, ok bool) {
	for _, t := range h.sides[side].recordTypes() {
		if t.String() == typ && h.view(typ) != nil {
			return t, true
		}
	}
	return t, false
}

// view returns the pact of a record type as seen from that type, or nil.
func (h *Demo) view(typ string) *pact.Pact {
	for _, whole := range h.pacts {
		for _, v := range whole.Views() {
			if string(v.Name)+"."+string(v.Record) == typ {
				return v
			}
		}
	}
	return nil
}

// syncs reports whether both sides have a record type.
func (h *Demo) syncs(typ string) bool {
	_, first := h.recordType(0, typ)
	_, second := h.recordType(1, typ)
	return first && second
}

// mapRefs returns the fields of a record with each reference, also within items, replaced by f.
func (h *Demo) mapRefs(typ string, fields map[string]value.Value, f func(target, ref string) string) map[string]value.Value {
	view := h.view(typ)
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

// rows returns the records of one type, with references as in userRecord.
func (h *Demo) rows(e simkit.Editor, typ string) []simkit.Row {
	rows := slices.Clone(rawRows(e, typ))
	for i := range rows {
		rows[i].Fields = h.mapRefs(typ, rows[i].Fields, func(target, key string) string {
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
func (h *Demo) find(e simkit.Editor, typ, id string) []simkit.Row {
	return slices.DeleteFunc(h.rows(e, typ), func(row simkit.Row) bool { return row.Fields[identifyingField[typ]].AsText() != id })
}

// put sets fields of the record with the given identifying field, or creates it. It ignores fields
// that the system lacks.
func (h *Demo) put(e simkit.Editor, t simkit.RecordType, id string, fields fieldMap) error {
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
	values = h.mapRefs(t.String(), values, func(target, id string) string {
		if rows := h.find(e, target, id); len(rows) > 0 {
			return string(rows[0].Key)
		}
		return "unknown " + id
	})
	if rows := h.find(e, t.String(), id); len(rows) > 0 {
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
func (h *Demo) create(side int, typ string, fields fieldMap) (err error) {
	t, ok := h.recordType(side, typ)
	if other, _ := h.recordType(1-side, typ); !ok || other.ReadOnly {
		return nil
	}
	r := &userRecord{typ: typ, fields: fields, origin: side}
	maps.DeleteFunc(fields, func(name, _ string) bool { return !slices.Contains(t.Fields, name) })
	h.sides[side].server.Edit(func(e simkit.Editor) { err = h.put(e, t, r.id(), fields) })
	if err != nil {
		return fmt.Errorf("%s: create %s %s: %w", h.sides[side], typ, r.id(), err)
	}
	h.records = append(h.records, r)
	return nil
}

// createPerson adds a contact with its company, or a customer.
func (h *Demo) createPerson(side int, first, last, employer string) error {
	person := fieldMap{"email": strings.ToLower(first) + "@example.com", "first_name": first, "last_name": last}
	contact := maps.Clone(person)
	contact["company"], contact["tags"] = employer, "press, vip"
	contact["address"] = "city=Boston, country=US, line1=1 Main St, postal_code=02134, region=MA"
	return errors.Join(h.create(side, typeCustomer, person), h.create(side, typeCompany, fieldMap{"name": employer}), h.create(side, typeContact, contact))
}

// createProduct adds a product with one variant, whose SKU is its title in upper case, and its stock.
func (h *Demo) createProduct(side int, title, price string, stock int) error {
	handle, sku := strings.ToLower(title), strings.ToUpper(title)
	return errors.Join(
		h.create(side, typeProduct, fieldMap{"handle": handle, "title": title, "status": "active", "tags": "new, sale"}),
		h.create(side, typeVariant, fieldMap{"sku": sku, "product": handle, "title": "Blue " + handle, "price": price}),
		h.create(side, typeStock, fieldMap{"sku": sku, "location": "default", "variant": sku, "available": strconv.Itoa(stock)}),
	)
}
