package hubspot

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/sim/hubspotsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func TestConformance(t *testing.T) {
	for _, c := range []struct {
		typ    string
		fields conformance.Fields
		// The scope's pipeline, another one, and a stage of each.
		pipelines, stages [2]string
	}{
		{typ: typeContact, fields: conformance.Fields{Text: "lastname", Long: "message", Enum: "hs_lead_status", EnumValues: [2]string{"NEW", "OPEN"}}},
		{typ: typeCompany, fields: conformance.Fields{Text: "name", Long: "description", Enum: "industry", EnumValues: [2]string{"BANKING", "RETAIL"}}},
		{
			typeDeal,
			conformance.Fields{Text: "dealname", Long: "description", Enum: "dealstage", EnumValues: [2]string{"closedlost", "closedwon"}},
			[2]string{"default", "75001"},
			[2]string{"closedwon", "75002"},
		},
		{
			typeTicket,
			conformance.Fields{Text: "subject", Long: "content", Enum: "hs_ticket_priority", EnumValues: [2]string{"LOW", "HIGH"}},
			[2]string{"0", "76001"},
			[2]string{"1", "76002"},
		},
	} {
		t.Run(c.typ, func(t *testing.T) {
			t.Parallel()
			deliveries := make(chan conformance.Delivery, 1)
			listener := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				payload, _ := io.ReadAll(r.Body) // an incomplete one fails the signature check
				deliveries <- conformance.Delivery{Header: r.Header, Body: payload}
			}))
			t.Cleanup(listener.Close)

			def := hubspotsim.Definition()
			def.Options["archive_poll"], def.Options["webhook_url"] = "1ms", listener.URL
			if c.typ != typeCompany { // one type keeps the token of an app
				def.SyncAuth = simkit.TokenAuth(hubspotsim.ServiceKey)
			}
			d, sim := conformance.Simulated(t, Spec(), def, simkit.Config{Quota: -1}, func(h http.Handler) http.Handler { return validated(t, h, c.typ) })
			d.Fields = c.fields
			d.Fields.Set, d.Fields.Number, d.Fields.Person, d.Fields.PersonRef = "interests", "seats", propertyOwner, "bob@example.com"
			d.Scope.Object.Type, d.Scope.Object.Scope = c.typ, Scope{Pipeline: c.pipelines[0], PublicNotes: true}

			env := d.Scope.Env
			env.Auth, env.State = def.UserAuth, nil
			conn, err := open(env)
			must(t, err)
			t.Cleanup(func() { must(t, conn.Close()) })
			opened, err := conn.Object(d.Scope.Object)
			must(t, err)
			user := opened.(*object)
			d.Scope.Users = conformance.UsersOf(user)
			// The cases that break the network expect a create to be the first write.
			must(t, user.ensureCorrelation(t.Context(), &metadata{}))

			act := func(f func(*hubspotsim.Account) error) (err error) {
				sim.Use(func(tracker simkit.Tracker) { err = f(tracker.(*hubspotsim.Account)) })
				return err
			}
			d.Scope.Webhook = func(ctx context.Context, key connectors.Key, secret connectors.Secret) (conformance.Delivery, error) {
				if err := act(func(a *hubspotsim.Account) error {
					a.SetUpWebhook(listener.URL, secret.Reveal())
					defer a.SetUpWebhook("", "")
					return a.SetProperties(user.plural, key, map[string]string{c.fields.Text: "webhook"})
				}); err != nil {
					return conformance.Delivery{}, err
				}
				select {
				case d := <-deliveries:
					return d, nil
				case <-ctx.Done():
					return conformance.Delivery{}, ctx.Err()
				}
			}
			if user.pipeline != "" {
				move := func(i int) func(context.Context, connectors.Key) error {
					return func(_ context.Context, key connectors.Key) error {
						return act(func(a *hubspotsim.Account) error {
							return a.SetProperties(user.plural, key, map[string]string{user.pipeline: c.pipelines[i], user.stage: c.stages[i]})
						})
					}
				}
				d.Scope.Users.MoveOut, d.Scope.Users.MoveBack = move(1), move(0)
				d.Scope.Other = &connectors.ObjectConfig{Name: "other", Type: c.typ, Scope: Scope{Pipeline: c.pipelines[1]}}
			}
			if c.typ == typeTicket {
				d.Scope.Users.Merge = func(_ context.Context, key, into connectors.Key) error {
					return act(func(a *hubspotsim.Account) error { return a.Merge(user.plural, key, into) })
				}
				d.ListingDelay = time.Millisecond // MaxStaleness covers the simulator's lag
				d.Except = map[string]string{
					"entry-change-listed": "editing a note does not update its ticket; see UnlistedEntryChanges",
				}
			}
			conformance.Run(t, d)
		})
	}
}
