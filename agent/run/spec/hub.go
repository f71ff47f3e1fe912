package spec

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/wire"
)

// Hub is one of the hubs that an agent has joined.
type Hub struct {
	// Name is the agent's own name for the hub. The first hub has none.
	Name string
	// Addresses are those of the hub's nodes, and Dial connects to one.
	Addresses []string
	Dial      uplink.Dialer
	// CertificateExpiry is like that of Config. It may be nil.
	CertificateExpiry func() (agent, root time.Time, lifetime time.Duration)
}

// Hubs returns the first hub, the further ones, and one that cannot be dialed for each other name in
// PactHubs.
func (c *Config) Hubs() []Hub {
	all := append([]Hub{{Addresses: c.Hub, Dial: c.Dial, CertificateExpiry: c.CertificateExpiry}}, c.FurtherHubs...)
	for _, name := range slices.Sorted(maps.Values(c.PactHubs)) {
		if !slices.ContainsFunc(all, func(h Hub) bool { return h.Name == name }) {
			all = append(all, Hub{Name: name, Addresses: []string{name}, Dial: func(string) (*grpc.ClientConn, error) {
				return nil, fmt.Errorf("a pact is on this hub, but the agent's file lacks hubs.%s; restore that key", name)
			}})
		}
	}
	return all
}

// PactsOn returns the names of the pacts of one hub.
func (c *Config) PactsOn(hub string) (names []crdt.Pact) {
	for _, p := range c.Pacts {
		if c.PactHubs[p.Name] == hub {
			names = append(names, p.Name)
		}
	}
	return names
}

// FirstExpiry returns when the first of the agent's certificates expires, and likewise for the root CAs of
// its hubs. lifetime is that of the first certificate. Each is zero if it is unknown.
func (c *Config) FirstExpiry() (agent, root time.Time, lifetime time.Duration) {
	lower := func(first *time.Time, t time.Time) {
		if first.IsZero() || !t.IsZero() && t.Before(*first) {
			*first = t
		}
	}
	for _, h := range c.Hubs() {
		if h.CertificateExpiry != nil {
			a, r, l := h.CertificateExpiry()
			if lower(&agent, a); agent.Equal(a) {
				lifetime = l
			}
			lower(&root, r)
		}
	}
	return agent, root, lifetime
}

// CheckDocument verifies that the hub's pact equals the one that this site accepted.
// The site, and not the hub, decides which data it shares.
func (c *Config) CheckDocument(state wire.PactState) error {
	own := c.Pact(state.Pact)
	if own == nil {
		return fmt.Errorf("pact %s was not accepted by this site", state.Pact)
	}
	if bytes.Equal(own.Encode(), state.Document) {
		return nil
	}
	theirs, err := pact.Decode(state.Document)
	if err != nil {
		return fmt.Errorf("pact %s of the hub: %w", state.Pact, err)
	}
	if theirs.Version != own.Version {
		return fmt.Errorf("pact %s: the hub has version %d, this site accepted version %d", own.Name, theirs.Version, own.Version)
	}
	return fmt.Errorf("pact %s version %d: the hub's text differs from the one this site accepted", own.Name, own.Version)
}
