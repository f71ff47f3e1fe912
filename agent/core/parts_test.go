package core_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

const contactPact = `apiVersion: entente/v1
kind: Pact
metadata: {name: ops, version: 1}
members: [acme, globex, initech]
record: ticket
key: [email]
merge: {grant: [acme]}
fields:
  email: {type: email, required: true}
  backup: {type: email}
  title: {type: text}
  consent: {type: consent}
  price: {type: money}
  sale_price: {type: money}
  sale_starts: {type: datetime}
  sale_ends: {type: datetime}
  address: {type: address}
  guests: {type: items, key: [name], fields: {name: {type: text}, role: {type: text}, reply: {type: text}}}
`

// newContactSystem returns a system with a field for each field of contactPact, and some alternatives.
func (w *world) newContactSystem(caps connectors.Capabilities) *memory.System {
	var schema []connectors.FieldSchema
	for kind, names := range map[connectors.FieldKind]string{
		connectors.FieldText: "email backup title consent city street", connectors.FieldBool: "opted_out", connectors.FieldNumber: "amount",
		connectors.FieldTime:  "sale_starts sale_ends",
		connectors.FieldMoney: "price sale_price", connectors.FieldAddress: "address", connectors.FieldItems: "guests", connectors.FieldRef: "parent",
	} {
		for name := range strings.FieldsSeq(names) {
			schema = append(schema, connectors.FieldSchema{Name: name, Kind: kind})
		}
	}
	return memory.New(memory.Config{Capabilities: &caps, Schema: schema, Now: func() time.Time { return time.UnixMilli(w.now).UTC() }})
}

// newContactWorld returns a world with contactPact, and one site for each of two or three bindings.
// rules has the fields of each binding besides email and title.
func newContactWorld(t *testing.T, seed uint64, caps connectors.Capabilities, rules ...string) *world {
	t.Helper()
	p, findings := pactfile.Load("pact.yaml", []byte(contactPact))
	if p == nil {
		t.Fatal(findings)
	}
	w := newWorld(t, seed, caps)
	w.sites = nil
	for i, name := range p.Members[:len(rules)] {
		s := &site{w: w, name: name, store: store.NewMemory(), sys: w.newContactSystem(caps)}
		s.conn = s.sys.Connector()
		s.cfg = &model.Config{
			Site: name, Agent: "main", Pacts: map[crdt.Pact]*pact.Pact{"ops": p},
			Systems: map[string]model.System{"desk": {Capabilities: s.sys.Capabilities()}},
		}
		s.loadBinding("email: email, title: title, " + rules[i])
		w.sites = append(w.sites, s)
		s.restart()
	}
	return w
}

// ann is the local key of the first record in every system of a contact world.
const ann = connectors.Key("1")

// createAnn creates the system's first record. If field is not "", it has the value v.
func (s *site) createAnn(field string, v value.Value) {
	s.w.now += 1000
	local := textFields("email", "ann@example.com")
	if field != "" {
		local[field] = v
	}
	s.sys.Create("jane", local, time.Time{})
}

func (s *site) setAnn(field string, v value.Value) {
	s.w.t.Helper()
	s.w.now += 1000
	s.w.must(s.sys.Edit("jane", ann, map[string]value.Value{field: v}, time.Time{}))
}

func (s *site) wantAnn(field string, want value.Value) {
	s.w.t.Helper()
	if rec, _ := s.sys.Get(ann); !rec.Fields[field].Equal(want) {
		s.w.fatalf("%s has %s = %s, want %s", s.name, field, rec.Fields[field], want)
	}
}

// guests returns items that are written as "name=a role=chair".
func guests(items ...string) value.Value {
	var all []map[string]value.Value
	for _, item := range items {
		all = append(all, textFields(strings.Fields(strings.ReplaceAll(item, "=", " "))...))
	}
	return connectors.Items(all)
}

// wantGuests checks the guests in the system, in any order.
func (s *site) wantGuests(want ...string) {
	s.w.t.Helper()
	rec, _ := s.sys.Get(ann)
	field, _ := s.cfg.Pacts["ops"].Field("guests")
	var got []value.Value
	for i := range rec.Fields["guests"].Len() {
		got = append(got, rec.Fields["guests"].At(i))
	}
	if !field.SortItems(got).Equal(guests(want...)) {
		s.w.fatalf("%s has the guests %s, want %s", s.name, rec.Fields["guests"], guests(want...))
	}
}

