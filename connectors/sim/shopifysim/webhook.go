package shopifysim

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/kit/signature"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

type subscription struct {
	id, topic, uri string
	fields         []string // of the payload; empty means all
}

func (s *Shop) unsubscribe(a args) (string, *userError) {
	i := slices.IndexFunc(s.webhooks, func(hook subscription) bool { return hook.id == str(a, "id") })
	if i < 0 {
		return "", reject("Webhook subscription does not exist", "id")
	}
	s.webhooks = slices.Delete(s.webhooks, i, i+1)
	return str(a, "id"), nil
}

func (s *Shop) subscribe(a args) (object, *userError) {
	input := child(a, "webhookSubscription")
	hook := subscription{globalID("WebhookSubscription", s.newID()), str(a, "topic"), str(input, "uri"), texts(input, "includeFields")}
	if slices.ContainsFunc(s.webhooks, func(old subscription) bool { return old.topic == hook.topic && old.uri == hook.uri }) {
		return nil, reject("Address for this topic has already been taken", "webhookSubscription", "uri")
	}
	s.webhooks = append(s.webhooks, hook)
	return object{"topic": hook.topic}, nil
}

func (s *Shop) listSubscriptions(a args) any {
	nodes := []any{}
	for _, hook := range s.webhooks {
		if (a["uri"] == nil || a["uri"] == hook.uri) && (a["topics"] == nil || slices.Contains(texts(a, "topics"), hook.topic)) {
			nodes = append(nodes, object{"topic": hook.topic, "uri": hook.uri, "id": hook.id, "includeFields": append([]string{}, hook.fields...)})
		}
	}
	return object{"nodes": nodes}
}

// notify delivers an event. Its payload has only a few of the real members.
// https://shopify.dev/docs/api/webhooks
func (s *Shop) notify(topic string, event args) {
	for _, hook := range s.webhooks {
		if hook.topic != topic {
			continue
		}
		sent := maps.Clone(event)
		maps.DeleteFunc(sent, func(name string, _ any) bool { return len(hook.fields) > 0 && !slices.Contains(hook.fields, name) })
		body, _ := json.Marshal(sent) // texts and numbers
		verb := strings.LastIndexByte(topic, '_')
		s.server.Deliver(hook.uri, http.Header{
			"X-Shopify-Topic":        {strings.ToLower(topic[:verb] + "/" + topic[verb+1:])},
			"X-Shopify-Hmac-Sha256":  {signature.Base64(s.AppSecret, body)},
			"X-Shopify-Api-Version":  {apiVersion},
			"X-Shopify-Event-Id":     {strconv.FormatInt(s.newID(), 10)},
			"X-Shopify-Triggered-At": {s.now().Format(time.RFC3339)},
		}, body)
	}
}

func (s *Shop) notifyProduct(topic string, p *product) {
	var variants []args
	for _, v := range p.variants {
		variants = append(variants, args{"id": v.id, "sku": simkit.OrNull(v.item.sku)})
	}
	s.notify(topic, args{"id": p.id, "title": p.title, "variants": variants})
}

func (s *Shop) notifyLevel(topic string, l *level) {
	s.notify(topic, args{"inventory_item_id": l.item.id, "location_id": l.location.id, "available": l.available})
}
