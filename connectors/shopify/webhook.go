package shopify

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/signature"
)

// verify checks a delivery's signature. Shopify signs the webhooks of an app with its client
// secret, and those that were added in the store's settings with a secret that is shown there.
// https://shopify.dev/docs/apps/build/webhooks/subscribe/https
func (c *connection) verify(header http.Header, body []byte, secret connectors.Secret) bool {
	if secret.IsZero() {
		return false
	}
	got, isApp := header.Get("X-Shopify-Hmac-Sha256"), c.env.Auth.Method == connectors.AuthClientCredentials
	return signature.MatchesBase64(secret.Reveal(), body, got) || isApp && signature.MatchesBase64(c.env.Auth.Secret.Reveal(), body, got)
}

// ParseWebhook implements connectors.WebhookParser.
func (c *connection) ParseWebhook(header http.Header, body []byte, secret connectors.Secret) ([]connectors.Hint, error) {
	if !c.verify(header, body, secret) {
		return nil, c.Failure("verify webhook", connectors.ClassUnauthenticated, "",
			"the signature is missing or wrong; the webhook secret must be the app's client secret")
	}
	var event node
	if err := httpx.DecodeJSON(body, &event); err != nil {
		return nil, c.Malformed("parse webhook", err.Error())
	}
	var hints []connectors.Hint
	add := func(partition, id string) {
		if isID(id) {
			hints = append(hints, connectors.Hint{Partition: partition, Key: connectors.Key(id)})
		}
	}
	switch subject, _, _ := strings.Cut(header.Get("X-Shopify-Topic"), "/"); subject {
	case "products":
		add(typeProduct, text(event, "id"))
		for _, variant := range list(event, "variants") {
			if text(variant, "sku") != "" {
				add(typeVariant, text(variant, "id"))
			}
		}
	case "inventory_levels":
		key := levelKey(text(event, "inventory_item_id"), text(event, "location_id"))
		if _, _, ok := splitLevelKey(key); ok {
			hints = append(hints, connectors.Hint{Partition: typeInventory, Key: key})
		}
	case "inventory_items":
		hints = append(hints, connectors.Hint{Partition: typeInventory})
	case "customers":
		add(typeCustomer, text(event, "id"))
	case "customers_email_marketing_consent":
		add(typeCustomer, text(event, "customer_id"))
	case "orders":
		add(typeOrder, text(event, "id"))
	}
	return hints, nil
}

// RegisterWebhook implements connectors.WebhookRegistrar. It subscribes to the object's topics that
// are not yet delivered to the address. Shopify chooses the secret; see verify.
// https://shopify.dev/docs/api/admin-graphql/2026-07/mutations/webhookSubscriptionCreate
func (o *object) RegisterWebhook(ctx context.Context, w connectors.Webhook) (time.Time, error) {
	const op = "register webhook"
	o.webhookMu.Lock()
	defer o.webhookMu.Unlock()
	existing, err := o.findSubscriptions(ctx, op, w.URL)
	if err != nil {
		return time.Time{}, connectors.NotWritten(err)
	}
	for _, topic := range o.topics {
		if i := slices.IndexFunc(existing, func(s any) bool { return text(s, "topic") == topic }); i >= 0 {
			if omits := len(list(existing[i], "includeFields")) > 0; omits == w.OmitContent {
				continue
			}
			if err := o.unsubscribe(ctx, op, existing[i]); err != nil {
				return time.Time{}, err
			}
		}
		input := node{"uri": w.URL, "format": "JSON"}
		if w.OmitContent {
			input["includeFields"] = identifyingFields(topic)
		}
		if _, err := o.execute(ctx, op, `mutation Subscribe($topic: WebhookSubscriptionTopic!, $input: WebhookSubscriptionInput!) {
			webhookSubscriptionCreate(topic: $topic, webhookSubscription: $input) { `+userErrors+` } }`,
			node{"topic": topic, "input": input}); err != nil {
			return time.Time{}, err
		}
	}
	return time.Time{}, nil
}

// identifyingFields returns the ID and the time in a topic's payload. Without the time, Shopify would
// drop a second change as a duplicate.
// https://shopify.dev/docs/apps/build/webhooks/delivery-structure
func identifyingFields(topic string) []string {
	switch {
	case strings.HasPrefix(topic, "INVENTORY_LEVELS_"):
		return []string{"inventory_item_id", "updated_at"}
	case topic == "CUSTOMERS_EMAIL_MARKETING_CONSENT_UPDATE":
		return []string{"customer_id", "email_marketing_consent.consent_updated_at"}
	}
	return []string{"id", "updated_at"}
}

// findSubscriptions returns the subscriptions that deliver the object's topics to address.
func (o *object) findSubscriptions(ctx context.Context, op, address string) ([]any, error) {
	resp, err := o.call(ctx, request{op, `query Subscriptions($uri: String!, $topics: [WebhookSubscriptionTopic!]) {
		webhookSubscriptions(first: 25, uri: $uri, topics: $topics) { nodes { id topic includeFields } } }`, node{"uri": address, "topics": o.topics}})
	return list(resp.data, "webhookSubscriptions", "nodes"), err
}

func (o *object) unsubscribe(ctx context.Context, op string, subscription any) error {
	_, err := o.execute(ctx, op, `mutation Unsubscribe($id: ID!) { webhookSubscriptionDelete(id: $id) { `+userErrors+` } }`, node{"id": text(subscription, "id")})
	return err
}

// CanOmitWebhookContent implements connectors.WebhookContentOmitter.
// Only the API can select the fields; the store's settings cannot.
func (c *connection) CanOmitWebhookContent(byHand bool) bool { return !byHand }

// UnregisterWebhook implements connectors.WebhookRegistrar.
func (o *object) UnregisterWebhook(ctx context.Context, address string) error {
	const op = "delete webhook"
	existing, err := o.findSubscriptions(ctx, op, address)
	if err != nil {
		return err
	}
	for _, s := range existing {
		if err := o.unsubscribe(ctx, op, s); err != nil {
			return err
		}
	}
	return nil
}

// WebhookScope implements connectors.WebhookRegistrar.
func (o *object) WebhookScope() string { return strings.Join(o.topics, " ") }
