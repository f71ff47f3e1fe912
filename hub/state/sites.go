package state

import (
	"slices"

	"github.com/entente-sync/entente/crdt"
)

// Sites returns the members of all active pacts, sorted.
func (m *Machine) Sites() []crdt.Site {
	var sites []crdt.Site
	for _, name := range m.Pacts() {
		if info, err := m.Pact(name); err == nil { // a snapshot may have replaced the state meanwhile
			sites = append(sites, info.Pact.Members...)
		}
	}
	slices.Sort(sites)
	return slices.Compact(sites)
}
