package config_test

import (
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/agent/keys/credentials"
	"github.com/entente-sync/entente/agent/pacts"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/github"
	"github.com/entente-sync/entente/connectors/jira"
	"github.com/entente-sync/entente/connectors/sim/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/identity"
	"github.com/entente-sync/entente/proto/identity/authority"
	"github.com/entente-sync/entente/proto/platform/configfile"
)

var update = flag.Bool("update", false, "rewrite the findings in testdata")

// testSecret is the value of every secret in testdata. It must never appear in output.
const testSecret = "canary-4711"

type testOptions struct {
	B    string `yaml:"b" doc:"any text"`
	Mode string `yaml:"mode" enum:"logical,poll" doc:"an enum"`
}

type testScope struct {
	Project string `yaml:"project" doc:"key of the project"`
}

// runtime returns a Runtime with a connector that rejects the URL "refuse", and two that support
// webhooks.
func runtime() config.Runtime {
	spec := memory.New(memory.Config{}).Spec()
	spec.Options, spec.Scope = testOptions{}, testScope{}
	open := spec.Open
	spec.Open = func(s connectors.Env) (connectors.Connection, error) {
		if s.URL == "refuse" {
			return nil, fmt.Errorf("%v: %+v and %#v are invalid", s.URL, s.Auth.Secret, s.Auth.Secret)
		}
		return open(s)
	}
	return config.Runtime{
		Specs: map[string]connectors.Spec{spec.Name: spec, "jira": jira.Spec(), "github": github.Spec()},
		Log:   slog.New(slog.DiscardHandler), Metrics: prometheus.NewRegistry(), Software: "test",
	}
}

