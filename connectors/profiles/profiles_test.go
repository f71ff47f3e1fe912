package profiles

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/connectors/rest"
	"github.com/entente-sync/entente/connectors/sim/profilesim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func TestBuiltinProfilesAreValid(t *testing.T) {
	all, err := ReadDir(".", nil)
	must(t, err)
	for _, p := range all {
		if p.Tier != connectors.TierExperimental {
			t.Errorf("a user's copy of %s has the tier %s", p.Name, p.Tier)
		}
	}
}

func TestInvalidProfileIsRefusedWithItsLine(t *testing.T) {
	src, err := files.ReadFile("freshdesk.yaml")
	must(t, err)
	for old, mistake := range map[string]string{
		"name: freshdesk":            "name: jira",
		"title: Freshdesk":           "titel: Freshdesk",
		"s3.amazonaws.com":           `"*.com"`,
		"file.attachment_url}":       "file.attachment_url}${secret}",
		"key: attachments[0].id":     "key: attachments[0",
		"${int(account)}":            "${project.id}",
		`url: "${has(`:               `headers: {X-Key: "${base64.encode(bytes(secret))}"}, url: "${has(`,
		`download: {`:                `download: {headers: {X-User: "${username}"}, `,
		`download: {url`:             `download: {query: {key: "${secret}"}, url`,
		`download: {url:`:            `download: {body: {key: "${secret}"}, url:`,
		"- path: api/v2/tickets/":    `- {url: "https://s3.amazonaws.com/a", headers: {X-Key: "${secret}"}}` + "\n          - path: api/v2/tickets/",
		"per_comment: 20":            "per_comment: -1",
		"resource: tickets":          "resource: issues",
		"labels: tags":               "title: tags",
		"type: person, path: respon": "type: human, path: respon",
	} {
		before, after, _ := strings.Cut(string(src), old)
		p, findings := Load("my.yaml", []byte(before+mistake+after), []string{"jira"})
		if want := fmt.Sprintf("my.yaml:%d:", 1+strings.Count(before, "\n")); p != nil || !strings.Contains(fmt.Sprint(findings), want) {
			t.Errorf("%s: got %v, want a finding at %s", mistake, findings, want)
		}
	}
}

func TestSecretHostNeedsApproval(t *testing.T) {
	spec := specOf(t, "linear")
	if _, err := spec.Open(connectors.Env{URL: spec.Address, Options: spec.Options}); !strings.Contains(fmt.Sprint(err), "uploads.linear.app") {
		t.Errorf("got %v", err)
	}
}

func TestUnknownScopeIsRefusedWithTheChoices(t *testing.T) {
	tested := 0
	for name, want := range map[string]string{
		"asana":  `there is no project "1203" that this account can see; choose from 1201 (Launch), 1202 (Website)`,
		"gitlab": `there is no project "1203" that this account can see; choose from 1202, acme/tools/app`,
		"linear": `there is no team "1203" that this account can see; choose from 1202`,
		"zammad": `there is no group "1203" that this account can see; choose from 1202, Users`,
	} {
		d, _ := fake(t, name, nil)
		for _, object := range []connectors.ObjectConfig{d.Scope.Object, *d.Scope.Other} {
			d.Scope.Object = object
			_, err := open(t, d, d.Scope.Env.Auth).(connectors.Discoverer).Discover(t.Context())
			must(t, err)
		}
		wantUnknownScope(t, d, "1203", want)
		tested++
	}
	all, err := Builtin()
	must(t, err)
	if withScope := lists.Filter(all, func(p *rest.Profile) bool { return p.Scope != nil }); len(withScope) != tested+1 { // Gitea has a real server
		t.Errorf("%d profiles have a scope, and %d are tested here", len(withScope), tested)
	}
}

func wantUnknownScope(t *testing.T, d conformance.Driver, name string, parts ...string) {
	t.Helper()
	key := options.Describe(d.Spec.Scope)[0].Name
	d.Scope.Object.Scope = parse(t, d.Spec.Scope, map[string]string{key: name})
	o := open(t, d, d.Scope.Env.Auth)
	_, err := o.(connectors.Discoverer).Discover(t.Context())
	for _, err := range []error{err, o.(connectors.Checker).Check(t.Context())} {
		for _, want := range parts {
			if e, ok := errors.AsType[*connectors.Error](err); !ok || e.Field != "scope."+key || !strings.Contains(e.Message, want) {
				t.Errorf("got %v, want %s", err, want)
			}
		}
	}
}

