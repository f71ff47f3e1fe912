package servicenow

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/kit/contract"
	"github.com/entente-sync/entente/connectors/sim/servicenowsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func TestConformance(t *testing.T) {
	t.Run("audited", func(t *testing.T) {
		t.Parallel()
		runConformance(t, Audit)
	})
	t.Run("unaudited", func(t *testing.T) {
		t.Parallel()
		runConformance(t, None)
	})
}

func runConformance(t *testing.T, source string) {
	def := servicenowsim.Definition()
	def.Scope = map[string]string{
		"table": "incident", "query": "category=network", "restricted_field": "u_confidential", "history": source, "deletions": source,
	}
	// ServiceNow does not record the order of files within a second, nor that of comments
	// without audit. A second passes before each such write.
	var skipped atomic.Int64
	now := func() time.Time { return time.Now().Add(time.Duration(skipped.Load())) }
	d, sim := conformance.Simulated(t, Spec(), def, simkit.Config{Quota: -1, Admin: true, Now: now}, func(h http.Handler) http.Handler {
		return contract.Wrap(t, "servicenow-table.json", contract.Options{Undescribed: []string{
			"POST /api/now/v1/batch", "POST /api/now/attachment/file", "GET /api/now/attachment/{id}/file", "DELETE /api/now/attachment/{id}",
		}}, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, "/attachment/file") || source == None && r.Method == http.MethodPatch {
				skipped.Add(int64(time.Second))
			}
			h.ServeHTTP(w, r)
		}))
	})
	d.ListingDelay = 200 * time.Millisecond // the simulator has no lag
	d.Fields = conformance.Fields{
		Text: "short_description", Long: "description", Set: "watch_list", Number: "u_effort",
		Enum: "state", EnumValues: [2]string{"1", "2"}, Person: "assigned_to", PersonRef: "bob@example.com",
	}
	d.Except = map[string]string{"entry-change-listed": "deleting a file does not update its record; see UnlistedEntryChanges"}
	d.Scope.Other = &connectors.ObjectConfig{Name: "other", Scope: Scope{Table: "incident", Query: "category=database"}}

	set := func(field, text string) func(context.Context, connectors.Key) error {
		return func(_ context.Context, key connectors.Key) (err error) {
			use(sim, func(in *servicenowsim.Instance) { err = in.Update("incident", key, row{field: text}) })
			return err
		}
	}
	users := &d.Scope.Users
	users.Restrict, users.MoveOut, users.MoveBack = set("u_confidential", "true"), set("category", "software"), set("category", "network")
	userEnv := d.Scope.Env
	userEnv.Auth = def.UserAuth
	alice := openObject(t, userEnv, Scope{Table: "incident"})
	users.DeleteEntry = func(ctx context.Context, key connectors.Key, c connectors.Collection, entry string) error {
		if c == connectors.Comments {
			use(sim, func(in *servicenowsim.Instance) { in.DeleteJournalRow(entry) })
			return nil
		}
		return alice.detach(ctx, connectors.Write{Key: key, Entry: connectors.EntryInput{Key: entry}})
	}
	d.Scope.Webhook = func(ctx context.Context, key connectors.Key, secret connectors.Secret) (conformance.Delivery, error) {
		received := make(chan conformance.Delivery, 1)
		listener := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			select {
			case received <- conformance.Delivery{Header: r.Header, Body: body}:
			default:
			}
		}))
		t.Cleanup(listener.Close)
		use(sim, func(in *servicenowsim.Instance) { in.AddWebhookRule("incident", listener.URL, secret.Reveal()) })
		if err := set("short_description", "webhook")(ctx, key); err != nil {
			return conformance.Delivery{}, err
		}
		select {
		case delivery := <-received:
			return delivery, nil
		case <-time.After(time.Minute):
			return conformance.Delivery{}, errors.New("no webhook arrived")
		}
	}
	conformance.Run(t, d)
}

func use(sim *simkit.Server, f func(*servicenowsim.Instance)) {
	sim.Use(func(tracker simkit.Tracker) { f(tracker.(*servicenowsim.Instance)) })
}

func openObject(t testing.TB, env connectors.Env, scope Scope) *object {
	t.Helper()
	conn, err := Spec().Open(env)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	o, err := conn.Object(connectors.ObjectConfig{Name: "test", Scope: scope})
	if err != nil {
		t.Fatal(err)
	}
	return o.(*object)
}
