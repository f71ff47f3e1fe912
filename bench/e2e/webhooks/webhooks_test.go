// Package webhooks_test syncs the Jira simulator to an in-memory system through a real
// hub and two real agents. Jira is polled once an hour, so only webhooks move edits.
package webhooks_test

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/agent"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/driver/webhook"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/jira"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/hubtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
	"github.com/entente-sync/entente/proto/wire"
)

const pactFile = `apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
record: ticket
delete: {grant: []}
fields:
  title: {type: text, max: 255, required: true}
`

// bindingFile must be completed with the name of the system's title field.
const bindingFile = `apiVersion: entente/v1
kind: Binding
on_existing: copy
metadata: {name: tracker}
pact: tickets@1
system: {name: tracker}
fields:
  title: `

type fixture struct {
	*testing.T
	pact    *pact.Pact
	hub     *hubtest.Cluster
	jira    *simkit.Server
	source  *agent.Agent
	target  *memory.System
	metrics *prometheus.Registry
	issue   connectors.Key
}

func newFixture(t *testing.T, nodes int, tune func(*hub.Config)) *fixture {
	p, findings := pactfile.Load("pact.yaml", []byte(pactFile))
	check(t, yamlfile.Err(findings))
	w := &fixture{T: t, pact: p, hub: hubtest.Start(t, nodes, []*pact.Pact{p}, tune)}
	w.hub.Leader()
	return w
}

// sync starts both agents, and waits for the first load and the registration.
func (w *fixture) sync(server webhook.Server, relay bool) {
	def := jirasim.Cloud()
	w.jira = simkit.New(def, simkit.Config{Quota: -1, Admin: true})
	site := httptest.NewServer(w.jira)
	w.Cleanup(func() {
		site.Close()
		w.jira.Close()
	})
	w.jira.Use(func(tracker simkit.Tracker) {
		var err error
		w.issue, err = tracker.Create(map[string]string{"title": "first"})
		check(w.T, err)
	})
	conn, err := jira.Spec().Open(connectors.Env{
		Name: "jira", URL: site.URL, Options: jira.Options{Deployment: jira.Cloud}, Auth: def.SyncAuth, RatePerSecond: 1000,
	}.WithDefaults())
	check(w.T, err)
	issues, err := conn.Object(connectors.ObjectConfig{Name: "tracker", Scope: jira.Scope{Project: jirasim.Project}})
	check(w.T, err)
	w.metrics = prometheus.NewRegistry()
	w.source = w.startAgent("acme", "summary", agent.Config{
		Webhooks: server, Metrics: w.metrics,
		Systems: []agent.System{{Connection: "jira", Object: issues, Poll: time.Hour}},
		Connections: []agent.Connection{{
			Name: "jira", Connection: conn, Webhook: &webhook.Settings{Secret: connectors.NewSecret("s3cret"), Register: true, Relay: relay},
		}},
	})
	w.target = memory.New(memory.Config{})
	w.startAgent("globex", "title", agent.Config{Systems: []agent.System{{Object: w.target.Connector(), Poll: time.Hour}}})
	w.awaitTitle("first")
	hubtest.Eventually(w, "registration", func() bool { return w.status().Registrations[0].State == adminv1.WebhookRegistration_STATE_REGISTERED })
}

func (w *fixture) startAgent(site crdt.Site, titleField string, c agent.Config) *agent.Agent {
	b, findings := binding.Load("binding.yaml", []byte(bindingFile+titleField), w.pact)
	check(w.T, yamlfile.Err(findings))
	c.Systems[0].Name, c.Systems[0].Binding = "tracker", b
	c.Site, c.Name, c.Dir, c.Hub, c.Pacts = site, "main", w.TempDir(), w.hub.Addresses(), []*pact.Pact{w.pact}
	c.Dial = config.Dialer(w.hub.TLS(identity.Agent{Site: site, Name: c.Name}))
	c.Keyring = rig.Keyring(w.hub, &c)
	a, _ := rig.RunAgent(w.T, c)
	return a
}

func (w *fixture) status() *adminv1.WebhookStatus {
	status, err := w.source.Admin().Status(context.Background())
	check(w.T, err)
	return status.Connections[0].Webhooks
}

// edit changes the title in Jira, and waits for a delivery and for the other side.
func (w *fixture) edit(title string) {
	w.Helper()
	before := w.status().Accepted
	w.jira.Use(func(tracker simkit.Tracker) { check(w.T, tracker.Edit(w.issue, map[string]string{"title": title})) })
	hubtest.Eventually(w, "delivery", func() bool { return w.status().Accepted > before })
	w.awaitTitle(title)
}

func (w *fixture) awaitTitle(title string) {
	w.Helper()
	hubtest.Eventually(w, "title "+title, func() bool {
		keys := w.target.Keys()
		if len(keys) != 1 {
			return false
		}
		record, err := connectors.ReadOne(w.Context(), w.target.Connector(), keys[0], connectors.Selection{})
		return err == nil && record.Fields["title"].Equal(value.Text(title))
	})
}

func listen(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	return l
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestEditArrivesThroughTheListener(t *testing.T) {
	w, l := newFixture(t, 1, nil), listen(t)
	w.sync(webhook.Server{Listener: l, PublicURL: "http://" + l.Addr().String()}, false)
	w.edit("second")
	forged, err := http.Post(w.status().Url, "application/json", strings.NewReader("{}"))
	check(t, err)
	forged.Body.Close()
	w.edit("third")

	scrape := httptest.NewRecorder()
	w.source.Handler(w.metrics).ServeHTTP(scrape, httptest.NewRequest(http.MethodGet, "/metrics", http.NoBody))
	for _, want := range []string{
		`entente_agent_webhook_deliveries_total{connection="jira",result="accepted"} 2`,
		`entente_agent_webhook_deliveries_total{connection="jira",result="signature"} 1`,
		`entente_agent_webhook_registered{pact="tickets",system="tracker"} 1`,
		`entente_agent_connection_auth_failed{connection="jira"} 0`,
	} {
		if !strings.Contains(scrape.Body.String(), want+"\n") {
			t.Errorf("the metrics lack %s", want)
		}
	}
}

// refuseURLs fails a relay call that the hub should have refused.
type refuseURLs struct{ wire.RelayReceiver }

func (refuseURLs) URLs([]string) error { return errors.New("the hub handed out a URL") }

func callRelay(ctx context.Context, w *fixture, site crdt.Site) error {
	conn := w.hub.Dial(w.hub.Leader(), identity.Agent{Site: site, Name: "main"})
	for {
		err := wire.ListenWebhooks(ctx, conn, []wire.RelaySecret{{1}}, refuseURLs{})
		if e, ok := errors.AsType[*wire.Error](err); !ok || !e.Retryable() {
			return err
		}
	}
}

func TestRelayIsOffByDefault(t *testing.T) {
	if err := callRelay(t.Context(), newFixture(t, 1, nil), "acme"); !errors.Is(err, wire.ErrNoWebhookRelay) {
		t.Errorf("got %v, want ErrNoWebhookRelay", err)
	}
}

func TestRelayServesOnlyMembers(t *testing.T) {
	w := newFixture(t, 1, func(c *hub.Config) {
		c.WebhookRelay = &hub.WebhookRelay{Listener: listen(t), PublicURL: "https://hub.example"}
	})
	if err := callRelay(t.Context(), w, "initech"); wire.ReasonOf(err) != wire.ReasonPactNotMember {
		t.Errorf("got %v, want %s", err, wire.ReasonPactNotMember)
	}
}
