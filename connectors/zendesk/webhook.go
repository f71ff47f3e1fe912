package zendesk

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/connectors/kit/signature"
)

const eventPrefix = "zen:event-type:ticket."

// webhookEvents are the events that concern a field or a collection.
// https://developer.zendesk.com/api-reference/webhooks/event-types/ticket-events/
var webhookEvents = []string{
	"created", "comment_added", "comment_made_private", "comment_redacted", "attachment_redacted_from_comment",
	"subject_changed", "status_changed", "custom_status_changed", "priority_changed", "type_changed", "tags_changed",
	"agent_assignment_changed", "group_assignment_changed", "requester_changed", "organization_changed", "brand_changed",
	"form_changed", "problem_link_changed", "task_due_at_changed", "custom_field_changed", "merged", "soft_deleted", "undeleted",
}

// signingKey returns the key in Env.State of the signing secret that Zendesk generated
// when a webhook was registered with the configured secret. Changing the configured
// secret thus revokes the stored one until the webhook is registered again.
func signingKey(secret connectors.Secret) string {
	return "webhook-secret/" + schema.Digest([]byte(secret.Reveal()), 16)
}

// verify checks a signature against the configured secret, which is Zendesk's for a
// webhook that was created by hand, and against that of the registered webhook.
// https://developer.zendesk.com/documentation/webhooks/verifying/
func (c *connection) verify(header http.Header, body []byte, secret connectors.Secret) error {
	const op = "verify webhook"
	generated, err := c.env.State.Get(signingKey(secret))
	if err != nil {
		return c.Unavailable(op, "", err)
	}
	got, signed := header.Get("X-Zendesk-Webhook-Signature"), append([]byte(header.Get("X-Zendesk-Webhook-Signature-Timestamp")), body...)
	if signature.MatchesBase64(secret.Reveal(), signed, got) || signature.MatchesBase64(string(generated), signed, got) {
		return nil
	}
	return c.Failure(op, connectors.ClassUnauthenticated, "", "the signature is missing or wrong")
}

// ParseWebhook implements connectors.WebhookParser.
func (c *connection) ParseWebhook(header http.Header, body []byte, secret connectors.Secret) ([]connectors.Hint, error) {
	if err := c.verify(header, body, secret); err != nil {
		return nil, err
	}
	if len(body) == 0 {
		return nil, nil
	}
	var e struct {
		Type, Subject string
		Detail        struct {
			ActorID any `json:"actor_id"`
			GroupID any `json:"group_id"`
		}
	}
	if err := httpx.DecodeJSON(body, &e); err != nil {
		return nil, c.Malformed("parse webhook", err.Error())
	}
	name, isTicket := strings.CutPrefix(e.Type, eventPrefix)
	id := strings.TrimPrefix(e.Subject, "zen:ticket:")
	// One update causes an event for each field. The results of our own are known already.
	if own := c.self.Peek().ID; !isTicket || parseID(id) == 0 || own != 0 && parseID(fmt.Sprint(e.Detail.ActorID)) == own {
		return nil, nil
	}
	hint := connectors.Hint{Key: connectors.Key(id)}
	if m := c.meta.Peek(); m != nil && name != "group_assignment_changed" { // that one concerns the old group too
		hint.Partition = m.group(parseID(fmt.Sprint(e.Detail.GroupID))).Name
	}
	return []connectors.Hint{hint}, nil
}

// triggerEvents is the only subscription of a webhook that a trigger calls.
const triggerEvents = "conditional_ticket_events"

type webhook struct {
	ID, Name, Endpoint string
	Subscriptions      []string
}

func (h webhook) isTriggered() bool { return slices.Contains(h.Subscriptions, triggerEvents) }

