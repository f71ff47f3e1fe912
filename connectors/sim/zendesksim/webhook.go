package zendesksim

import (
	"crypto/rand"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/kit/signature"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

type webhook struct {
	ID            string   `json:"id"`
	Name          string   `json:"name"`
	Endpoint      string   `json:"endpoint"`
	Method        string   `json:"http_method"`
	Format        string   `json:"request_format"`
	Status        string   `json:"status"`
	Subscriptions []string `json:"subscriptions"`

	secret string // Zendesk generates it
}

func (a *Account) listWebhooks(c *call) (any, error) {
	return paginate(c, "webhooks", lists.Filter(a.webhooks, func(h *webhook) bool {
		return strings.Contains(h.Name, c.Param("filter[name_contains]"))
	}))
}

func (a *Account) webhook(c *call) (*webhook, error) {
	if c.Method == http.MethodPost {
		return &webhook{ID: rand.Text(), secret: rand.Text()}, nil
	}
	if hook := lists.Find(a.webhooks, func(h *webhook) bool { return h.ID == c.PathValue("id") }); hook != nil {
		return hook, nil
	}
	return nil, errNotFound
}

func (a *Account) saveWebhook(c *call) (any, error) {
	hook, err := a.webhook(c)
	if err != nil {
		return nil, err
	}
	var request struct{ Webhook webhook }
	if err := decode(c.Content(), &request); err != nil {
		return nil, err
	}
	next := request.Webhook
	if next.Name == "" || next.Endpoint == "" || next.Method != http.MethodPost || next.Format != "json" {
		return nil, badRequest("A webhook for events needs a name, an endpoint, POST and json")
	}
	next.ID, next.secret = hook.ID, hook.secret
	if *hook = next; c.Method == http.MethodPut {
		return nil, nil
	}
	a.webhooks = append(a.webhooks, hook)
	return simkit.Created(object{"webhook": hook}), nil
}

func (a *Account) deleteWebhook(c *call) (any, error) {
	hook, err := a.webhook(c)
	if err != nil {
		return nil, err
	}
	a.webhooks = simkit.Except(a.webhooks, hook)
	return nil, nil
}

func (a *Account) showSigningSecret(c *call) (any, error) {
	hook, err := a.webhook(c)
	if err != nil {
		return nil, err
	}
	return object{"signing_secret": object{"algorithm": "SHA256", "secret": hook.secret}}, nil
}

// eventsOf returns the types of the events that an audit causes.
func eventsOf(t *ticket, made *audit) (types []string) {
	if made == t.audits[0] {
		return []string{"created", "comment_added"}
	}
	if made.comment != nil {
		types = append(types, "comment_added")
	}
	if made.madePrivate != nil {
		types = append(types, "comment_made_private")
	}
	special := map[string]string{"assignee_id": "agent_assignment", "group_id": "group_assignment", "problem_id": "problem_link", "due_at": "task_due_at"}
	for _, c := range made.changes {
		name := strings.TrimSuffix(c.field, "_id")
		if number(c.field) != 0 {
			name = "custom_field"
		} else if special[c.field] != "" {
			name = special[c.field]
		}
		types = append(types, name+"_changed")
	}
	return types
}

// publish delivers one signed request for each event to the webhooks that subscribe to it.
func (a *Account) publish(t *ticket, actor int64, types ...string) {
	at := a.now().Format(time.RFC3339)
	for _, hook := range a.webhooks {
		for _, name := range types {
			name = "zen:event-type:ticket." + name
			if hook.Status != "active" || !slices.Contains(hook.Subscriptions, name) {
				continue
			}
			body, _ := json.Marshal(object{ // it has only texts and numbers
				"id": rand.Text(), "type": name, "account_id": 1, "time": at, "subject": "zen:ticket:" + text(t.id), "zendesk_event_version": "2022-11-06",
				"detail": object{
					"id": text(t.id), "actor_id": text(actor), "group_id": simkit.OrNull(t.values["group_id"]), "subject": t.values["subject"],
					"status": strings.ToUpper(t.values["status"]), "updated_at": t.updated.Format(time.RFC3339),
				},
			})
			a.deliver(hook, body)
		}
	}
}

func (a *Account) deliver(hook *webhook, body []byte) {
	at := a.now().Format(time.RFC3339)
	a.server.Deliver(hook.Endpoint, http.Header{
		"X-Zendesk-Webhook-Id":                  {hook.ID},
		"X-Zendesk-Webhook-Signature":           {signature.Base64(hook.secret, append([]byte(at), body...))},
		"X-Zendesk-Webhook-Signature-Timestamp": {at},
	}, body)
}