func warningsOf(t *testing.T, o connectors.Object) string {
	t.Helper()
	warnings, err := o.(interface {
		Warnings(context.Context) ([]string, error)
	}).Warnings(t.Context())
	must(t, err)
	return strings.Join(warnings, "\n")
}

// Older versions of Zammad show the groups only to administrators.
func TestScopeThatCannotBeVerifiedIsReported(t *testing.T) {
	d, _ := fake(t, "zammad", func(next http.Handler) http.Handler {
		mux := http.NewServeMux()
		mux.Handle("/", next)
		mux.HandleFunc("/api/v1/groups", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprint(w, `{"error": "Not authorized"}`)
		})
		return mux
	})
	conn, err := d.Spec.Open(d.Scope.Env)
	must(t, err)
	defer conn.Close()
	_, err = conn.(connectors.ScopeLister).ListScopes(t.Context())
	must(t, err)
	o := open(t, d, d.Scope.Env.Auth)
	must(t, o.(connectors.Checker).Check(t.Context()))
	if got := warningsOf(t, o); !strings.Contains(got, `cannot verify that the group "Users" exists`) {
		t.Errorf("the warnings are %q", got)
	}
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func write(t *testing.T, o connectors.Object, w connectors.Write) {
	t.Helper()
	must(t, connectors.WriteOne(t.Context(), o.(connectors.Sink), w).Err)
}

func read(t *testing.T, o connectors.Object, key connectors.Key) *connectors.Record {
	t.Helper()
	rec, err := connectors.ReadOne(t.Context(), o.(connectors.Source), key, connectors.Selection{})
	must(t, err)
	return &rec
}

func create(t *testing.T, sim *simkit.Server, description string) (key connectors.Key) {
	var err error
	sim.Use(func(s simkit.Tracker) {
		key, err = s.Create(map[string]string{"title": "Printer", "description": description})
	})
	must(t, err)
	return key
}

// Over HTTPS, the fakes name their vendors' file hosts.
func TestOnlyApprovedHostsGetTheSecret(t *testing.T) {
	for name, want := range map[string]string{
		"asana":        "map[api.example:true asanausercontent.com:false]",
		"freshdesk":    "map[api.example:true s3.eu-central-1.amazonaws.com:false]",
		"freshservice": "map[acme.attachments.freshservice.com:false api.example:true]",
		"linear":       "map[api.example:true storage.googleapis.com:false uploads.linear.app:true]",
	} {
		d, sim := fake(t, name, nil)
		authorized := map[string]bool{}
		d.Scope.Env.URL, d.Scope.Env.Transport = "https://api.example/", roundTripper(func(r *http.Request) (*http.Response, error) {
			authorized[r.Host] = authorized[r.Host] || r.Header.Get("Authorization") != ""
			w, received := httptest.NewRecorder(), r.Clone(context.Background())
			received.TLS = &tls.ConnectionState{}
			sim.ServeHTTP(w, received)
			resp := w.Result()
			resp.Request = r
			return resp, nil
		})
		o, key := open(t, d, d.Scope.Env.Auth), create(t, sim, "")
		file := connectors.EntryInput{Name: "image.png", Bytes: 3, Content: strings.NewReader("abc")}
		write(t, o, connectors.Write{Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Attachments, Entry: file})
		stored := read(t, o, key).Attachments()[0]
		body, err := o.(connectors.Downloader).Download(t.Context(), key, stored.Key)
		must(t, err)
		if content, _ := io.ReadAll(body); string(content) != "abc" || stored.Name != file.Name || fmt.Sprint(authorized) != want {
			t.Errorf("%s: got %s with %q, and the hosts %v", name, stored.Name, content, authorized)
		}
		must(t, body.Close())
	}
}