// unpack extracts an archive into a new working directory and adds certificates in certs, and an
// agent's credentials in store. If the archive has a pact.yaml, that pact is active in store.
func unpack(t *testing.T, a *txtar.Archive) *authority.Authority {
	t.Helper()
	dir := t.TempDir()
	put := func(name string, content []byte) {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	for _, f := range a.Files {
		put(f.Name, f.Data)
	}
	root, err := authority.New("test", time.Now)
	if err != nil {
		t.Fatal(err)
	}
	ca, err := root.NewIntermediate()
	if err != nil {
		t.Fatal(err)
	}
	put("certs/ca.crt", ca.CertPEM())
	for name, id := range map[string]identity.Identity{
		"agent": identity.Agent{Site: "acme", Name: "main"},
		"node":  identity.Node{Hub: strings.Repeat("a", 32), Name: "n1"},
	} {
		pair, err := ca.Issue(id, "localhost")
		if err != nil {
			t.Fatal(err)
		}
		put("certs/"+name+".crt", pair.CertPEM)
		put("certs/"+name+".key", pair.KeyPEM)
	}
	t.Chdir(dir)
	var founders []pacts.Founder
	for site, dir := range map[crdt.Site]string{"acme": "store", "globex": "partner"} {
		creds, err := credentials.Issue(dir, ca, identity.Agent{Site: site, Name: "main"}, credentials.NewRecovery())
		if err != nil {
			t.Fatal(err)
		}
		founders = append(founders, pacts.Founder{Dir: dir, Identity: creds.Identity()})
	}
	if src, err := os.ReadFile("pact.yaml"); err == nil {
		terms, findings := pactfile.Load("pact.yaml", src)
		if terms == nil {
			t.Fatal(findings)
		}
		if err := pacts.Provision(terms, founders...); err != nil {
			t.Fatal(err)
		}
	}
	return ca
}

// TestFindings loads each archive in testdata and compares the errors with its "findings" file.
func TestFindings(t *testing.T) {
	names, err := filepath.Glob("testdata/*.txtar")
	if err != nil || len(names) == 0 {
		t.Fatal(names, err)
	}
	for _, name := range names {
		path, err := filepath.Abs(name)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(strings.TrimSuffix(filepath.Base(name), ".txtar"), func(t *testing.T) {
			a, err := txtar.ParseFile(path)
			if err != nil {
				t.Fatal(err)
			}
			want := ""
			if n := len(a.Files) - 1; a.Files[n].Name == "findings" {
				want = string(a.Files[n].Data)
				a.Files = a.Files[:n]
			}
			unpack(t, a)
			got := load(t)
			if strings.Contains(got, testSecret) {
				t.Errorf("the error reveals a secret:\n%s", got)
			}
			if *update {
				a.Files = append(a.Files, txtar.File{Name: "findings", Data: []byte(got)})
				if err := os.WriteFile(path, txtar.Format(a), 0o600); err != nil {
					t.Fatal(err)
				}
			} else if got != want {
				t.Errorf("got\n%swant\n%s", got, want)
			}
		})
	}
}

// load loads the configuration in the working directory and returns the error text.
func load(t *testing.T) string {
	t.Helper()
	_, err := config.LoadAgent("agent.yaml", runtime())
	if err == nil {
		return ""
	}
	if !errors.Is(err, configfile.ErrInvalid) {
		t.Errorf("error does not wrap ErrInvalid: %v", err)
	}
	return err.Error() + "\n"
}

// unpackExample unpacks testdata/NAME.txtar into the working directory.
func unpackExample(t *testing.T, name string) *authority.Authority {
	t.Helper()
	a, err := txtar.ParseFile(filepath.Join("testdata", name+".txtar"))
	if err != nil {
		t.Fatal(err)
	}
	return unpack(t, a)
}

func TestLoadAgent(t *testing.T) {
	unpackExample(t, "agent-good")
	rt := runtime()
	var given connectors.Env
	spec := rt.Specs["memory"]
	open := spec.Open
	spec.Open = func(s connectors.Env) (connectors.Connection, error) {
		given = s
		return open(s)
	}
	rt.Specs["memory"] = spec
	a, err := config.LoadAgent("agent.yaml", rt)
	if err != nil {
		t.Fatal(err)
	}
	c := a.Config
	if c.Site != "acme" || c.Name != "main" || c.Dir != "store" || c.AdminSocket != "store/admin.sock" || a.Metrics != "127.0.0.1:9000" ||
		len(c.Hub) != 2 || len(c.Pacts) != 1 || c.Dial == nil || c.Software != "test" {
		t.Errorf("loaded %+v", c)
	}
	s := c.Systems[0]
	if s.Name != "desk" || s.Poll != 3*time.Second || s.Binding.Name() != "desk" || !s.Object.Capabilities().History ||
		s.Sweep != 2*time.Hour || s.BackfillBefore.Format(time.DateOnly) != "2026-01-31" {
		t.Errorf("system %+v", s)
	}
	if given.Name != "desk" || given.URL != "http://127.0.0.1:1" || given.Auth.Secret.Reveal() != testSecret || given.Options != (testOptions{B: "c"}) {
		t.Errorf("the connector was given %+v", given)
	}
	if text := fmt.Sprintf("%+v %#v", given, given); strings.Contains(text, testSecret) {
		t.Error("formatting the Env reveals the secret")
	}
	conn, err := c.Dial(c.Hub[0])
	if err != nil {
		t.Fatal(err)
	}
	conn.Close()
}

func TestMissingFile(t *testing.T) {
	t.Chdir(t.TempDir())
	if _, err := config.LoadAgent("agent.yaml", runtime()); !errors.Is(err, configfile.ErrInvalid) || !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %v", err)
	}
	if err := os.Mkdir("agent.yaml", 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := config.LoadAgent("agent.yaml", runtime()); !errors.Is(err, configfile.ErrInvalid) {
		t.Errorf("a directory: %v", err)
	}
}

func TestAgentLoaderFollowsADirectoryOfBindings(t *testing.T) {
	unpackExample(t, "agent-good")
	write := func(path, text string) {
		t.Helper()
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	original, err := os.ReadFile("agent.yaml")
	if err != nil {
		t.Fatal(err)
	}
	loaded, err := config.LoadAgent("agent.yaml", runtime())
	if err != nil {
		t.Fatal(err)
	}
	_, binding := loaded.Config.Systems[0].Binding.Source()
	text := regexp.MustCompile(`(?m)^bindings:.*$`).ReplaceAllString(string(original), "bindings: [live]")
	write("agent.yaml", text)

	loader := config.NewAgentLoader("agent.yaml", runtime())
	load := func(changed string, systems int, wantErr string) {
		t.Helper()
		if changes := loader.Changes(); changed != "" && (len(changes) != 1 || changes[changed] == "") {
			t.Errorf("changes = %v, want %s", changes, changed)
		}
		a, err := loader.Load()
		if wantErr != "" && (err == nil || !strings.Contains(err.Error(), wantErr)) || wantErr == "" && (err != nil || len(a.Config.Systems) != systems) {
			t.Fatalf("Load: %v, want %d systems or error %q", err, systems, wantErr)
		}
		if changes := loader.Changes(); len(changes) > 0 {
			t.Errorf("changes after Load: %v", changes)
		}
	}
	load("", 0, "")
	write("live/a.yaml", string(binding))
	write("live/.a.yaml", "an editor's file")
	write("live/people.yaml", "apiVersion: entente/v1\nkind: People\npeople: {}\n")
	load("live", 1, "")
	write("live/a.yaml", string(binding)+"---\n"+string(binding)) // both documents are read
	load("live/a.yaml", 0, "has two bindings")
	write("live/a.yaml", string(binding)+"colour: red\n")
	load("live/a.yaml", 0, "yaml.unknown_key")
	if err := os.Remove("live/a.yaml"); err != nil {
		t.Fatal(err)
	}
	load("", 0, "")
	write("agent.yaml", strings.Replace(text, "dir: store", "dir: elsewhere", 1))
	load("agent.yaml", 0, "config.restart: /dir")
}
