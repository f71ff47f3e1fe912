//go:build servers

package provider

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/jira"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/proto/identity"
)

const (
	customerCount = 20
	hourlyQuota   = 1_000_000
	// poll is long because the test triggers polls when it waits.
	poll = time.Minute
)

// The files of one customer. The first argument is the customer's name.
const (
	pactFile = `apiVersion: entente/v1
kind: Pact
metadata: {name: %[1]s, version: 1}
members: [provider, %[1]s]
record: ticket
delete: {grant: []}
fields:
  title:    {type: text, max: 255, required: true, writer: provider}
  status:   {type: enum, values: [open, done], writer: provider}
  comments: {type: collection<comment>, writer: provider}
`
	providerBinding = `apiVersion: entente/v1
kind: Binding
on_existing: copy
metadata: {name: %[1]s}
pact: %[1]s@1
system: {name: %[1]s, connection: jira, connector: jira, scope: {project: OPS%[2]s}}
%[3]s
fields:
  title:    {field: summary, direction: send}
  status:   {field: status, direction: send, map: {open: [To Do, In Progress], done: Done}}
  comments: {field: comments, direction: send}
`
	customerBinding = `apiVersion: entente/v1
kind: Binding
on_existing: copy
metadata: {name: tracker}
pact: %[1]s@1
system: {name: tracker, connector: memory}
fields:
  title:    {field: title, direction: receive}
  status:   {field: status, direction: receive}
  comments: {field: comments, direction: receive}
`
)

type customer struct {
	// name is also the name of the site, the pact and the Jira component.
	name   string
	pact   *pact.Pact
	system *memory.System
	agent  *agent.Agent
}

// fixture is the hub, the provider and the customers.
type fixture struct {
	*testing.T
	ctx       context.Context
	dir       string
	hub       *hubtest.Cluster
	sim       *simkit.Server
	provider  *agent.Agent
	customers []*customer
	// engineer edits Jira with a user's account.
	engineer connectors.Sink

	mu sync.Mutex
	// charged counts the calls that Jira charged to the agent's account, by quota window.
	charged map[time.Time]int64
}

func (w *fixture) check(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func start(t *testing.T) *fixture {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	w := &fixture{T: t, ctx: ctx, dir: t.TempDir(), charged: map[time.Time]int64{}}
	var pacts []*pact.Pact
	for i := range customerCount {
		c := &customer{name: fmt.Sprintf("customer-%02d", i), system: memory.New(memory.Config{Now: time.Now, EntryCorrelation: true})}
		p, findings := pactfile.Load(c.name, fmt.Appendf(nil, pactFile, c.name))
		if p == nil {
			t.Fatal(findings)
		}
		c.pact, pacts, w.customers = p, append(pacts, p), append(w.customers, c)
	}
	w.hub = hubtest.Start(t, 1, pacts, nil)
	w.hub.Leader()
	w.startProvider(w.startJira(), pacts)
	for _, c := range w.customers {
		b := w.loadBinding(c, fmt.Sprintf(customerBinding, c.name))
		c.agent = w.startAgent(agent.Config{
			Site: crdt.Site(c.name), Pacts: []*pact.Pact{c.pact},
			Systems: []agent.System{{Name: "tracker", Object: c.system.Object(), Binding: b, Poll: poll}},
		})
	}
	return w
}

func (w *fixture) loadBinding(c *customer, text string) *binding.Binding {
	b, findings := binding.Load(c.name+".yaml", []byte(text), c.pact)
	if len(findings) > 0 {
		w.Fatal(findings)
	}
	return b
}

// startJira starts the simulator and returns the provider's only connection to it.
func (w *fixture) startJira() connectors.Connection {
	def := jirasim.Cloud()
	w.sim = simkit.New(def, simkit.Config{Quota: hourlyQuota})
	w.Cleanup(w.sim.Close)
	w.sim.Use(func(t simkit.Tracker) {
		for _, c := range w.customers {
			t.(*jirasim.Site).AddComponent(c.name)
		}
	})
	server := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		window := quotaWindow()
		w.sim.ServeHTTP(rw, r)
		if account, _, _ := r.BasicAuth(); account == def.SyncAuth.Username && rw.Header().Get("Retry-After") == "" {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.charged[window]++
		}
	}))
	w.Cleanup(server.Close)
	open := func(auth connectors.Auth) connectors.Connection {
		conn, err := jira.Spec().Open(connectors.Env{Name: "jira", URL: server.URL, Auth: auth, RatePerSecond: 10_000})
		w.check(err)
		return conn
	}
	user := open(def.UserAuth)
	w.Cleanup(func() { user.Close() })
	o, err := user.Object(connectors.ObjectConfig{Scope: jira.Scope{Project: jirasim.Project}})
	w.check(err)
	w.engineer = o.(connectors.Sink)
	return open(def.SyncAuth)
}