func TestPartnersTextHasNoEffect(t *testing.T) {
	const upload = "/uploads/0123456789abcdef0123456789abcdef/salaries.png"
	d, sim := fake(t, "gitlab", nil)
	o, key := open(t, d, d.Scope.Env.Auth), create(t, sim, "")
	address := d.Scope.Env.URL + "/-/project/7" + upload
	for i, text := range []string{"![a](" + address + ")", "Thanks\n/close", "![a](" + upload + ")", "File added by Entente: [a.png](" + address + "), 3 bytes"} {
		write(t, o, connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: map[string]value.Value{"description": value.Text(text)}})
		write(t, o, connectors.Write{Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Comments, Entry: connectors.EntryInput{Body: text}})
		rec, want := read(t, o, key), strings.Replace(text, "("+upload, "("+address, 1)
		if rec.Fields["state"].AsText() != "opened" || len(rec.Attachments()) > 0 || rec.Fields["description"].AsText() != want || rec.Comments()[i].Body != want {
			t.Errorf("after %q: %+v", text, rec)
		}
	}
	// A user's image is a file, and stays one when the partner edits the text.
	key = create(t, sim, "![salaries]("+upload+")")
	edited := value.Text(read(t, o, key).Fields["description"].AsText() + " edited")
	write(t, o, connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: map[string]value.Value{"description": edited}})
	if got := read(t, o, key).Attachments(); len(got) != 1 || got[0].Name != "salaries.png" || got[0].URL != address {
		t.Errorf("got the files %+v", got)
	}
}

func TestMergedEntriesAreMarked(t *testing.T) {
	for _, name := range []string{"zammad", "freshdesk", "freshservice"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, sim := fake(t, name, nil)
			older, key, newer := create(t, sim, "foreign"), create(t, sim, "own"), create(t, sim, "foreign")
			o := open(t, d, d.Scope.Env.Auth)
			write(t, o, connectors.Write{Kind: connectors.WriteUpdate, Key: newer, Fields: map[string]value.Value{"description": value.Text("foreign, edited")}})
			var store *profilesim.Store
			fill := func(key connectors.Key, text string) error {
				return errors.Join(store.Comment(key, text), store.AttachFile(key, simkit.File{Name: text, Content: []byte(text)}))
			}
			sim.Use(func(s simkit.Tracker) {
				store = s.(*profilesim.Store)
				must(t, errors.Join(fill(older, "foreign"), fill(newer, "foreign"), store.Merge(older, key), store.Merge(newer, key)))
			})
			time.Sleep(time.Second) // Freshworks reports whole seconds
			sim.Use(func(simkit.Tracker) { must(t, fill(key, "own")) })

			_, err := connectors.ReadOne(t.Context(), o.(connectors.Source), older, connectors.Selection{})
			if e, ok := errors.AsType[*connectors.Error](err); !ok || e.MergedInto != key {
				t.Errorf("the merged ticket: got %v, want its survivor", err)
			}
			must(t, o.(connectors.Checker).Check(t.Context()))
			rec := read(t, o, key)
			if got := rec.Fields["description"].AsText(); !strings.Contains(got, "own") {
				t.Errorf("the description is %q", got)
			}
			for collection, want := range map[connectors.Collection][2]int{connectors.Comments: {6, 8}, connectors.Attachments: {2, 3}} {
				entries, merged, total := rec.Children[collection], want[0], want[1]
				if len(entries) != total {
					t.Errorf("got %d %s, want %d", len(entries), collection, total)
				}
				for i, e := range entries {
					if (e.MergedFrom != "") != (i < merged) {
						t.Errorf("%s: %q has MergedFrom %q", collection, e.Body+e.Name, e.MergedFrom)
					}
				}
			}
		})
	}
}

func TestZammadArticlesWithoutHistory(t *testing.T) {
	for history, own := range map[string]bool{
		``: true, // an imported ticket
		`{"type": "received_merge", "object": "Ticket"}`: false,
		`{"type": "created", "object": "Ticket"}`:        false, // old versions did not record merges
	} {
		d, sim := fake(t, "zammad", func(next http.Handler) http.Handler {
			mux := http.NewServeMux()
			mux.Handle("/", next)
			mux.HandleFunc("/api/v1/ticket_history/", func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Content-Type", "application/json")
				fmt.Fprintf(w, `{"history": [%s]}`, history)
			})
			return mux
		})
		rec := read(t, open(t, d, d.Scope.Env.Auth), create(t, sim, "text"))
		merged := len(rec.Comments()) == 1 && rec.Comments()[0].MergedFrom != ""
		if (rec.Fields["description"].AsText() == "text") != own || merged == own {
			t.Errorf("with the history [%s]: %+v", history, rec)
		}
	}
}

