//go:build servers

package related_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/hub/hubtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

const pactText = `apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
limits: {history_days: 1}
record: order
fields:
  name: {type: text, required: true}
  customer: {type: ref, to: customer}
  lines: {type: items, key: [sku], fields: {sku: {type: text}, product: {type: ref, to: product}}}
related:
  customer:
    key: [name]
    fields: {name: {type: text, required: true}, phone: {type: text}}
  part:
    fields: {name: {type: text, required: true}, parent: {type: ref, required: true}}
  product:
    key: [name]
    fields: {name: {type: text, required: true}}
`

func document(record, rest string) string {
	return "apiVersion: entente/v1\nkind: Binding\non_existing: copy\nmetadata: {name: " + record + "}\npact: tickets\nrecord: " + record +
		"\nsystem: {name: " + record + ", connection: shop}\n" + rest + "\n"
}

var documents = []string{
	document("order", "fields: {name: name, customer: customer, lines: {field: lines, items: {sku: sku, product: product}}}"),
	document("customer", "fields: {name: name, phone: phone}"),
	document("part", "fields: {name: name, parent: parent}"),
	document("product", "create: false\nfields: {name: name}"),
}

// shop is a company with one system for each binding, named like its record type.
type shop struct {
	*rig.Company
	t      *testing.T
	tables map[string]*memory.System
}

func startHub(t *testing.T) *hubtest.Cluster {
	p, findings := pactfile.Load("pact.yaml", []byte(pactText))
	if p == nil {
		t.Fatal(findings)
	}
	return hubtest.Start(t, 1, []*pact.Pact{p}, nil)
}

func startShop(t *testing.T, c *hubtest.Cluster, site crdt.Site, documents ...string) *shop {
	s := &shop{t: t, tables: map[string]*memory.System{}}
	schema := []connectors.FieldSchema{{Name: "lines", Kind: connectors.FieldItems}}
	for _, name := range []string{"name", "phone", "customer", "parent"} {
		schema = append(schema, connectors.FieldSchema{Name: name, Kind: connectors.FieldText})
	}
	s.Company = rig.CompanyOptions{Pact: pactText, Binding: documents[0], Configure: func(config *agent.Config) {
		bindings, findings := binding.LoadAll("shop.yaml", []byte(strings.Join(documents, "---\n")), config.Pacts...)
		if len(findings) > 0 {
			t.Fatal(findings)
		}
		config.Systems = nil
		for _, b := range bindings {
			s.tables[b.System()] = memory.New(memory.Config{Name: b.System(), Schema: schema, Now: time.Now})
			config.Systems = append(config.Systems, agent.System{
				Name: b.System(), Object: s.tables[b.System()].Object(), Binding: b, Poll: 10 * time.Millisecond, AmbiguousWait: time.Second,
			})
		}
	}}.Start(t, c, site, c.Addresses()...)
	return s
}

type fields = map[string]value.Value

// add creates a record as a user, and returns a reference to it.
func (s *shop) add(table, name string, more fields) value.Value {
	if more == nil {
		more = fields{}
	}
	more["name"] = value.Text(name)
	return value.Text(string(s.tables[table].Create("ana", more, time.Time{})))
}

func (s *shop) edit(table string, key value.Value, changed fields) {
	s.t.Helper()
	check(s.t, s.tables[table].Edit("ana", connectors.Key(key.AsText()), changed, time.Time{}))
}

func (s *shop) field(table string, key value.Value, name string) value.Value {
	rec, _ := s.tables[table].Get(connectors.Key(key.AsText()))
	return rec.Fields[name]
}

// awaitRecord waits for the record with the given name, and returns a reference to it.
func (s *shop) awaitRecord(table, name string) (found value.Value) {
	s.t.Helper()
	rig.Until(s.t, table+" "+name, func() bool {
		return slices.ContainsFunc(s.tables[table].Keys(), func(key connectors.Key) bool {
			found = value.Text(string(key))
			return s.field(table, found, "name").AsText() == name
		})
	})
	return found
}