// quotaWindow returns the start of the hour for which the simulator counts calls now.
func quotaWindow() time.Time { return time.Now().Truncate(time.Hour) }

// startProvider selects a customer's issues in the two ways that exist: Jira evaluates
// the scope's JQL for most customers, and the agent evaluates "match" for every fourth.
func (w *fixture) startProvider(conn connectors.Connection, pacts []*pact.Pact) {
	c := agent.Config{Site: "provider", Pacts: pacts, Connections: []agent.Connection{{Name: "jira", Connection: conn}}}
	for i, customer := range w.customers {
		jql, match := fmt.Sprintf(`, jql: 'component = "%s"'`, customer.name), ""
		if i%4 == 0 {
			jql, match = "", fmt.Sprintf(`match: 'it.components != null && "%s" in it.components'`, customer.name)
		}
		b := w.loadBinding(customer, fmt.Sprintf(providerBinding, customer.name, jql, match))
		scope, invalid := config.ParseScope(jira.Spec(), b.System(), b.Object(), b.Scope())
		if len(invalid) > 0 {
			w.Fatal(invalid)
		}
		o, err := conn.Object(scope)
		w.check(err)
		c.Systems = append(c.Systems, agent.System{Name: b.System(), Connection: "jira", Object: o, Binding: b, Poll: poll})
	}
	w.provider = w.startAgent(c)
}

func (w *fixture) startAgent(c agent.Config) *agent.Agent {
	peer := w.hub.TLS(identity.Agent{Site: c.Site, Name: "main"})
	c.Name, c.Dir, c.Hub, c.Dial = "main", filepath.Join(w.dir, string(c.Site)), w.hub.Addresses(), config.Dialer(peer)
	c.Keyring = rig.Keyring(w.hub, &c)
	a, _ := rig.RunAgent(w.T, c)
	return a
}

// await makes the agents poll until check succeeds.
func (w *fixture) await(step string, check func() error) {
	w.Helper()
	var polled time.Time
	err := rig.Await(w.ctx, func() error {
		if time.Since(polled) > 2*time.Second {
			polled = time.Now()
			for _, a := range w.agents() {
				_ = a.Admin().Poll(context.Background())
			}
		}
		return check()
	})
	if err != nil {
		w.logHolds()
		w.Fatalf("%s: %v\npending work: %v", step, err, w.checkIdle())
	}
}

func (w *fixture) agents() []*agent.Agent {
	agents := []*agent.Agent{w.provider}
	for _, c := range w.customers {
		agents = append(agents, c.agent)
	}
	return agents
}

func (w *fixture) logHolds() {
	for _, a := range w.agents() {
		if holds, err := a.Admin().Holds(context.Background(), nil); len(holds) > 0 || err != nil {
			w.Logf("holds: %+v, error %v", holds, err)
		}
	}
}

// checkIdle returns an error while an agent has work left.
func (w *fixture) checkIdle() error {
	for _, a := range w.agents() {
		status, err := a.Admin().Status(context.Background())
		if err != nil {
			return err
		}
		for _, p := range status.Pacts {
			if p.Outbox > 0 || p.Cursor != p.Head {
				return fmt.Errorf("%s has not caught up with the hub: %+v", status.Site, p)
			}
		}
		for _, s := range status.Systems {
			// The provider keeps retrying the reads of issues that are outside a scope.
			if s.PendingWrites > 0 || s.PendingReads > 0 && a != w.provider {
				return fmt.Errorf("%s has pending reads or writes: %+v", status.Site, s)
			}
		}
	}
	return nil
}
