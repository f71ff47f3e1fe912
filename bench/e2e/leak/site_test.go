//go:build servers

package leak_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/driver/uplink"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/hubtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity"
)

// Tickets get their record IDs from local keys, and parts from a natural key.
const ticketsPact, partsPact crdt.Pact = "support-tickets", "spare-parts"

// ticketsTerms has a verb for the encryption.
const ticketsTerms = `apiVersion: entente/v1
kind: Pact
metadata: {name: support-tickets, version: 1}
members: [acme, globex]
encryption: %s
record: ticket
delete: {grant: [acme, globex]}
limits: {history_days: 30}
fields:
  title: {type: text, max: 255, required: true}
  description: {type: richtext}
  contract: {type: text}
  assignee: {type: person, share: [email]}
  labels: {type: set<text>}
  comments: {type: collection<comment>, withdraw: true}
  worklogs: {type: collection<worklog>}
  files: {type: collection<attachment>}
`

const partsTerms = `apiVersion: entente/v1
kind: Pact
metadata: {name: spare-parts, version: 1}
members: [acme, globex]
encryption: %s
record: part
key: [sku]
fields:
  sku: {type: text, max: 255, required: true}
  name: {type: text}
`

const bindingHead = `apiVersion: entente/v1
kind: Binding
on_existing: copy
metadata: {name: %[1]s}
pact: %[2]s
system: {name: %[1]s, connector: memory}
`

const deskBinding = `share_number: true
intro: true
notes: {links: true}
on_delete: delete
fields:
  title: title
  description: description
  contract: contract
  assignee: {field: assignee, match_by: email}
  labels: labels
  comments: comments
  worklogs: worklogs
  files: attachments
`

const stockBinding = "fields: {sku: sku, name: name}\n"

const poll = 50 * time.Millisecond

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// site is a supervised agent with two systems.
type site struct {
	*admin.API
	t           *testing.T
	name        crdt.Site
	tokens      *tokens
	seed        [32]byte
	pacts       *pacts.Service
	desk, stock *system
	stop        func()
}

func startSite(t *testing.T, hub *hubtest.Cluster, name crdt.Site, all *tokens, wire *tap) *site {
	recovery := credentials.NewRecovery()
	s := &site{t: t, name: name, tokens: all, seed: recovery.Seed}
	s.desk = newSystem(s, true,
		connectors.FieldSchema{Name: "title", Kind: connectors.FieldText}, connectors.FieldSchema{Name: "description", Kind: connectors.FieldRichText},
		connectors.FieldSchema{Name: "contract", Kind: connectors.FieldText}, connectors.FieldSchema{Name: "assignee", Kind: connectors.FieldPerson},
		connectors.FieldSchema{Name: "labels", Kind: connectors.FieldSet})
	s.stock = newSystem(s, false, connectors.FieldSchema{Name: "sku", Kind: connectors.FieldText}, connectors.FieldSchema{Name: "name", Kind: connectors.FieldText})
	bind := func(name string, object *system, pact crdt.Pact, rules string) agent.System {
		header, findings := binding.LoadHeader(name+".yaml", []byte(fmt.Sprintf(bindingHead, name, pact)+rules), binding.Sources{})
		if header == nil {
			t.Fatal(findings)
		}
		return agent.System{Name: name, Object: object, Header: header, Poll: poll, IdlePoll: poll}
	}

	dir := must(os.MkdirTemp("", "agent")) // the path of a socket must be short
	creds := must(credentials.Issue(dir, hub.Authority(), identity.Agent{Site: name, Name: "main"}, recovery))
	var supervisor *agent.Supervisor
	s.pacts = must(pacts.Open(pacts.Config{
		Dir: dir, Identity: creds.Identity(), Hub: pacts.NewHub(func() ([]string, uplink.Dialer) { return supervisor.Hub() }),
		EraseData: func(ctx context.Context, name crdt.Pact) error { return supervisor.ErasePact(ctx, name) },
	}))
	c := agent.Config{
		Site: name, Name: "main", Dir: dir, AdminSocket: filepath.Join(dir, "admin.sock"), Recovery: recovery,
		Hub: hub.Addresses(), Dial: wire.dialer(creds.TLSConfig()), AttestationInterval: time.Second,
		Systems: []agent.System{bind("desk", s.desk, ticketsPact, deskBinding), bind("stock", s.stock, partsPact, stockBinding)},
	}
	supervisor = agent.NewSupervisor(agent.SupervisorConfig{
		Setup: agent.Setup{Config: c}, Pacts: s.pacts, Services: s.pacts.Handle, Tasks: []func(context.Context) error{s.pacts.Run},
	})
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- supervisor.Run(ctx) }()
	s.API = admin.NewClient(c.AdminSocket)
	s.stop = sync.OnceFunc(func() {
		if t.Failed() {
			status, err := s.Status(ctx)
			t.Logf("status of %s: %v, %v", name, status, err)
		}
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
		os.RemoveAll(dir)
	})
	t.Cleanup(s.stop)
	s.awaitStatus("the agent to start", func(*adminv1.AgentStatus) bool { return true })
	return s
}

func (s *site) token(k kind, format string) *token { return s.tokens.add(s, k, format) }

func (s *site) keyring() *keyring.Keyring {
	_, keys := s.pacts.Active()
	return keys
}

// await polls less often than hubtest.Eventually, because the conditions are expensive.
func await(t *testing.T, what string, ok func() bool) {
	t.Helper()
	hubtest.Eventually(t, what, func() bool {
		time.Sleep(poll)
		return ok()
	})
}

// approveDeletes releases the deletes that a brake has stopped, as an operator does.
func (s *site) approveDeletes() {
	for _, item := range must(s.Inbox(s.t.Context())) {
		if item.Changes > 0 && strings.HasPrefix(item.Code, "brake.delete_") {
			must(s.ResolveInboxItem(s.t.Context(), &adminv1.ResolveInboxItemRequest{Id: item.Id, Action: admin.Approve}))
		}
	}
}

func (s *site) awaitStatus(what string, ok func(*adminv1.AgentStatus) bool) {
	s.t.Helper()
	await(s.t, fmt.Sprint(what, " at ", s.name), func() bool {
		status, err := s.Status(s.t.Context())
		return err == nil && ok(status)
	})
}

// awaitIdle waits until the agent runs both pacts and has no pending work.
func (s *site) awaitIdle() {
	s.t.Helper()
	s.awaitStatus("no pending work", func(status *adminv1.AgentStatus) bool {
		idle := status.GetHub().GetConnected() && len(status.Pacts) == 2
		for _, p := range status.Pacts {
			idle = idle && p.Refused == "" && p.Outbox == 0 && !p.Reseeding && p.Cursor == p.Head
		}
		for _, d := range status.Systems {
			idle = idle && d.PendingReads+d.PendingWrites+d.PendingAttachments+d.PendingNotes == 0
		}
		return idle
	})
}

// content returns what the site has in its systems, its conflict records and its status.
func (s *site) content() []byte {
	b := s.stock.appendContent(s.desk.appendContent(nil))
	for req := (&adminv1.ListConflictsRequest{Pact: string(ticketsPact), IncludeResolved: true}); ; {
		page := must(s.ListConflicts(s.t.Context(), req))
		b = fmt.Append(b, page)
		if req.PageToken = page.NextPageToken; req.PageToken == "" {
			return fmt.Append(b, must(s.Status(s.t.Context())))
		}
	}
}