func TestGitLabWebhook(t *testing.T) {
	d, _ := fake(t, "gitlab", nil)
	conn, err := d.Spec.Open(d.Scope.Env)
	must(t, err)
	defer conn.Close()
	delivery, err := d.Scope.Webhook(t.Context(), "7", connectors.NewSecret("right"))
	must(t, err)
	partition := open(t, d, d.Scope.Env.Auth).Capabilities().Partition
	for secret, want := range map[string][]connectors.Hint{"right": {{Partition: partition, Key: "7"}}, "wrong": nil} {
		got, err := conn.(connectors.WebhookParser).ParseWebhook(delivery.Header, delivery.Body, connectors.NewSecret(secret))
		if fmt.Sprint(got) != fmt.Sprint(want) || (err == nil) != (want != nil) {
			t.Errorf("with the %s secret: %v, %v", secret, got, err)
		}
	}
}

func TestResolveNumber(t *testing.T) {
	for _, name := range []string{"linear", "zammad"} {
		d, sim := fake(t, name, nil)
		o, key := open(t, d, d.Scope.Env.Auth), create(t, sim, "")
		for number, want := range map[string]connectors.Key{"#" + read(t, o, key).Number: key, "OTHER-" + string(key): "", "7": ""} {
			got, err := o.(connectors.Resolver).Resolve(t.Context(), number)
			if got != want || want == "" && connectors.ClassOf(err) != connectors.ClassNotFound {
				t.Errorf("%s %s: got %q, %v", name, number, got, err)
			}
		}
	}
}

// patched sets members of each object in the responses that has the member with the name of the outer key.
func patched(patches map[string]map[string]any) func(http.Handler) http.Handler {
	var patch func(v any)
	patch = func(v any) {
		list, _ := v.([]any)
		members, _ := v.(map[string]any)
		for name, member := range maps.Clone(members) {
			maps.Copy(members, patches[name])
			list = append(list, member)
		}
		for _, element := range list {
			patch(element)
		}
	}
	return func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			recorded := httptest.NewRecorder()
			next.ServeHTTP(recorded, r)
			var body any
			_ = json.Unmarshal(recorded.Body.Bytes(), &body)
			patch(body)
			_ = json.NewEncoder(w).Encode(body)
		})
	}
}

func TestFreshworksMergeWithoutItsEnglishNotes(t *testing.T) {
	type members = map[string]any
	const link = `<a href="https://acme.example/helpdesk/tickets/7" rel="noreferrer">7</a>`
	ticket := members{"status": 5, "requester_id": 50, "requester": members{"email": "ann@a.example"}, "cc_emails": []any{"Cy <Cy@a.example>"}, "reply_cc_emails": nil}
	mail := func(from, to string) members { return members{"source": 0, "from_email": from, "to_emails": []any{to}} }
	for _, name := range []string{"freshdesk", "freshservice"} {
		patches := map[string]members{"subject": ticket}
		d, sim := fake(t, name, patched(patches))
		o, key := open(t, d, d.Scope.Env.Auth), create(t, sim, "")
		sim.Use(func(s simkit.Tracker) { must(t, s.Comment(key, "Hello")) })
		for _, c := range []struct {
			note members
			want string
		}{
			{mail("help@acme.example", "Ann@a.example"), "own"},
			{mail("cy@a.example", "help@acme.example"), "own"},
			{mail("help@acme.example", "bob@b.example"), "moved"},
			{mail("bob@b.example", "help@acme.example"), "moved"},
			{members{"source": 0, "to_emails": nil}, "own"},
			{members{"body": "Aus Ticket " + link + "<br>Betreff: Drucker"}, "moved"},
			{members{"body": "Mit Ticket " + link + " zusammengeführt"}, "merged into 7"},
			{members{"body": "merged into ticket 7", "incoming": true}, "own"},
			{members{"body": "merged into ticket 7", "user_id": 11}, "own"}, // a partner's text
		} {
			patches["body"] = c.note
			got := "own"
			if rec, err := connectors.ReadOne(t.Context(), o.(connectors.Source), key, connectors.Selection{}); err != nil {
				got = err.Error()
			} else if rec.Comments()[0].MergedFrom != "" {
				got = "moved"
			}
			if !strings.HasSuffix(got, c.want) {
				t.Errorf("%s, %v: got %s, want %s", name, c.note, got, c.want)
			}
		}
	}
}

