package core_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

// newLeadAndCustomer returns a world in which Ana is a lead at acme and a subscribed customer at
// globex. If sibling is not set, globex keeps its customers to itself.
func newLeadAndCustomer(t *testing.T, seed uint64, sibling bool) (w *world, acme, globex *shop, lead, customer connectors.Key) {
	const fields = "fields: {name: name, stage: stage, consent: consent}"
	leads := "match: it.stage == 'lead'\n" + fields
	customers := "match: it.stage == 'customer'\non_out_of_scope: keep\n" + fields
	w, shops := newShopWorld(t, seed, memory.All(),
		map[string]string{"customer": "fields: {name: name}", "lead": leads},
		map[string]string{"customer": customers, "lead": leads})
	acme, globex = shops[0], shops[1]
	delete(acme.cfg.Systems, "customer") // only its table is needed
	if sibling {
		for _, pair := range [][]string{{"lead", "customer"}, {"customer", "lead"}} {
			sys := globex.cfg.Systems[pair[0]]
			sys.Siblings = pair[1:]
			globex.cfg.Systems[pair[0]] = sys
		}
	}
	customer = globex.add("customer", "ana", "stage", "customer", "consent", "subscribed")
	lead = acme.add("customer", "ana", "stage", "lead")
	w.runUntilIdle()
	return w, acme, globex, lead, customer
}

func (s *shop) wantPerson(key connectors.Key, stage, consent string) {
	s.w.t.Helper()
	rec, _ := s.tables["customer"].Get(key)
	if rec.Fields["stage"].AsText() != stage || rec.Fields["consent"].AsText() != consent {
		s.w.fatalf("%s has %v, want a %s who is %s; holds: %+v", s.name, rec.Fields, stage, consent, s.allHolds())
	}
}

func TestUnsubscribeReachesRecordOfSiblingBinding(t *testing.T) {
	t.Parallel()
	for seed := range uint64(12) {
		w, acme, globex, lead, customer := newLeadAndCustomer(t, seed, true)
		globex.wantAlerts(1, "key.out_of_scope", "is a customer here")
		acme.set("customer", lead, "consent", "unsubscribed")
		w.runShuffled()
		globex.wantPerson(customer, "customer", "unsubscribed")
		globex.wantAlerts(1, "key.out_of_scope", "unsubscribe was applied")

		globex.set("customer", customer, "consent", "subscribed")
		w.runShuffled()
		globex.wantPerson(customer, "customer", "subscribed")

		acme.set("customer", lead, "stage", "former") // it leaves the scope
		w.runShuffled()
		globex.wantPerson(customer, "customer", "subscribed")
		globex.wantNoHolds()
	}
}

func TestWriteOfSiblingBindingIsNotReverted(t *testing.T) {
	t.Parallel()
	w, acme, globex, lead, customer := newLeadAndCustomer(t, 1, true)
	globex.set("customer", customer, "stage", "lead") // both bindings sync her now
	w.runUntilIdle()
	acme.set("customer", lead, "name", "anna")
	w.runUntilIdle()
	globex.want("customer", "anna")
	globex.wantNoHolds()
}

func TestUnsubscribeDoesNotReachUnsharedRecord(t *testing.T) {
	t.Parallel()
	w, acme, globex, lead, customer := newLeadAndCustomer(t, 1, false)
	acme.set("customer", lead, "consent", "unsubscribed")
	w.runUntilIdle()
	globex.wantPerson(customer, "customer", "subscribed")
	globex.wantAlerts(1, "key.out_of_scope", "does not meet the condition for sharing; an unsubscribe is waiting")

	w.must(acme.tables["customer"].Delete(lead))
	w.runUntilIdle()
	globex.wantNoHolds()
}

// The message must not send an operator looking for a duplicate that the system does not show.
func TestDuplicateOfHeldKeyIsExplained(t *testing.T) {
	t.Parallel()
	w, acme, globex := newShops(t, 1)
	ana := acme.addCustomer("ana")
	w.runUntilIdle()
	globex.related["customer"] = fixedNames{globex.tables["customer"].Connector()}
	acme.set("customer", ana, "name", "anna")
	w.runUntilIdle()
	globex.addCustomer("anna")
	w.runUntilIdle()
	if all := globex.allHolds(); !slices.ContainsFunc(all, func(h model.Hold) bool {
		return h.Code == "key.duplicate" && strings.Contains(h.Message, "shows another here, because its field name is waiting")
	}) {
		t.Errorf("got the holds %+v", all)
	}
}

// fixedNames is a client that rejects every change of a name.
type fixedNames struct{ *memory.Connector }

func (fixedNames) WriteOne(context.Context, connectors.Write) (connectors.Receipt, error) {
	return connectors.Receipt{}, &connectors.Error{Class: connectors.ClassInvalid, Field: "name", Message: "the name cannot be changed"}
}
