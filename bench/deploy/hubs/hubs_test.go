//go:build servers

package hubs

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity"
)

const shopBinding = `apiVersion: entente/v1
kind: Binding
on_existing: copy
metadata: {name: shop}
pact: goods@1
system: {name: shop, connector: memory}
fields:
  stock: stock
  title: title
`

func terms(name crdt.Pact, members ...crdt.Site) []byte {
	return (&pact.Pact{Name: name, Version: 1, Members: members, Record: "item", Fields: []pact.Field{
		{Name: "stock", Type: pact.TypeCounter}, {Name: "title", Type: pact.TypeText},
	}}).Encode()
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// site is an agent with one system, which is bound to the pact goods.
type site struct {
	*admin.API
	t        *testing.T
	name     crdt.Site
	dir      string
	recovery credentials.Recovery
	shop     *memory.System
	stop     func()
}

func newSite(t *testing.T, name crdt.Site) *site {
	s := &site{t: t, name: name, dir: must(os.MkdirTemp("", "agent")), recovery: credentials.NewRecovery()} // the path of a socket must be short
	t.Cleanup(func() { os.RemoveAll(s.dir) })
	s.shop = memory.New(memory.Config{Now: time.Now, Schema: append(memory.Tickets(), connectors.FieldSchema{Name: "stock", Kind: connectors.FieldNumber})})
	return s
}

// start runs the agent with its first hub and further ones.
func (s *site) start(first *hubtest.Cluster, further map[string]*hubtest.Cluster) {
	self := identity.Agent{Site: s.name, Name: "main"}
	dialer := func(hub *hubtest.Cluster) uplink.Dialer { return config.Dialer(hub.TLS(self)) }
	header, findings := binding.LoadHeader("shop.yaml", []byte(shopBinding), binding.Sources{})
	if header == nil {
		s.t.Fatal(findings)
	}
	const poll = 20 * time.Millisecond
	c := agent.Config{
		Site: s.name, Name: "main", Dir: s.dir, AdminSocket: filepath.Join(s.dir, "admin.sock"), Recovery: s.recovery, AttestationInterval: poll,
		Hub: first.Addresses(), Dial: dialer(first),
		Systems: []agent.System{{Name: "shop", Object: s.shop.Connector(), Header: header, Poll: poll, IdlePoll: poll}},
	}
	clients := map[string]pacts.Hub{}
	for name, hub := range further {
		h := agent.Hub{Name: name, Addresses: hub.Addresses(), Dial: dialer(hub)}
		c.FurtherHubs = append(c.FurtherHubs, h)
		clients[name] = pacts.NewHub(func() ([]string, uplink.Dialer) { return h.Addresses, h.Dial })
	}
	service := must(pacts.Open(pacts.Config{
		Dir: s.dir, Identity: (&credentials.Credentials{Agent: self, Recovery: s.recovery}).Identity(),
		Hub: pacts.NewHub(func() ([]string, uplink.Dialer) { return c.Hub, c.Dial }),
	}))
	supervisor := agent.NewSupervisor(agent.SupervisorConfig{
		Setup: agent.Setup{Config: c, Tasks: []func(context.Context){func(ctx context.Context) { service.Follow(ctx, clients) }}},
		Pacts: service, Services: service.Handle, Tasks: []func(context.Context) error{service.Run},
	})
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- supervisor.Run(ctx) }()
	s.stop = sync.OnceFunc(func() {
		if s.t.Failed() {
			status, err := s.Status(ctx)
			s.t.Logf("%s has %s; status: %v, %v", s.name, s.content(), status, err)
		}
		cancel()
		if err := <-done; err != nil {
			s.t.Error(err)
		}
	})
	s.t.Cleanup(s.stop)
	s.API = admin.NewClient(c.AdminSocket)
	s.awaitStatus("the agent to start", func(*adminv1.AgentStatus) bool { return true })
}

