package cli

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/hub/hubtest"
)

const (
	waitTimeout = 60 * time.Second

	hubText = `apiVersion: entente/v1
kind: Hub
dir: hub
cluster: {ca: certs, name: n1, nodes: {n1: {agents: "127.0.0.1:1"}}}
listen: {agents: "127.0.0.1:0"}
`
	agentText = `apiVersion: entente/v1
kind: Agent
metadata: {site: %[1]s, name: main}
dir: %[1]s
hub:
  addresses: ["%[2]s"]
bindings: [%[1]s-binding.yaml]
connections:
  jira: {connector: jira, url: "%[3]s", auth: {method: token, secret_file: token}, options: {deployment: datacenter, search_lag: 1s}, poll: 50ms, rate: 200}
`
	pactText = `apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
record: ticket
fields:
  title: {type: text, required: true}
  status: {type: enum, values: [new, closed]}
`
	bindingText = `apiVersion: entente/v1
kind: Binding
metadata: {name: jira}
pact: tickets@1
system: {connector: jira, scope: {project: OPS}}
fields:
  title: summary
  status: {field: status, via: transition, map: {new: To Do, closed: Done}}
`
)

// TestFromFiles runs a hub and two agents from certificates and configuration files, as an
// administrator would. A restarted agent catches up.
func TestFromFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	certs := filepath.Join(dir, "certs")
	if code := Run(t.Context(), []string{"hub", "cert", "init", "--dir", certs}, quiet()); code != render.ExitDone {
		t.Fatalf("cert init: exit code %d", code)
	}
	write(t, filepath.Join(dir, "token"), jirasim.DataCenter().SyncAuth.Secret.Reveal()+"\n")
	write(t, filepath.Join(dir, "pact.yaml"), pactText)
	write(t, filepath.Join(dir, "hub.yaml"), hubText)

	log, lines := io.Pipe()
	start(t, Streams{Out: io.Discard, Err: lines}, "hub", "run", "-f", filepath.Join(dir, "hub.yaml"), "--log-format", "json")
	address := hubAddress(t, log)

	tracker, desk := startJira(t), startJira(t)
	for site, s := range map[string]*ticketSystem{"acme": tracker, "globex": desk} {
		write(t, filepath.Join(dir, site+".yaml"), fmt.Sprintf(agentText, site, address, s.url))
		write(t, filepath.Join(dir, site+"-binding.yaml"), bindingText)
		var joinToken strings.Builder
		hubtest.Eventually(t, "a token", func() bool { // the hub may not have a leader yet
			return Run(t.Context(), []string{"hub", "token", "create", "--site", site, "-f", filepath.Join(dir, "hub.yaml")}, Streams{Out: &joinToken, Err: io.Discard}) == render.ExitDone
		})
		if code := Run(t.Context(), []string{"agent", "init", joinToken.String(), "-f", filepath.Join(dir, site+".yaml")}, quiet()); code != render.ExitDone {
			t.Fatalf("agent init: exit code %d", code)
		}
	}
	stopAcme := start(t, quiet(), "agent", "run", "-f", filepath.Join(dir, "acme.yaml"))
	start(t, quiet(), "agent", "run", "-f", filepath.Join(dir, "globex.yaml"))
	for _, site := range []string{"acme", "globex"} {
		eventually(t, "status of "+site, func() bool {
			return Run(t.Context(), []string{"status", "-f", filepath.Join(dir, site+".yaml")}, quiet()) == render.ExitDone
		})
	}
	var out strings.Builder
	streams := Streams{Out: &out, Err: &out}
	if Run(t.Context(), []string{"sync", "invite", "globex", "--pact", filepath.Join(dir, "pact.yaml"), "-f", filepath.Join(dir, "acme.yaml")}, streams) != render.ExitDone {
		t.Fatal(out.String())
	}
	code := regexp.MustCompile(`entente-invite-\S+`).FindString(out.String())
	if Run(t.Context(), []string{"sync", "accept", code, "--yes", "-f", filepath.Join(dir, "globex.yaml")}, streams) != render.ExitDone {
		t.Fatal(out.String())
	}
	if strings.Contains(out.String(), "nothing syncs") {
		t.Errorf("the bindings that wait for the pact were overlooked:\n%s", out.String())
	}

	first := tracker.create("from the tracker")
	eventually(t, "copy of the ticket", func() bool { return desk.has("title", "from the tracker", 1) })
	for _, site := range []string{"acme", "globex"} {
		eventually(t, "ready status of "+site, func() bool {
			st, err := admin.NewClient(filepath.Join(dir, site, "admin.sock")).Status(t.Context())
			return err == nil && st.Ready && len(st.Systems) == 1 && st.Systems[0].Linked == 1
		})
	}

	stopAcme()
	tracker.Use(func(jira simkit.Tracker) {
		if err := jira.Edit(first, map[string]string{"status": "Done"}); err != nil {
			t.Error(err)
		}
	})
	desk.create("from the desk")
	start(t, quiet(), "agent", "run", "-f", filepath.Join(dir, "acme.yaml"))
	eventually(t, "sync of the edits made during the restart", func() bool {
		return tracker.has("title", "from the desk", 2) && desk.has("status", "Done", 2)
	})
	for s, want := range map[*ticketSystem]int{tracker: 1, desk: 2} { // one create each, and the transition
		if counts := s.Counts(); counts.ByKind[simkit.KindWrite] != want {
			t.Errorf("the calls are %v, want %d writes", counts.ByPattern, want)
		}
	}
}

