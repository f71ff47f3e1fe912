package soak

import (
	"bufio"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/e2e/day"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/zendesksim"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// site is a company with its agent.
type site struct {
	*member
	company  *day.Company
	gateway  *gateway // nil if the agent does not use OAuth
	refresh  bool     // the agent has a refresh token
	webhooks bool
	console  *rig.Console // has a session, or is nil
	// historyAt is a time at which the hub's history has had the record historyOf, or nil.
	historyAt *time.Time
	historyOf *adminv1.SharedRecord
}

// addToConnection adds keys to the only connection of an agent.
func addToConnection(agent *rig.Server, keys ...string) {
	const next = "    connector: "
	agent.Write("agent.yaml", strings.Replace(agent.Read("agent.yaml"), next, "    "+strings.Join(keys, "\n    ")+"\n"+next, 1))
}

func (s *site) join(t *testing.T, h *hub, name string, prepare func()) *site {
	s.company.Prepare = func() {
		addToConnection(s.company.Agent, "sweep: 1m", "ambiguous_wait: 10s", "idle_poll: 10s")
		prepare()
	}
	s.company.Join(t, h.nodes[0].Server, name)
	s.member = newMember(name, s.company.Agent)
	return s
}

// joinJira adds a site whose agent has an API token.
func joinJira(t *testing.T, h *hub, name string) *site {
	s := &site{company: day.Simulate(t, "jira", false)}
	s.company.Connect = append(s.company.Connect, "--option", "search_lag=5s") // a lost create waits that long
	return s.join(t, h, name, func() {})
}

// joinServiceNow adds a site whose administrator logs in with OAuth.
func joinServiceNow(t *testing.T, h *hub, name string) *site {
	s := &site{refresh: true}
	s.gateway = newGateway(func(r *http.Request) {
		auth := s.company.Sim.Definition.SyncAuth
		r.SetBasicAuth(auth.Username, auth.Secret.Reveal())
	})
	s.company = day.SimulateWith(t, "servicenow", false, simkit.Config{Quota: -1}, s.gateway.wrap)
	url := s.company.Connect[1]
	s.company.Connect = []string{
		"--url", url, "--auth", string(connectors.AuthAuthorizationCode), "--client-id", "entente", "--auth-url", url + authorizePath, "--token-url", url + tokenPath,
	}
	return s.join(t, h, name, func() { logIn(t, s.company) })
}

// logIn runs "entente agent login", and plays the browser.
func logIn(t *testing.T, c *day.Company) {
	cmd := exec.CommandContext(t.Context(), c.Agent.Command[0], "agent", "login", c.Connector, "--redirect-url", "http://"+rig.FreeAddress(t)+"/callback")
	cmd.Dir = c.Agent.Dir
	stderr, err := cmd.StderrPipe()
	must(t, err)
	must(t, cmd.Start())
	var output []string
	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		output = append(output, lines.Text())
		if url := strings.TrimSpace(lines.Text()); strings.HasPrefix(url, "http://") {
			_, err := rig.Get(url)
			must(t, err)
		}
	}
	if err := cmd.Wait(); err != nil {
		t.Fatalf("entente agent login: %v: %q", err, output)
	}
}

// joinZendesk adds a site whose agent is an OAuth client, and registers a webhook.
func joinZendesk(t *testing.T, h *hub, name string) *site {
	s := &site{webhooks: true}
	s.gateway = newGateway(authenticateAtZendesk)
	s.company = day.SimulateWith(t, "zendesk", false, simkit.Config{Quota: -1, Admin: true}, s.gateway.wrap)
	return s.join(t, h, name, func() {
		agent, address := s.company.Agent, rig.FreeAddress(t)
		agent.Write("secrets/webhook", "a secret that signs the deliveries")
		addToConnection(agent, "webhook: {register: true, secret_file: secrets/webhook}")
		agent.AppendConfig(fmt.Sprintf("webhooks: {listen: %q, public_url: %q}", address, "http://"+address))
	})
}

func authenticateAtZendesk(r *http.Request) {
	r.SetBasicAuth("entente@example.com/token", zendesksim.APIToken) // the account of the OAuth client
}

// deleteSpam creates and deletes a Zendesk ticket that is not shared, which leaves a tombstone at the agent.
func (s *site) deleteSpam(t *testing.T) {
	key, err := s.company.System.Create(t.Context(), map[string]string{"title": "You have won", "description": "Click here."})
	must(t, err)
	request, response := httptest.NewRequestWithContext(t.Context(), http.MethodDelete, "/api/v2/tickets/"+string(key), nil), httptest.NewRecorder()
	authenticateAtZendesk(request)
	if s.company.Sim.ServeHTTP(response, request); response.Code != http.StatusNoContent {
		t.Fatalf("delete a ticket: %d %s", response.Code, response.Body)
	}
}

// busy reports whether the agent has work left, or does not respond.
func (s *site) busy(t *testing.T) bool {
	status, err := s.company.API.Status(t.Context())
	busy := err != nil
	for _, p := range status.GetPacts() {
		busy = busy || p.GetCursor() < p.GetHead() || p.GetOutbox() > 0
	}
	for _, system := range status.GetSystems() {
		busy = busy || system.GetPendingWrites() > 0 || system.GetLastPoll() == nil
	}
	return busy
}

// pair is two companies with a pact.
type pair struct {
	*day.Day
	sites [2]*site
	// last is what the systems have contained since changed.
	last    day.Snapshot
	changed time.Time
}

func newPair(a, b *site, seed uint64) *pair {
	p := &pair{Day: day.NewDay([2]day.Site{a.company.Site, b.company.Site}, seed), sites: [2]*site{a, b}}
	b.company.Pact("accept", rig.InvitationCode(a.company.Pact("invite", b.name, "--pact", "ticket")))
	p.Paired = true
	a.Await("/readyz")
	b.Await("/readyz")
	return p
}

const (
	// quietTime is how long the systems must stay unchanged before a round ends. It exceeds the default poll.
	quietTime = 8 * time.Second
	// patience is how long a missing change is waited for, after the systems have stopped changing.
	patience = 3 * time.Minute
)

// poll reads the systems, and reports whether the round can end.
func (p *pair) poll(t *testing.T) (settled bool) {
	now, err := p.Read(t.Context())
	must(t, err)
	if !reflect.DeepEqual(now, p.last) {
		p.last, p.changed = now, time.Now()
	}
	unchanged := time.Since(p.changed)
	return unchanged > patience || unchanged > quietTime && !p.sites[0].busy(t) && !p.sites[1].busy(t) && len(p.Check(now)) == 0
}

// countRecords counts tickets, comments and files.
func countRecords(tickets []day.Ticket) (n int64) {
	for _, ticket := range tickets {
		n += int64(1 + len(ticket.Comments) + len(ticket.Files))
	}
	return n
}
