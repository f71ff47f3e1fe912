package shopify_test

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/shopify"
	"github.com/entente-sync/entente/connectors/shopify/shopifytest"
	"github.com/entente-sync/entente/connectors/sim/shopifysim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// withVariants returns the connector, changed so that the create of an inventory level first adds
// a variant with its SKU. The suite knows only one object, and treats the SKU as free text.
func withVariants(s *store) connectors.Spec {
	spec := shopify.Spec()
	spec.Open = func(env connectors.Env) (connectors.Connection, error) {
		conn, err := shopify.Spec().Open(env)
		if err != nil {
			return nil, err
		}
		return variantAdder{conn, conn.(connectors.WebhookParser), s}, nil
	}
	return spec
}

type variantAdder struct {
	connectors.Connection
	connectors.WebhookParser
	store *store
}

func (a variantAdder) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	o, err := a.Connection.Object(cfg)
	if err != nil {
		return nil, err
	}
	return levelsWithVariants{o.(object), a.store}, nil
}

type levelsWithVariants struct {
	object
	store *store
}

func (l levelsWithVariants) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	for _, w := range ws {
		if _, ok := w.Fields["variant"]; w.Kind == connectors.WriteCreate && !ok { // a repeated write has one
			w.Fields["variant"] = text(l.store.add("catalog", "variant", values{"sku": w.Fields["sku"]}))
		}
	}
	return l.object.Write(ctx, ws)
}

func TestConformance(t *testing.T) {
	for _, tc := range []struct {
		object, pact, record string
		fields               conformance.Fields
	}{
		{"product", "catalog", "product", conformance.Fields{
			Text: "title", Long: "description", Set: "tags", Enum: "status", EnumValues: [2]string{"draft", "active"},
		}},
		{"variant", "catalog", "variant", conformance.Fields{Text: "barcode", PerCreate: func() values {
			return values{"sku": text(rand.Text())}
		}}},
		{"inventory", "catalog", "stock", conformance.Fields{Text: "sku", Number: "available", OnCreate: values{"location": text("default")}}},
		{"customer", "contact", "contact", conformance.Fields{
			Text: "last_name", Set: "tags", Enum: "email_marketing", EnumValues: [2]string{"subscribed", "unsubscribed"},
			PerCreate: func() values {
				return values{"email": text(rand.Text() + "@example.com")}
			},
		}},
		{"order", "order", "order", conformance.Fields{
			Text: "note", Set: "tags", Enum: "financial_status", EnumValues: [2]string{"pending", "paid"},
			OnCreate: values{"line_items": connectors.Items([]values{line("MUG", 1, "9.99")})},
		}},
	} {
		t.Run(tc.object, func(t *testing.T) {
			t.Parallel()
			d, sim := conformance.Simulated(t, shopify.Spec(), shopifysim.Definition(), simkit.Config{Quota: -1}, func(h http.Handler) http.Handler {
				return shopifytest.Wrap(t, h)
			})
			s := &store{t: t, sim: sim, env: d.Scope.Env}
			d.Fields, d.Scope.Object.Type = tc.fields, tc.object
			d.Scope.Users = conformance.UsersOf(s.open(tc.object))
			if tc.object == "inventory" {
				d.Spec, d.Scope.UnknownKey = withVariants(s), "1@2"
				d.Except = map[string]string{"budget-edit": "the suite edits the SKU, which takes a fourth call to look for a variant that has it"}
				d.Scope.Users = conformance.UsersOf(levelsWithVariants{s.open(tc.object), s})
			}
			d.Scope.BadAuth = &connectors.Auth{Method: connectors.AuthToken, Secret: connectors.NewSecret("wrong-token")}
			d.Scope.Links = nil
			d.Scope.Webhook = func(ctx context.Context, key connectors.Key, secret connectors.Secret) (conformance.Delivery, error) {
				s.shop(func(shop *shopifysim.Shop) { shop.AppSecret = secret.Reveal() })
				deliveries := s.subscribe(tc.object)
				s.edit(tc.pact, tc.record, key, values{tc.fields.Text: text("changed")})
				select {
				case delivery := <-deliveries:
					return delivery, nil
				case <-ctx.Done():
					return conformance.Delivery{}, errors.New("no webhook arrived")
				}
			}
			conformance.Run(t, d)
		})
	}
}
