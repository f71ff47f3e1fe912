package rig

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// Timeout bounds each wait. It is generous, because only a failing test waits that long.
const Timeout = 3 * time.Minute

// Eventually calls check until it returns nil, and fails the test after Timeout.
func Eventually(tb testing.TB, what string, check func() error) {
	tb.Helper()
	Within(tb, Timeout, what, check)
}

// Within is like Eventually with another limit.
func Within(tb testing.TB, limit time.Duration, what string, check func() error) {
	tb.Helper()
	for deadline := time.Now().Add(limit); ; time.Sleep(100 * time.Millisecond) {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			tb.Fatalf("waiting for %s: %v", what, err)
		}
	}
}

// FreeAddress returns an unused 127.0.0.1:PORT.
func FreeAddress(tb testing.TB) string {
	tb.Helper()
	address, err := ReserveAddress()
	must(tb, err)
	return address
}

// Get returns the body of the response to a GET request. A status other than 200 is an error.
func Get(url string) (string, error) {
	response, err := (&http.Client{Timeout: 30 * time.Second}).Get(url)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("GET %s: %s: %s", url, response.Status, body)
	}
	return string(body), err
}

// WriteFile writes a file that only its owner can read, and creates its directory.
func WriteFile(tb testing.TB, path, text string) {
	tb.Helper()
	must(tb, os.MkdirAll(filepath.Dir(path), 0o755))
	must(tb, os.WriteFile(path, []byte(text), 0o600))
}

// Server is an agent or a hub node, with a directory of its own.
type Server struct {
	*Process        // nil before the first Start
	Dir      string // has the config file, the data and the log
	Metrics  string // HOST:PORT
	// Command runs entente. A test can put a wrapper in front of it, such as env or unshare.
	Command []string

	tb   testing.TB
	role string // "agent" or "hub"
}

// NewServer returns an agent or hub node, depending on role, with an empty directory.
func NewServer(tb testing.TB, binary, role string) *Server {
	tb.Helper()
	return &Server{tb: tb, role: role, Dir: Dir(tb), Metrics: FreeAddress(tb), Command: []string{binary}}
}

// Entente runs a command in the server's directory and returns its output.
func (s *Server) Entente(args ...string) string {
	s.tb.Helper()
	return Run(s.tb, s.Dir, s.Command[0], slices.Concat(s.Command[1:], args)...)
}

// AppendConfig adds top-level keys to the server's config file.
func (s *Server) AppendConfig(yaml string) {
	s.tb.Helper()
	path := filepath.Join(s.Dir, s.role+".yaml")
	text, err := os.ReadFile(path)
	must(s.tb, err)
	WriteFile(s.tb, path, string(text)+yaml+"\n")
}

// Start runs the server until the test ends, and waits until it is healthy.
func (s *Server) Start(flags ...string) {
	s.tb.Helper()
	p, err := StartProcess(s.Dir, s.role, s.Command[0], slices.Concat(s.Command[1:], []string{s.role, "run"}, flags)...)
	must(s.tb, err)
	s.Process = p
	s.tb.Cleanup(func() { must(s.tb, p.Kill()) })
	s.Await("/healthz")
}

// Await waits until a path of the metrics listener responds with 200.
func (s *Server) Await(path string) {
	s.tb.Helper()
	Eventually(s.tb, "the "+s.role+"'s "+path, func() error {
		if code := s.ExitCode(); code >= 0 {
			s.tb.Fatalf("the %s exited with %d", s.role, code)
		}
		_, err := Get("http://" + s.Metrics + path)
		return err
	})
}

// StartHub starts a hub of one node, and waits until it is ready. config has further keys for hub.yaml.
func StartHub(tb testing.TB, binary string, config ...string) *Server {
	tb.Helper()
	s := NewServer(tb, binary, "hub")
	s.Entente("hub", "init", "n1", "--agents", FreeAddress(tb), "--nodes", FreeAddress(tb))
	s.AppendConfig(strings.Join(append(config, "metrics: "+s.Metrics), "\n"))
	s.Start()
	s.Await("/readyz")
	return s
}