func (s *site) awaitStatus(what string, ok func(*adminv1.AgentStatus) bool) {
	s.t.Helper()
	hubtest.Eventually(s.t, fmt.Sprint(what, " at ", s.name), func() bool {
		status, err := s.Status(s.t.Context())
		return err == nil && ok(status)
	})
}

func (s *site) invite(other *site, hub string) {
	code := must(s.CreateInvitation(s.t.Context(), &adminv1.CreateInvitationRequest{Site: string(other.name), Document: terms("goods", s.name, other.name), Hub: hub})).Code
	must(other.AcceptInvitation(s.t.Context(), &adminv1.AcceptInvitationRequest{Code: code}))
}

// content describes all records, with their stock.
func (s *site) content() string {
	var all []string
	for _, key := range s.shop.Keys() {
		r, _ := s.shop.Get(key)
		all = append(all, fmt.Sprint(r.Fields["title"].AsText(), " ", r.Fields["stock"].AsInt()))
	}
	return strings.Join(all, "; ")
}

// sell lowers the stock of the only record.
func (s *site) sell(n int64) {
	key := s.shop.Keys()[0]
	r, _ := s.shop.Get(key)
	if err := s.shop.Edit("ana", key, map[string]value.Value{"stock": value.Int(r.Fields["stock"].AsInt() - n)}, time.Time{}); err != nil {
		s.t.Fatal(err)
	}
}

// awaitSync waits until a site has the content, runs the pact on the given hub, and agrees with its partner.
func (s *site) awaitSync(hub, content string) {
	s.t.Helper()
	s.awaitStatus(fmt.Sprintf("%q on hub %q", content, hub), func(status *adminv1.AgentStatus) bool {
		return s.content() == content && slices.ContainsFunc(status.Pacts, func(p *adminv1.PactStatus) bool {
			return p.Pact == "goods" && p.Hub == hub && len(p.PartnerAttestations) == 1 && p.PartnerAttestations[0].Digest == p.Digest && len(p.Alarms) == 0 && p.Conflicts == 0
		})
	})
}

func startHub(t *testing.T) *hubtest.Cluster {
	hub := hubtest.StartStable(t, 1, nil, nil)
	hub.Leader()
	return hub
}

func TestPactBeginsOnAFurtherHub(t *testing.T) {
	t.Parallel()
	west, east := startHub(t), startHub(t)
	acme, globex, initech := newSite(t, "acme"), newSite(t, "globex"), newSite(t, "initech")
	further := map[string]*hubtest.Cluster{"east": east}
	acme.start(west, further)
	globex.start(east, nil)
	acme.invite(globex, "east")
	globex.shop.Create("ana", map[string]value.Value{"title": value.Text("lamp"), "stock": value.Int(7)}, time.Time{})
	acme.awaitSync("east", "lamp 7")

	// Another pact with the same name at the other hub cannot replace this one.
	initech.start(west, nil)
	code := must(initech.CreateInvitation(t.Context(), &adminv1.CreateInvitationRequest{Site: "acme", Document: terms("goods", "acme", "initech")})).Code
	_, err := acme.AcceptInvitation(t.Context(), &adminv1.AcceptInvitationRequest{Code: code})
	if adminrpc.CodeOf(err) != "pact.name_taken" {
		t.Fatalf("error = %v, want the code pact.name_taken", err)
	}

	// An agent that has lost its disk finds the pact again.
	acme.stop()
	if err := os.RemoveAll(acme.dir); err != nil {
		t.Fatal(err)
	}
	if err := globex.shop.Edit("ana", globex.shop.Keys()[0], map[string]value.Value{"title": value.Text("desk lamp")}, time.Time{}); err != nil {
		t.Fatal(err)
	}
	acme.start(west, further)
	acme.awaitSync("east", "desk lamp 7")

	// The pact stays with its hub if that gets another name, or becomes the only one.
	acme.stop()
	globex.sell(1)
	acme.start(west, map[string]*hubtest.Cluster{"new": east})
	acme.awaitSync("new", "desk lamp 6")
	acme.stop()
	globex.sell(2)
	acme.start(east, nil)
	acme.awaitSync("", "desk lamp 4")
}
