//go:build servers || long

package postgres

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/postgres"
	"github.com/entente-sync/entente/connectors/postgres/pgtest"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/hubtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/wire"
)

// tables are the tables in testdata, in the order of examples.
var tables = []struct {
	scope postgres.Scope
	// rowsSQL returns a name that identifies each row on both sides, and the bound
	// columns as JSON.
	rowsSQL string
}{
	{
		postgres.Scope{Table: "public.customers"},
		"SELECT name, to_jsonb(t) - 'id' || jsonb_build_object('tags', ARRAY(SELECT unnest(tags) ORDER BY 1)) FROM customers t",
	},
	{postgres.Scope{Table: "public.stock", Counters: []string{"quantity"}}, "SELECT warehouse || '/' || sku, to_jsonb(t) - 'id' FROM stock t"},
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// examples returns the content of each table's file with a suffix.
func examples(t *testing.T, suffix string) (texts []string) {
	for _, table := range []string{"customers", "stock"} {
		text, err := os.ReadFile(filepath.Join("testdata", table+suffix))
		must(t, err)
		texts = append(texts, string(text))
	}
	return texts
}

// site is one database and its agent, which connects through proxy.
type site struct {
	*testing.T
	name    crdt.Site
	db      *pgtest.Database
	proxy   *pgtest.Proxy
	options postgres.Options
	state   connectors.MemoryState
	config  agent.Config
	agent   *agent.Agent // nil while it is stopped
	stop    func()
}

// pair is acme on PostgreSQL 15 and globex on PostgreSQL 17.
type pair struct {
	*testing.T
	acme, globex *site
	sites        []*site
}

// newPair starts the servers and the hub, but not the agents.
func newPair(t *testing.T) *pair {
	hub := hubtest.Start(t, 1, nil, nil)
	p := &pair{T: t, acme: newSite(t, hub, "acme", 15), globex: newSite(t, hub, "globex", 17)}
	p.sites = []*site{p.acme, p.globex}
	return p
}

func newSite(t *testing.T, hub *hubtest.Cluster, name crdt.Site, version int) *site {
	server, err := pgtest.Start(version, "track_commit_timestamp=on")
	if errors.Is(err, pgtest.ErrNotInstalled) {
		t.Skip(err)
	}
	must(t, err)
	t.Cleanup(server.Close)
	s := &site{T: t, name: name}
	s.db, err = server.NewDatabase(t.Context(), strings.Join(examples(t, ".sql"), ""), "customers", "stock")
	must(t, err)
	t.Cleanup(s.db.Close)
	s.proxy, err = server.NewProxy()
	must(t, err)
	t.Cleanup(s.proxy.Close)

	tls := hub.TLS(identity.Agent{Site: name, Name: "main"})
	s.config = agent.Config{
		Site: name, Name: "main", Dir: filepath.Join(t.TempDir(), "store"), Hub: hub.Addresses(), Software: "test",
		Log: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelError})).With("site", name),
		Dial: func(address string) (*grpc.ClientConn, error) {
			return grpc.NewClient(address, append(wire.DialOptions(), grpc.WithTransportCredentials(credentials.NewTLS(tls)))...)
		},
	}
	for i, text := range examples(t, ".binding.yaml") {
		agreed, findings := pactfile.Load("pact.yaml", []byte(examples(t, ".pact.yaml")[i]))
		if len(findings) > 0 {
			t.Fatal(findings)
		}
		bound, findings := binding.Load("binding.yaml", []byte(text+"on_existing: copy\n"), agreed)
		if len(findings) > 0 {
			t.Fatal(findings)
		}
		s.config.Pacts = append(s.config.Pacts, agreed)
		s.config.Systems = append(s.config.Systems, agent.System{Name: bound.System(), Connection: "db", Binding: bound, Poll: 250 * time.Millisecond})
	}
	s.config.Keyring = rig.Keyring(hub, &s.config)
	return s
}

// open connects the systems of the site's configuration.
func (s *site) open() connectors.Connection {
	env := s.db.Env()
	env.URL, env.Options, env.State = s.db.URL(s.proxy.Addr), s.options, &s.state
	conn, err := postgres.Spec().Open(env)
	must(s.T, err)
	s.config.Systems = slices.Clone(s.config.Systems)
	for i := range s.config.Systems {
		system := &s.config.Systems[i]
		system.Object, err = conn.Object(connectors.ObjectConfig{Name: system.Name, Scope: tables[i].scope})
		must(s.T, err)
	}
	return conn
}

