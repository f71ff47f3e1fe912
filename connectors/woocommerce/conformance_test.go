package woocommerce

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/woocommercesim"
	"github.com/entente-sync/entente/crdt/value"
)

func TestConformance(t *testing.T) {
	for _, name := range Spec().Objects {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, sim := conformance.Simulated(t, Spec(), woocommercesim.Definition(), simkit.Config{}, func(h http.Handler) http.Handler {
				return validate(t, h)
			})
			user := d.Scope.Env
			user.Auth = sim.Definition.UserAuth
			d.Scope.Object.Type, d.Scope.Users = name, conformance.UsersOf(openObject(t, user, name))
			var serial atomic.Int64
			switch name {
			case typeProduct:
				d.Fields = conformance.Fields{Text: "name", Long: "description", Set: "tags", Enum: "status", EnumValues: [2]string{"draft", "publish"}}
			case typeVariant:
				d.Fields = conformance.Fields{Text: "sku"}
			case typeStock:
				d.Fields = conformance.Fields{Text: "sku", Number: fieldAvailable, PerCreate: func() values {
					return values{"variant": ref((&store{T: t, sim: sim}).create("catalog", "variant", values{"title": value.Text("Mug")}))}
				}}
			case typeCustomer:
				d.Fields = conformance.Fields{Text: "last_name", PerCreate: func() values {
					return values{"email": value.Text(fmt.Sprintf("customer%d@example.com", serial.Add(1)))}
				}}
			case typeOrder:
				d.Fields = conformance.Fields{Text: "note", Enum: "payment", EnumValues: [2]string{"authorized", "paid"}}
			}
			d.Scope.Webhook = captureWebhook(t, openObject(t, d.Scope.Env, name), d)
			conformance.Run(t, d)
		})
	}
}

func captureWebhook(t *testing.T, o *object, d conformance.Driver) func(context.Context, connectors.Key, connectors.Secret) (conformance.Delivery, error) {
	received := make(chan conformance.Delivery, 1)
	listener := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		select {
		case received <- conformance.Delivery{Header: r.Header, Body: body}:
		default:
		}
	}))
	t.Cleanup(listener.Close)
	return func(ctx context.Context, key connectors.Key, secret connectors.Secret) (conformance.Delivery, error) {
		// The second registration must replace the secret of the first.
		for _, secret := range []connectors.Secret{connectors.NewSecret("old"), secret} {
			if _, err := o.RegisterWebhook(ctx, connectors.Webhook{URL: listener.URL, Secret: secret}); err != nil {
				return conformance.Delivery{}, err
			}
		}
		if err := d.Scope.Users.Edit(ctx, key, values{d.Fields.Text: value.Text("webhook")}); err != nil {
			return conformance.Delivery{}, err
		}
		select {
		case delivery := <-received:
			return delivery, nil
		case <-time.After(time.Minute):
			return conformance.Delivery{}, context.DeadlineExceeded
		}
	}
}
