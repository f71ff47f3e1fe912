package shopify_test

import (
	"fmt"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/shopifysim"
	"github.com/entente-sync/entente/crdt/value"
)

func addressIn(country, region string) value.Value {
	return connectors.Address{Line1: "1 Main St", City: "Town", PostalCode: "12345", Region: region, Country: country}.Value()
}

// wantProvince checks the code that the store has for an address.
func (s *store) wantProvince(pact, record string, key connectors.Key, field, want string) {
	s.t.Helper()
	for _, row := range s.rows(pact, record) {
		if a, _ := connectors.AddressOf(row.Fields[field]); row.Key == key && a.Line1 != "" && a.Region == want {
			return
		}
	}
	s.t.Errorf("the store has no %s whose %s has the province %q", record, field, want)
}

// The agent would send any other read-back than the written address to the other systems, as an edit.
func TestStateArrivesAndIsReadAsWritten(t *testing.T) {
	for _, tc := range [][3]string{
		{"US", "MA", "MA"},
		{"IT", "Milan", "MI"},
		{"ES", "Biscay", "BI"},
		{"MX", "Nuevo Leon", "NL"},
		{"MX", "ROO", "Q ROO"},
		{"MX", "Q ROO", "Q ROO"},
		{"BR", "Sao Paulo", "SP"},
		{"IN", "Telangana", "TS"},
		{"JP", "Tokyo", "JP-13"},
		{"JP", "東京都", "JP-13"},
		{"IE", "Co. Cork", "CO"},
		{"CN", "Tibet", "YZ"},
		{"DE", "Bayern", ""}, // Shopify has no provinces there
	} {
		t.Run(fmt.Sprint(tc), func(t *testing.T) {
			s, address := unlimited(t), addressIn(tc[0], tc[1])
			customers, orders := s.open("customer"), s.open("order")

			created := customers.create(values{"last_name": text("King"), "address": address})
			updated := customers.create(values{"last_name": text("Brook"), "address": addressIn("IT", "Roma")})
			must(t, customers.update(updated, values{"address": address}))
			for _, key := range []connectors.Key{created, updated} {
				customers.want(key, values{"address": address})
				s.wantProvince("contact", "contact", key, "address", tc[2])
			}

			lines := connectors.Items([]values{line("MUG", 1, "9.99")})
			created = orders.create(values{"line_items": lines, "shipping_address": address, "billing_address": address})
			s.wantProvince("order", "order", created, "billing_address", tc[2])
			updated = orders.create(values{"line_items": lines, "shipping_address": addressIn("IT", "Roma"), "billing_address": addressIn("IT", "Roma")})
			must(t, orders.update(updated, values{"shipping_address": address, "billing_address": address}))
			for _, key := range []connectors.Key{created, updated} {
				orders.want(key, values{"shipping_address": address, "billing_address": address})
				s.wantProvince("order", "order", key, "shipping_address", tc[2])
			}
		})
	}
}

func TestAddressWithAnUnknownStateIsRejected(t *testing.T) {
	customers := unlimited(t).open("customer")
	key := customers.create(values{"last_name": text("King"), "address": addressIn("US", "MA")})
	for _, address := range []value.Value{addressIn("IT", "Lombardia"), addressIn("US", "Mass.")} {
		wantError(t, customers.update(key, values{"address": address}), connectors.ClassInvalid, "address")
		customers.want(key, values{"address": addressIn("US", "MA")})
	}
}

func TestProvinceThatAPersonChooses(t *testing.T) {
	moved := connectors.Address{City: "Kiel", Country: "DE"}.Value()
	for name, tc := range map[string]struct{ written, entered, want value.Value }{
		"an ISO code":           {value.Null(), addressIn("JP", "JP-13"), addressIn("JP", "JP-13")},
		"Shopify's own code":    {value.Null(), addressIn("MX", "Q ROO"), addressIn("MX", "Quintana Roo")},
		"in place of another":   {addressIn("IT", "Milan"), addressIn("IT", "RM"), addressIn("IT", "RM")},
		"none, in another city": {addressIn("DE", "Bayern"), moved, moved},
	} {
		t.Run(name, func(t *testing.T) {
			s := unlimited(t)
			customers := s.open("customer")
			key := customers.create(values{"last_name": text("King"), "address": tc.written})
			s.edit("contact", "contact", key, values{"address": tc.entered})
			customers.want(key, values{"address": tc.want})
		})
	}
}

func TestStateCanBeCleared(t *testing.T) {
	s := unlimited(t)
	customers, orders := s.open("customer"), s.open("order")
	customer := customers.create(values{"last_name": text("King"), "address": addressIn("DE", "Bayern")})
	must(t, customers.update(customer, values{"address": addressIn("DE", "")}))
	customers.want(customer, values{"address": addressIn("DE", "")})
	order := orders.create(values{"line_items": connectors.Items([]values{line("MUG", 1, "9.99")}), "shipping_address": addressIn("DE", "Bayern")})
	must(t, orders.update(order, values{"shipping_address": addressIn("DE", "")}))
	orders.want(order, values{"shipping_address": addressIn("DE", "")})
}

func TestFailedMoveKeepsTheState(t *testing.T) {
	s := unlimited(t)
	customers := s.open("customer")
	key := customers.create(values{"last_name": text("King"), "address": addressIn("DE", "Bayern")})
	s.shop(func(shop *shopifysim.Shop) { shop.Denied = []string{"customerAddressUpdate"} })
	err := customers.update(key, values{"address": connectors.Address{City: "Bonn", Region: "NRW", Country: "DE"}.Value()})
	wantError(t, err, connectors.ClassDenied, "address")
	customers.want(key, values{"address": addressIn("DE", "Bayern")})
}
