package github_test

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/github"
	"github.com/entente-sync/entente/connectors/kit/signature"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
)

func TestBadSettings(t *testing.T) {
	for field, env := range map[string]connectors.Env{
		"url":                     {URL: "https://github.com/globex/app"},
		"options.api":             {Options: github.Options{API: "soap"}},
		"options.installation_id": {Options: github.Options{InstallationID: 1}},
		"auth.client_id":          {Auth: connectors.Auth{Method: connectors.AuthApp}},
	} {
		_, err := github.Spec().Open(env)
		wantError(t, field, err, connectors.ClassInvalid, field)
	}
	conn := must(github.Spec().Open(connectors.Env{}))
	defer conn.Close()
	for _, name := range []string{"", "app", "globex/..", "globex/app/issues", "globex/app?x"} {
		_, err := conn.Object(connectors.ObjectConfig{Scope: github.Scope{Repository: name}})
		wantError(t, name, err, connectors.ClassInvalid, "scope.repository")
	}
}

func TestApp(t *testing.T) {
	key := must(rsa.GenerateKey(rand.Reader, 1024))
	secret := connectors.NewSecret(string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})))
	bothAPIs(t, func(t *testing.T, w *world) {
		w.use(func(g *githubsim.GitHub) error { g.InstallApp("Iv1.test", &key.PublicKey); return nil })
		w.env.URL += "/api/v3"
		w.env.Auth = connectors.Auth{Method: connectors.AuthApp, ClientID: "Iv1.test", Secret: secret}
		w.reopen()
		if err := w.Check(t.Context()); err != nil {
			t.Fatal(err)
		}
		write := create(fields{"title": text("t"), "labels": set("bug")})
		write.Correlation = correlation
		issue := w.write(write).Key
		w.advance(2 * time.Hour) // the token expires
		if rec := w.read(issue); !rec.CreatedBy.Self || rec.Correlation != correlation || !rec.History[0].Actor.Self {
			t.Errorf("the app does not recognize its own issue: %+v", rec)
		}
		if keys := must(w.Find(t.Context(), correlation)); len(keys) != 1 {
			t.Errorf("found %v", keys)
		}
		if n := w.sim.Counts().ByPattern["POST /api/v3/app/installations/{id}/access_tokens"]; n != 2 {
			t.Errorf("%d tokens were issued, want 2", n)
		}

		w.env.Options = github.Options{InstallationID: 1}
		w.reopen()
		wantError(t, "unknown installation", w.Check(t.Context()), connectors.ClassUnauthenticated, "")
		w.env.Auth.Secret = connectors.NewSecret("not a key")
		w.reopen()
		wantError(t, "bad key", w.Check(t.Context()), connectors.ClassUnauthenticated, "auth.secret")
	})
}

func TestPrimaryRateLimit(t *testing.T) {
	for _, api := range []string{"graphql", "rest"} {
		w := newWorld(t, setup{quota: 5, options: github.Options{API: api}})
		key := w.userCreates("t")
		w.read(key)
		w.advance(20 * time.Minute)
		var err error
		for i := 0; err == nil && i < 10; i++ {
			w.reopen() // a new connection learns of the limit from GitHub's refusal
			err = w.readError(key)
		}
		if wait := wantError(t, api, err, connectors.ClassThrottled, "").RetryAfter; wait.Round(time.Minute) != 40*time.Minute {
			t.Errorf("%s: RetryAfter = %s, want the 40 minutes until the reset", api, wait)
		}
		w.advance(41 * time.Minute)
		w.read(key)
	}
}

func TestSecondaryRateLimit(t *testing.T) {
	w := newWorld(t, setup{quota: 5000})
	write := create(fields{"title": text("t")})
	for range 80 {
		w.write(write)
	}
	if wait := wantError(t, "the 81st issue in a minute", w.try(write).Err, connectors.ClassThrottled, "").RetryAfter; wait != time.Minute {
		t.Errorf("RetryAfter = %s, want a minute", wait)
	}
	w.advance(time.Minute)
	w.write(write)
}

