package rig

import (
	"context"
	"encoding/json"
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

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/bench/rig/tcpproxy"
)

// FreeAddress returns an unused 127.0.0.1:PORT.
func FreeAddress(tb testing.TB) string {
	tb.Helper()
	address, err := ReserveAddress()
	Must(tb, err)
	return address
}

// FreePort returns the port of a FreeAddress.
func FreePort(tb testing.TB) string {
	tb.Helper()
	_, port, _ := strings.Cut(FreeAddress(tb), ":")
	return port
}

// StartProxy runs a proxy for an address until the test ends.
func StartProxy(tb testing.TB, target string) *tcpproxy.Proxy {
	tb.Helper()
	proxy, err := tcpproxy.New(target)
	Must(tb, err)
	tb.Cleanup(func() { Must(tb, proxy.Close()) })
	return proxy
}

// Get is Fetch with a timeout.
func Get(url string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	return Fetch(ctx, url)
}

// Fetch returns the body of the response to a GET request. A status other than 200 is an error.
func Fetch(ctx context.Context, url string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	request.Close = true // the server may be killed before the next request
	response, err := http.DefaultClient.Do(request)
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

// ReadFile returns the content of the file whose path has the given elements.
func ReadFile(tb testing.TB, elem ...string) string {
	tb.Helper()
	text, err := os.ReadFile(filepath.Join(elem...))
	Must(tb, err)
	return string(text)
}

// WriteFile writes a file that only its owner can read, and creates its directory.
func WriteFile(tb testing.TB, path, text string) {
	tb.Helper()
	Must(tb, os.MkdirAll(filepath.Dir(path), 0o755))
	Must(tb, os.WriteFile(path, []byte(text), 0o600))
}

// Overlay returns a file for the go command's -overlay flag. sources has the new content of files, by absolute path.
func Overlay(tb testing.TB, sources map[string]string) string {
	dir, replace := tb.TempDir(), map[string]string{}
	for path, text := range sources {
		replace[path] = filepath.Join(dir, fmt.Sprint(len(replace), ".go"))
		WriteFile(tb, replace[path], text)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	Must(tb, err)
	file := filepath.Join(dir, "overlay.json")
	WriteFile(tb, file, string(overlay))
	return file
}

// Server is an agent, a hub node or an "entente up", whose directory has its config file, data and log. Its
// methods fail the test where those of Process return an error.
type Server struct {
	*Process
	Metrics string // HOST:PORT; not served by "entente up"

	tb   testing.TB
	role string // "agent" or "hub"
}

// NewServer returns an agent or hub node, depending on role, with an empty directory.
func NewServer(tb testing.TB, binary, role string) *Server {
	tb.Helper()
	return &Server{Process: &Process{Dir: Dir(tb), Name: role, Command: []string{binary}}, Metrics: FreeAddress(tb), tb: tb, role: role}
}

// Up calls the method Up in a new directory.
func Up(tb testing.TB, binary string, args ...string) *Server {
	tb.Helper()
	s := NewServer(tb, binary, "agent")
	s.Up(args...)
	return s
}

// Up runs [UpCommand] until the test ends. It returns the output once that has the console's link. A new hub gets a
// free port, because tests that run in parallel would race for the default one.
func (s *Server) Up(args ...string) (output string) {
	s.tb.Helper()
	_, err := os.Stat(filepath.Join(s.Dir, "agent.yaml"))
	if err != nil && !slices.Contains(args, "--hub-port") && !slices.Contains(args, "restore") && InvitationCode(strings.Join(args, " ")) == "" {
		args = append([]string{"--hub-port", FreePort(s.tb)}, args...)
	}
	earlier := len(s.Log())
	s.launch(UpCommand(args))
	s.waitFor(func() error {
		if output = s.Log()[earlier:]; !loginLink.MatchString(output) {
			return fmt.Errorf("entente up has printed no link:\n%s", output)
		}
		return nil
	})
	return output
}

// UpCommand returns the arguments that run "entente up" with args, or "entente restore" if one of them is "restore".
func UpCommand(args []string) []string {
	if i := slices.Index(args, "restore"); i >= 0 {
		return slices.Concat(args[i:], args[:i])
	}
	return append([]string{"up"}, args...)
}

func (s *Server) launch(args []string) {
	s.tb.Helper()
	Must(s.tb, s.Launch(args...))
	s.tb.Cleanup(func() { Must(s.tb, s.Kill()) })
}

func (s *Server) waitFor(check func() error) {
	s.tb.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	defer cancel()
	Must(s.tb, s.WaitFor(ctx, check))
}

// Entente runs a command in the server's directory and returns its standard output.
func (s *Server) Entente(args ...string) string {
	s.tb.Helper()
	out, err := s.Exec(s.tb.Context(), args...)
	Must(s.tb, err)
	return out
}

// Try runs a command in the server's directory, and returns its combined output and its error.
func (s *Server) Try(args ...string) (string, error) {
	out, err := s.command(s.tb.Context(), args).CombinedOutput()
	return string(out), err
}

// NoItems is a pattern for the output of a list with --json, if the list is empty.
const NoItems = `(?m)^\[\]$`

// CheckInbox returns an error unless "entente inbox" lists no items with the given flags, besides the advice to copy
// the backups, which every "entente up" has.
func (s *Server) CheckInbox(flags ...string) error {
	out, err := s.Exec(s.tb.Context(), append([]string{"inbox", "--json"}, flags...)...)
	if err != nil {
		return err
	}
	type item struct{ Code string }
	var items []item
	if err := json.Unmarshal([]byte(out), &items); err != nil {
		return fmt.Errorf("%w in %.6000s", err, out)
	}
	if slices.ContainsFunc(items, func(i item) bool { return i.Code != admin.CodeBackupLocal }) {
		return fmt.Errorf("the inbox has %.6000s", out)
	}
	return nil
}

// CheckNoHolds returns an error if a change waits in the inbox, even quietly.
func (s *Server) CheckNoHolds() error { return s.CheckInbox("--all", "--kind=change,approval") }

// API returns a client for the admin API of an agent whose data is in the default place.
func (s *Server) API() *admin.API { return admin.NewClient(filepath.Join(s.Dir, "data", "admin.sock")) }

// Read returns a file of the server's directory.
func (s *Server) Read(name string) string {
	s.tb.Helper()
	return ReadFile(s.tb, s.Dir, name)
}

// Write is WriteFile for a file of the server's directory.
func (s *Server) Write(name, text string) { WriteFile(s.tb, filepath.Join(s.Dir, name), text) }

// AppendConfig adds top-level keys to the server's config file.
func (s *Server) AppendConfig(yaml string) {
	s.tb.Helper()
	name := s.role + ".yaml"
	s.Write(name, s.Read(name)+yaml+"\n")
}

// Start runs the server until the test ends, and waits until it is healthy.
func (s *Server) Start(flags ...string) {
	s.tb.Helper()
	s.launch(append([]string{s.role, "run"}, flags...))
	s.Await("/healthz")
}

// Await waits until a path of the metrics listener responds with 200.
func (s *Server) Await(path string) {
	s.tb.Helper()
	s.waitFor(func() error {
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

// PairBinding binds Pact to a System on the connection tracker. The priority Highest opens a hold.
const PairBinding = `apiVersion: entente/v1
kind: Binding
on_existing: copy
metadata: {name: tracker}
pact: tickets@1
system: {name: tracker, connector: jira, scope: {project: OPS}}
fields:
  title: summary
  description: description
  status: {field: status, via: transition, map: {new: To Do, resolved: Done}, unmapped: hold}
  priority: {field: priority, map: {high: High, normal: Medium, low: Low}, unmapped: hold}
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
		s.Agent.Write("agent.yaml", fmt.Sprintf(`apiVersion: entente/v1
kind: Agent
metadata: {site: %s, name: main}
dir: data
metrics: %s
%sbindings: [bindings]
connections:
  tracker: %s
`, site, s.Agent.Metrics, hubSection.FindString(s.Agent.Read("agent.yaml")), s.System.Connection()))
		s.Agent.Write("secret", TrackerToken)
		s.Agent.Write("bindings/tracker.yaml", PairBinding)
		return s
	}
	return &Pair{tb: tb, Acme: join("acme"), Globex: join("globex")}
}

var (
	hubSection     = regexp.MustCompile(`(?m)^hub:.*\n(?: .*\n)*`)
	invitationCode = regexp.MustCompile(`entente-invite-\S+`)
)

// InvitationCode returns the first invitation code in a command's output, or "".
func InvitationCode(output string) string { return invitationCode.FindString(output) }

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
		agent.waitFor(func() error {
			_, err := agent.Exec(p.tb.Context(), "sync", "list")
			return err
		})
	}
	acme.Write("pact.yaml", PairPact)
	globex.Entente("sync", "accept", InvitationCode(acme.Entente("sync", "invite", "globex", "--pact", "pact.yaml")), "--yes")
	acme.Await("/readyz")
	globex.Await("/readyz")
}