const (
	allGuestParts  = "guests: guests"
	someGuestParts = "guests: {field: guests, items: {name: name, reply: reply}}"
)

func TestEmailAddressesAreOneKeyInAnyCase(t *testing.T) {
	t.Parallel()
	w := newContactWorld(t, 1, memory.All(), "backup: backup", "backup: backup")
	acme, globex := w.sites[0], w.sites[1]
	acme.sys.Create("jane", textFields("email", " Ann@Example.com"), time.Time{})
	globex.createAnn("", value.Null())
	w.runUntilIdle()
	if acme.writes+globex.writes > 0 || acme.recordOf(ann) != globex.recordOf(ann) {
		t.Fatalf("%d writes, want one linked record and none", acme.writes+globex.writes)
	}
	acme.edit(ann, "email", "Ann.Lee@example.com", "backup", "ann at home", "title", "Dr")
	invalid := acme.sys.Create("jane", textFields("email", "bob@"), time.Time{})
	w.runUntilIdle()
	globex.wantField(ann, "email", "ann.lee@example.com")
	globex.wantField(ann, "title", "Dr")
	if h := acme.holds()["backup"]; !strings.Contains(h.Message, "not a valid e-mail address") {
		t.Errorf("hold of the invalid field = %+v", h)
	}
	if acme.holds()["email"].Key != invalid || len(globex.sys.Keys()) != 1 {
		t.Errorf("the record with an invalid key is not held: %+v", acme.holds())
	}
}

func TestOneFieldGetsBothLinesOfAStreet(t *testing.T) {
	t.Parallel()
	w := newContactWorld(t, 1, memory.All(), "address: address", "address: {parts: {line1: street, line2: street, city: city}}")
	store, crm := w.sites[0], w.sites[1]
	store.createAnn("address", connectors.Address{Line1: "1 Main St", Line2: "Apt 4", City: "Bostn"}.Value())
	w.runUntilIdle()
	crm.wantAnn("street", value.Text("1 Main St, Apt 4"))
	crm.setAnn("city", value.Text("Boston"))
	w.runUntilIdle()
	store.wantAnn("address", connectors.Address{Line1: "1 Main St", Line2: "Apt 4", City: "Boston"}.Value())
	crm.setAnn("street", value.Text("1 Main St, Apt 5"))
	w.runUntilIdle()
	store.wantAnn("address", connectors.Address{Line1: "1 Main St, Apt 5", City: "Boston"}.Value())
}

func TestUnmappedPartsSurviveTheInitialSync(t *testing.T) {
	t.Parallel()
	for reply, writes := range map[string]int{"no": 0, "yes": 1} {
		w := newContactWorld(t, 1, memory.All(), allGuestParts, someGuestParts)
		acme, globex := w.sites[0], w.sites[1]
		acme.createAnn("guests", guests("name=a role=chair reply=no"))
		acme.readAndPublish(ann)
		globex.createAnn("guests", guests("name=a reply="+reply))
		w.runUntilIdle()
		acme.wantGuests("name=a role=chair reply=" + reply)
		acme.wantWrites(connectors.WriteUpdate, writes)
		globex.wantWrites(connectors.WriteUpdate, 0)
	}
}

// Acme maps all parts. Globex does not map role, and its items have an ID that the pact lacks.
func TestConcurrentEditsOfItemsAreMerged(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ acme, globex, wantAcme, wantGlobex []string }{
		"both add": {
			[]string{"name=a role=chair", "name=b role=guest", "name=c role=guest"},
			[]string{"name=d", "name=a id=1", "name=b"},
			[]string{"name=a role=chair", "name=b role=guest", "name=c role=guest", "name=d"},
			[]string{"name=a id=1", "name=b", "name=c", "name=d"},
		},
		"different parts of one item": {
			[]string{"name=a role=host", "name=b role=guest reply=no"},
			[]string{"name=a id=1 reply=yes", "name=b"},
			[]string{"name=a role=host reply=yes", "name=b role=guest reply=no"},
			[]string{"name=a id=1 reply=yes", "name=b reply=no"},
		},
		"acme removes an item": {
			[]string{"name=a role=chair"},
			[]string{"name=a id=1 reply=yes", "name=b"},
			[]string{"name=a role=chair reply=yes"},
			[]string{"name=a id=1 reply=yes"},
		},
		"globex removes an item": {
			[]string{"name=a role=chair reply=no", "name=b role=guest"},
			[]string{"name=a id=1"},
			[]string{"name=a role=chair reply=no"},
			[]string{"name=a id=1 reply=no"},
		},
	} {
		for order := range 4 {
			t.Run(fmt.Sprint(name, order), func(t *testing.T) {
				w := newContactWorld(t, uint64(order), memory.All(), allGuestParts, someGuestParts)
				acme, globex := w.sites[0], w.sites[1]
				acme.createAnn("guests", guests("name=b role=guest", "name=a role=chair"))
				w.runUntilIdle()
				globex.setAnn("guests", guests("name=a id=1", "name=b"))
				w.runUntilIdle()
				edits := [][]string{c.acme, c.globex}
				for _, i := range []int{order % 2, 1 - order%2} { // which edit is newer
					w.sites[i].setAnn("guests", guests(edits[i]...))
				}
				w.sites[order/2].readAndPublish(ann) // which site has the other's edit before it reads its own
				for w.sites[1-order/2].feed() {
				}
				w.runUntilIdle()
				acme.wantGuests(c.wantAcme...)
				globex.wantGuests(c.wantGlobex...)
				if len(acme.holds())+len(globex.holds())+len(acme.openConflicts()) > 0 {
					t.Errorf("holds %+v and %+v, conflicts %+v", acme.holds(), globex.holds(), acme.openConflicts())
				}
			})
		}
	}
}

