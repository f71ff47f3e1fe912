package demo

import (
	"encoding/json"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/admin"
)

// request sends a request without following redirects. headers are pairs of names and values.
func request(t *testing.T, method, url string, headers ...string) (status int, body string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	r.Host = r.Header.Get("Host")
	resp, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(b)
}

// checkTour has the tour carry out each step, which the page must offer exactly then.
func checkTour(t *testing.T, h *Demo) {
	t.Helper()
	if !h.WaitForAgents(t.Context()) {
		t.Fatal("the agents did not start")
	}
	for _, step := range []string{"create", "comment", "edit", "conflict", "restore", "hold", "fix"} {
		if page := get(t, h.URL); !strings.Contains(page, `action="/steps/`+step+`"`) {
			t.Fatalf("the page does not offer the step %s:\n%s", step, page)
		}
		if status, body := request(t, http.MethodPost, h.URL+"/steps/"+step, "Accept", "application/json"); status != http.StatusOK {
			t.Fatalf("step %s: %s", step, body)
		}
	}
	if page := get(t, h.URL); !strings.Contains(page, "You have finished the tour") {
		t.Errorf("the tour is not finished:\n%s", page)
	} else if !pairedRow.MatchString(page) {
		t.Errorf("the tour's ticket is not beside its copy:\n%s", page)
	}
}

var pairedRow = regexp.MustCompile(`(?s)class="tour-ticket">\s*<div class="tour-cell" id="acme-.*?</dialog>\s*</div>\s*<span class="tour-link"><svg.*?</span>\s*<div class="tour-cell" id="globex-`)

func TestTour(t *testing.T) {
	t.Parallel()
	checkTour(t, startPair(t, Config{}, "jira", "servicenow").Demo)
}

func TestPageOfRecords(t *testing.T) {
	t.Parallel()
	p, err := openRecordPair(t.Context(), Config{Sockets: socketDir(t)}, [2]string{"salesforce", "mailchimp"})
	if err != nil {
		t.Fatal(err)
	}
	page := get(t, p.URL)
	for _, want := range []string{"Mailchimp simulator", "contact.contact", "Things to try", "Entente does not answer"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q:\n%s", want, page)
		}
	}
	if err := p.Close(); err != nil {
		t.Error(err)
	}
}

func TestUnpaired(t *testing.T) {
	t.Parallel()
	demo := startPair(t, Config{Unpaired: true}, "jira", "servicenow")
	if !demo.WaitForAgents(t.Context()) {
		t.Fatal("the agents did not start")
	}
	var info tourConfig
	if err := json.Unmarshal([]byte(get(t, demo.URL+"/info.json")), &info); err != nil {
		t.Fatal(err)
	}
	for _, side := range []*company{info.Acme, info.Globex} {
		status, err := admin.NewClient(side.Socket).Status(t.Context())
		if err != nil || len(status.Systems)+len(status.Pacts) > 0 || status.ConfigFile != side.File {
			t.Errorf("%s: status %v, %v", side.Site, status, err)
		}
		if !strings.Contains(get(t, demo.URL), side.Connection.Secret) {
			t.Errorf("the page lacks the token of %s", side.Site)
		}
	}

	for _, c := range []struct {
		method, path string
		headers      []string
		want         int
	}{
		{"GET", "/console/acme", nil, http.StatusSeeOther},
		{"GET", "/console/hub", []string{"Sec-Fetch-Site", "same-origin"}, http.StatusSeeOther},
		{"GET", "/console/acme?role=owner", nil, http.StatusBadRequest},
		{"GET", "/console/initech", nil, http.StatusNotFound},
		{"GET", "/", []string{"Sec-Fetch-Site", "cross-site", "Sec-Fetch-Dest", "document"}, http.StatusOK},
		{"GET", "/console/acme", []string{"Sec-Fetch-Site", "cross-site", "Sec-Fetch-Dest", "document"}, http.StatusForbidden},
		{"GET", "/info.json", []string{"Sec-Fetch-Site", "same-site"}, http.StatusForbidden},
		{"GET", "/info.json", []string{"Host", "rebind.example:80"}, http.StatusForbidden},
		{"POST", "/systems/acme/pause", []string{"Origin", "http://other.example"}, http.StatusForbidden},
		{"POST", "/systems/acme/tickets", []string{"Accept", "application/json"}, http.StatusUnprocessableEntity},
	} {
		if status, body := request(t, c.method, demo.URL+c.path, c.headers...); status != c.want {
			t.Errorf("%s %s %q: %d %s, want %d", c.method, c.path, c.headers, status, body, c.want)
		}
	}
}
