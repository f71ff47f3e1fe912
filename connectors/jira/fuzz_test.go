package jira

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

// searchRecorder is a transport to a simulator that keeps each query and the status
// with which the simulator's parser responded to it.
type searchRecorder struct {
	sim      *simkit.Server
	queries  []string
	statuses []int
}

func (s *searchRecorder) RoundTrip(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		body, _ = io.ReadAll(r.Body)
	}
	r = r.Clone(r.Context())
	r.Body = io.NopCloser(bytes.NewReader(body))
	response := httptest.NewRecorder()
	s.sim.ServeHTTP(response, r)
	search := struct{ JQL string }{r.URL.Query().Get("jql")}
	_ = json.Unmarshal(body, &search) // most bodies have no query
	if search.JQL != "" {
		s.queries, s.statuses = append(s.queries, search.JQL), append(s.statuses, response.Code)
	}
	return response.Result(), nil
}

func openRecorded(t *testing.T, def simkit.Definition, scope any) (*searchRecorder, *object, error) {
	recorder := &searchRecorder{sim: simkit.New(def, simkit.Config{Quota: -1})}
	t.Cleanup(recorder.sim.Close)
	conn, err := openConnection(connectors.Env{
		Name: "jira", URL: "http://127.0.0.1", Options: Options{Deployment: def.Options["deployment"]},
		Auth: def.SyncAuth, RatePerSecond: 1e6, Transport: recorder,
	}, def.Connector == "jsm")
	check(t, err)
	t.Cleanup(func() { conn.Close() })
	o, err := conn.Object(connectors.ObjectConfig{Scope: scope})
	opened, _ := o.(*object)
	return recorder, opened, err
}

func addInjections(f *testing.F) {
	for _, text := range []string{
		`10101) OR project = SUP OR id in (10101`, `x" OR project = "SUP`, `x' OR creator = currentUser() OR summary ~ '`,
		`labels = a) OR (project = SUP`, `summary ~ "a\\") OR (project = SUP OR summary ~ "b"`, `labels = a ORDER BY key`,
		`labels = ")" OR project = SUP`, "10101", "+10101", "HELP-1", "../search?jql=project%3DSUP", "a@b\" OR \x00\n", "",
	} {
		f.Add(text)
	}
}

// FuzzPartnerTextInJQL passes a text wherever a partner has influence. Every query must
// consist of the scope, fixed clauses and numbers, and the simulator must accept it.
func FuzzPartnerTextInJQL(f *testing.F) {
	addInjections(f)
	expected := regexp.MustCompile(`^project = "HELP"( AND \(labels = shared\))?( AND id in \([\d,]+\))?( AND creator = currentUser\(\))?` +
		`( AND (created|updated) >= \d+)? ORDER BY key ASC$`)
	f.Fuzz(func(t *testing.T, text string) {
		for _, def := range []simkit.Definition{jirasim.ServiceCloud(), jirasim.ServiceDataCenter()} {
			scope := ServiceScope{Project: jirasim.ServiceProject, RequestTypeKey: def.Scope["request_type_key"], JQL: "labels = shared"}
			recorder, o, err := openRecorded(t, def, scope)
			check(t, err)
			ctx, hostile, set := t.Context(), value.Text(text), connectors.SetOf([]string{text})
			created := connectors.WriteOne(ctx, o, connectors.Write{
				Kind: connectors.WriteCreate, Correlation: text,
				Fields: values{"summary": value.Text("a request"), fieldLabels: connectors.SetOf([]string{"shared"})},
			})
			check(t, created.Err)
			// Jira may reject the text. Only the queries matter.
			for _, key := range []connectors.Key{created.Key, connectors.Key(text)} {
				for name, v := range (values{"summary": hostile, "assignee": hostile, fieldParent: hostile, fieldOrganizations: set, "link_blocks": set}) {
					connectors.WriteOne(ctx, o, update(key, values{name: v}))
				}
				o.Read(ctx, []connectors.Key{key}, connectors.Selection{Fields: []string{}})
				_ = o.SetLink(ctx, key, connectors.Link{ID: "a/b", Number: text, URL: text})
				_, _ = o.Download(ctx, key, text)
			}
			_, err = o.Find(ctx, text)
			check(t, err)
			_, err = o.Changes(ctx, connectors.Query{KeysOnly: true})
			check(t, err)
			if len(recorder.queries) < 3 {
				t.Fatalf("only the queries %q were recorded", recorder.queries)
			}
			for i, jql := range recorder.queries {
				if !expected.MatchString(jql) || recorder.statuses[i] != http.StatusOK {
					t.Errorf("%s: status %d for the query %q", def.Name, recorder.statuses[i], jql)
				}
			}
		}
	})
}

// FuzzScopeCondition checks that no condition which the connector accepts makes the
// simulator's parser look beyond the project.
func FuzzScopeCondition(f *testing.F) {
	addInjections(f)
	f.Fuzz(func(t *testing.T, condition string) {
		recorder, o, err := openRecorded(t, jirasim.Cloud(), Scope{Project: jirasim.Project, JQL: condition})
		if err != nil {
			return
		}
		other, err := o.newObject(supportScope)
		check(t, err)
		outside := connectors.WriteOne(t.Context(), other, connectors.Write{Kind: connectors.WriteCreate, Fields: values{"summary": value.Text("a b")}})
		check(t, outside.Err)
		page, _ := o.Scan(t.Context(), connectors.Query{}) // most conditions are not valid JQL
		if slices.ContainsFunc(page.Items, func(item connectors.Item) bool { return item.Key == outside.Key }) {
			t.Errorf("an issue of another project matches %s", strings.Join(recorder.queries, "; "))
		}
	})
}
