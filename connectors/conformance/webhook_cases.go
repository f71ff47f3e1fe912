package conformance

import (
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
)

const webhookSecret = "conformance-webhook-secret"

func (c *check) wantForged(what string, d Delivery, secret string) {
	hints, err := c.conn.(connectors.WebhookParser).ParseWebhook(d.Header, d.Body, connectors.NewSecret(secret))
	c.wantClass("ParseWebhook with "+what, err, connectors.ClassUnauthenticated)
	if len(hints) > 0 {
		c.errorf("ParseWebhook with %s returned hints", what)
	}
}

func testWebhookUnsigned(c *check) {
	unsigned := Delivery{Header: http.Header{"Content-Type": {"application/json"}}, Body: []byte(`{}`)}
	c.wantForged("no signature", unsigned, webhookSecret)
	c.wantForged("no signature and an empty secret", unsigned, "")
}

func testWebhookSigned(c *check) {
	key, secret := c.userCreate(), connectors.NewSecret(webhookSecret)
	d, err := c.Scope.Webhook(c.ctx, key, secret)
	c.must("Scope.Webhook", err)
	calls := c.countCalls()
	hints, err := c.conn.(connectors.WebhookParser).ParseWebhook(d.Header, d.Body, secret)
	c.must("ParseWebhook of a genuine delivery", err)
	if !slices.ContainsFunc(hints, func(h connectors.Hint) bool {
		reachesObject := h.Partition == "" || c.caps.Partition == "" || strings.EqualFold(h.Partition, c.caps.Partition)
		return reachesObject && (h.Key == "" || h.Key == key)
	}) {
		c.errorf("the hints %+v do not select the record %s in the partition %q", hints, key, c.caps.Partition)
	}
	c.wantForged("another secret", d, webhookSecret+"-2")
	c.wantForged("an empty secret", d, "")
	c.wantForged("a modified body", Delivery{d.Header, append(slices.Clone(d.Body), ' ')}, webhookSecret)
	if calls() > 0 {
		c.errorf("ParseWebhook called the system; it must do no network I/O")
	}
}
