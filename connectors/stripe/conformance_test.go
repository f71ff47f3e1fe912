package stripe

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/stripesim"
	"github.com/entente-sync/entente/crdt/value"
)

func TestConformance(t *testing.T) {
	for object, fields := range map[string]conformance.Fields{
		typeCustomer: {Text: "name", Enum: "tax_exempt", EnumValues: [2]string{"none", "exempt"}},
		typeProduct:  {Text: "name", Long: "description", MaxLongBytes: 5000},
	} {
		t.Run(object, func(t *testing.T) {
			t.Parallel()
			d, sim := conformance.Simulated(t, Spec(), stripesim.Definition(), simkit.Config{Quota: -1}, func(h http.Handler) http.Handler { return validated(t, h) })
			d.Fields, d.Scope.Object.Type, d.Scope.Links = fields, object, nil
			user := d.Scope.Env
			user.Name, user.Auth = "user", stripesim.Definition().UserAuth
			d.Scope.Users = conformance.UsersOf(openObject(t, user, object))
			d.Scope.Users.Delete = func(_ context.Context, key connectors.Key) (err error) {
				sim.Edit(func(e simkit.Editor) { _, err = e.(*stripesim.Account).Delete(object+"s", string(key)) })
				return err
			}
			d.Scope.Webhook = webhookOf(t, d.Scope)
			conformance.Run(t, d)
		})
	}
}

func openObject(t *testing.T, env connectors.Env, object string) connectors.Object {
	conn, err := open(env)
	must(t, err)
	t.Cleanup(func() { must(t, conn.Close()) })
	o, err := conn.Object(connectors.ObjectConfig{Type: object})
	must(t, err)
	return o
}

// webhookOf returns a Scope.Webhook that registers through the connector.
func webhookOf(t *testing.T, s conformance.Scope) func(context.Context, connectors.Key, connectors.Secret) (conformance.Delivery, error) {
	received := make(chan conformance.Delivery, 1)
	listener := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // a part fails the signature check
		select {
		case received <- conformance.Delivery{Header: r.Header, Body: body}:
		default:
		}
	}))
	t.Cleanup(listener.Close)
	registrar := openObject(t, s.Env, s.Object.Type).(connectors.WebhookRegistrar)
	return func(ctx context.Context, key connectors.Key, secret connectors.Secret) (conformance.Delivery, error) {
		if _, err := registrar.RegisterWebhook(ctx, connectors.Webhook{URL: listener.URL, Secret: secret}); err != nil {
			return conformance.Delivery{}, err
		}
		if err := s.Users.Edit(ctx, key, values{"name": value.Text("Hook")}); err != nil {
			return conformance.Delivery{}, err
		}
		select {
		case d := <-received:
			return d, nil
		case <-ctx.Done():
			return conformance.Delivery{}, ctx.Err()
		}
	}
}
