package demo

import (
	"errors"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/crdt"
)

// The built-in pacts of recordScenario.
const (
	contactPact = "contact"
	catalogPact = "catalog"
	orderPact   = "order"
)

// recordScenario syncs two simulated CRMs, marketing platforms, stores or payment gateways, through the built-in
// pacts that both support.
var recordScenario = scenario{(*Demo).chooseRecordPacts, (*Demo).seedRecords}

// isRecordPair reports whether the named simulators sync other records than tickets.
func isRecordPair(names [2]string) bool {
	editors, trackers := simulators.Names(simulators.Editors()), simulators.Names(simulators.All())
	both := func(list []string) bool { return slices.Contains(list, names[0]) && slices.Contains(list, names[1]) }
	return both(editors) && (names[0] != names[1] || !both(trackers))
}

func (h *Demo) chooseRecordPacts() error {
	common := slices.DeleteFunc([]string{catalogPact, orderPact, contactPact}, func(name string) bool {
		return !h.sides[0].hasPact(name) || !h.sides[1].hasPact(name)
	})
	if slices.Contains(common, orderPact) { // it syncs the customers already
		common = slices.DeleteFunc(common, func(name string) bool { return name == contactPact })
	}
	for _, name := range common {
		text, p, err := builtin.Pact(name, crdt.Pact(name), sites[:]...)
		if err != nil {
			return err
		}
		h.pacts, h.pactFiles[name+".yaml"] = append(h.pacts, p), text
	}
	return nil
}

// hasPact reports whether the side's simulator has a record type of a built-in pact.
func (s *company) hasPact(name string) bool {
	return slices.ContainsFunc(s.recordTypes(), func(t simkit.RecordType) bool { return t.Pact == name })
}

func (s *company) recordTypes() (types []simkit.RecordType) {
	s.server.Edit(func(e simkit.Editor) { types = e.Types() })
	return types
}

func (h *Demo) seedRecords() error {
	h.Hints = h.recordHints()
	return errors.Join(
		h.createPerson(0, "Ada", "Lovelace", "Analytical Engines"), h.createPerson(1, "Grace", "Hopper", "Compilers Inc"),
		h.createProduct(0, "Mug", "12.50 USD", 40), h.createProduct(1, "Cap", "19.99 USD", 25),
	)
}

// recordHints returns the things to try.
func (h *Demo) recordHints() []string {
	var synced []string
	for _, typ := range h.sides[0].recordTypes() {
		if h.syncs(typ.String()) {
			synced = append(synced, typ.String())
		}
	}
	hints := []string{"Open both simulators. Create or edit a record in one, and reload the other. Synced: " + strings.Join(synced, ", ") + "."}
	for _, hint := range [][2]string{
		{typeContact, `Change a contact's e-mail address: it stays the same person. Set consent to "unsubscribed".`},
		{typeVariant, "Change the price of a variant."},
		{typeStock, "Lower the stock of one item on both pages at once: both changes count."},
		{typeOrder, "Create an order: it arrives with its customer and lines, and lowers the stock once."},
	} {
		if h.syncs(hint[0]) {
			hints = append(hints, hint[1])
		}
	}
	return hints
}
