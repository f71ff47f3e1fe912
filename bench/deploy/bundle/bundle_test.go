//go:build servers

package bundle_test

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

func TestBundleHasNoCanaries(t *testing.T) {
	binary := rig.Binary(t)
	hub := rig.StartHub(t, binary, "storage: {ballast_bytes: 0}", "timing: {heartbeat_timeout: 1s}")
	secrets := []string{"canary", rig.TrackerToken, "Highest", "PRIVATE KEY"}
	pair := rig.NewPair(t, binary, func(site string) string {
		secrets = append(secrets, hub.Token(site))
		return secrets[len(secrets)-1]
	})
	acme, globex := pair.Acme, pair.Globex
	pair.Start()

	// A comment, a conflict about the title, a hold, a pause and a rejected file all quote a canary.
	key := acme.System.Create("canary title")
	acme.System.Comment(key, "canary comment by canary@example.com")
	rig.Eventually(t, "the copy", func() error {
		if copies := globex.System.Tickets()["canary title"]; len(copies) == 0 || len(copies[0].Comments) == 0 {
			return errors.New("incomplete")
		}
		return nil
	})
	copied := string(globex.System.Tickets()["canary title"][0].Key)
	await(t, acme.Agent, "", "sync", "pause", "tracker", "--reason", "canary reason")
	acme.System.Edit(key, "title", "canary at acme")
	globex.System.Edit(copied, "title", "canary at globex")
	await(t, globex.Agent, "canary at globex", "record", "trace", copied)
	await(t, acme.Agent, "", "sync", "resume", "tracker")
	await(t, acme.Agent, "canary at", "inbox", "--json")
	acme.System.Edit(key, "priority", "Highest")
	await(t, acme.Agent, "Highest", "inbox", "--all", "--json")
	await(t, acme.Agent, "", "sync", "pause", "tracker", "--reason", "canary reason")
	rig.WriteFile(t, filepath.Join(globex.Agent.Dir, "bindings", "tracker.yaml"), strings.Replace(rig.PairBinding, "new: To Do", "canary: To Do", 1))
	await(t, globex.Agent, "canary", "agent", "reload")

	for _, server := range []*rig.Server{acme.Agent, globex.Agent, hub} {
		secrets = append(secrets, server.Dir) // as a home directory, it would name a person
		secrets = append(secrets, keyLines(t, server.Dir)...)
	}
	check := func(server *rig.Server, role string, want map[string]string) {
		t.Helper()
		files := collect(t, server, role)
		for name, text := range files {
			for _, secret := range secrets {
				if i := strings.Index(text, secret); i >= 0 {
					t.Errorf("%s of the %s contains %q: %q", name, role, secret, text[max(0, i-100):i])
				}
			}
		}
		for name, pattern := range want {
			if !regexp.MustCompile(pattern).MatchString(files[name]) {
				t.Errorf("%s of the %s does not match %s:\n%s", name, role, pattern, files[name])
			}
		}
		if running := server.ExitCode() < 0; running && strings.Contains(files["manifest.json"], "failed") {
			t.Errorf("files are missing:\n%s", files["manifest.json"])
		}
	}
	check(acme.Agent, "agent", map[string]string{
		"status.json": `(?s)"conflicts": 1.*"pause"`, "inbox.json": `(?s)"code": "\w+\.\w+".*"name": "priority"`, "pacts.json": "PACT_STATE_ACTIVE",
		"metrics.txt": "entente_agent_", "goroutines.txt": "Supervisor", "heap.pprof": "inuse_space", "config.json": `"jira"`,
		"doctor.json": "system tracker", "log.jsonl": "agent started", "version.json": "protocol",
	})
	check(globex.Agent, "agent", map[string]string{"status.json": `"code": "config\.rejected"`, "doctor.json": `"failed"`, "log.jsonl": "was not applied"})
	check(hub, "hub", map[string]string{"members.json": "MEMBER_ROLE_LEADER", "pacts.json": "globex", "digests.json": "tickets", "metrics.txt": "entente_hub_"})
	if err := errors.Join(hub.Stop(rig.Timeout), acme.Agent.Stop(rig.Timeout)); err != nil {
		t.Fatal(err)
	}
	check(hub, "hub", map[string]string{"manifest.json": "admin.not_running", "config.json": `listen\.agents`, "log.jsonl": "hub node stopped"})
}

// await runs a command until its output contains want, or if that is empty, until it succeeds.
func await(t *testing.T, s *rig.Server, want string, args ...string) {
	t.Helper()
	rig.Eventually(t, strings.Join(args, " "), func() error {
		out, err := s.Try(args...)
		if want == "" && err != nil || !strings.Contains(out, want) {
			return errors.New(out)
		}
		return nil
	})
}

// keyLines returns the long lines of the key files below dir.
func keyLines(t *testing.T, dir string) (lines []string) {
	t.Helper()
	for _, pattern := range []string{"*.key", "data/*.key", "ca/issuer.pem", "data/credentials/*.key"} {
		files, _ := filepath.Glob(filepath.Join(dir, pattern))
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			lines = append(lines, regexp.MustCompile(`\S{40,}`).FindAllString(string(text), -1)...)
		}
	}
	if len(lines) == 0 {
		t.Fatal("found no keys in", dir)
	}
	return lines
}

// collect returns the uncompressed files of a new bundle.
func collect(t *testing.T, s *rig.Server, role string) map[string]string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "bundle.zip")
	s.Entente("debug", "bundle", path, "-f", s.Dir, "--log", role+".log")
	archive, err := zip.OpenReader(path)
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	files := map[string]string{}
	for _, f := range archive.File {
		content, err := fs.ReadFile(archive, f.Name)
		if compressed, notGzip := gzip.NewReader(bytes.NewReader(content)); notGzip == nil {
			content, err = io.ReadAll(compressed)
		}
		if err != nil {
			t.Fatal(err)
		}
		files[f.Name] = string(content)
	}
	return files
}