// RegisterWebhook implements connectors.WebhookRegistrar. Events cannot be filtered, so
// the objects of a connection share one webhook. It does not expire. Events always have the
// ticket's subject and description, so a webhook without content is called by a trigger instead.
// https://developer.zendesk.com/api-reference/webhooks/webhooks-api/webhooks/
func (o *object) RegisterWebhook(ctx context.Context, w connectors.Webhook) (time.Time, error) {
	const op = "register webhook"
	if w.Secret.IsZero() {
		return time.Time{}, o.Rejected(op, "webhook.secret_file", "the secret is empty")
	}
	o.webhookMu.Lock()
	defer o.webhookMu.Unlock()
	id, err := o.saveWebhook(ctx, op, w)
	if err != nil {
		return time.Time{}, err
	}
	if w.OmitContent {
		return time.Time{}, o.saveTrigger(ctx, op, id)
	}
	var body struct {
		Signing struct{ Secret string } `json:"signing_secret"`
	}
	if err := o.Get(ctx, op, apiPath+httpx.Path("webhooks", id, "signing_secret"), nil, &body); err != nil {
		return time.Time{}, err
	}
	if body.Signing.Secret == "" {
		return time.Time{}, o.Lacks(op, "the signing secret")
	}
	if err := o.env.State.Set(signingKey(w.Secret), []byte(body.Signing.Secret)); err != nil {
		return time.Time{}, o.Unavailable(op, "store the signing secret", err)
	}
	return time.Time{}, nil
}

func (c *connection) webhookName() string { return "Entente " + c.env.Name }

// findWebhook returns the registered webhook that delivers to address, or the zero webhook.
func (c *connection) findWebhook(ctx context.Context, op, address string) (found webhook, err error) {
	err = c.eachPage(ctx, op, "webhooks", url.Values{"filter[name_contains]": {c.webhookName()}}, func(p listPage) error {
		for _, hook := range p.Webhooks { // another agent may use the same name with its own address
			if hook.Name == c.webhookName() && hook.Endpoint == address {
				found = hook
			}
		}
		return nil
	})
	return found, err
}

// deleteWebhook deletes the trigger first, which can be found only through its webhook.
func (c *connection) deleteWebhook(ctx context.Context, op string, hook webhook) error {
	if hook.isTriggered() {
		if err := c.deleteTrigger(ctx, op, hook.ID); err != nil {
			return err
		}
	}
	return c.Send(ctx, httpx.Delete(op, apiPath+httpx.Path("webhooks", hook.ID)))
}

// saveWebhook creates or updates a webhook, and returns its id.
func (c *connection) saveWebhook(ctx context.Context, op string, w connectors.Webhook) (id string, err error) {
	old, err := c.findWebhook(ctx, op, w.URL)
	if err != nil {
		return "", connectors.NotWritten(err)
	}
	if old.ID == "" || old.isTriggered() == w.OmitContent {
		id = old.ID
	} else if err := c.deleteWebhook(ctx, op, old); err != nil { // it cannot change between events and triggers
		return "", err
	}
	var events []string
	for _, e := range webhookEvents {
		events = append(events, eventPrefix+e)
	}
	if w.OmitContent {
		events = []string{triggerEvents}
	}
	r := httpx.Post(op, apiPath+"webhooks", map[string]any{"webhook": map[string]any{
		"name": c.webhookName(), "endpoint": w.URL, "http_method": "POST", "request_format": "json", "status": "active", "subscriptions": events,
	}})
	if id != "" {
		r.Method, r.Path = http.MethodPut, apiPath+httpx.Path("webhooks", id)
		return id, c.Send(ctx, r)
	}
	var created struct{ Webhook webhook }
	if _, err := c.JSON(ctx, r, &created); err != nil {
		return "", err
	}
	if created.Webhook.ID == "" {
		return "", c.Unconfirmed(op, "the response lacks the webhook")
	}
	return created.Webhook.ID, nil
}

// CanOmitWebhookContent implements connectors.WebhookContentOmitter.
// A trigger defines the body that it sends, but a webhook for events has the ticket's text.
func (c *connection) CanOmitWebhookContent(byHand bool) bool { return !byHand }

// UnregisterWebhook implements connectors.WebhookRegistrar.
func (o *object) UnregisterWebhook(ctx context.Context, address string) error {
	const op = "delete webhook"
	hook, err := o.findWebhook(ctx, op, address)
	if err != nil {
		return err
	}
	if hook.ID == "" {
		return nil
	}
	return o.deleteWebhook(ctx, op, hook)
}

// WebhookScope implements connectors.WebhookRegistrar.
func (o *object) WebhookScope() string { return "" }
