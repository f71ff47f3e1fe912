package demo

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// The built-in pacts of a RecordPair.
const (
	contactPact = "contact"
	catalogPact = "catalog"
	orderPact   = "order"
)

// RecordPair is two companies that each use a simulated CRM, marketing platform, store or payment
// gateway. They sync through the built-in pacts that both systems support. Open it with
// OpenRecordPair, Run it once, and Close it.
type RecordPair struct {
	*host
	sides [2]*pairSide
	// records lists what the method create has added.
	records []*userRecord
}

// IsRecordPair reports whether the named simulators make a RecordPair rather than a Pair.
func IsRecordPair(names [2]string) bool {
	editors, trackers := simulators.Names(simulators.Editors()), simulators.Names(simulators.All())
	both := func(list []string) bool { return slices.Contains(list, names[0]) && slices.Contains(list, names[1]) }
	return both(editors) && (names[0] != names[1] || !both(trackers))
}

// OpenRecordPair starts a hub and the named simulators, the first for Acme and the second for
// Globex, each with a few records. Systems without a common pact are an [ErrSystem].
func OpenRecordPair(ctx context.Context, cfg Config, names [2]string) (p *RecordPair, err error) {
	p = &RecordPair{}
	if p.sides, err = newSides(names, cfg.OldTickets); err != nil {
		return nil, err
	}
	common := slices.DeleteFunc([]string{catalogPact, orderPact, contactPact}, func(name string) bool {
		return !p.sides[0].hasPact(name) || !p.sides[1].hasPact(name)
	})
	if slices.Contains(common, orderPact) { // it syncs the customers already
		common = slices.DeleteFunc(common, func(name string) bool { return name == contactPact })
	}
	if len(common) == 0 {
		return nil, fmt.Errorf("%w: %s and %s have no built-in pact in common", ErrSystem, names[0], names[1])
	}
	pacts, texts := make([]*pact.Pact, len(common)), make([][]byte, len(common))
	for i, name := range common {
		if texts[i], pacts[i], err = builtin.Pact(name, crdt.Pact(name), sites[:]...); err != nil {
			return nil, err
		}
	}
	if p.host, err = openHost(ctx, cfg, pacts...); err != nil {
		return nil, err
	}
	for i, name := range common {
		err = errors.Join(err, os.WriteFile(filepath.Join(p.Dir, name+".yaml"), texts[i], 0o600))
	}
	if err = errors.Join(err, p.openSimulators(p.sides), p.seed()); err != nil {
		return nil, errors.Join(err, p.Close())
	}
	if err := p.serveTour(false, p.hints()...); err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return p, nil
}

// hasPact reports whether the side's simulator has a record type of a built-in pact.
func (s *pairSide) hasPact(name string) bool {
	return slices.ContainsFunc(s.recordTypes(), func(t simkit.RecordType) bool { return t.Pact == name })
}

func (s *pairSide) recordTypes() (types []simkit.RecordType) {
	s.server.Edit(func(e simkit.Editor) { types = e.Types() })
	return types
}

// seed creates the records that the initial sync copies.
func (p *RecordPair) seed() error {
	return errors.Join(
		p.createPerson(0, "Ada", "Lovelace", "Analytical Engines"), p.createPerson(1, "Grace", "Hopper", "Compilers Inc"),
		p.createProduct(0, "Mug", "12.50 USD", 40), p.createProduct(1, "Cap", "19.99 USD", 25),
	)
}

// hints returns the things to try.
func (p *RecordPair) hints() []string {
	var synced []string
	for _, typ := range p.sides[0].recordTypes() {
		if p.syncs(typ.String()) {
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
		if p.syncs(hint[0]) {
			hints = append(hints, hint[1])
		}
	}
	return hints
}
