package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// replaceInResponses applies replacements, which are pairs of old and new text.
func replaceInResponses(next http.Handler, replacements ...string) http.Handler {
	out := strings.NewReplacer(replacements...)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		response := httptest.NewRecorder()
		next.ServeHTTP(response, r)
		maps.Copy(w.Header(), response.Header())
		w.WriteHeader(response.Code)
		_, _ = io.WriteString(w, out.Replace(response.Body.String()))
	})
}

type certifyFunc func(args ...string) (code int, stdout, stderr string)

// startCertifyJira starts a simulator with one ticket, and returns a function that
// runs connector certify against it.
func startCertifyJira(t *testing.T, replacements ...string) (*simkit.Server, certifyFunc) {
	t.Helper()
	def := jirasim.Cloud()
	sim := simkit.New(def, simkit.Config{Quota: -1})
	t.Cleanup(sim.Close)
	sim.Use(func(tracker simkit.Tracker) {
		if _, err := tracker.Create(map[string]string{"title": "existing"}); err != nil {
			t.Fatal(err)
		}
	})
	server := httptest.NewServer(replaceInResponses(sim, replacements...))
	t.Cleanup(server.Close)

	files := map[string]string{"agent.yaml": "apiVersion: entente/v1\nkind: Agent\ndir: data\nconnections:\n"}
	for name, auth := range map[string]connectors.Auth{"jira": def.SyncAuth, "alice": def.UserAuth} {
		files[name] = auth.Secret.Reveal()
		files["agent.yaml"] += fmt.Sprintf("  %s: {connector: jira, url: %q, rate: 100000, options: {deployment: cloud},"+
			" auth: {method: basic, username: %q, secret_file: %[1]s}}\n", name, server.URL, auth.Username)
	}
	return sim, certifyWith(t, files)
}

// certifyWith writes the files and returns a function that runs connector certify
// with their agent.yaml.
func certifyWith(t *testing.T, files map[string]string) certifyFunc {
	t.Helper()
	dir := t.TempDir()
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return func(args ...string) (int, string, string) {
		var stdout, stderr bytes.Buffer
		args = append([]string{"connector", "certify", "-f", filepath.Join(dir, "agent.yaml")}, args...)
		code := Run(t.Context(), args, Streams{In: strings.NewReader(""), Out: &stdout, Err: &stderr})
		return code, stdout.String(), stderr.String()
	}
}

func TestCertifyPasses(t *testing.T) {
	t.Parallel()
	sim, certify := startCertifyJira(t)
	if code, _, plan := certify("jira:ENTCERT", "--dry-run"); code != render.ExitDone || !strings.Contains(plan, "summary, description, priority") {
		t.Fatalf("dry run: exit code %d, plan %q", code, plan)
	}
	if n := sim.Counts().ByKind[simkit.KindWrite]; n > 0 {
		t.Fatalf("the dry run made %d writes", n)
	}
	code, stdout, stderr := certify("jira:ENTCERT", "--user", "alice", "--json")
	var got struct {
		OK bool
		conformance.Report
	}
	if err := json.Unmarshal([]byte(stdout), &got); err != nil || code != render.ExitDone || !got.OK || got.Count(conformance.Passed) < 60 {
		t.Fatalf("exit code %d, error %v\n%s%s", code, err, stdout, stderr)
	}
	t.Logf("%s; %d records", got.Summary(), got.Created)
	if got.Created > 130 || got.Remaining != 0 {
		t.Errorf("%d records were created and %d remain; the help promises about 100 and none", got.Created, got.Remaining)
	}
	sim.Use(func(tracker simkit.Tracker) {
		if left := tracker.Tickets(); len(left) != 1 || left[0].Fields["title"] != "existing" {
			t.Errorf("the tickets %+v remain, want only the existing one", left)
		}
	})
}

func TestCertifyFails(t *testing.T) {
	t.Parallel()
	_, certify := startCertifyJira(t, "😀", "?")
	code, stdout, stderr := certify("jira:ENTCERT")
	for _, want := range []string{"failed text-unicode", "skipped history-actors it needs a second account", "passed scan-complete", "1 failed"} {
		if code != render.ExitFailed || !strings.Contains(strings.Join(strings.Fields(stdout), " "), want) {
			t.Fatalf("exit code %d, want 1 and %q in:\n%s%s", code, want, stdout, stderr)
		}
	}
}
