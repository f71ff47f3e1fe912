package azuredevops

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/sim/azuredevopssim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

func TestSignInPageIsUnauthenticated(t *testing.T) {
	f := startFixture(t, simkit.Config{Quota: -1})
	f.env.Auth.Secret = connectors.NewSecret("expired")
	f.env.Transport = handlerTransport{http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Header.Del("X-TFS-FedAuthRedirect")
		f.sim.ServeHTTP(w, r)
	})}
	o := openObject(t, f.env, defaultScope)
	_, writeErr := o.sendPatch(t.Context(), o.patchRequest(create(nil), []operation{testRev(1)}))
	_, downloadErr := o.openFile(t.Context(), "1")
	for _, err := range []error{o.Check(t.Context()), writeErr, downloadErr} {
		if e := f.wantError(err, connectors.ClassUnauthenticated, ""); e.Status != http.StatusNonAuthoritativeInfo {
			t.Errorf("status = %d", e.Status)
		}
	}
}

func TestRetryAfterOnSuccess(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	f := startFixture(t, simkit.Config{Quota: 12, Now: func() time.Time { return now }}) // one call in five minutes
	_, err := openObject(t, f.env, defaultScope).ListScopes(t.Context())
	f.must(err)
	f.env.Transport = handlerTransport{http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		response := httptest.NewRecorder()
		f.sim.ServeHTTP(response, r)
		w.Header().Set("Retry-After", response.Header().Get("Retry-After")) // without the quota headers
		w.WriteHeader(response.Code)
		_, _ = response.Body.WriteTo(w)
	})}
	o := openObject(t, f.env, defaultScope)
	_, err = o.ListScopes(t.Context())
	f.must(err)
	_, err = o.ListScopes(t.Context())
	if e := f.wantError(err, connectors.ClassThrottled, ""); e.RetryAfter < 5*time.Minute || f.calls() != 2 {
		t.Errorf("RetryAfter = %s, or the third call was sent", e.RetryAfter)
	}
}

func TestServicePrincipal(t *testing.T) {
	f := startFixture(t, simkit.Config{Quota: -1})
	f.env.Auth.Method, f.env.Auth.ClientID, f.env.Auth.OAuth = connectors.AuthClientCredentials, "sync", Spec().OAuth
	_, err := open(f.env)
	f.wantError(err, connectors.ClassInvalid, "auth.token_url")
	f.env.Auth.OAuth.TokenURL = "/tenant/oauth2/v2.0/token"
	f.must(openObject(t, f.env, defaultScope).Check(t.Context()))
}

func TestServerAccountsAndVersion(t *testing.T) {
	f := startFixture(t, simkit.Config{})
	server := simkit.New(azuredevopssim.Server(), simkit.Config{})
	t.Cleanup(server.Close)
	f.env.Transport = handlerTransport{server}
	f.wantError(openObject(t, f.env, defaultScope).Check(t.Context()), connectors.ClassInvalid, "options.api_version")
	f.env.Options = Options{APIVersion: "6.0"}
	f.sync = openObject(t, f.env, defaultScope)
	bob := value.Text(`CORP\bob`)
	key := f.write(f.sync, create(values{fieldTitle: value.Text("a"), "System.AssignedTo": bob}))
	f.write(f.sync, connectors.Write{Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Comments, Entry: connectors.EntryInput{Body: "b"}})
	if rec := f.read(key); !rec.Fields["System.AssignedTo"].Equal(bob) || !rec.Comments()[0].Author.Self {
		t.Errorf("record = %+v", rec)
	}
}

func TestServiceHooks(t *testing.T) {
	f := newFixture(t, defaultScope)
	f.sim.Admin = true
	deliveries := make(chan conformance.Delivery, 16)
	listener := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		deliveries <- conformance.Delivery{Header: r.Header, Body: body}
	}))
	defer listener.Close()
	old, secret := connectors.NewSecret("old"), connectors.NewSecret("current")
	other := f.write(f.alice, create(titled("other")))
	for _, s := range []connectors.Secret{old, secret} { // the second call must replace the subscriptions
		_, err := f.sync.RegisterWebhook(t.Context(), connectors.Webhook{URL: listener.URL, Secret: s})
		f.must(err)
	}
	key := f.write(f.alice, create(titled("a")))
	f.write(f.alice, update(key, titled("b")))
	f.write(f.alice, update(key, values{"parent": value.Text(string(other))}))
	f.write(f.alice, connectors.Write{Kind: connectors.WriteDelete, Key: key})
	for _, want := range []connectors.Hint{{Key: key, Revision: "1"}, {Key: key, Revision: "2"}, {Key: other}, {Key: key}, {Key: key}} {
		var d conformance.Delivery
		select {
		case d = <-deliveries:
		case <-time.After(time.Minute):
			t.Fatal("no delivery")
		}
		want.Partition = azuredevopssim.Project
		if hints, err := f.sync.ParseWebhook(d.Header, d.Body, secret); err != nil || len(hints) != 1 || hints[0] != want {
			t.Fatalf("hints = %+v, %v; want %+v", hints, err, want)
		}
		for _, wrong := range []connectors.Secret{old, {}} {
			_, err := f.sync.ParseWebhook(d.Header, d.Body, wrong)
			f.wantError(err, connectors.ClassUnauthenticated, "")
		}
	}

	inputs, r := consumerInputs(connectors.Webhook{URL: "https://agent.example/hook", Secret: secret}), http.Request{Header: http.Header{}}
	r.SetBasicAuth(inputs["basicAuthUsername"], inputs["basicAuthPassword"])
	_, err := f.sync.ParseWebhook(r.Header, []byte("<html>"), secret)
	f.wantError(err, connectors.ClassMalformed, "")
}
