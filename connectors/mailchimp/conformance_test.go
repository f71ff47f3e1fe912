package mailchimp

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/conformance"
	"github.com/entente-sync/entente/connectors/kit/contract"
	"github.com/entente-sync/entente/connectors/sim/mailchimpsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
)

func validated(t *testing.T, h http.Handler) http.Handler {
	return contract.Wrap(t, "mailchimp-marketing.json", contract.Options{
		Prefix: "/3.0",
		Undescribed: []string{
			"GET /campaigns", "GET /campaigns/{id}", "GET /reports", "GET /reports/{id}/email-activity", "GET /reports/{id}/email-activity/{hash}",
		},
		Errata: []contract.Erratum{
			{Contains: "value must be an object", Pattern: regexp.MustCompile(`/merge_fields/[A-Z]+:`), Evidence: "merge fields are texts in mailchimp-elixir/member.create.json"},
			{Contains: "date-time", Pattern: regexp.MustCompile(`/timestamp_signup:`), Evidence: "an unset time is empty in mailchimp-elixir/member.create.json"},
		},
	}, h)
}

func TestConformance(t *testing.T) {
	start := func(t *testing.T) (conformance.Driver, *simkit.Server) {
		d, sim := conformance.Simulated(t, Spec(), mailchimpsim.Definition(), simkit.Config{Quota: -1}, func(h http.Handler) http.Handler { return validated(t, h) })
		d.ListingDelay = time.Millisecond // the simulator has no lag
		d.Scope.Webhook = nil
		return d, sim
	}
	t.Run("member", func(t *testing.T) {
		t.Parallel()
		d, _ := start(t)
		serial := 0
		d.Fields = conformance.Fields{
			Text: "FNAME", Set: fieldTags, Enum: fieldStatus, EnumValues: [2]string{"subscribed", "unsubscribed"},
			PerCreate: func() values {
				serial++
				return texts(fieldEmail, fmt.Sprintf("person%d@example.com", serial))
			},
		}
		d.Scope.Other = &connectors.ObjectConfig{Scope: Scope{Audience: mailchimpsim.OtherAudience}}
		d.Scope.Webhook = webhookOf(t, d.Scope)
		conformance.Run(t, d)
	})
	t.Run("campaign", func(t *testing.T) {
		t.Parallel()
		d, sim := start(t)
		d.Scope.Object.Type, d.Fields = objectCampaign, conformance.Fields{Text: "title"}
		d.Scope.Users = conformance.Users{
			Create: func(_ context.Context, fields values) (key connectors.Key, err error) {
				sim.Edit(func(e simkit.Editor) { key, err = e.CreateRow("contact", "campaign", values{"name": fields["title"]}) })
				return key, err
			},
			Edit: func(_ context.Context, key connectors.Key, fields values) (err error) {
				sim.Edit(func(e simkit.Editor) { err = e.EditRow("contact", "campaign", key, values{"name": fields["title"]}) })
				return err
			},
		}
		conformance.Run(t, d)
	})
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
	registrar := openObject(t, s.Env, s.Object).(connectors.WebhookRegistrar)
	return func(ctx context.Context, key connectors.Key, secret connectors.Secret) (conformance.Delivery, error) {
		if _, err := registrar.RegisterWebhook(ctx, connectors.Webhook{URL: listener.URL, Secret: secret}); err != nil {
			return conformance.Delivery{}, err
		}
		if err := s.Users.Edit(ctx, key, values{"LNAME": value.Text("Hook")}); err != nil {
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
