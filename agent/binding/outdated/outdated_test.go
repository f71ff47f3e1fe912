package outdated_test

import (
	"fmt"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/outdated"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// system is a connector and the body of its binding.
type system struct{ connector, body string }

const (
	stripeVariant = "record: variant\nmatch: 'it.sku != null'\nfields:\n  sku: sku\n  title: name\n  price: price  # the default price\n"
	busySource    = "direction: send\nfields:\n  uid: uid\n  status: status\n  title: {field: title, read: 'has(it.value) ? dyn(\"Busy\") : null'}\n"
	calendarCopy  = "direction: receive\nfields:\n  uid: uid\n  title: title\n"
	contactSource = "direction: send\nfields:\n  email: email\n"
	chat          = "write_only: true\nfields:\n  email: email\n"
)

const campaignMember = `record: membership
fields:
  campaign: CampaignId
  contact: ContactId
  status:
    field: Status
    map:
      sent: Sent
      opened: {write: Sent}
      bounced: {write: Sent}
      clicked: Responded
`

func TestCorrectionsCompileAndAreNeededOnce(t *testing.T) {
	specs, err := all.Specs()
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		kind    string
		systems []system
		want    int
	}{
		"one price and one name":  {"catalog", []system{{"stripe", stripeVariant}}, 2},
		"only sent":               {"catalog", []system{{"stripe", "direction: send\n" + stripeVariant}}, 2},
		"only received":           {"catalog", []system{{"stripe", "direction: receive\n" + stripeVariant}}, 2},
		"a table":                 {"catalog", []system{{"postgres", stripeVariant}}, 1},
		"a store":                 {"catalog", []system{{"shopify", "record: variant\nfields: {sku: sku, title: title, price: price, sale_price: sale_price}\n"}}, 0},
		"the user has decided":    {"catalog", []system{{"stripe", "record: variant\nfields: {sku: sku, title: {field: name, seed: false}, price: {field: price, in_force: false}}\n"}}, 0},
		"a part of an address":    {"contact", []system{{"woocommerce", "fields:\n  email: email\n  address: address\n"}}, 1},
		"a whole address":         {"contact", []system{{"shopify", "fields:\n  email: email\n  address: address\n"}}, 0},
		"one field for a street":  {"contact", []system{{"hubspot", "fields:\n  email: email\n  address: {parts: {line1: address, city: city}}\n"}}, 1},
		"a store with channels":   {"catalog", []system{{"shopify", "fields:\n  handle: handle\n  title: title\n  status:\n    field: status\n    map: {draft: draft, active: active, archived: archived}\n"}}, 1},
		"a campaign member":       {"contact", []system{{"salesforce", campaignMember}}, 1},
		"a series":                {"event", []system{{"caldav", busySource + "  exceptions:\n    field: exceptions\n    items:\n      occurrence: occurrence\n"}}, 2},
		"busy times":              {"event", []system{{"caldav", busySource}, {"caldav", calendarCopy}}, 2},
		"a copy of whole events":  {"event", []system{{"caldav", "direction: send\nfields: {uid: uid, title: title}\n"}, {"caldav", calendarCopy}}, 0},
		"a chat":                  {"contact", []system{{"hubspot", contactSource}, {"slack", chat}}, 1},
		"a chat with a condition": {"contact", []system{{"hubspot", "match: it.city == 'Rome'\n" + contactSource}, {"slack", chat}}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			_, terms, err := builtin.Pact(c.kind, "sync", "acme")
			if err != nil {
				t.Fatal(err)
			}
			texts, spec := map[string]string{}, map[string]connectors.Spec{}
			for i, s := range c.systems {
				name := fmt.Sprint("side", i)
				texts[name] = "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: sync\nsystem: {name: " + name + "}\n" + s.body
				spec[name] = specs[s.connector]
			}
			corrections := outdated.Find(terms, compile(t, terms, texts, spec))
			if len(corrections) != c.want {
				t.Fatalf("got %v, want %d corrections", corrections, c.want)
			}
			for _, correction := range corrections {
				if texts[correction.System], err = correction.Apply(texts[correction.System]); err != nil {
					t.Fatal(err)
				}
			}
			if again := outdated.Find(terms, compile(t, terms, texts, spec)); len(again) > 0 {
				t.Errorf("got %v again for %v", again, texts)
			}
		})
	}
}

// compile returns the systems with the given texts, which are by system.
func compile(t *testing.T, terms *pact.Pact, texts map[string]string, specs map[string]connectors.Spec) (systems []outdated.System) {
	t.Helper()
	for name, text := range texts {
		b, findings := binding.Load(name, []byte(text), terms)
		if b == nil {
			t.Fatalf("%v\n%s", yamlfile.Err(findings), text)
		}
		systems = append(systems, outdated.System{Header: &b.Header, Spec: specs[name]})
	}
	return systems
}

func TestWarehouseWithoutHoldsIsReported(t *testing.T) {
	specs, err := all.Specs()
	if err != nil {
		t.Fatal(err)
	}
	const ships = "fields: {fulfillment: fulfillment}\n"
	for name, c := range map[string]struct {
		source, table string
		want          int
	}{
		"a warehouse":           {"shopify", ships, 1},
		"with a column":         {"shopify", "fields: {fulfillment: fulfillment, on_hold: held}\n", 0},
		"a table for reports":   {"shopify", "direction: receive\n" + ships, 0},
		"a table that is told":  {"shopify", "fields: {fulfillment: {field: fulfillment, direction: receive}}\n", 0},
		"nobody can set a hold": {"mysql", ships, 0},
	} {
		_, terms, err := builtin.Pact("order", "sync", "acme")
		if err != nil {
			t.Fatal(err)
		}
		const head = "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\npact: sync\n"
		texts := map[string]string{"source": head + "system: {name: source}\n" + ships, "table": head + "system: {name: table}\n" + c.table}
		systems := compile(t, terms, texts, map[string]connectors.Spec{"source": specs[c.source], "table": specs["postgres"]})
		if got := outdated.FindBlindShippers(terms, systems); len(got) != c.want || c.want == 1 && got[0] != "table" {
			t.Errorf("%s: got %q, want %d systems", name, got, c.want)
		}
	}
}
