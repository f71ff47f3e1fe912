//go:build servers

package github_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/vektah/gqlparser/v2"
	"github.com/vektah/gqlparser/v2/ast"
	"github.com/vektah/gqlparser/v2/parser"
	"github.com/vektah/gqlparser/v2/validator"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/github"
	"github.com/entente-sync/entente/connectors/kit/signature"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
)

// tool returns the path of a file that .ci/setup-github installs.
func tool(t *testing.T, name string) string {
	t.Helper()
	tools := cmp.Or(os.Getenv("ENTENTE_TOOLS"), filepath.Join(os.Getenv("HOME"), ".cache", "entente-tools"))
	path := filepath.Join(tools, "github", name)
	if _, err := os.Stat(path); err != nil {
		t.Skipf("%s is not installed; run .ci/setup-github", name)
	}
	return path
}

func readOctokit(t *testing.T, name string) []byte {
	t.Helper()
	return must(os.ReadFile(tool(t, "node_modules/@octokit/"+name)))
}

func decode[T any](b []byte) (v T) {
	err := json.Unmarshal(b, &v)
	return must(v, err)
}

func officialSchema(t *testing.T) *ast.Schema {
	t.Helper()
	doc := must(parser.ParseSchemas(validator.Prelude, &ast.Source{Input: string(readOctokit(t, "graphql-schema/schema.graphql"))}))
	// gqlparser rejects the schema because some deprecated fields implement current
	// ones. Renaming the directive avoids that rule and changes no type.
	doc.Directives = append(doc.Directives, &ast.DirectiveDefinition{Name: "outdated", Locations: []ast.DirectiveLocation{ast.LocationFieldDefinition}})
	for _, definition := range doc.Definitions {
		for _, field := range definition.Fields {
			if d := field.Directives.ForName("deprecated"); d != nil && definition.Kind != ast.InputObject {
				d.Name, d.Arguments = "outdated", nil
			}
		}
	}
	return must(validator.ValidateSchemaDocument(doc))
}

func TestQueriesMatchOfficialSchema(t *testing.T) {
	official := officialSchema(t)
	var mu sync.Mutex
	queries := map[string]bool{}
	capture := func(h http.Handler) http.Handler {
		return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/graphql" {
				body := must(io.ReadAll(r.Body))
				r.Body = io.NopCloser(bytes.NewReader(body))
				mu.Lock()
				queries[decode[struct{ Query string }](body).Query] = true
				mu.Unlock()
			}
			h.ServeHTTP(rw, r)
		})
	}
	for _, disable := range []bool{false, true} {
		w := newWorld(t, setup{options: github.Options{DisableSubIssues: disable}, wrap: capture})
		w.sim.Admin = true // to delete
		keys := []connectors.Key{w.userCreates("one"), w.userCreates("two")}
		for _, sel := range []connectors.Selection{{}, {Fields: []string{"body"}}, {Collections: []connectors.Collection{}}} {
			if r := w.Read(t.Context(), keys, sel)[1]; r.Err != nil {
				t.Fatal(r.Err)
			}
		}
		w.write(update(keys[0], fields{"title": text("t"), "body": text("b"), "state": text("closed")}))
		w.write(connectors.Write{Kind: connectors.WriteDelete, Key: keys[0]})
	}
	if len(queries) != 8 {
		t.Errorf("captured %d distinct queries, want 8", len(queries))
	}
	for query := range queries {
		if _, errs := gqlparser.LoadQueryWithRules(official, query, nil); errs != nil {
			t.Errorf("%v in\n%s", errs, query)
		}
	}
}

