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
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sandbox"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/hub/hubtest"
)

const (
	waitTimeout = 60 * time.Second
	token       = "token-of-the-account"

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
bindings: [%[3]s/%[1]s.yaml]
connections:
  %[4]s: {connector: sandbox, url: "%[5]s", auth: {method: token, secret_file: token}, poll: 50ms, ambiguous_wait: 5s}
`
)

// TestFromFiles runs a hub and two agents from certificates and configuration files, as an
// administrator would. A restarted agent catches up.
func TestFromFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	shared, err := filepath.Abs("../demo/files")
	if err != nil {
		t.Fatal(err)
	}
	certs := filepath.Join(dir, "certs")
	if code := Run(t.Context(), []string{"hub", "cert", "init", "--dir", certs}, quiet()); code != render.ExitDone {
		t.Fatalf("cert init: exit code %d", code)
	}
	write(t, filepath.Join(dir, "token"), token+"\n")
	write(t, filepath.Join(dir, "hub.yaml"), hubText)

	log, lines := io.Pipe()
	start(t, Streams{Out: io.Discard, Err: lines}, "hub", "run", "-f", filepath.Join(dir, "hub.yaml"), "--log-format", "json")
	address := hubAddress(t, log)

	tracker, desk := system(t, sandbox.Tracker()), system(t, sandbox.Desk())
	for site, s := range map[string]*ticketSystem{"acme": tracker, "globex": desk} {
		write(t, filepath.Join(dir, site+".yaml"), fmt.Sprintf(agentText, site, address, shared, s.name, s.url))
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
	if Run(t.Context(), []string{"pact", "invite", "globex", "--pact", filepath.Join(shared, "pact.yaml"), "-f", filepath.Join(dir, "acme.yaml")}, streams) != render.ExitDone {
		t.Fatal(out.String())
	}
	code := regexp.MustCompile(`entente-invite-\S+`).FindString(out.String())
	if Run(t.Context(), []string{"pact", "accept", code, "--yes", "-f", filepath.Join(dir, "globex.yaml")}, streams) != render.ExitDone {
		t.Fatal(out.String())
	}
	if strings.Contains(out.String(), "nothing syncs") {
		t.Errorf("the bindings that wait for the pact were overlooked:\n%s", out.String())
	}

	first := tracker.Seed("ana@acme.example", fields("title", "from the tracker"))
	eventually(t, "copy of the ticket", func() bool { return desk.has("subject", "from the tracker", 1) })
	for _, site := range []string{"acme", "globex"} {
		eventually(t, "ready status of "+site, func() bool {
			st, err := admin.NewClient(filepath.Join(dir, site, "admin.sock")).Status(t.Context())
			return err == nil && st.Ready && len(st.Systems) == 1 && st.Systems[0].Linked == 1
		})
	}

	stopAcme()
	if err := tracker.System().Edit("ana@acme.example", first, fields("status", "Closed"), time.Time{}); err != nil {
		t.Fatal(err)
	}
	desk.Seed("kim@globex.example", fields("subject", "from the desk"))
	start(t, quiet(), "agent", "run", "-f", filepath.Join(dir, "acme.yaml"))
	eventually(t, "sync of the edits made during the restart", func() bool {
		return tracker.has("title", "from the desk", 2) && desk.has("status", "closed", 2)
	})
	for _, s := range []*ticketSystem{tracker, desk} {
		if redundant := s.System().Counts().NoOps; len(redundant) > 0 {
			t.Errorf("%s: writes that changed nothing: %v", s.name, redundant)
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
	*sandbox.Server
	name, url string
}

func system(t *testing.T, v sandbox.Vocabulary) *ticketSystem {
	s := sandbox.New(sandbox.Config{Company: v.Name, Vocabulary: v, Token: connectors.NewSecret(token)})
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	return &ticketSystem{s, v.Name, server.URL}
}

// has reports whether the system has n tickets, one of which has text in field.
func (s *ticketSystem) has(field, text string, n int) bool {
	keys := s.System().Keys()
	found := false
	for _, k := range keys {
		r, _ := s.System().Get(k)
		found = found || r.Fields[field].Equal(value.Text(text))
	}
	return found && len(keys) == n
}

func fields(name, text string) map[string]value.Value {
	return map[string]value.Value{name: value.Text(text)}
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
