package shopifysim

import (
	"encoding/json"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

type values = map[string]value.Value

// Record types of the built-in pacts.
const (
	typeProduct  = "catalog.product"
	typeVariant  = "catalog.variant"
	typeStock    = "catalog.stock"
	typeCustomer = "order.customer"
	typeOrdered  = "order.product"
	typeOrder    = "order.order"
	typeContact  = "contact.contact"
)

func recordTypes() []simkit.RecordType {
	of := func(name, fields string) simkit.RecordType {
		pact, record, _ := strings.Cut(name, ".")
		return simkit.RecordType{Pact: pact, Record: record, Fields: strings.Fields(fields)}
	}
	return []simkit.RecordType{
		of(typeProduct, "handle title description status tags"),
		of(typeVariant, "sku product title price barcode"),
		of(typeStock, "sku location variant available"),
		of(typeCustomer, "email first_name last_name phone"),
		of(typeOrdered, "sku"),
		of(typeOrder, orderFields),
		of(typeContact, "email first_name last_name phone address consent tags"),
	}
}

// listRows is Records.List. It leaves out variants without a SKU, and stock that is not
// tracked. The primary location is called "default".
func (s *Shop) listRows(t simkit.RecordType, add simkit.AddRow) {
	switch t.String() {
	case typeProduct:
		for _, p := range s.products {
			add(p.key(), p.row())
		}
	case typeVariant, typeOrdered:
		for _, v := range s.variants {
			if v.item.sku != "" {
				add(v.key(), v.row())
			}
		}
	case typeStock:
		for _, v := range s.variants {
			for _, l := range v.item.levels {
				if v.item.sku != "" && v.item.tracked {
					add(l.rowKey(), l.row())
				}
			}
		}
	case typeCustomer, typeContact:
		for _, c := range s.customers {
			add(c.key(), c.row())
		}
	case typeOrder:
		for _, o := range s.orders {
			add(o.key(), o.row())
		}
	}
}

func lower(enum string) value.Value { return value.Text(strings.ToLower(enum)) }

func (r *record) ref() value.Value { return value.Text(string(r.key())) }

func (p *product) row() values {
	return values{
		"handle": value.Text(p.handle), "title": value.Text(p.title), "description": schema.Text(p.description),
		"status": lower(strings.Replace(p.status, "UNLISTED", "ACTIVE", 1)), "tags": connectors.SetOf(p.tags),
	}
}

func (v *variant) row() values {
	price, _ := connectors.Money(v.price, Currency) // editVariant has validated it
	row := values{"sku": value.Text(v.item.sku), "product": v.product.ref(), "price": price, "barcode": schema.Text(v.barcode)}
	var notes struct{ Title, Untitled string }                        // which the connector keeps in a metafield
	_ = json.Unmarshal([]byte(v.metafields["entente.state"]), &notes) // most variants have none
	if row["title"] = schema.Text(notes.Title); v.title() != defaultTitle && v.title() != notes.Untitled {
		row["title"] = value.Text(v.title())
	}
	return row
}

func (l *level) rowKey() connectors.Key { return l.item.key() + "@" + l.location.key() }

func (l *location) rowName() string {
	if l.name == PrimaryLocation {
		return "default"
	}
	return l.name
}

func (l *level) row() values {
	return values{"sku": value.Text(l.item.sku), "location": value.Text(l.location.rowName()), "variant": l.item.variant.ref(), "available": value.Int(l.available)}
}

func (c *customer) row() values {
	row := values{
		"email": schema.Text(c.email), "first_name": schema.Text(c.firstName), "last_name": schema.Text(c.lastName),
		"phone": schema.Text(c.phone), "address": addressValue(c.address), "tags": connectors.SetOf(c.tags),
	}
	if c.consent != notSubscribed {
		row["consent"] = lower(c.consent)
	}
	return row
}

var addressMembers = simkit.AddressMembers{"address1", "address2", "city", "provinceCode", "zip", "countryCode"}

func addressValue(in args) value.Value {
	a := addressMembers.Read(in)
	a.Name, a.Company, a.Phone = strings.TrimSpace(str(in, "firstName")+" "+str(in, "lastName")), str(in, "company"), str(in, "phone")
	return a.Value()
}
