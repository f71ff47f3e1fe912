package rig

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/keys/keyringtest"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/hub/hubtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/hubdial"
	"github.com/entente-sync/entente/proto/identity"
)

// CompanyPact is the name of the pact that all companies share.
const CompanyPact = crdt.Pact("tickets")

const pactText = `apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
record: ticket
delete: {grant: []}
fields:
  files: {type: collection<attachment>}
  title: {type: text, max: 255, required: true}
`

const bindingText = `apiVersion: entente/v1
kind: Binding
on_existing: copy
metadata: {name: tracker}
pact: tickets@1
system: {name: tracker, connector: memory}
fields:
  files: {field: attachments, max: 64 MiB}
  title: title
`

// Company is one agent and its ticket system. The system keeps its data when the agent stops.
type Company struct {
	System *memory.System

	tb     testing.TB
	config agent.Config
	runner
}

// StartCompany runs a site's agent with the default pact and binding until the test ends. The agent dials
// addresses, and any other node that the hub redirects it to.
func StartCompany(tb testing.TB, c *hubtest.Cluster, site crdt.Site, addresses ...string) *Company {
	tb.Helper()
	return DefaultCompany().Start(tb, c, site, addresses...)
}

// DefaultCompany returns the options of the function Start.
func DefaultCompany() CompanyOptions { return CompanyOptions{Pact: pactText, Binding: bindingText} }

// CompanyOptions customize a company.
type CompanyOptions struct {
	Pact, Binding string // YAML source
	System        memory.Config
	Paused        bool // pause the agent at its first start
	// Dialer, if not nil, has the agent's proxy and the roots for its WebSocket.
	Dialer *hubdial.Dialer
	// Configure, if not nil, changes the agent's configuration before it starts.
	Configure func(*agent.Config)
}

// Start is like the function Start, with these options.
func (o CompanyOptions) Start(tb testing.TB, c *hubtest.Cluster, site crdt.Site, addresses ...string) *Company {
	tb.Helper()
	o.System.Name = "tracker"
	system := memory.New(o.System)
	tls := c.TLS(identity.Agent{Site: site, Name: "main"})
	shared := o.LoadPact(tb)
	bound, findings := binding.Load("binding.yaml", []byte(o.Binding), shared)
	if len(findings) > 0 {
		tb.Fatal(findings)
	}
	m := &Company{System: system, tb: tb, config: agent.Config{
		Site: site, Name: "main", Dir: filepath.Join(tb.TempDir(), string(site)), Hub: addresses,
		Dial:     config.DialerWith(cmp.Or(o.Dialer, new(hubdial.Dialer)), tls),
		Recovery: credentials.NewRecovery(),
		Pacts:    []*pact.Pact{shared}, Software: "test", Log: slog.New(slog.DiscardHandler),
		AttestationInterval: time.Hour, // tests compare the hub's registers, which an attestation would change
		Systems: []agent.System{{
			Name: "tracker", Object: system.Object(), Binding: bound, Poll: 10 * time.Millisecond, AmbiguousWait: time.Second,
		}},
	}}
	if o.Configure != nil {
		o.Configure(&m.config)
	}
	if m.config.Keyring == nil {
		m.config.Keyring = Keyring(c, &m.config)
	}
	Must(tb, credentials.SetUnused(m.config.Dir, true))
	c.Leader() // a refused first handshake would be retried only after a second
	if o.Paused {
		m.config.PausedBy = "ana"
	}
	m.Run()
	m.config.PausedBy = ""
	tb.Cleanup(m.Stop)
	return m
}

// LoadPact returns the pact of the options.
func (o CompanyOptions) LoadPact(tb testing.TB) *pact.Pact {
	tb.Helper()
	p, findings := pactfile.Load("pact.yaml", []byte(o.Pact))
	if len(findings) > 0 {
		tb.Fatal(findings)
	}
	return p
}

// Run starts a stopped agent on its existing store.
func (m *Company) Run() {
	m.tb.Helper()
	m.config.Metrics = prometheus.NewRegistry()
	Must(m.tb, m.open(m.config))
}

// Stop shuts the agent down gracefully.
func (m *Company) Stop() {
	m.tb.Helper()
	if err := m.stop(); err != nil {
		m.tb.Error(err)
	}
}

