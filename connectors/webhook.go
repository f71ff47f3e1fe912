package connectors

import (
	"context"
	"net/http"
	"time"
)

// WebhookParser is a Connection whose system can send webhooks.
type WebhookParser interface {
	// ParseWebhook verifies the vendor's signature of one delivery and returns its
	// hints. A missing or wrong signature, or an empty secret, is
	// ClassUnauthenticated. A signed body that cannot be parsed is ClassMalformed.
	// An event of no interest yields no hints and no error. It does no network I/O.
	ParseWebhook(header http.Header, body []byte, secret Secret) ([]Hint, error)
}

// WebhookPingRecognizer is a WebhookParser whose system tests a new webhook with an unsigned request.
type WebhookPingRecognizer interface {
	// IsWebhookPing reports whether a body is that of such a request. The agent responds with 200, and
	// counts it neither as accepted nor as rejected. Anyone can send it, so it has no other effect.
	IsWebhookPing(body []byte) bool
}

// Hint reports that something may have changed. It only makes the agent read
// sooner: polling finds every change even if all hints are lost.
type Hint struct {
	// Partition selects the objects with this Capabilities.Partition, compared
	// without regard to case. Empty selects all objects of the connection.
	Partition string
	// Key is the record to read. If it is empty, the agent calls Changes.
	Key Key
	// Revision is the revision of Key that includes the reported change, or "". The agent skips the
	// read if it already has this revision.
	Revision string
}

// WebhookContentOmitter is a WebhookParser whose system can send webhooks that have at most IDs
// and times. Any other connection may use the hub's relay only if the operator allows content.
type WebhookContentOmitter interface {
	// CanOmitWebhookContent reports whether that is possible for a registered webhook or, if
	// byHand is set, the default for one that an operator creates, which the agent cannot check.
	CanOmitWebhookContent(byHand bool) bool
}

// CanOmitWebhookContent calls that method of a connection, and is false if there is none.
func CanOmitWebhookContent(connection any, byHand bool) bool {
	omitter, ok := connection.(WebhookContentOmitter)
	return ok && omitter.CanOmitWebhookContent(byHand)
}

// Webhook is a subscription to an object's events.
type Webhook struct {
	URL string
	// Secret signs the deliveries.
	Secret Secret
	// OmitContent means that URL belongs to a third party, so deliveries must have no field values,
	// comments, names or secrets. They are not parsed. It is set only if CanOmitWebhookContent is true.
	OmitContent bool
}

// WebhookRegistrar is an object that can subscribe to webhooks through its API.
type WebhookRegistrar interface {
	// RegisterWebhook creates, updates or renews the subscription that delivers
	// this object's events. It is idempotent. It returns the time at which the
	// subscription expires, or zero if it does not.
	RegisterWebhook(ctx context.Context, w Webhook) (expires time.Time, err error)
	// UnregisterWebhook deletes all that RegisterWebhook has created in the system for url, and
	// nothing else. It succeeds if there is nothing, and does not depend on Env.State.
	UnregisterWebhook(ctx context.Context, url string) error
	// WebhookScope identifies what a subscription covers, such as a project. The objects of a
	// connection that return the same text share one subscription. It does no I/O.
	WebhookScope() string
}
