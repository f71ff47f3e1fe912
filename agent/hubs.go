package agent

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/entente-sync/entente/agent/audit"
	"github.com/entente-sync/entente/agent/driver/presence"
	"github.com/entente-sync/entente/agent/driver/transfer"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/crdt"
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
	CertificateExpiry func() (agent, root time.Time)
}

// hubs returns the first hub, the further ones, and one that cannot be dialed for each other name in
// PactHubs.
func (c *Config) hubs() []Hub {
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

// pactsOn returns the names of the pacts of one hub.
func (c *Config) pactsOn(hub string) (names []crdt.Pact) {
	for _, p := range c.Pacts {
		if c.PactHubs[p.Name] == hub {
			names = append(names, p.Name)
		}
	}
	return names
}

// firstExpiry returns when the first of the agent's certificates expires, and likewise for the root CAs of
// its hubs. Each is zero if it is unknown.
func (c *Config) firstExpiry() (agent, root time.Time) {
	lower := func(first *time.Time, t time.Time) {
		if first.IsZero() || !t.IsZero() && t.Before(*first) {
			*first = t
		}
	}
	for _, h := range c.hubs() {
		if h.CertificateExpiry != nil {
			a, r := h.CertificateExpiry()
			lower(&agent, a)
			lower(&root, r)
		}
	}
	return agent, root
}

// hubDrivers are the drivers that connect to one hub. They share nothing with those of another hub but
// the engine and the spool, so an outage affects only the pacts of this one.
type hubDrivers struct {
	Hub
	pacts     []crdt.Pact
	uplink    *uplink.Loop
	presence  *presence.Loop
	transfers *transfer.Service // connected only if a pact needs it
}

func (a *Agent) newHubDrivers(h Hub) *hubDrivers {
	c := &a.config
	d, log := &hubDrivers{Hub: h, pacts: c.pactsOn(h.Name)}, c.Log
	var details []any
	if h.Name != "" {
		details = []any{"hub", h.Name}
		log = log.With(details...)
	}
	config := uplink.Config{
		Addresses: h.Addresses, Dial: h.Dial, Site: c.Site, Software: c.Software, Pacts: d.pacts,
		Engine: a.engine, Store: &outboxReader{storeReader{a.store}, a.engine.ViewRecent, map[crdt.Pact]readAhead{}},
		CheckDocument: c.checkDocument, Pace: a.paceFeed, Now: c.Now, Log: log,
		OnRevoked: sync.OnceFunc(func() { audit.New(c.Dir, c.Log, c.Now).Record(audit.ByHub, "revoked", "", details...) }),
	}
	if c.awaitKeys != nil {
		config.AwaitKeys = func(ctx context.Context) error { return c.awaitKeys(ctx, h.Name) }
	}
	partners := map[crdt.Pact][]crdt.Site{}
	for _, name := range d.pacts {
		partners[name] = slices.DeleteFunc(slices.Clone(c.pact(name).Members), func(site crdt.Site) bool { return site == c.Site })
	}
	d.uplink = uplink.New(config)
	d.presence = presence.New(presence.Config{
		Addresses: h.Addresses, Dial: h.Dial, Partners: partners, Now: c.Now, Log: log,
		Syncing: func() map[crdt.Pact]bool { return a.status.Syncing(d.uplink.Status()) },
	})
	return d
}

// hubSet has the drivers of all hubs, starting with the first. Its methods pass a call to the hub of the
// pact that it concerns.
type hubSet []*hubDrivers

// of returns the drivers for a pact, or those of the first hub if the agent does not run the pact.
func (s hubSet) of(name crdt.Pact) *hubDrivers {
	return s[max(0, slices.IndexFunc(s, func(d *hubDrivers) bool { return slices.Contains(d.pacts, name) }))]
}

// History implements service.HubHistory.
func (s hubSet) History(ctx context.Context, query wire.HistoryQuery) (wire.HistoryPage, error) {
	return s.of(query.Key.Pact).uplink.History(ctx, query)
}

// AsOf implements service.HubHistory.
func (s hubSet) AsOf(ctx context.Context, query wire.AsOfQuery) (wire.AsOfPage, error) {
	return s.of(query.Key.Pact).uplink.AsOf(ctx, query)
}

// RunBetweenSessions implements jobs.Uplink.
func (s hubSet) RunBetweenSessions(ctx context.Context, name crdt.Pact, do func() error) error {
	return s.of(name).uplink.RunBetweenSessions(ctx, do)
}

// Partners returns the state of the other members of a pact.
func (s hubSet) Partners(name crdt.Pact) []presence.Partner {
	return s.of(name).presence.Partners(name)
}