// awaitAlerts waits until exactly n holds alert, all of them with the given phrase.
func (s *shop) awaitAlerts(n int, phrase string) {
	s.t.Helper()
	rig.Until(s.t, "holds about "+phrase, func() bool {
		resp, err := s.Admin().ListHolds(s.t.Context(), &adminv1.ListHoldsRequest{})
		check(s.t, err)
		return len(resp.Holds) == n && !slices.ContainsFunc(resp.Holds, func(h *adminv1.Hold) bool {
			return h.Quiet || h.Code != "ref.waiting" || !strings.Contains(h.Message, phrase)
		})
	})
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestOrdersCustomersAndProducts(t *testing.T) {
	t.Parallel()
	c := startHub(t)
	acme, globex := startShop(t, c, "acme", documents...), startShop(t, c, "globex", documents...)
	globex.add("product", "nut", nil) // so that the keys differ
	ana := acme.add("customer", "ana", fields{"phone": value.Text("1")})
	line := value.Map(fields{"sku": value.Text("b"), "product": acme.add("product", "bolt", nil)})
	acme.add("order", "first", fields{"customer": ana, "lines": value.List(line)})

	// The missing product holds the order, also across a restart.
	globex.awaitAlerts(1, "natural key")
	globex.Stop()
	globex.Run()
	bolt := globex.add("product", "bolt", nil)
	order, anaThere := globex.awaitRecord("order", "first"), globex.awaitRecord("customer", "ana")
	if product, _ := globex.field("order", order, "lines").At(0).Get("product"); !product.Equal(bolt) || !globex.field("order", order, "customer").Equal(anaThere) {
		t.Fatalf("the order has the product %s and the customer %s, want %s and %s", product, globex.field("order", order, "customer"), bolt, anaThere)
	}
	globex.awaitAlerts(0, "")

	// The services work for a related type.
	since := time.Now()
	globex.edit("customer", anaThere, fields{"phone": value.Text("2")})
	rig.Until(t, "the new phone number", func() bool { return acme.field("customer", ana, "phone").AsText() == "2" })
	explained, err := acme.Admin().ExplainField(t.Context(), &adminv1.ExplainFieldRequest{Record: "customer:" + ana.AsText(), Field: "phone"})
	check(t, err)
	if explained.Current.Version.Value.Text != "2" || len(explained.Systems) != 1 || explained.Systems[0].System != "customer" {
		t.Errorf("ExplainField = %v", explained)
	}
	trace, err := acme.Admin().TraceRecord(t.Context(), &adminv1.TraceRecordRequest{Record: explained.Record, Field: "phone"})
	check(t, err)
	if !slices.ContainsFunc(trace.Events, func(e *adminv1.TraceEvent) bool { return e.Version.GetValue().GetText() == "1" }) {
		t.Errorf("the trace by record ID lacks the first value: %v", trace)
	}
	undo := &adminv1.UndoEditsRequest{Site: "globex", Field: "phone", Since: timestamppb.New(since.Add(-time.Minute))}
	planned, err := acme.Admin().UndoEdits(t.Context(), undo)
	check(t, err)
	undo.Hash = planned.Hash
	_, err = acme.Admin().UndoEdits(t.Context(), undo)
	check(t, err)
	rig.Until(t, "the undo", func() bool { return globex.field("customer", anaThere, "phone").AsText() == "1" })

	acme.Stop()
	globex.Stop()
	acme.edit("customer", ana, fields{"phone": value.Text("3")})
	globex.edit("customer", anaThere, fields{"phone": value.Text("4")})
	acme.Run()
	globex.Run()
	var conflict *adminv1.Conflict
	rig.Until(t, "the conflict", func() bool {
		resp, err := acme.Admin().ListConflicts(t.Context(), &adminv1.ListConflictsRequest{Record: explained.Record, Field: "phone"})
		check(t, err)
		if len(resp.Conflicts) == 1 {
			conflict = resp.Conflicts[0]
		}
		return conflict != nil
	})
	rig.Until(t, "the restore to be accepted", func() bool {
		_, err := acme.Admin().ResolveInboxItem(t.Context(), &adminv1.ResolveInboxItemRequest{Id: conflict.Item, Action: admin.Restore, Records: []string{conflict.Record}})
		return err == nil
	})
	rig.Until(t, "the restored value", func() bool {
		return acme.field("customer", ana, "phone").AsText() == conflict.Loser.Value.Text && globex.field("customer", anaThere, "phone").AsText() == conflict.Loser.Value.Text
	})

	// A cycle is held.
	acme.Stop()
	a := acme.add("part", "a", nil)
	acme.edit("part", a, fields{"parent": acme.add("part", "b", fields{"parent": a})})
	acme.Run()
	globex.awaitAlerts(2, "cycle")
	if s := globex.Status(); s.Holds != 2 {
		t.Errorf("the status does not count the holds: %v", s)
	}
}

func TestReferenceWithoutBindingStopsOnlyItsSystem(t *testing.T) {
	t.Parallel()
	s := startShop(t, startHub(t), "acme", documents[:2]...).Status()
	if !slices.ContainsFunc(s.Problems, func(p *adminv1.Problem) bool {
		return p.Subject == "order" && strings.Contains(p.Message, "lines ") && strings.Contains(p.Message, "type product")
	}) || slices.ContainsFunc(s.Problems, func(p *adminv1.Problem) bool {
		return p.Code == admin.CodeSystemStopped && p.Subject != "order"
	}) {
		t.Errorf("problems = %v", s.Problems)
	}
}
