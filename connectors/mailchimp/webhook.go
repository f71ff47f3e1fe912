package mailchimp

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/connectors/kit/signature"
)

// webhook is a subscription to the events of an audience. Mailchimp generates its signing secret
// and returns it only once.
// https://mailchimp.com/developer/marketing/api/list-webhooks/
type webhook struct {
	ID            string `json:"id"`
	URL           string `json:"url"`
	SigningSecret string `json:"signing_secret"`
}

// webhookKey returns the key in Env.State of the webhook that was registered with the configured
// secret. Changing that secret thus revokes the generated one.
func webhookKey(audience string, secret connectors.Secret) string {
	return "webhook/" + schema.Digest([]byte(audience+" "+secret.Reveal()), 16)
}

// storedWebhook returns the zero webhook if there is none.
func (c *connection) storedWebhook(op, audience string, secret connectors.Secret) (webhook, error) {
	data, err := c.env.State.Get(webhookKey(audience, secret))
	if err != nil {
		return webhook{}, c.Unavailable(op, "read the signing secret", err)
	}
	var hook webhook
	_ = json.Unmarshal(data, &hook) // a damaged one is registered again
	return hook, nil
}

// ParseWebhook implements connectors.WebhookParser. The header X-Mailchimp-Signature has the form
// "t=SECONDS,v1=HEX". Its key is the generated secret, or the configured one for a webhook that was
// created by hand. The time is not checked, because a replay only causes a poll.
func (c *connection) ParseWebhook(header http.Header, body []byte, secret connectors.Secret) ([]connectors.Hint, error) {
	const op = "verify webhook"
	form, formErr := url.ParseQuery(string(body))
	audience := form.Get("data[list_id]")
	hook, err := c.storedWebhook(op, audience, secret)
	if err != nil {
		return nil, err
	}
	parts, _ := url.ParseQuery(strings.ReplaceAll(header.Get("X-Mailchimp-Signature"), ",", "&")) // a bad one matches nothing
	signed, got := append([]byte(parts.Get("t")+"."), body...), "sha256="+parts.Get("v1")
	if signature.VerifySHA256(c.env.Name, connectors.NewSecret(hook.SigningSecret), signed, got) != nil {
		if err := signature.VerifySHA256(c.env.Name, secret, signed, got); err != nil {
			return nil, err
		}
	}
	if formErr != nil || audience == "" {
		return nil, c.Malformed("parse webhook", "the body is not a form with the id of an audience")
	}
	return []connectors.Hint{{Partition: audience}}, nil // an event has no contact_id
}

// RegisterWebhook implements connectors.WebhookRegistrar. A webhook does not expire. One whose
// signing secret is lost is replaced.
func (a audience) RegisterWebhook(ctx context.Context, w connectors.Webhook) (time.Time, error) {
	const op = "register webhook"
	if w.Secret.IsZero() {
		return time.Time{}, a.Rejected(op, "webhook.secret_file", "the secret is empty")
	}
	a.webhookMu.Lock()
	defer a.webhookMu.Unlock()
	stored, err := a.storedWebhook(op, a.id, w.Secret)
	if err != nil {
		return time.Time{}, err
	}
	var list struct{ Webhooks []webhook }
	if err := a.Get(ctx, op, apiPath("lists", a.id, "webhooks"), nil, &list); err != nil {
		return time.Time{}, a.explainMissing(op, connectors.NotWritten(err))
	}
	for _, hook := range list.Webhooks {
		switch {
		case hook.ID == stored.ID && hook.URL == w.URL:
			return time.Time{}, nil
		case hook.ID == stored.ID || hook.URL == w.URL:
			r := httpx.Delete(op, apiPath("lists", a.id, "webhooks", hook.ID))
			if err := a.Send(ctx, r); err != nil {
				return time.Time{}, err
			}
		}
	}
	return time.Time{}, a.createWebhook(ctx, op, w.URL, w.Secret)
}

// createWebhook includes changes through the API, which other integrations use too.
func (a audience) createWebhook(ctx context.Context, op, address string, secret connectors.Secret) error {
	var hook webhook
	if _, err := a.JSON(ctx, httpx.Post(op, apiPath("lists", a.id, "webhooks"), map[string]any{
		"url":     address,
		"events":  map[string]bool{"subscribe": true, "unsubscribe": true, "profile": true, "upemail": true, "cleaned": true, "campaign": true},
		"sources": map[string]bool{"user": true, "admin": true, "api": true},
	}), &hook); err != nil {
		return err
	}
	if hook.ID == "" || hook.SigningSecret == "" {
		return a.Unconfirmed(op, "the response lacks the signing secret, so deliveries cannot be verified; the agent polls instead")
	}
	if err := connectors.StoreJSON(a.env.State, webhookKey(a.id, secret), hook); err != nil {
		return a.Unavailable(op, "store the signing secret", err)
	}
	return nil
}

// UnregisterWebhook implements connectors.WebhookRegistrar.
func (a audience) UnregisterWebhook(ctx context.Context, address string) error {
	const op = "delete webhook"
	var list struct{ Webhooks []webhook }
	if err := a.Get(ctx, op, apiPath("lists", a.id, "webhooks"), nil, &list); err != nil {
		return a.explainMissing(op, err)
	}
	for _, hook := range list.Webhooks {
		if hook.URL == address { // an audience has at most one for a URL
			return a.Send(ctx, httpx.Delete(op, apiPath("lists", a.id, "webhooks", hook.ID)))
		}
	}
	return nil
}

// WebhookScope implements connectors.WebhookRegistrar.
func (a audience) WebhookScope() string { return a.id }