func TestFirstItemsOfBothSitesAreKept(t *testing.T) {
	t.Parallel()
	w := newContactWorld(t, 1, memory.All(), allGuestParts, allGuestParts)
	acme, globex := w.sites[0], w.sites[1]
	acme.createAnn("", value.Null())
	w.runUntilIdle()
	acme.setAnn("guests", guests("name=a"))
	globex.setAnn("guests", guests("name=b"))
	w.runUntilIdle()
	acme.wantGuests("name=a", "name=b")
	globex.wantGuests("name=a", "name=b")
}

func TestClashOfItemsIsHeld(t *testing.T) {
	t.Parallel()
	for want, theirs := range map[string]value.Value{
		"both sides changed reply of the same item":            guests("name=a reply=no"),
		"one side removed an item that the other side changed": value.Null(),
	} {
		w := newContactWorld(t, 1, memory.All(), allGuestParts, allGuestParts)
		acme, globex := w.sites[0], w.sites[1]
		acme.createAnn("guests", guests("name=a"))
		w.runUntilIdle()
		acme.setAnn("guests", guests("name=a reply=yes"))
		globex.setAnn("guests", theirs)
		w.runUntilIdle()
		acme.wantGuests("name=a reply=yes")
		globex.wantAnn("guests", theirs)
		if h := acme.holds()["guests"]; h.Code != "conflict.merge" || h.Message != want || len(globex.openConflicts()) != 1 {
			t.Errorf("hold %+v, want %q and a conflict", h, want)
		}
	}
}

// The site that holds a clash adopts the other site's value, and keeps its other changes. The other site's
// edit now loses, and is merged on the version that both started from.
func TestClashOfItemsEndsWhenAUserAgrees(t *testing.T) {
	t.Parallel()
	for name, replies := range map[string][]string{"one edit": {"no"}, "two edits": {"later", "no"}} {
		t.Run(name, func(t *testing.T) {
			w := newContactWorld(t, 1, memory.All(), allGuestParts, allGuestParts)
			acme, globex := w.sites[0], w.sites[1]
			acme.createAnn("guests", guests("name=a"))
			w.runUntilIdle()
			items := []string{"name=a reply=yes"}
			for _, item := range []string{"name=b", "name=c", "name=d"} {
				items = append(items, item)
				acme.setAnn("guests", guests(items...))
				acme.readAndPublish(ann)
				for acme.feed() {
				}
			}
			for _, reply := range replies {
				globex.setAnn("guests", guests("name=a reply="+reply, "name=e"))
				w.runUntilIdle()
			}
			if h := acme.holds()["guests"]; h.Code != "conflict.merge" {
				t.Fatalf("acme has the holds %+v, want a clash", acme.holds())
			}

			items[0] = "name=a reply=no"
			acme.setAnn("guests", guests(items...))
			w.runUntilIdle()
			for _, s := range w.sites {
				if len(s.holds())+len(s.openConflicts()) > 0 {
					t.Errorf("%s has the holds %+v and %d conflicts", s.name, s.holds(), len(s.openConflicts()))
				}
			}
			for _, s := range w.sites {
				s.wantGuests(append(items, "name=e")...)
			}
		})
	}
}
