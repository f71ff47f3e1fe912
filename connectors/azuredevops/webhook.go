package azuredevops

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// secretHeader carries the secret where basic authentication is not available.
const secretHeader = "X-Entente-Secret"

// hookEvents returns the events to subscribe to. A comment also raises workitem.updated.
func hookEvents() []string {
	return []string{"workitem.created", "workitem.updated", "workitem.deleted", "workitem.restored"}
}

const subscriptionsPath = "_apis/hooks/subscriptions"

// subscription is a service hook (https://learn.microsoft.com/rest/api/azure/devops/hooks).
type subscription struct {
	ID               string            `json:"id,omitempty"`
	Status           string            `json:"status"`
	PublisherID      string            `json:"publisherId"`
	EventType        string            `json:"eventType"`
	ResourceVersion  string            `json:"resourceVersion"`
	ConsumerID       string            `json:"consumerId"`
	ConsumerActionID string            `json:"consumerActionId"`
	PublisherInputs  map[string]string `json:"publisherInputs"`
	ConsumerInputs   map[string]string `json:"consumerInputs"`
}

// RegisterWebhook implements connectors.WebhookRegistrar with one subscription per event
// for the project. It replaces existing ones, which renews their secret and
// enables those that Azure DevOps disabled after failures.
func (o *object) RegisterWebhook(ctx context.Context, w connectors.Webhook) (time.Time, error) {
	if w.Secret.IsZero() || strings.ContainsAny(w.Secret.Reveal(), "\r\n") {
		return time.Time{}, o.env.BadSetting("webhook.secret", "the secret must be one line of text")
	}
	projectID, existing, err := o.findSubscriptions(ctx, w.URL)
	if err != nil {
		return time.Time{}, err
	}
	for _, event := range hookEvents() {
		s := subscription{
			Status: "enabled", PublisherID: "tfs", EventType: event, ResourceVersion: "1.0", ConsumerID: "webHooks", ConsumerActionID: "httpRequest",
			PublisherInputs: map[string]string{"projectId": projectID}, ConsumerInputs: consumerInputs(w),
		}
		r := o.request("create a service hook", http.MethodPost, subscriptionsPath)
		if i := slices.IndexFunc(existing, func(old subscription) bool { return old.EventType == event }); i >= 0 {
			s.ID = existing[i].ID
			r = o.request("update a service hook", http.MethodPut, subscriptionsPath+"/"+httpx.Path(s.ID))
			r.Idempotent = true
		}
		r.Body = s
		if err := o.Send(ctx, r); err != nil {
			return time.Time{}, err
		}
	}
	return time.Time{}, nil
}

// findSubscriptions returns the project's ID, and the service hooks that deliver the object's events to address.
func (o *object) findSubscriptions(ctx context.Context, address string) (string, []subscription, error) {
	projectID, err := o.projectID(ctx)
	if err != nil {
		return "", nil, err
	}
	r := o.getRequest("list service hooks", subscriptionsPath, "publisherId", "tfs", "consumerId", "webHooks")
	all, err := list[subscription](ctx, o.connection, r)
	return projectID, slices.DeleteFunc(all, func(s subscription) bool {
		return s.ConsumerInputs["url"] != address || s.PublisherInputs["projectId"] != projectID
	}), err
}

// consumerInputs prefers a password, which Azure DevOps hides from project administrators
// but accepts only for HTTPS. A third party gets no secret, because deliveries carry it as it is.
func consumerInputs(w connectors.Webhook) map[string]string {
	inputs := map[string]string{"url": w.URL, "resourceDetailsToSend": "all", "messagesToSend": "none", "detailedMessagesToSend": "none"}
	switch {
	case w.OmitContent:
		inputs["resourceDetailsToSend"] = "none"
	case strings.HasPrefix(w.URL, "https://"):
		inputs["basicAuthUsername"], inputs["basicAuthPassword"] = "entente", w.Secret.Reveal()
	default:
		inputs["httpHeaders"] = secretHeader + ":" + w.Secret.Reveal()
	}
	return inputs
}

// ParseWebhook implements connectors.WebhookParser. Service hooks are not signed: a
// delivery proves only that its sender knows the secret.
func (c *connection) ParseWebhook(header http.Header, body []byte, secret connectors.Secret) ([]connectors.Hint, error) {
	const op = "parse a service hook"
	_, password, _ := (&http.Request{Header: header}).BasicAuth()
	got, want := sha256.Sum256([]byte(cmp.Or(header.Get(secretHeader), password))), sha256.Sum256([]byte(secret.Reveal()))
	if secret.IsZero() || subtle.ConstantTimeCompare(got[:], want[:]) != 1 {
		return nil, c.Failure(op, connectors.ClassUnauthenticated, "", "the secret is missing or wrong")
	}
	var event struct {
		EventType string
		Resource  struct {
			// In workitem.updated, ID numbers the update and Fields holds old and new values.
			ID, WorkItemID, Rev int
			Fields              map[string]any
			Revision            workItem
			Relations           any
		}
	}
	if err := httpx.DecodeJSON(body, &event); err != nil {
		return nil, c.Malformed(op, "the body is not an event: "+err.Error())
	}
	if !strings.HasPrefix(event.EventType, "workitem.") {
		return nil, nil
	}
	resource := event.Resource
	item := workItem{ID: resource.ID, Fields: resource.Fields}
	if event.EventType == "workitem.updated" {
		item = workItem{ID: resource.WorkItemID, Fields: resource.Revision.Fields}
	}
	hint := connectors.Hint{Partition: item.text(fieldProject)}
	if item.ID > 0 {
		hint.Key = keyOf(item.ID)
	}
	// A link leaves rev unchanged, and a deletion may too.
	if hint.Key != "" && resource.Rev > 0 && resource.Relations == nil && slices.Contains(hookEvents()[:2], event.EventType) {
		hint.Revision = strconv.Itoa(resource.Rev)
	}
	return []connectors.Hint{hint}, nil
}

// CanOmitWebhookContent implements connectors.WebhookContentOmitter.
// A service hook can leave out the resource and the messages, but sends them by default.
func (c *connection) CanOmitWebhookContent(byHand bool) bool { return !byHand }

// UnregisterWebhook implements connectors.WebhookRegistrar.
func (o *object) UnregisterWebhook(ctx context.Context, address string) error {
	_, existing, err := o.findSubscriptions(ctx, address)
	if err != nil {
		return err
	}
	for _, s := range existing {
		if err := o.Send(ctx, o.request("delete a service hook", http.MethodDelete, subscriptionsPath+"/"+httpx.Path(s.ID))); err != nil {
			return err
		}
	}
	return nil
}

// WebhookScope implements connectors.WebhookRegistrar.
func (o *object) WebhookScope() string { return o.scope.Project }
