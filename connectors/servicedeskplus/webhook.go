package servicedeskplus

import (
	"crypto/hmac"
	"net/http"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// secretHeader carries the webhook secret. The product cannot sign a webhook, but an
// administrator can add headers to it.
const secretHeader = "X-Entente-Secret"

// ParseWebhook implements connectors.WebhookParser for the webhooks of custom triggers.
// An administrator writes their body: {"module": "request", "id": "123"}. Without a
// valid id, the hint makes the agent poll.
func (c *connection) ParseWebhook(header http.Header, body []byte, secret connectors.Secret) ([]connectors.Hint, error) {
	const op = "verify webhook"
	if want := secret.Reveal(); want == "" || !hmac.Equal([]byte(header.Get(secretHeader)), []byte(want)) {
		return nil, c.Failure(op, connectors.ClassUnauthenticated, "", "the header "+secretHeader+" is missing or differs from the webhook secret")
	}
	var event document
	err := httpx.DecodeJSON(body, &event)
	m := moduleNamed(text(event, "module"))
	if err != nil || m == nil {
		return nil, c.Malformed(op, `want a JSON body with "module" (request, problem or change) and "id"`)
	}
	hint := connectors.Hint{Partition: m.name}
	if key := keyOf(event); isID(key) {
		hint.Key = key
		c.expireNotes(recordID{m, key})
	}
	return []connectors.Hint{hint}, nil
}

// CanOmitWebhookContent implements connectors.WebhookContentOmitter.
// The body has only a module and an ID.
func (c *connection) CanOmitWebhookContent(bool) bool { return true }
