package conformance

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/options"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// Simulated starts a simulator for the duration of the test and returns a Driver
// for its default project. wrap, if not nil, wraps the simulator's handler:
//
//	func TestConformance(t *testing.T) {
//		d, _ := conformance.Simulated(t, acme.Spec(), acmesim.Definition(), simkit.Config{Quota: -1},
//			func(h http.Handler) http.Handler { return contract.Wrap(t, "acme.json", contract.Options{}, h) })
//		conformance.Run(t, d)
//	}
//
// The Driver has Users (see [UsersOf]), Calls, Links, BadAuth for tokens and passwords,
// and Webhook if the object is a WebhookRegistrar. Its Fields are empty, so the
// suite picks them. The caller may change all of these.
func Simulated(t T, spec connectors.Spec, def simkit.Definition, cfg simkit.Config, wrap func(http.Handler) http.Handler) (Driver, *simkit.Server) {
	t.Helper()
	sim := simkit.New(def, cfg)
	t.Cleanup(sim.Close)
	var handler http.Handler = sim
	if wrap != nil {
		handler = wrap(handler)
	}
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)

	parse := func(prototype any, settings map[string]string) any {
		v, problems := options.Parse(prototype, settings)
		if len(problems) > 0 {
			t.Fatalf("settings of simulator %s: %v", def.Name, problems)
		}
		return v
	}
	object := connectors.ObjectConfig{Name: "conformance", Scope: parse(spec.Scope, def.Scope)}
	envOf := func(name string, auth connectors.Auth) connectors.Env {
		if auth.OAuth.TokenURL == "" {
			auth.OAuth = spec.OAuth
		}
		return connectors.Env{
			Name: name, URL: server.URL, Options: parse(spec.Options, def.Options), Auth: auth, RatePerSecond: 1e6, Now: cfg.Now,
		}.WithDefaults()
	}
	connect := func(env connectors.Env) instance {
		in, err := open(t.Context(), spec, env, object)
		if err != nil {
			t.Fatalf("simulator %s: %v", def.Name, err)
		}
		t.Cleanup(in.close)
		return in
	}

	s := Scope{Env: envOf(def.Name, def.SyncAuth), Object: object, Users: UsersOf(connect(envOf("user", def.UserAuth)).object)}
	s.BadAuth = wrongSecret(s.Env.Auth)
	s.Calls = func() (n int) {
		for _, count := range sim.Counts().ByKind {
			n += count
		}
		return n
	}
	s.Links = func(key connectors.Key) (links []simkit.Link) {
		sim.Use(func(tracker simkit.Tracker) {
			for _, ticket := range tracker.Tickets() {
				if ticket.Key == key {
					links = ticket.Links
				}
			}
		})
		return links
	}
	if registrar, ok := connect(s.Env).object.(connectors.WebhookRegistrar); ok {
		s.Webhook = captureWebhook(t, registrar, sim)
	}
	return Driver{Spec: spec, Scope: s}, sim
}

func implements[I any](v any) bool {
	_, ok := v.(I)
	return ok
}

// wrongSecret returns auth with another secret, or nil if the method needs more
// than an arbitrary text.
func wrongSecret(auth connectors.Auth) *connectors.Auth {
	if auth.Method != connectors.AuthToken && auth.Method != connectors.AuthBasic {
		return nil
	}
	auth.Secret = connectors.NewSecret("wrong-" + canary)
	return &auth
}

// captureWebhook returns a Scope.Webhook that subscribes through the connector
// and edits the ticket through the simulator's Tracker.
func captureWebhook(t T, registrar connectors.WebhookRegistrar, sim *simkit.Server) func(context.Context, connectors.Key, connectors.Secret) (Delivery, error) {
	const timeout = time.Minute
	received := make(chan Delivery, 1)
	listener := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil || !bytes.Contains(body, []byte(webhookTitle)) {
			return // a ping, or a change by another case
		}
		select {
		case received <- Delivery{r.Header, body}:
		default:
		}
	}))
	t.Cleanup(listener.Close)
	return func(ctx context.Context, key connectors.Key, secret connectors.Secret) (Delivery, error) {
		if _, err := registrar.RegisterWebhook(ctx, connectors.Webhook{URL: listener.URL, Secret: secret}); err != nil {
			return Delivery{}, err
		}
		var err error
		sim.Use(func(tracker simkit.Tracker) { err = tracker.Edit(key, map[string]string{"title": webhookTitle}) })
		if err != nil {
			return Delivery{}, err
		}
		select {
		case d := <-received:
			return d, nil
		case <-time.After(timeout):
			return Delivery{}, fmt.Errorf("no webhook with the new title arrived within %s", timeout)
		}
	}
}

const webhookTitle = "conformance webhook"
