package config

import (
	"fmt"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Ring is a set of syncs through which one change reaches a system twice, as when a warehouse and two stores are all
// synced with each other. A sale would be subtracted twice, and a new record could be created twice.
type Ring struct {
	// At is a binding of the system that gets the change a second time.
	At *binding.Header
	// Pacts are the syncs that form the ring, sorted.
	Pacts []crdt.Pact
	// Counts means that the change is one of a number that adds up, such as stock.
	Counts bool
}

// String says what would go wrong.
func (r *Ring) String() string {
	effect := "each change would reach " + r.At.Connection() + " twice, and a new record could be created twice"
	if r.Counts {
		effect = "each change of stock, or of another number that adds up, would be counted twice in " + r.At.Connection()
	}
	return fmt.Sprintf("the syncs %s form a ring, so %s", english.WordSeries(lists.Strings(r.Pacts), "and"), effect)
}

// Advice says what to do about the ring.
func (r *Ring) Advice() string {
	if r.Counts {
		return "leave out one of these syncs; the others already connect all of their systems"
	}
	return "leave out one of these syncs, because the others already connect all of their systems; or let no changes pass through them"
}

// FindRing returns a ring among the bindings of an agent, or nil. It ignores the bindings whose pact is not among
// pacts, and it takes no conditions into account. A ring that a partner closes cannot be seen.
func FindRing(bindings []*binding.Header, pacts []*pact.Pact, owners binding.Owners, specOf func(*binding.Header) connectors.Spec) *Ring {
	withinCompany := owners.WithinCompany(bindings, pacts)
	var records, counters []ringNode
	for _, h := range bindings {
		p := lists.FindBy(pacts, func(p *pact.Pact) crdt.Pact { return p.Name }, h.Pact())
		if p == nil {
			continue
		}
		view := p.ViewFor(h.RecordIn(p))
		hasCounter := slices.ContainsFunc(view.Fields, func(f pact.Field) bool { return f.Type == pact.TypeCounter })
		continuesIn := func(other *binding.Header) bool {
			return (hasCounter || PassesThrough(h, other, withinCompany)) && SharesRecords(specOf(h), h, other)
		}
		if !slices.ContainsFunc(bindings, continuesIn) { // each system in a ring has two syncs
			continue
		}
		b, _ := h.Compile(p) // its mistakes are reported elsewhere
		if b == nil {
			continue
		}
		isCounter := func(name crdt.Field) bool {
			f, ok := view.Field(name)
			return ok && f.Type == pact.TypeCounter
		}
		records = append(records, newRingNode(b, specOf(h), b.Fields()))
		if fields := lists.Filter(b.Fields(), isCounter); len(fields) > 0 {
			counters = append(counters, newRingNode(b, specOf(h), fields))
		}
	}
	// The changes of a counter pass on whatever the settings are.
	if ring := findRing(counters, func(_, _ *binding.Header) bool { return true }); ring != nil {
		ring.Counts = true
		return ring
	}
	return findRing(records, func(from, to *binding.Header) bool { return PassesThrough(from, to, withinCompany) })
}

// ringNode is a binding, and the directions in which the changes in question cross it.
type ringNode struct {
	*binding.Binding
	spec            connectors.Spec
	sends, receives bool
}

func newRingNode(b *binding.Binding, spec connectors.Spec, fields []crdt.Field) ringNode {
	return ringNode{b, spec, slices.ContainsFunc(fields, b.Sends), slices.ContainsFunc(fields, b.Receives)}
}

// isSameSystem reports whether two nodes bind the same local records.
func (n ringNode) isSameSystem(other ringNode) bool {
	return n.Binding == other.Binding || SharesRecords(n.spec, &n.Header, &other.Header)
}

// findRing follows a change from each system through the syncs. passes reports whether a change that arrives through
// one binding leaves through another binding of the same records.
func findRing(nodes []ringNode, passes func(from, to *binding.Header) bool) *Ring {
	// arrival is a system that has the change, and the syncs through which the change came.
	type arrival struct {
		at    ringNode
		route []crdt.Pact
	}
	for _, origin := range nodes {
		reached := []arrival{{at: origin}}
		for i := 0; i < len(reached); i++ {
			here := reached[i]
			for _, out := range nodes {
				leaves := i == 0 || out.Binding != here.at.Binding && passes(&here.at.Header, &out.Header)
				if !out.sends || !out.isSameSystem(here.at) || !leaves {
					continue
				}
				for _, in := range nodes {
					if !in.receives || in.Pact() != out.Pact() || in.Record() != out.Record() || in.Binding == out.Binding {
						continue
					}
					route := append(slices.Clone(here.route), in.Pact())
					switch j := slices.IndexFunc(reached, func(a arrival) bool { return a.at.isSameSystem(in) }); {
					case j < 0:
						reached = append(reached, arrival{in, route})
					case !slices.Equal(route, reached[j].route): // one sync may bind the same records as two types, such as customers and suppliers
						return &Ring{At: &in.Header, Pacts: lists.SortedSet(append(route, reached[j].route...))}
					}
				}
			}
		}
	}
	return nil
}
