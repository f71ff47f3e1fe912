package agent

import (
	"context"
	"sync"

	"github.com/entente-sync/entente/agent/admin/audit"
	"github.com/entente-sync/entente/agent/driver/engine"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func (a *Agent) newHubDrivers(h Hub) *service.Hub {
	c := &a.config
	d, log := &service.Hub{Name: h.Name, Pacts: c.PactsOn(h.Name)}, c.Log
	var details []any
	if h.Name != "" {
		details = []any{"hub", h.Name}
		log = log.With(details...)
	}
	config := uplink.Config{
		Addresses: h.Addresses, Dial: h.Dial, Site: c.Site, Software: c.Software, Pacts: d.Pacts,
		Engine: a.engine, Store: engine.Queries{DB: a.store},
		CheckDocument: c.CheckDocument, Pace: a.systems.PaceFeed, Now: c.Now, Log: log,
		OnRevoked: sync.OnceFunc(func() { audit.New(c.Dir, c.Log, c.Now).Record(audit.ByHub, "revoked", "", details...) }),
	}
	if c.Hooks.AwaitKeys != nil {
		config.AwaitKeys = func(ctx context.Context) error { return c.Hooks.AwaitKeys(ctx, h.Name) }
	}
	partners := map[crdt.Pact][]crdt.Site{}
	for _, name := range d.Pacts {
		partners[name] = lists.Without(c.Pact(name).Members, func(site crdt.Site) bool { return site == c.Site })
	}
	d.Uplink = uplink.New(config)
	d.Presence = uplink.NewPresence(uplink.PresenceConfig{
		Addresses: h.Addresses, Dial: h.Dial, CertificateExpiry: h.CertificateExpiry, Partners: partners, Now: c.Now, Log: log,
		Syncing: func() map[crdt.Pact]bool { return a.status.Syncing(d.Uplink.Status()) },
	})
	return d
}
