package jirasimtest

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

// RunConformance runs the conformance suite against a simulator, and validates the
// traffic of a Cloud variant. otherScope selects a second project.
func RunConformance(t *testing.T, spec connectors.Spec, def simkit.Definition, otherScope any) {
	config := simkit.Config{Quota: -1, Admin: true, Now: nowBetweenSeconds}
	d, _ := conformance.Simulated(t, spec, def, config, func(h http.Handler) http.Handler { return validate(t, def, h) })
	d.Fields = conformance.Fields{
		Text: "summary", Long: "description", Set: "labels", Number: "customfield_10052",
		Enum: "priority", EnumValues: [2]string{"Low", "High"}, Person: "assignee", PersonRef: "bob@example.com",
	}
	d.Scope.Other = &connectors.ObjectConfig{Name: "other", Scope: otherScope}
	open := func(env connectors.Env) (connectors.Connection, connectors.Object) {
		conn, err := spec.Open(env)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
		o, err := conn.Object(d.Scope.Object)
		if err != nil {
			t.Fatal(err)
		}
		return conn, o
	}

	userEnv := d.Scope.Env
	userEnv.Auth, userEnv.State = def.UserAuth, nil
	_, alice := open(userEnv)
	users := &d.Scope.Users
	users.Restrict = func(ctx context.Context, key connectors.Key) error {
		return users.Edit(ctx, key, map[string]value.Value{"security": value.Text("Internal")})
	}
	users.DeleteEntry = func(ctx context.Context, key connectors.Key, c connectors.Collection, entry string) error {
		w := connectors.Write{Kind: connectors.WriteDeleteEntry, Key: key, Collection: c, Entry: connectors.EntryInput{Key: entry}}
		return connectors.WriteOne(ctx, alice.(connectors.Sink), w).Err
	}
	// The evidence of a deletion is a webhook, which reaches the suite's connection
	// through the shared Env.State.
	conn, o := open(d.Scope.Env)
	awaitDeletion, deleteIssue := Listen(t, conn, o), users.Delete
	users.Delete = func(ctx context.Context, key connectors.Key) error {
		if err := deleteIssue(ctx, key); err != nil {
			return err
		}
		return awaitDeletion(ctx, key)
	}
	conformance.Run(t, d)
}

// nowBetweenSeconds is a clock that stays away from whole seconds. Such an update time makes the revision of Data Center provisional,
// so that it depends on the selection for a moment.
func nowBetweenSeconds() time.Time {
	now := time.Now()
	second := now.Truncate(time.Second)
	return second.Add(time.Millisecond + now.Sub(second)*9/10)
}

// Listen registers a webhook for o whose deliveries conn parses, as an agent's listener
// does. The result waits until a delivery has reported that an issue was deleted.
func Listen(t *testing.T, conn connectors.Connection, o connectors.Object) (awaitDeletion func(context.Context, connectors.Key) error) {
	secret := connectors.NewSecret("webhook-secret")
	delivered := make(chan struct{}, 1)
	listener := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // an incomplete body fails the signature check
		if _, err := conn.(connectors.WebhookParser).ParseWebhook(r.Header, body, secret); err != nil {
			t.Errorf("ParseWebhook: %v", err)
		}
		select {
		case delivered <- struct{}{}:
		default:
		}
	}))
	t.Cleanup(listener.Close)
	if _, err := o.(connectors.WebhookRegistrar).RegisterWebhook(t.Context(), connectors.Webhook{URL: listener.URL, Secret: secret}); err != nil {
		t.Fatal(err)
	}
	return func(ctx context.Context, key connectors.Key) error {
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		for {
			// Without the evidence, the issue is merely not found.
			_, err := connectors.ReadOne(ctx, o.(connectors.Source), key, connectors.Selection{})
			if connectors.ClassOf(err) != connectors.ClassNotFound {
				return err
			}
			select {
			case <-delivered:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
}