// Token returns a hub's join token for an agent of a site.
func (s *Server) Token(site string) string {
	s.tb.Helper()
	return strings.TrimSpace(s.Entente("hub", "token", "create", "--site", site))
}

// PairPact is the pact of a Pair.
const PairPact = `apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
record: ticket
fields:
  title: {type: text, max: 255, required: true}
  description: {type: richtext}
  status: {type: enum, values: [new, resolved]}
  priority: {type: enum, values: [high, normal, low]}
  comments: {type: "collection<comment>"}
`

// PairBinding binds Pact to a System on the connection tracker. The priority Urgent opens a hold.
const PairBinding = `apiVersion: entente/v1
kind: Binding
on_existing: copy
metadata: {name: tracker}
pact: tickets@1
system: {name: tracker, connector: sandbox}
brakes: {create_in: none, create_out: none, change_in: none, change_out: none}
fields:
  title: title
  description: description
  status: {field: status, map: {new: New, resolved: Resolved}, unmapped: hold}
  priority: {field: priority, map: {high: High, normal: Normal, low: Low}, unmapped: hold}
  comments: {field: comments}
`

// Site is a company's system and agent. The agent's data is in the subdirectory data, and its
// binding in bindings/tracker.yaml.
type Site struct {
	System *Tracker
	Agent  *Server
}

// Pair is two companies that share Pact.
type Pair struct {
	Acme, Globex Site

	tb testing.TB
}

// NewPair starts two systems, and lets their agents join a hub with the tokens that token returns.
// It does not start the agents, so that a test can change their files first.
func NewPair(tb testing.TB, binary string, token func(site string) string) *Pair {
	tb.Helper()
	join := func(site string) Site {
		s := Site{StartTracker(tb), NewServer(tb, binary, "agent")}
		s.Agent.Entente("agent", "init", token(site))
		path := filepath.Join(s.Agent.Dir, "agent.yaml")
		written, err := os.ReadFile(path)
		must(tb, err)
		WriteFile(tb, path, fmt.Sprintf(`apiVersion: entente/v1
kind: Agent
metadata: {site: %s, name: main}
dir: data
metrics: %s
%sbindings: [bindings]
connections:
  tracker: {connector: sandbox, url: "http://%s", auth: {method: token, secret_file: secret}, poll: 250ms, idle_poll: 250ms}
`, site, s.Agent.Metrics, hubSection.Find(written), s.System.Address))
		WriteFile(tb, filepath.Join(s.Agent.Dir, "secret"), TrackerToken)
		WriteFile(tb, filepath.Join(s.Agent.Dir, "bindings", "tracker.yaml"), PairBinding)
		return s
	}
	return &Pair{tb: tb, Acme: join("acme"), Globex: join("globex")}
}

var (
	hubSection     = regexp.MustCompile(`(?m)^hub:.*\n(?: .*\n)*`)
	invitationCode = regexp.MustCompile(`entente-invite-\S+`)
)

// Start starts both agents, makes the pact, and waits until they are ready.
func (p *Pair) Start() {
	p.tb.Helper()
	p.Acme.Agent.Start()
	p.Globex.Agent.Start()
	p.MakePact()
}

// MakePact is like Start for agents that are running.
func (p *Pair) MakePact() {
	p.tb.Helper()
	acme, globex := p.Acme.Agent, p.Globex.Agent
	for _, agent := range []*Server{acme, globex} {
		Eventually(p.tb, "the agent's admin API", func() error {
			if out, err := Try(p.tb, agent.Dir, agent.Command[0], slices.Concat(agent.Command[1:], []string{"pact", "list"})...); err != nil {
				return fmt.Errorf("%w: %s", err, out)
			}
			return nil
		})
	}
	WriteFile(p.tb, filepath.Join(acme.Dir, "pact.yaml"), PairPact)
	globex.Entente("pact", "accept", invitationCode.FindString(acme.Entente("pact", "invite", "globex", "--pact", "pact.yaml")), "--yes")
	acme.Await("/readyz")
	globex.Await("/readyz")
}