// This also covers our variables, which the simulator validates against its schema.
func TestSimulatorSchemaIsSubset(t *testing.T) {
	official := officialSchema(t)
	for name, ours := range gqlparser.MustLoadSchema(&ast.Source{Input: githubsim.Schema}).Types {
		theirs := official.Types[name]
		if theirs == nil || theirs.Kind != ours.Kind {
			t.Errorf("GitHub has no %s %s", ours.Kind, name)
			continue
		}
		for _, field := range ours.Fields {
			match := theirs.Fields.ForName(field.Name)
			if match == nil || match.Type.String() != field.Type.String() {
				t.Errorf("GitHub has no field %s.%s of type %s", name, field.Name, field.Type)
				continue
			}
			if match.Directives.ForName("outdated") != nil {
				t.Errorf("%s.%s is deprecated", name, field.Name)
			}
			for _, arg := range field.Arguments {
				if a := match.Arguments.ForName(arg.Name); a == nil || a.Type.String() != arg.Type.String() {
					t.Errorf("GitHub's %s.%s has no argument %s of type %s", name, field.Name, arg.Name, arg.Type)
				}
			}
		}
		for _, v := range ours.EnumValues {
			if theirs.EnumValues.ForName(v.Name) == nil {
				t.Errorf("GitHub's %s has no value %s", name, v.Name)
			}
		}
		for _, member := range slices.Concat(ours.Types, ours.Interfaces) {
			if !slices.Contains(slices.Concat(theirs.Types, theirs.Interfaces), member) {
				t.Errorf("GitHub's %s does not include or implement %s", name, member)
			}
		}
	}
}

// replayed returns an object whose requests are answered by respond, except the
// one for the account.
func replayed(t *testing.T, repository string, respond http.HandlerFunc) object {
	t.Helper()
	return openObject(t, connectors.Env{
		Name: "github", Options: github.Options{API: "rest"}, Auth: githubsim.Definition().SyncAuth, RatePerSecond: 1e6,
		Transport: handlerTransport(func(rw http.ResponseWriter, r *http.Request) {
			rw.Header().Set("Date", "Tue, 10 Oct 2017 16:00:00 GMT")
			if r.URL.Path == "/user" {
				_, _ = io.WriteString(rw, `{"login": "entente"}`)
				return
			}
			respond(rw, r)
		}),
	}, github.Scope{Repository: repository})
}

func TestWebhookExamples(t *testing.T) {
	conn := must(github.Spec().Open(connectors.Env{}))
	defer conn.Close()
	events := decode[[]struct {
		Name     string
		Examples []json.RawMessage
	}](readOctokit(t, "webhooks-examples/api.github.com/index.json"))
	payloads, hinted := 0, 0
	for _, event := range events {
		for _, body := range event.Examples {
			header := http.Header{"X-Github-Event": {event.Name}, "X-Hub-Signature-256": {signature.SHA256("secret", body)}}
			hints, err := conn.(connectors.WebhookParser).ParseWebhook(header, body, connectors.NewSecret("secret"))
			payloads, hinted = payloads+1, hinted+len(hints)
			payload := decode[struct {
				Repository struct {
					FullName string `json:"full_name"`
				}
				Issue, Comment json.RawMessage
			}](body)
			relevant := (event.Name == "issues" || event.Name == "issue_comment") && decode[map[string]any](payload.Issue)["pull_request"] == nil
			if err != nil || relevant != (len(hints) == 1) || relevant && hints[0].Partition != payload.Repository.FullName {
				t.Errorf("%s: hints %v, %v", event.Name, hints, err)
			}
			if relevant {
				checkExampleIssue(t, payload.Issue, payload.Comment)
			}
		}
	}
	t.Logf("%d payloads gave %d hints", payloads, hinted)
	if hinted < 30 {
		t.Error("the examples are missing")
	}
}

// checkExampleIssue serves the issue and the comment of a payload as REST
// responses, which have the same form.
func checkExampleIssue(t *testing.T, issue, comment json.RawMessage) {
	t.Helper()
	want := decode[struct {
		Number             json.Number
		Title, Body, State string
		RepositoryURL      string `json:"repository_url"`
		Labels, Assignees  []any
		Milestone          struct{ Title string }
	}](issue)
	if want.State == "" {
		return // the payloads of "pinned" and "unpinned" have an abridged issue
	}
	if comment != nil { // the count in a payload is from before the event
		members := decode[map[string]any](issue)
		members["comments"] = 1
		issue = must(json.Marshal(members))
	}
	_, repository, _ := strings.Cut(want.RepositoryURL, "/repos/")
	o := replayed(t, repository, func(rw http.ResponseWriter, r *http.Request) {
		switch filepath.Base(r.URL.Path) {
		case "timeline", "issue-types":
			_, _ = io.WriteString(rw, "[]")
		case "comments":
			_, _ = io.WriteString(rw, "["+string(comment)+"]")
		default:
			_, _ = rw.Write(issue)
		}
	})
	rec := must(connectors.ReadOne(t.Context(), o, connectors.Key(want.Number), connectors.Selection{}))
	f := rec.Fields
	if f["title"].AsText() != want.Title || f["body"].AsText() != want.Body || f["state"].AsText() != want.State ||
		f["labels"].Len() != len(want.Labels) || f["assignees"].Len() != len(want.Assignees) ||
		f["milestone"].AsText() != want.Milestone.Title || rec.Created.IsZero() || rec.CreatedBy.ID == "" {
		t.Errorf("read %+v, want %+v", rec, want)
	}
	if comment != nil {
		if got := rec.Children[connectors.Comments]; len(got) != 1 || got[0].Body != decode[struct{ Body string }](comment).Body {
			t.Errorf("comments: %+v", got)
		}
	}
}