func (s *site) start() {
	s.config.Connections = []agent.Connection{{Name: "db", Connection: s.open()}}
	s.agent, s.stop = rig.RunAgent(s.T, s.config)
}

func (s *site) exec(sql string, args ...any) {
	s.Helper()
	_, err := s.db.Admin.Exec(s.Context(), sql, args...)
	must(s.T, err)
}

// count returns the result of a query with one number.
func (s *site) count(sql string, args ...any) (n int) {
	s.Helper()
	must(s.T, s.db.Admin.QueryRow(s.Context(), sql, args...).Scan(&n))
	return n
}

// rows returns the rows of all tables by name. A duplicate has two elements.
func (s *site) rows() map[string][]string {
	all := map[string][]string{}
	for _, table := range tables {
		rows, err := s.db.Admin.Query(s.Context(), table.rowsSQL)
		must(s.T, err)
		var name, columns string
		_, err = pgx.ForEachRow(rows, []any{&name, &columns}, func() error {
			all[name] = append(all[name], columns)
			return nil
		})
		must(s.T, err)
	}
	return all
}

func (s *site) status() *adminv1.AgentStatus {
	status, err := s.agent.Admin().Status(context.Background())
	must(s.T, err)
	return status
}

// idle reports whether the agent has listed its tables and has no work left.
func (s *site) idle() bool {
	status := s.status()
	return status.Hub.Connected &&
		!slices.ContainsFunc(status.Pacts, func(p *adminv1.PactStatus) bool { return p.Outbox > 0 || p.Reseeding || p.Cursor != p.Head }) &&
		!slices.ContainsFunc(status.Systems, func(y *adminv1.SystemStatus) bool { return y.LastPoll == nil || y.PendingReads+y.PendingWrites > 0 })
}

func (p *pair) start() {
	p.acme.start()
	p.globex.start()
	p.await("the agents to start", p.idle)
}

func (p *pair) idle() bool { return p.acme.idle() && p.globex.idle() }

// differences describes the rows that are not the same on both sides.
func (p *pair) differences() []string {
	a, b := p.acme.rows(), p.globex.rows()
	var out []string
	for name := range b {
		if a[name] == nil {
			a[name] = nil
		}
	}
	for name, rows := range a {
		if len(rows) != 1 || !slices.Equal(rows, b[name]) {
			out = append(out, fmt.Sprintf("%s:\n  acme   %s\n  globex %s", name, rows, b[name]))
		}
	}
	slices.Sort(out)
	return out
}

// converge waits until both databases have the same rows, once each, and the
// agents are idle. There must be no holds.
func (p *pair) converge() {
	p.Helper()
	p.await("the databases to be equal", func() bool { return p.idle() && len(p.differences()) == 0 && p.idle() })
	if p.acme.status().Holds+p.globex.status().Holds > 0 {
		p.Fatal("there are holds\n", p.describe())
	}
}

func (p *pair) await(what string, ok func() bool) {
	p.Helper()
	if !rig.Reaches(waitLimit, ok) {
		p.Fatalf("timed out waiting for %s\n%s", what, p.describe())
	}
}

// waitLimit bounds every wait. It is generous because the machine may be busy.
const waitLimit = 5 * time.Minute

func (p *pair) describe() string {
	differences := p.differences()
	text := fmt.Sprintf("%d rows differ\n%s\n", len(differences), strings.Join(differences[:min(5, len(differences))], "\n"))
	for _, s := range p.sites {
		status := s.status()
		text += fmt.Sprintf("%s: %d holds, problems %q\n", s.name, status.Holds, status.Problems)
		for _, system := range status.Systems {
			text += fmt.Sprintf("  %+v, failure %+v\n", system, system.LastFailure)
		}
		holds, err := s.agent.Admin().Holds(context.Background(), nil)
		must(p.T, err)
		for _, h := range holds[:min(5, len(holds))] {
			text += fmt.Sprintf("  hold on %s %s %s: %s: %s\n", h.System, h.Key, h.Field, h.Code, h.Message)
		}
	}
	return text
}

// want checks the result of a query on both sides.
func (p *pair) want(sql string, want int) {
	p.Helper()
	for _, s := range p.sites {
		if got := s.count(sql); got != want {
			p.Fatalf("%s: %s = %d, want %d\n%v", s.name, sql, got, want, s.rows())
		}
	}
}
