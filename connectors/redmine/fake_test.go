package redmine

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"os"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

var noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

// fake is a transport with canned responses. The tests with the build tag servers
// use a real Redmine.
type fake struct {
	// bodies holds the responses by method and last path segment: "GET 12.json".
	bodies map[string]string
	// handle, if set, takes precedence over bodies.
	handle func(*http.Request) (body string, ok bool)
	status int    // of writes; 0 means 200
	date   string // the Date header
	now    time.Time
	calls  []string
}

func (f *fake) RoundTrip(r *http.Request) (*http.Response, error) {
	f.calls = append(f.calls, r.Method+" "+r.URL.RequestURI())
	res := &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"application/json"}}, Request: r}
	body, ok := f.bodies[r.Method+" "+path.Base(r.URL.Path)]
	if f.handle != nil {
		if custom, handled := f.handle(r); handled {
			body, ok = custom, true
		}
	}
	if r.Method != http.MethodGet {
		res.StatusCode = cmp.Or(f.status, http.StatusOK)
	} else if !ok {
		res.StatusCode = http.StatusNotFound
	}
	if f.date != "" {
		res.Header.Set("Date", f.date)
	}
	res.Body = io.NopCloser(strings.NewReader(body))
	return res, nil
}

// editIssue replaces text in the response for issue 12.
func (f *fake) editIssue(old, replacement string) {
	f.bodies["GET 12.json"] = strings.Replace(f.bodies["GET 12.json"], old, replacement, 1)
}

func (f *fake) count(part string) int { return strings.Count(strings.Join(f.calls, "\n"), part) }

// newFake returns a project with loaded metadata. User 6 is the account, and has a
// hidden e-mail address.
func newFake(t testing.TB, options Options) (*fake, *project) {
	t.Helper()
	issue, err := os.ReadFile("testdata/issue.json")
	if err != nil {
		t.Fatal(err)
	}
	f := &fake{now: noon, bodies: map[string]string{
		"GET current.json": `{"user":{"id":6,"memberships":[{"project":{"id":2},"roles":[{"id":1}]},{"project":{"id":1},"roles":[{"id":3}]}]}}`,
		"GET sync.json": `{"project":{"id":1,"trackers":[{"id":1,"name":"Bug"}],"time_entry_activities":[{"id":9,"name":"Development"}],
			"issue_custom_fields":[{"id":1,"name":"Entente key"},{"id":2,"name":"Region"}]}}`,
		"GET issue_statuses.json":   `{"issue_statuses":[{"id":1,"name":"New"},{"id":2,"name":"In Progress"}]}`,
		"GET issue_priorities.json": `{"issue_priorities":[{"id":2,"name":"Normal"}]}`,
		"GET issues.json":           `{"issues":[],"total_count":0}`,
		"GET time_entries.json":     `{"time_entries":[],"total_count":0}`,
		"GET 1.json":                `{"role":{` + fullRole + `}}`,
		"GET 3.json":                `{"role":{` + fullRole + `}}`,
		"GET 5.json":                `{"user":{"mail":"Ada@acme.example"}}`,
		"GET 6.json":                `{"user":{}}`,
		"GET 12.json":               string(issue),
		"POST issues.json":          string(issue),
	}}
	p := openProject(t, connectors.Env{
		Name: "redmine", URL: "http://redmine.test", Options: options, RatePerSecond: 1e6, Transport: f, Now: func() time.Time { return f.now },
		Auth: connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret("api-key")},
	}, "sync")
	if err := p.Check(t.Context()); err != nil {
		t.Fatal(err)
	}
	f.calls = nil
	return f, p
}

const fullRole = `"time_entries_visibility":"all","permissions":["view_private_notes","view_time_entries"]`

func openProject(t testing.TB, env connectors.Env, identifier string) *project {
	t.Helper()
	conn, err := open(env)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	object, err := conn.Object(connectors.ObjectConfig{Scope: Scope{Project: identifier}})
	if err != nil {
		t.Fatal(err)
	}
	return object.(*project)
}

type fields = map[string]value.Value

func tryRead(t *testing.T, p *project, key connectors.Key) (connectors.Record, error) {
	return connectors.ReadOne(t.Context(), p, key, connectors.Selection{})
}

func read(t *testing.T, p *project, key connectors.Key) connectors.Record {
	t.Helper()
	rec, err := tryRead(t, p, key)
	if err != nil {
		t.Fatal(err)
	}
	return rec
}

func create(t *testing.T, p *project, f fields) connectors.WriteResult {
	return connectors.WriteOne(t.Context(), p, connectors.Write{Kind: connectors.WriteCreate, Fields: f})
}

func update(t *testing.T, p *project, key connectors.Key, f fields) connectors.WriteResult {
	return connectors.WriteOne(t.Context(), p, connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: f})
}

func changes(t *testing.T, p *project, at connectors.Cursor, limit int) connectors.Page {
	t.Helper()
	page, err := p.Changes(t.Context(), connectors.Query{Cursor: at, Limit: limit})
	if err != nil {
		t.Fatal(err)
	}
	return page
}

func wantError(t *testing.T, err error, class connectors.Class, field string) {
	t.Helper()
	var e *connectors.Error
	if !errors.As(err, &e) || e.Class != class || e.Field != field {
		t.Errorf("got error %v, want class %s and field %q", err, class, field)
	}
}
