package github

import (
	"bytes"
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/signature"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func (c *connection) webhookEvents() []string {
	if c.options.DisableSubIssues {
		return []string{"issues", "issue_comment"}
	}
	return []string{"issues", "issue_comment", "sub_issues"}
}

// ParseWebhook implements connectors.WebhookParser. See
// https://docs.github.com/webhooks/using-webhooks/validating-webhook-deliveries.
//
// A hint names an issue only if Changes may not list the event. Otherwise the
// issue would be read twice, once for the hint and once for the listing.
func (c *connection) ParseWebhook(header http.Header, body []byte, secret connectors.Secret) ([]connectors.Hint, error) {
	if err := signature.VerifySHA256(c.env.Name, secret, body, header.Get("X-Hub-Signature-256")); err != nil {
		return nil, err
	}
	name := header.Get("X-GitHub-Event")
	if !slices.Contains(c.webhookEvents(), name) {
		return nil, nil
	}
	if bytes.HasPrefix(body, []byte("payload=")) { // GitHub's default content type is a form
		form, _ := url.ParseQuery(string(body)) // a bad payload fails below
		body = []byte(form.Get("payload"))
	}
	var payload struct {
		Action     string
		Repository struct {
			FullName string `json:"full_name"`
		}
		Issue struct {
			Number      int
			PullRequest *struct{} `json:"pull_request"`
		}
	}
	if httpx.DecodeJSON(body, &payload) != nil || payload.Repository.FullName == "" {
		return nil, c.Malformed("parse a webhook", "the body is not an event of a GitHub repository")
	}
	if payload.Issue.PullRequest != nil {
		return nil, nil
	}
	hint := connectors.Hint{Partition: payload.Repository.FullName}
	// "unlabeled" may take the issue out of the scope, and with it out of the listing.
	if payload.Issue.Number > 0 && slices.Contains([]string{"deleted", "transferred", "unlabeled"}, payload.Action) {
		hint.Key = keyOf(payload.Issue.Number)
	}
	return []connectors.Hint{hint}, nil
}

type hook struct {
	ID     int64
	Config struct{ URL string }
}

func (h hook) valid() bool { return h.ID > 0 }

// findHook returns the id of the hook that delivers to address, or 0.
func (o *object) findHook(ctx context.Context, op, address string) (int64, error) {
	hooks, err := fetchAll(ctx, o.connection, op, o.path("hooks"), func(h hook) int64 { return h.ID })
	return lists.Find(hooks, func(h hook) bool { return h.Config.URL == address }).ID, err
}

// RegisterWebhook implements connectors.WebhookRegistrar. GitHub never returns a
// hook's secret, so an existing hook is always updated. Hooks do not expire.
func (o *object) RegisterWebhook(ctx context.Context, w connectors.Webhook) (time.Time, error) {
	const op = "register a webhook"
	if w.Secret.IsZero() {
		return time.Time{}, o.Rejected(op, "", "the webhook secret is empty")
	}
	explain := func(err error) error {
		return reclassifyNotFound(err, connectors.ClassDenied, "the account may not manage the webhooks of "+o.scope.Repository+"; grant that, or add the webhook by hand")
	}
	id, err := o.findHook(ctx, op, w.URL)
	if err != nil {
		return time.Time{}, explain(connectors.NotWritten(err))
	}
	r := httpx.Post(op, o.path("hooks"), map[string]any{
		"active": true, "events": o.webhookEvents(),
		"config": map[string]string{"url": w.URL, "content_type": "json", "secret": w.Secret.Reveal()},
	})
	if id != 0 {
		r.Method, r.Path = http.MethodPatch, o.path("hooks", id)
	}
	_, err = fetch[hook](ctx, o.connection, r)
	return time.Time{}, explain(err)
}

// UnregisterWebhook implements connectors.WebhookRegistrar.
func (o *object) UnregisterWebhook(ctx context.Context, address string) error {
	const op = "delete a webhook"
	id, err := o.findHook(ctx, op, address)
	if err != nil {
		return err
	}
	if id != 0 {
		err = o.Send(ctx, httpx.Delete(op, o.path("hooks", id)))
	}
	return err
}

// WebhookScope implements connectors.WebhookRegistrar.
func (o *object) WebhookScope() string { return o.scope.Repository }
