// Package webhook sends records to an HTTP endpoint as signed JSON events. It is
// write-only, and follows Standard Webhooks 1.0 (https://www.standardwebhooks.com):
// a retry has the same webhook-id, by which the receiver drops duplicates.
//
// Within connectors, it may import connectors and kit/...
package webhook

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/signature"
)

const objectType = "event"

// Spec describes the connector. Env.URL is the endpoint, and the token is the signing secret.
func Spec() connectors.Spec {
	return connectors.Spec{
		Name: "webhook", Title: "Webhook", WriteOnly: true,
		Summary:       "Sends each new record, change and comment to an HTTP endpoint as a signed event. Write-only.",
		Setup:         connectors.Setup{IsGeneric: true, Address: connectors.AddressSecretEndpoint},
		Tier:          connectors.TierReal,
		TestedAgainst: "a receiver that verifies signatures with the official Go library of Standard Webhooks",
		Preparation: []string{
			"Create a signing secret, and let the receiver verify each request with a Standard Webhooks library.",
		},
		Objects:  []string{objectType},
		Auth:     []connectors.AuthMethod{connectors.AuthToken},
		Bindings: connectors.TicketBinding(ticketBinding), Open: open,
	}
}

const ticketBinding = `write_only: true
fields:
  title: title
  description: description
  status: status
  priority: priority
  assignee: {field: assignee, match_by: email}
  labels: labels
  comments: comments
`

type connection struct {
	*httpx.Client
	env connectors.Env
}

func open(env connectors.Env) (connectors.Connection, error) {
	env = env.WithDefaults()
	client, err := httpx.New(httpx.Config{Env: env, Classify: classify})
	if err != nil {
		return nil, err
	}
	if _, err := signature.Standard(env.Auth.Secret, "", env.Now(), nil); err != nil {
		return nil, env.BadSetting("auth", "%v", err)
	}
	return &connection{client, env}, nil
}

// classify corrects the statuses that would otherwise refer to a record.
func classify(resp *httpx.Response, e *connectors.Error) {
	switch resp.Status {
	case http.StatusNotFound: // common while a receiver is being deployed
		e.Class, e.Hint = connectors.ClassUnavailable, "check the connection's url"
	case http.StatusGone:
		e.Class = connectors.ClassDenied
	case http.StatusConflict, http.StatusPreconditionFailed:
		e.Class, e.Hint = connectors.ClassInvalid, "the receiver must answer a duplicate with a 2xx status"
	}
}

// endpoint is the object of one binding.
type endpoint struct {
	conn *connection
	name string
}

// Object implements connectors.Connection.
func (c *connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	if cfg.Type != "" && cfg.Type != objectType {
		return nil, c.env.BadSetting("object", "the only object is %s", objectType)
	}
	return &endpoint{c, cfg.Name}, nil
}

// Capabilities implements connectors.Object.
func (*endpoint) Capabilities() connectors.Capabilities {
	return connectors.Capabilities{
		Deletes:     true,
		QuietAdvice: "Every record is sent to the endpoint. Events of a backfill have quiet: true.",
		Collections: map[connectors.Collection]connectors.CollectionCapabilities{
			connectors.Comments: {Add: true, Update: true, Delete: true, Format: connectors.FormatMarkdown},
		},
	}
}

// Ping implements connectors.Pinger. It sends a HEAD request, which the receiver need not support:
// any answer but a server error will do.
func (e *endpoint) Ping(ctx context.Context) error {
	err := e.conn.Send(ctx, httpx.Request{Op: "ping", Method: http.MethodHead, Path: e.conn.env.URL, NoAuth: true})
	if status := httpx.StatusOf(err); status != 0 && status < http.StatusInternalServerError || status == http.StatusNotImplemented {
		return nil
	}
	return err
}

// Write implements connectors.Sink.
func (e *endpoint) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	return batch.WriteEach(ctx, ws, func(ctx context.Context, w connectors.Write) connectors.WriteResult {
		return batch.Result(e.deliver(ctx, w))
	})
}

func (e *endpoint) deliver(ctx context.Context, w connectors.Write) (connectors.Receipt, error) {
	env := e.conn.env
	// The secret signs the request and must not be sent.
	r := httpx.Request{Op: w.Kind.String(), Method: http.MethodPost, Path: env.URL, NoAuth: true}
	ev, err := newEvent(e.name, w)
	if err != nil {
		return connectors.Receipt{}, e.conn.Rejected(r.Op, "", err.Error())
	}
	body, err := json.Marshal(ev)
	if err != nil {
		return connectors.Receipt{}, e.conn.Rejected(r.Op, "", "the record cannot be encoded as JSON")
	}
	r.Body = body
	if r.Header, err = signature.Standard(env.Auth.Secret, ev.id, env.Now(), body); err != nil {
		return connectors.Receipt{}, e.conn.Fail(r, connectors.ClassUnauthenticated, "", err.Error())
	}
	if err := e.conn.Send(ctx, r); err != nil {
		return connectors.Receipt{}, err
	}
	receipt := connectors.Receipt{Key: ev.Data.ID}
	if w.Kind == connectors.WriteAddEntry {
		receipt.Entry = ev.Data.Comment.ID
	}
	return receipt, nil
}