// Copy clones a stopped agent and its store. The clone uses the same ticket system, and is stopped.
func (m *Company) Copy() *Company {
	m.tb.Helper()
	c := &Company{System: m.System, tb: m.tb, config: m.config}
	c.config.Dir = filepath.Join(m.tb.TempDir(), string(m.config.Site))
	Must(m.tb, os.CopyFS(c.config.Dir, os.DirFS(m.config.Dir)))
	m.tb.Cleanup(c.Stop)
	return c
}

// LoseDisk deletes the store of a stopped agent, but not its recovery key.
func (m *Company) LoseDisk() {
	m.tb.Helper()
	Must(m.tb, os.RemoveAll(m.config.Dir))
}

// TakeOver lets the agent run again after another copy has superseded it.
func (m *Company) TakeOver() { m.config.TakeOver = true }

// Status returns the agent's status.
func (m *Company) Status() *adminv1.AgentStatus {
	m.tb.Helper()
	s, err := m.Admin().Status(context.Background())
	Must(m.tb, err)
	return s
}

// WaitIdle waits until the agent is connected and has no pending work.
func (m *Company) WaitIdle() {
	m.tb.Helper()
	Until(m.tb, fmt.Sprintf("%s is idle", m.config.Site), func() bool {
		s := m.Status()
		p, d := s.Pacts[0], s.Systems[0]
		return s.Hub.Connected && p.Outbox == 0 && !p.Reseeding && p.Cursor == p.Head && d.PendingReads == 0 && d.PendingWrites == 0 && d.PendingNotes == 0
	})
}

// CreateTicket creates a ticket as a user.
func (m *Company) CreateTicket(title string) { m.System.Create("ana", titleFields(title), time.Time{}) }

// Retitle changes the title of the ticket titled from.
func (m *Company) Retitle(from, to string) {
	m.tb.Helper()
	Must(m.tb, m.System.Edit("ana", m.findTicket(from), titleFields(to), time.Time{}))
}

func titleFields(s string) map[string]value.Value {
	return map[string]value.Value{"title": value.Text(s)}
}

// Titles counts the system's tickets by title.
func (m *Company) Titles() map[string]int {
	out := map[string]int{}
	for _, key := range m.System.Keys() {
		if r, ok := m.System.Get(key); ok {
			out[r.Fields["title"].AsText()]++
		}
	}
	return out
}

// Attach adds a file to the ticket with the given title.
func (m *Company) Attach(title, name string, content []byte) {
	m.tb.Helper()
	_, err := m.System.AddAttachment("ana", m.findTicket(title), name, content, false, time.Time{})
	Must(m.tb, err)
}

// Files returns the name and SHA-256 of each file of the ticket with the given title.
func (m *Company) Files(title string) []string {
	m.tb.Helper()
	key := m.findTicket(title)
	r, _ := m.System.Get(key)
	var out []string
	for _, a := range r.Attachments() {
		out = append(out, fmt.Sprintf("%s %x", a.Name, sha256.Sum256(m.System.Content(key, a.Key))))
	}
	return out
}

// SpoolDir returns the directory of the agent's files in transit.
func (m *Company) SpoolDir() string { return filepath.Join(m.config.Dir, "spool") }

func (m *Company) findTicket(title string) connectors.Key {
	m.tb.Helper()
	for _, key := range m.System.Keys() {
		if r, ok := m.System.Get(key); ok && r.Fields["title"].AsText() == title {
			return key
		}
	}
	m.tb.Fatalf("no ticket %q at %s", title, m.config.Site)
	return ""
}

// Keyring founds an agent's pacts at the cluster, unless it has them, and returns the agent's keys for
// those ledgers.
func Keyring(c *hubtest.Cluster, config *agent.Config) *keyring.Keyring {
	var all []keyring.Pact
	for _, p := range config.Pacts {
		all = append(all, keyringtest.FromLedger(c.Found(p), identity.Agent{Site: config.Site, Name: config.Name}, 0))
	}
	c.Leader() // otherwise the agent may find its pacts unknown, and retry only after a second
	return keyring.New(all...)
}
