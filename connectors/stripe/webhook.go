package stripe

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/signature"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// signatureTolerance limits the age of a delivery. Stripe signs each attempt anew.
const signatureTolerance = 5 * time.Minute

// endpoint is a registered webhook. Stripe generates its signing secret and returns it only once.
// https://docs.stripe.com/api/webhook_endpoints
type endpoint struct {
	ID     string `json:"id"`
	Secret string `json:"secret"`
}

// endpointKey returns the key in Env.State of the endpoint that was registered with the configured
// secret. Changing that secret thus revokes the generated one.
func endpointKey(secret connectors.Secret) string { return "webhook/" + digest(secret.Reveal()) }

// storedEndpoint returns the zero endpoint if there is none.
func (c *connection) storedEndpoint(op string, secret connectors.Secret) (endpoint, error) {
	data, err := c.env.State.Get(endpointKey(secret))
	if err != nil {
		return endpoint{}, c.Unavailable(op, "read the signing secret", err)
	}
	var stored endpoint
	_ = json.Unmarshal(data, &stored) // a damaged one is registered again
	return stored, nil
}

// objectsByEvent returns the object type of each type of event that reports a change.
func (c *connection) objectsByEvent() map[string]string {
	types := map[string]string{}
	for name, o := range c.objects {
		for _, event := range o.(interface{ eventTypes() []string }).eventTypes() {
			types[event] = name
		}
	}
	return types
}

func (r *resource) eventTypes() []string { return r.events }

// ParseWebhook implements connectors.WebhookParser. The header Stripe-Signature has the form
// "t=SECONDS,v1=HEX", with several v1 while a secret is rolled. Its key is the generated secret, or
// the configured one for an endpoint that was created by hand.
// https://docs.stripe.com/webhooks#verify-manually
func (c *connection) ParseWebhook(header http.Header, body []byte, secret connectors.Secret) ([]connectors.Hint, error) {
	const op = "verify webhook"
	stored, err := c.storedEndpoint(op, secret)
	if err != nil {
		return nil, err
	}
	parts, _ := url.ParseQuery(strings.ReplaceAll(header.Get("Stripe-Signature"), ",", "&")) // a bad one matches nothing
	signed := append([]byte(parts.Get("t")+"."), body...)
	verify := func(key connectors.Secret, got string) error {
		return signature.VerifySHA256(c.env.Name, key, signed, "sha256="+got)
	}
	const maxSignatures = 4
	err = verify(secret, "")
	for _, got := range parts["v1"][:min(len(parts["v1"]), maxSignatures)] {
		if verify(secret, got) == nil || verify(connectors.NewSecret(stored.Secret), got) == nil {
			err = nil
		}
	}
	if err != nil {
		return nil, err
	}
	if sent, _ := strconv.ParseInt(parts.Get("t"), 10, 64); c.SystemTime().Sub(time.Unix(sent, 0)) > signatureTolerance {
		return nil, c.Failure(op, connectors.ClassUnauthenticated, "", "the signature is more than five minutes old, so the delivery may be a replay")
	}
	var e event
	if httpx.DecodeJSON(body, &e.node) != nil || e.text("type") == "" {
		return nil, c.Malformed("parse webhook", "the body is not an event")
	}
	name, ok := c.objectsByEvent()[e.text("type")]
	if !ok {
		return nil, nil
	}
	if strings.HasSuffix(e.text("type"), ".deleted") { // only a poll yields the tombstone
		return []connectors.Hint{{Partition: name}}, nil
	}
	return []connectors.Hint{{Partition: name, Key: e.key()}}, nil
}

// RegisterWebhook implements connectors.WebhookRegistrar. All objects share one endpoint, which does
// not expire. One that Stripe disabled, or whose signing secret is lost, is replaced.
func (c *connection) RegisterWebhook(ctx context.Context, w connectors.Webhook) (time.Time, error) {
	const op = "register webhook"
	if w.Secret.IsZero() {
		return time.Time{}, c.Rejected(op, "webhook.secret_file", "the secret is empty")
	}
	c.webhookMu.Lock()
	defer c.webhookMu.Unlock()
	stored, err := c.storedEndpoint(op, w.Secret)
	if err != nil {
		return time.Time{}, err
	}
	existing, err := c.listAll(ctx, "webhook_endpoints", nil, func(n node) bool { return n.id() == stored.ID || n.text("url") == w.URL })
	if err != nil {
		return time.Time{}, connectors.NotWritten(err)
	}
	for _, n := range existing {
		if n.id() == stored.ID && n.text("url") == w.URL && n.text("status") == "enabled" {
			return time.Time{}, nil
		}
		if err := c.Send(ctx, httpx.Delete(op, httpx.Path("v1", "webhook_endpoints", n.id()))); err != nil {
			return time.Time{}, err
		}
	}
	return time.Time{}, c.createEndpoint(ctx, op, w.URL, w.Secret)
}

func (c *connection) createEndpoint(ctx context.Context, op, address string, secret connectors.Secret) error {
	form := indexed("enabled_events", lists.SortedKeys(c.objectsByEvent())...)
	form.Set("url", address)
	form.Set("api_version", apiVersion)
	form.Set("description", "Entente")
	n, err := c.post(ctx, op, form, "webhook_endpoints")
	if err != nil {
		return err
	}
	if n.text("secret") == "" {
		return c.Unconfirmed(op, "the response lacks the signing secret, so deliveries cannot be verified; the agent polls instead")
	}
	if err := connectors.StoreJSON(c.env.State, endpointKey(secret), endpoint{n.id(), n.text("secret")}); err != nil {
		return c.Unavailable(op, "store the signing secret", err)
	}
	return nil
}

// UnregisterWebhook implements connectors.WebhookRegistrar.
func (c *connection) UnregisterWebhook(ctx context.Context, address string) error {
	existing, err := c.listAll(ctx, "webhook_endpoints", nil, func(n node) bool { return n.text("url") == address })
	if err != nil {
		return err
	}
	for _, n := range existing {
		if err := c.Send(ctx, httpx.Delete("delete webhook", httpx.Path("v1", "webhook_endpoints", n.id()))); err != nil {
			return err
		}
	}
	return nil
}

// WebhookScope implements connectors.WebhookRegistrar.
func (c *connection) WebhookScope() string { return "" }
