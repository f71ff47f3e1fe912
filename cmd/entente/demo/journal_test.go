package demo

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func TestSystemKeepsItsTickets(t *testing.T) {
	t.Parallel()
	const issue = `{"fields": {"project": {"key": "OPS"}, "issuetype": {"name": "Task"}, "summary": "Printer"}}`
	apis := map[string]struct{ createPath, createBody, listPath string }{
		"jira":            {"/rest/api/3/issue", issue, "/rest/api/3/search/jql?jql=project=OPS&fields=summary,created,updated"},
		"jira-datacenter": {"/rest/api/2/issue", issue, "/rest/api/2/search?jql=project=OPS&fields=summary,created,updated"},
		"servicenow":      {"/api/now/table/incident", `{"short_description": "Printer"}`, "/api/now/table/incident"},
	}
	for _, name := range journaled {
		api, o := apis[name], SimulatorOptions{Address: "127.0.0.1:0", DataFile: filepath.Join(t.TempDir(), "tickets")}
		d, _, err := lookupSimulator(name)
		must(t, err)
		// session starts the system, creates a ticket for each secret, and returns all tickets. "" uses the web page.
		session := func(secrets ...string) string {
			s, err := OpenSimulator(name, o)
			must(t, err)
			call := func(method, path, body, contentType, secret string) string {
				r, w := httptest.NewRequest(method, path, strings.NewReader(body)), httptest.NewRecorder()
				r.Header = http.Header{"Content-Type": {contentType}, "Cookie": {"session=canary"}, "Authorization": {"Bearer " + secret}}
				if d.SyncAuth.Username != "" {
					r.SetBasicAuth(d.SyncAuth.Username, secret)
				}
				s.journal.ServeHTTP(w, r)
				return w.Body.String()
			}
			for _, secret := range secrets {
				if secret == "" {
					call(http.MethodPost, simkit.PagePath, "title=Printer", "application/x-www-form-urlencoded", "")
				} else {
					call(http.MethodPost, api.createPath, api.createBody, "application/json", secret)
				}
			}
			tickets := call(http.MethodGet, api.listPath, "", "", d.SyncAuth.Secret.Reveal())
			ctx, cancel := context.WithCancel(t.Context())
			cancel()
			must(t, s.Run(ctx))
			return tickets
		}
		before := session(d.SyncAuth.Secret.Reveal(), "wrong", "")
		data, err := os.ReadFile(o.DataFile)
		if err != nil || strings.Contains(string(data), "canary") || strings.Count(string(data), "\n") != 2 {
			t.Fatalf("%s: want two requests without their cookie, got %s (%v)", name, data, err)
		}
		must(t, os.WriteFile(o.DataFile, append(data, `{"Time":`...), 0o600)) // as after a crash
		if after := session(); after != before || strings.Count(after, "Printer") != 2 {
			t.Errorf("%s before the restart: %s\nafter: %s", name, before, after)
		}
		session("")
		if got := session(); strings.Count(got, "Printer") != 3 {
			t.Errorf("%s: want three tickets: %s", name, got)
		}
		must(t, os.WriteFile(o.DataFile, []byte("another file"), 0o600))
		if _, err := OpenSimulator(name, o); err == nil {
			t.Errorf("%s: another file was accepted", name)
		}
	}
}