// recording is one exchange of @octokit/fixtures.
type recording struct {
	Method, Path string
	Status       int
	Headers      map[string]any
	Response     json.RawMessage
}

func scenario(t *testing.T, name string) []recording {
	t.Helper()
	return decode[[]recording](readOctokit(t, "fixtures/scenarios/api.github.com/"+name+"/normalized-fixture.json"))
}

func (rec recording) respond(rw http.ResponseWriter) {
	for name, v := range rec.Headers {
		if text, ok := v.(string); ok && name != "content-length" {
			rw.Header().Set(name, text)
		}
	}
	rw.WriteHeader(rec.Status)
	_, _ = rw.Write(rec.Response)
}

func TestRecordings(t *testing.T) {
	const org = "octokit-fixture-org/"
	t.Run("paginate-issues", func(t *testing.T) {
		pages := scenario(t, "paginate-issues")
		o := replayed(t, org+"paginate-issues", func(rw http.ResponseWriter, r *http.Request) {
			pages[decode[int]([]byte(cmp.Or(r.FormValue("page"), "1")))-1].respond(rw)
		})
		if page := must(o.Scan(t.Context(), connectors.Query{})); len(page.Items) != 13 || page.More {
			t.Errorf("listed %v, want 13 issues", keysOf(page.Items))
		}
	})
	t.Run("add-labels-to-issue", func(t *testing.T) {
		steps := scenario(t, "add-labels-to-issue")
		o := replayed(t, org+"add-labels-to-issue", func(rw http.ResponseWriter, r *http.Request) {
			if !strings.EqualFold(r.Method, steps[0].Method) || r.URL.Path != steps[0].Path {
				t.Errorf("sent %s %s, recorded %s %s", r.Method, r.URL.Path, steps[0].Method, steps[0].Path)
			}
			steps[0].respond(rw)
			steps = steps[1:]
		})
		created := connectors.WriteOne(t.Context(), o, create(fields{"title": text("Issue without a label")}))
		write := update(must(created.Key, created.Err), nil)
		write.Deltas = map[string]connectors.Delta{"labels": {Add: []string{"Foo", "bAr", "baZ"}}}
		if err := connectors.WriteOne(t.Context(), o, write).Err; err != nil || len(steps) != 0 {
			t.Errorf("%v, with %d recorded requests left", err, len(steps))
		}
	})
	t.Run("errors", func(t *testing.T) {
		rejection := scenario(t, "errors")[0]
		o := replayed(t, org+"errors", func(rw http.ResponseWriter, _ *http.Request) { rejection.respond(rw) })
		wantError(t, "an invalid label", connectors.WriteOne(t.Context(), o, create(fields{"title": text("t")})).Err, connectors.ClassInvalid, "labels")
	})
	t.Run("rename-repository", func(t *testing.T) {
		steps := scenario(t, "rename-repository")
		o := replayed(t, org+"rename-repository", func(rw http.ResponseWriter, r *http.Request) {
			steps[slices.IndexFunc(steps, func(s recording) bool { return s.Method == "get" && s.Path == r.URL.Path })].respond(rw)
		})
		wantError(t, "check", o.Check(t.Context()), connectors.ClassUnavailable, "scope.repository")
	})
}