// start runs a command until stop is called or the test ends. The command must then exit with 0.
func start(t *testing.T, streams Streams, args ...string) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan int, 1)
	go func() { done <- Run(ctx, args, streams) }()
	stopped := false
	stop = func() {
		if stopped {
			return
		}
		stopped = true
		cancel()
		if code := <-done; code != render.ExitDone {
			t.Errorf("%v: exit code %d", args, code)
		}
	}
	t.Cleanup(stop)
	return stop
}

func quiet() Streams { return Streams{Out: io.Discard, Err: io.Discard} }

// hubAddress returns the hub's listen address from its log, and keeps draining the log.
func hubAddress(t *testing.T, log io.Reader) string {
	t.Helper()
	found := make(chan string, 1)
	go func() {
		for lines := bufio.NewScanner(log); lines.Scan(); {
			var line struct{ Msg, Agents string }
			if json.Unmarshal(lines.Bytes(), &line) == nil && line.Msg == "hub node started" {
				found <- line.Agents
			}
		}
	}()
	select {
	case address := <-found:
		return address
	case <-time.After(waitTimeout):
		t.Fatal("the hub did not start")
		return ""
	}
}

type ticketSystem struct {
	*simkit.Server
	t   *testing.T
	url string
}

func startJira(t *testing.T) *ticketSystem {
	s := simkit.New(jirasim.DataCenter(), simkit.Config{})
	server := httptest.NewServer(s)
	t.Cleanup(s.Close)
	t.Cleanup(server.Close)
	return &ticketSystem{s, t, server.URL}
}

func (s *ticketSystem) create(title string) (key connectors.Key) {
	var err error
	if s.Use(func(jira simkit.Tracker) { key, err = jira.Create(map[string]string{"title": title}) }); err != nil {
		s.t.Fatal(err)
	}
	return key
}

// has reports whether the system has n tickets, one of which has text in field.
func (s *ticketSystem) has(field, text string, n int) bool {
	var tickets []simkit.Ticket
	s.Use(func(jira simkit.Tracker) { tickets = jira.Tickets() })
	return len(tickets) == n && slices.ContainsFunc(tickets, func(t simkit.Ticket) bool { return t.Fields[field] == text })
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for deadline := time.Now().Add(waitTimeout); !ok(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("no %s within %s", what, waitTimeout)
		}
	}
}