func TestGraphQLErrors(t *testing.T) {
	for _, tc := range []struct {
		body        string
		read, write connectors.Class
	}{
		{`{"errors":[{"type":"RATE_LIMITED","message":"the reason"}]}`, connectors.ClassThrottled, connectors.ClassThrottled},
		{`{"data":null,"errors":[{"message":"Something went wrong: the reason"}]}`, connectors.ClassUnavailable, connectors.ClassAmbiguous},
		{`{"errors":[{"message":"the reason","path":["fragment issue","parent"],"extensions":{"code":"undefinedField"}}]}`, connectors.ClassUnavailable, connectors.ClassUnavailable},
		{`{"data":{"x":null},"errors":[{"type":"FORBIDDEN","path":["x"],"message":"the reason"}]}`, connectors.ClassDenied, connectors.ClassDenied},
		{`{"errors":[{"type":"UNPROCESSABLE","message":"the reason: private title"}]}`, connectors.ClassInvalid, connectors.ClassInvalid},
		{`{"data":{}}`, connectors.ClassMalformed, connectors.ClassAmbiguous},
	} {
		w := newWorld(t, setup{wrap: func(h http.Handler) http.Handler {
			return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/graphql" {
					_, _ = io.WriteString(rw, tc.body)
					return
				}
				h.ServeHTTP(rw, r)
			})
		}})
		key := w.userCreates("t")
		readErr := wantError(t, "read: "+tc.body, w.readError(key), tc.read, "")
		writeErr := wantError(t, "write: "+tc.body, w.try(update(key, fields{"title": text("private title")})).Err, tc.write, "")
		for _, err := range []error{&readErr, &writeErr} {
			if strings.Contains(err.Error(), "the reason") != strings.Contains(tc.body, "the reason") {
				t.Errorf("%s: the error lacks GitHub's message: %v", tc.body, err)
			}
		}
		if strings.Contains(writeErr.Error(), "private") {
			t.Errorf("an error quotes a value: %v", writeErr)
		}
	}
}

func TestWebhooks(t *testing.T) {
	w := newWorld(t, setup{})
	w.sim.Admin = true
	key := w.userCreates("t")
	deliveries := make(chan conformance.Delivery, 10)
	listener := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		deliveries <- conformance.Delivery{Header: r.Header, Body: must(io.ReadAll(r.Body))}
	}))
	defer listener.Close()
	conn := must(github.Spec().Open(w.env))
	defer conn.Close()
	parser := conn.(connectors.WebhookParser)
	expect := func(d conformance.Delivery, secret string, want ...connectors.Hint) {
		t.Helper()
		if got, err := parser.ParseWebhook(d.Header, d.Body, connectors.NewSecret(secret)); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: hints %v, %v; want %v", d.Header.Get("X-GitHub-Event"), got, err, want)
		}
	}
	must(w.RegisterWebhook(t.Context(), connectors.Webhook{URL: listener.URL, Secret: connectors.NewSecret("old")}))
	expect(<-deliveries, "old") // the ping
	must(w.RegisterWebhook(t.Context(), connectors.Webhook{URL: listener.URL, Secret: connectors.NewSecret("new")}))

	w.userEdits(key, "title", "u")
	expect(<-deliveries, "new", connectors.Hint{Partition: githubsim.Repository})
	w.use(func(g *githubsim.GitHub) error { return g.Comment(g.AddPullRequest("pull request"), "review") })
	expect(<-deliveries, "new")
	w.use(func(g *githubsim.GitHub) error { return g.Delete(key) })
	d := <-deliveries
	expect(d, "new", connectors.Hint{Partition: githubsim.Repository, Key: key})

	d.Body = []byte(url.Values{"payload": {string(d.Body)}}.Encode())
	d.Header.Set("X-Hub-Signature-256", signature.SHA256("new", d.Body))
	expect(d, "new", connectors.Hint{Partition: githubsim.Repository, Key: key})
}

func TestMissingGraphQLValueIsNotEmpty(t *testing.T) {
	for _, name := range []string{"body", "title", "labels"} {
		w := newWorld(t, setup{wrap: func(h http.Handler) http.Handler {
			return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
				if r.URL.Path != "/graphql" {
					h.ServeHTTP(rw, r)
					return
				}
				answer := httptest.NewRecorder()
				h.ServeHTTP(answer, r)
				_, _ = io.WriteString(rw, strings.ReplaceAll(answer.Body.String(), `"`+name+`":`, `"other":`))
			})
		}})
		key := w.userCreates("t")
		w.userEdits(key, "description", "text")
		w.userEdits(key, "labels", "bug")
		if f := w.read(key).Fields; f["body"].AsText() != "text" || f["title"].AsText() != "t" || f["labels"].Len() != 1 {
			t.Errorf("without %s in the response, the fields are %v", name, f)
		}
	}
}

// GitHub answers 404 both for a repository that does not exist and for one that the account may not see.
func TestMisspelledRepository(t *testing.T) {
	w := newWorld(t, setup{})
	w.scope.Repository += "x"
	w.reopen()
	_, listErr := w.object.Changes(t.Context(), connectors.Query{})
	for _, err := range []error{w.object.Check(t.Context()), listErr} {
		e, ok := errors.AsType[*connectors.Error](err)
		if !ok || e.Class != connectors.ClassDenied || e.Status != http.StatusNotFound {
			t.Fatalf("got %v, want a denial with status 404", err)
		}
		if !strings.Contains(e.Message, w.scope.Repository+" is misspelled") || !strings.HasPrefix(e.Hint, "check the spelling") {
			t.Errorf("message %q and hint %q do not name the spelling first", e.Message, e.Hint)
		}
	}
}
