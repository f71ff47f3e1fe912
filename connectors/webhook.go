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

// WebhookRegistrar is an object that can subscribe to webhooks through its API.
type WebhookRegistrar interface {
	// RegisterWebhook creates, updates or renews the subscription that delivers
	// this object's events to url, signed with secret. It is idempotent. It returns
	// the time at which the subscription expires, or zero if it does not.
	RegisterWebhook(ctx context.Context, url string, secret Secret) (expires time.Time, err error)
}
