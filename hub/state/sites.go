package state

import (
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Sites returns the members of all active pacts, sorted.
func (m *Machine) Sites() []crdt.Site {
	m.mu.RLock()
	defer m.mu.RUnlock()
	var sites []crdt.Site
	for _, p := range m.pacts {
		sites = append(sites, p.pact.Members...)
	}
	return lists.SortedSet(sites)
}