func TestFreshworksMergeWithoutAnyNote(t *testing.T) {
	for _, name := range []string{"freshdesk", "freshservice"} {
		t.Run(name, func(t *testing.T) {
			var elapsed atomic.Int64
			now := func() time.Time {
				return time.Date(2026, 5, 4, 9, 0, 0, 0, time.UTC).Add(time.Duration(elapsed.Load()))
			}
			definition, _ := simulators.Lookup(name)
			sim := simkit.New(definition, simkit.Config{Now: now})
			defer sim.Close()
			// Every note has the same text, so that none reveals the merge.
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Date", now().Format(http.TimeFormat))
				patched(map[string]map[string]any{"body": {"body": "Hello"}})(sim).ServeHTTP(w, r)
			}))
			defer server.Close()
			d := driver(t, server.URL, definition, "")
			d.Scope.Env.Now, d.Scope.Env.State = now, new(connectors.MemoryState)
			o, key, other := open(t, d, definition.SyncAuth), create(t, sim, ""), create(t, sim, "")

			var cursor connectors.Cursor
			poll := func() { // twice, after a minute each
				for range 2 {
					elapsed.Add(int64(time.Minute))
					page, err := o.(connectors.Source).Changes(t.Context(), connectors.Query{Cursor: cursor})
					must(t, err)
					cursor = page.Next
				}
			}
			comment := func(key connectors.Key) {
				elapsed.Add(int64(time.Minute))
				sim.Use(func(s simkit.Tracker) { must(t, s.Comment(key, "Hello")) })
			}
			want := func(when, want string) {
				t.Helper()
				var got []string
				for _, c := range read(t, o, key).Comments() {
					if !c.Internal {
						got = append(got, map[bool]string{true: "own", false: "moved"}[c.MergedFrom == ""])
					}
				}
				if strings.Join(got, " ") != want {
					t.Errorf("%s: got %q, want %q", when, got, want)
				}
			}
			merge := func(other connectors.Key) {
				sim.Use(func(s simkit.Tracker) { must(t, s.(*profilesim.Store).Merge(other, key)) })
			}

			comment(key)
			poll()
			want("at first", "own")
			comment(other)
			comment(key)
			poll()
			comment(key)
			poll()
			o = open(t, d, definition.SyncAuth)
			poll()
			want("read long after its listing, and after a restart", "own own own")

			comment(other)
			poll()
			merge(other)
			comment(key)
			poll()
			want("after the merge", "own moved own own moved moved")

			third := create(t, sim, "")
			comment(third)
			poll()
			merge(third)
			want("before a poll has listed the next merge", "own moved own own moved moved moved")
			o = open(t, d, definition.SyncAuth)
			want("after a restart", "own moved own own moved moved moved")
			poll()
			want("after the listing of that merge", "own moved own own moved moved moved")

			fourth := create(t, sim, "")
			comment(fourth)
			poll()
			comment(fourth)
			merge(fourth)
			want("a young comment that came with an old one", "own moved own own moved moved moved moved moved")
			comment(key)
			want("a comment after that read", "own moved own own moved moved moved moved moved own")
		})
	}
}

func TestFreshworksMergeOutlastsItsNote(t *testing.T) {
	patches := map[string]map[string]any{"body": {"body": "Merged from ticket 7"}}
	d, sim := fake(t, "freshdesk", patched(patches))
	o, key := open(t, d, d.Scope.Env.Auth), create(t, sim, "")
	sim.Use(func(s simkit.Tracker) { must(t, s.Comment(key, "Hello")) })
	_, err := o.(connectors.Source).Changes(t.Context(), connectors.Query{})
	must(t, err)
	for range 2 {
		if c := read(t, o, key).Comments()[0]; c.MergedFrom == "" {
			t.Errorf("%q does not count as moved", c.Body)
		}
		clear(patches)
	}
}

