//go:build servers || long

package sharing

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// timeout bounds each wait. Only a failing test waits that long.
const timeout = 90 * time.Second

// binary is the path of the entente program.
var binary string

// TestMain runs more tests at once than there are cores, because they mostly wait.
func TestMain(m *testing.M) {
	flag.Parse()
	if err := flag.Set("test.parallel", "6"); err != nil {
		panic(err)
	}
	dir, err := os.MkdirTemp("", "sharing")
	if err == nil {
		defer os.RemoveAll(dir)
		binary = filepath.Join(dir, "entente")
		err = rig.InstallBinary(context.Background(), "../../..", binary)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	m.Run()
}

// world is a hub and the companies that have joined it.
type world struct {
	*testing.T
	hub   *rig.Server
	sites []*site
}

// newWorld makes the test parallel, and starts a hub. hubConfig has further keys for hub.yaml.
func newWorld(t *testing.T, hubConfig ...string) *world {
	t.Parallel()
	return &world{T: t, hub: rig.StartHub(t, binary, hubConfig...)}
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// await waits until done returns true.
func (w *world) await(what string, done func() bool) {
	w.Helper()
	if !rig.Reaches(timeout, done) {
		for _, s := range w.sites {
			status, _ := s.try("status", "--details")
			w.Logf("%s has %s\nholds: %v\n%s", s.name, s.content(), s.holds(), status)
		}
		w.Fatalf("timed out waiting for %s", what)
	}
}

// site is a company: its agent, and one simulated system. The connection is named after the connector.
type site struct {
	*rig.Server
	w    *world
	name string
	sim  *simkit.Server
	url  string // of the simulator
	api  *admin.API
	// recoveryKey is the path of the file that the operator keeps offline.
	recoveryKey string
}

// join is enroll followed by start.
func (w *world) join(name, simulator string, settings ...string) *site {
	w.Helper()
	s := w.enroll(name, simulator, settings...)
	s.start()
	return s
}

var hubSection = regexp.MustCompile(`(?m)^hub:.*\n(?: .*\n)*`)

// enroll starts the named simulator and sets up an agent for it. settings are further keys of the
// connection, such as "sweep: 1s".
func (w *world) enroll(name, simulator string, settings ...string) *site {
	w.Helper()
	d, ok := simulators.Lookup(simulator)
	if !ok {
		w.Fatalf("no simulator %q", simulator)
	}
	s := &site{
		Server: rig.NewServer(w, binary, "agent"), w: w, name: name, sim: simkit.New(d, simkit.Config{Quota: -1, Company: name}),
		recoveryKey: filepath.Join(w.TempDir(), "recovery.txt"),
	}
	server := httptest.NewServer(s.sim)
	w.Cleanup(s.sim.Close)
	w.Cleanup(server.Close)
	s.url, s.api = server.URL, admin.NewClient(filepath.Join(s.Dir, "data", "admin.sock"))
	s.Entente("agent", "init", w.hub.Token(name), "--save", s.recoveryKey)

	auth := fmt.Sprintf("method: %s, secret_file: secrets/%s", d.SyncAuth.Method, d.Connector)
	if d.SyncAuth.Username != "" {
		auth += fmt.Sprintf(", username: %q", d.SyncAuth.Username)
	}
	if d.SyncAuth.ClientID != "" {
		auth += fmt.Sprintf(", client_id: %q, token_url: %q", d.SyncAuth.ClientID, s.url+d.SyncAuth.OAuth.TokenURL)
	}
	keys := []string{"connector: " + d.Connector, "url: " + s.url, "auth: {" + auth + "}", "poll: 250ms", "idle_poll: 250ms", "rate: 1000"}
	if len(d.Options) > 0 {
		keys = append(keys, "options:")
	}
	for key, text := range d.Options {
		if key == "api_version" { // a text that looks like a number
			text = `"` + text + `"`
		}
		keys = append(keys, "  "+key+": "+text)
	}
	s.write("secrets/"+d.Connector, d.SyncAuth.Secret.Reveal())
	s.write("agent.yaml", fmt.Sprintf(`apiVersion: entente/v1
kind: Agent
metadata: {site: %s, name: main}
dir: data
metrics: %s
%sbindings: [bindings]
connections:
  %s:
    %s
`, name, s.Metrics, hubSection.FindString(s.read("agent.yaml")), d.Connector, strings.Join(append(keys, settings...), "\n    ")))
	w.sites = append(w.sites, s)
	return s
}

// start runs the agent, and waits until it takes commands.
func (s *site) start() {
	s.w.Helper()
	s.Start()
	s.w.await(s.name+"'s admin API", func() bool {
		_, err := s.api.Pacts(s.w.Context())
		return err == nil
	})
}

// stop shuts the agent down.
func (s *site) stop() {
	s.w.Helper()
	s.w.must(s.Stop(timeout))
}

// try is like Entente for a command that may fail. The output includes standard error.
func (s *site) try(args ...string) (string, error) {
	return rig.Try(s.w, s.Dir, binary, args...)
}

// read returns a file of the agent's directory.
func (s *site) read(name string) string {
	s.w.Helper()
	text, err := os.ReadFile(filepath.Join(s.Dir, name))
	s.w.must(err)
	return string(text)
}

// write replaces a file of the agent's directory.
func (s *site) write(name, text string) {
	s.w.Helper()
	rig.WriteFile(s.w, filepath.Join(s.Dir, name), text)
}

// editBinding replaces the matches of a regular expression in the binding of a pact, and reloads the agent.
func (s *site) editBinding(pact, pattern, replacement string) {
	s.w.Helper()
	name := s.bindingFile(pact)
	before := s.read(name)
	after := regexp.MustCompile(pattern).ReplaceAllString(before, replacement)
	if after == before {
		s.w.Fatalf("no match for %q in %s:\n%s", pattern, name, before)
	}
	s.write(name, after)
	s.Entente("agent", "reload")
}

// bindingFile returns the name of the first file that binds a pact.
func (s *site) bindingFile(pact string) string {
	s.w.Helper()
	files, err := os.ReadDir(filepath.Join(s.Dir, "bindings"))
	s.w.must(err)
	for _, f := range files {
		if name := "bindings/" + f.Name(); regexp.MustCompile(`(?m)^pact: ` + pact + `(@|\s)`).MatchString(s.read(name)) {
			return name
		}
	}
	s.w.Fatalf("%s has no binding for pact %s", s.name, pact)
	return ""
}

// bind returns flags, preceded by those that bind the simulator's default project unless flags has --from. The
// records that a test starts with are no copies of each other.
func (s *site) bind(flags []string) []string {
	flags = append([]string{"--existing", "copy"}, flags...)
	if slices.Contains(flags, "--from") {
		return flags
	}
	from := []string{"--from", s.sim.Definition.Connector}
	for key, text := range s.sim.Definition.Scope {
		from = append(from, "--scope", key+"="+text)
	}
	return append(from, flags...)
}

// invite offers a new pact with the given name, binds it, and returns the invitation code. It is the
// built-in pact ticket unless flags has --pact.
func (s *site) invite(partner *site, pact string, flags ...string) string {
	s.w.Helper()
	args := []string{"sync", "invite", partner.name, "--pact", "ticket", "--name", pact, "--yes"}
	return rig.InvitationCode(s.Entente(append(args, s.bind(flags)...)...))
}

// accept joins a pact and binds it. It returns the command's output.
func (s *site) accept(code string, flags ...string) string {
	s.w.Helper()
	return s.Entente(append([]string{"sync", "accept", code, "--yes"}, s.bind(flags)...)...)
}

// holds returns all holds, including quiet ones, or nil while the agent does not respond.
func (s *site) holds() []*adminv1.Hold {
	holds, _ := s.api.Holds(s.w.Context(), nil)
	return holds
}

// awaitHold waits for a hold with the given code.
func (s *site) awaitHold(code string) (found *adminv1.Hold) {
	s.w.Helper()
	s.w.await("the hold "+code+" at "+s.name, func() bool {
		for _, h := range s.holds() {
			if h.GetCode() == code {
				found = h
			}
		}
		return found != nil
	})
	return found
}

// content returns everything that the system's users can read, as JSON.
func (s *site) content() string {
	var all []any
	if s.sim.HasTracker() {
		all = append(all, s.tickets())
	}
	if s.sim.HasEditor() {
		s.sim.Edit(func(e simkit.Editor) {
			for _, t := range e.Types() {
				for _, row := range e.Rows(t.Pact, t.Record) {
					texts := map[string]string{}
					for name, v := range row.Fields {
						texts[name] = simkit.FormatField(name, v)
					}
					all = append(all, texts)
				}
			}
		})
	}
	text, err := json.Marshal(all)
	s.w.must(err)
	return string(text)
}

// awaitText waits until a record or comment in the system contains text.
func (s *site) awaitText(text string) {
	s.w.Helper()
	s.w.await(fmt.Sprintf("%q at %s", text, s.name), func() bool { return strings.Contains(s.content(), text) })
}

// mustLack fails the test if a record or comment in the system contains one of the texts.
func (s *site) mustLack(texts ...string) {
	s.w.Helper()
	for _, text := range texts {
		if content := s.content(); strings.Contains(content, text) {
			s.w.Errorf("%q has reached %s: %s", text, s.name, content)
		}
	}
}