func TestMovedRecordIsNotRead(t *testing.T) {
	for name, moved := range map[string]map[string]map[string]any{
		"gitlab": {"iid": {"moved_to_id": 9, "state": "closed"}},
		"linear": {"key": {"key": "OTHER"}},
		"asana":  {"projects": {"projects": []any{}}},
	} {
		d, sim := fake(t, name, patched(moved))
		_, err := connectors.ReadOne(t.Context(), open(t, d, d.Scope.Env.Auth).(connectors.Source), create(t, sim, ""), connectors.Selection{})
		if connectors.ClassOf(err) != connectors.ClassNotFound {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestDeletionsAreNoticedByDefault(t *testing.T) {
	d, _ := fake(t, "asana", nil)
	for name, c := range open(t, d, d.Scope.Env.Auth).Capabilities().Collections {
		if !c.Complete {
			t.Errorf("the list of %s is not complete", name)
		}
	}
}

func TestPastedImageIsAFileAndItsTokenStays(t *testing.T) {
	for _, name := range []string{"freshdesk", "freshservice"} {
		d, sim := fake(t, name, func(next http.Handler) http.Handler {
			return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.RequestURI() != "/inline/attachment?token=eyJ0.eyJp.zSS2" {
					next.ServeHTTP(w, r)
				} else if _, err := io.WriteString(w, "pixels"); err != nil {
					t.Error(err)
				}
			})
		})
		image := `<img src="` + d.Scope.Env.URL + `/inline/attachment?token=eyJ0.eyJp.zSS2" class="fr-dib">`
		o, key := open(t, d, d.Scope.Env.Auth), create(t, sim, "")
		for path, body := range map[string]string{"PUT /api/v2/tickets/%s": "description", "POST /api/v2/tickets/%s/notes": "body"} {
			asUser(t, sim, fmt.Sprintf(path, key), map[string]any{body: "<p>See " + image + "</p>"})
		}
		rec := read(t, o, key)
		if len(rec.Attachments()) != 1 || strings.Contains(fmt.Sprint(rec.Fields, rec.Children), "eyJ") {
			t.Fatalf("%s: got %v", name, rec)
		}
		file := rec.Attachments()[0]
		text, err := markup.Read(markup.HTML, rec.Fields["description"].AsText())
		must(t, err)
		if !slices.Equal(markup.ImageNames(text), []string{file.Name}) {
			t.Errorf("%s: %q does not show %s", name, text, file.Name)
		}
		// The image must survive a partner's edit of the text.
		edited, err := markup.Write(markup.HTML, text+"\n\nEdited", rec.Fields["description"].AsText())
		must(t, err)
		write(t, o, connectors.Write{Kind: connectors.WriteUpdate, Key: key, Fields: map[string]value.Value{"description": value.Text(edited)}})
		if got := read(t, o, key).Attachments(); len(got) != 1 || got[0].Comment != "" {
			t.Errorf("%s: the description has lost its image: %+v", name, got)
		}
		wantDownload(t, o, key, file, "pixels")
	}
}

func TestImagePastedIntoZammadIsAFile(t *testing.T) {
	d, sim := fake(t, "zammad", nil)
	o, key, other := open(t, d, d.Scope.Env.Auth), create(t, sim, "a"), create(t, sim, "b")
	article := func(key connectors.Key, body string) {
		asUser(t, sim, "POST /api/v1/ticket_articles", map[string]any{"ticket_id": key, "content_type": "text/html", "body": body})
	}
	article(key, `See <img src="data:image/png;base64,cGl4ZWxz">`)
	rec := read(t, o, key)
	images, _ := markup.URLs(markup.HTML, rec.Comments()[0].Body)
	if files := rec.Attachments(); len(files) != 1 || files[0].Comment != rec.Comments()[0].Key || !slices.Equal(images, []string{files[0].URL}) {
		t.Fatalf("got %+v", rec.Children)
	}
	wantDownload(t, o, key, rec.Attachments()[0], "pixels")
	// A customer must not get the image of another ticket by naming its address.
	article(other, `<img src="`+images[0]+`">`)
	if _, err := o.(connectors.Downloader).Download(t.Context(), other, rec.Attachments()[0].Key); connectors.ClassOf(err) != connectors.ClassNotFound {
		t.Errorf("got %v", err)
	}
}

// asUser sends a request, such as "POST /path", to the fake of a help desk in the name of a person.
func asUser(t *testing.T, sim *simkit.Server, request string, body any) {
	t.Helper()
	content, err := json.Marshal(body)
	must(t, err)
	method, path, _ := strings.Cut(request, " ")
	r, w := httptest.NewRequestWithContext(t.Context(), method, path, bytes.NewReader(content)), httptest.NewRecorder()
	r.Header.Set("Content-Type", "application/json")
	if token := sim.Definition.UserAuth.Secret.Reveal(); sim.Definition.Connector == "zammad" {
		r.Header.Set("Authorization", "Token token="+token)
	} else {
		r.SetBasicAuth(token, "X")
	}
	if sim.ServeHTTP(w, r); w.Code >= http.StatusBadRequest {
		t.Fatalf("%s: %d %s", request, w.Code, w.Body)
	}
}

func wantDownload(t *testing.T, o connectors.Object, key connectors.Key, file connectors.Entry, want string) {
	t.Helper()
	body, err := o.(connectors.Downloader).Download(t.Context(), key, file.Key)
	must(t, err)
	defer body.Close()
	if content, err := io.ReadAll(body); err != nil || string(content) != want {
		t.Errorf("%s has %q: %v", file.Name, content, err)
	}
}
