package sandbox

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/sim/memory"
)

const (
	cursorVersion = 1
	defaultRate   = 200 // calls per second; a sandbox is local
)

// Options holds the settings of a connection.
type Options struct {
	Vocabulary string `yaml:"vocabulary" enum:"tracker,desk" doc:"field names of the sandbox, for its ready-made binding; default tracker"`
}

// Spec describes the connector for a [Server].
func Spec() connectors.Spec {
	return connectors.Spec{
		Name:          "sandbox",
		Title:         "Sandbox",
		Summary:       "Tickets of the in-memory demo system that entente dev runs.",
		TestedAgainst: "the sandbox server, which is part of Entente",
		Options:       Options{},
		Objects:       []string{"ticket"},
		Auth:          []connectors.AuthMethod{connectors.AuthToken, connectors.AuthNone},
		Bindings:      connectors.OneBinding(binding),
		Open:          Open,
	}
}

// Open is the Open function of [Spec].
func Open(env connectors.Env) (connectors.Connection, error) {
	if v := connectors.Settings[Options](env.Options).Vocabulary; v != "" && v != "tracker" && v != "desk" {
		return nil, connectors.BadSetting(env.Name, "options.vocabulary", "must be tracker or desk")
	}
	client, err := httpx.New(httpx.Config{Env: env, RatePerSecond: defaultRate, Classify: classify})
	if err != nil {
		return nil, err
	}
	return &connection{env.Name, strings.TrimRight(env.URL, "/"), client}, nil
}

// classify copies the details from the API's error object.
func classify(r *httpx.Response, e *connectors.Error) {
	var body struct {
		Error errorJSON `json:"error"`
	}
	if r.Decode(&body) == nil {
		e.Field, e.Message = body.Error.Field, body.Error.Message
	}
	if body.Error.Code == string(connectors.ClassCursorExpired) {
		e.Class = connectors.ClassCursorExpired
	}
}

type connection struct {
	name    string
	siteURL string
	http    *httpx.Client
}

func (c *connection) Object(cfg connectors.ObjectConfig) (connectors.Object, error) {
	if cfg.Type != "" && cfg.Type != "ticket" {
		return nil, connectors.BadSetting(c.name, "object", "must be ticket")
	}
	return &tickets{c.name, c.siteURL, c.http}, nil
}

func (c *connection) Close() error { return c.http.Close() }

// tickets is the object for all tickets of a sandbox.
type tickets struct {
	name    string
	siteURL string
	http    *httpx.Client
}

// capabilities is shared by the server's store and the connector.
func capabilities() connectors.Capabilities {
	caps := memory.All()
	caps.Deltas = []string{"labels", "tags"} // the sets of both vocabularies
	caps.EditCollections(func(name connectors.Collection, c *connectors.CollectionCapabilities) bool {
		if name != connectors.Attachments {
			c.Format = textFormat
		}
		return true
	})
	return caps
}

func (t *tickets) Capabilities() connectors.Capabilities { return capabilities() }

func (t *tickets) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return t.list(ctx, httpx.Request{Op: "scan tickets", Path: scanPath}, q)
}

func (t *tickets) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return t.list(ctx, httpx.Request{Op: "list changes", Path: ticketsPath}, q)
}

func (t *tickets) list(ctx context.Context, r httpx.Request, q connectors.Query) (connectors.Page, error) {
	since, err := cursor.Decode[string](t.name, cursorVersion, q.Cursor)
	if err != nil {
		return connectors.Page{}, err
	}
	r.Query = url.Values{"since": {since}, "expand": {strconv.FormatBool(!q.KeysOnly)}}
	if q.Limit > 0 {
		r.Query.Set("limit", strconv.Itoa(min(q.Limit, maxLimit)))
	}
	var list listJSON
	if _, err := t.http.JSON(ctx, r, &list); err != nil {
		return connectors.Page{}, err
	}
	if list.Next == "" || list.Tickets == nil {
		return connectors.Page{}, t.http.Fail(r, connectors.ClassMalformed, "next", "the response is not a listing with a cursor")
	}
	page := connectors.Page{Next: cursor.Encode(cursorVersion, list.Next), More: list.More}
	for _, in := range list.Tickets {
		item := connectors.Item{Key: in.Key, Revision: in.Revision}
		if in.Deleted != nil {
			item.Deleted = &connectors.Tombstone{At: in.Deleted.At}
		}
		item.Record, _ = in.Ticket.record(t.siteURL, in.Key) // without it, the caller's Read reports the problem
		page.Items = append(page.Items, item)
	}
	return page, nil
}

func ticketPath(key connectors.Key, more ...string) string {
	return ticketsPath + "/" + httpx.Path(append([]string{string(key)}, more...)...)
}

func (t *tickets) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	return batch.ReadEach(ctx, keys, sel, func(ctx context.Context, key connectors.Key, _ connectors.Selection) (connectors.Record, error) {
		r := httpx.Request{Op: "read ticket " + string(key), Path: ticketPath(key)}
		var ticket ticketJSON
		if _, err := t.http.JSON(ctx, r, &ticket); err != nil {
			return connectors.Record{}, err
		}
		rec, err := ticket.record(t.siteURL, key)
		if err != nil {
			return connectors.Record{}, t.http.Unexpected(r, err.Error())
		}
		return *rec, nil
	})
}

func (t *tickets) Write(ctx context.Context, ws []connectors.Write) []connectors.WriteResult {
	return batch.WriteEach(ctx, ws, func(ctx context.Context, w connectors.Write) connectors.WriteResult {
		r, ok := writeRequest(w)
		if !ok {
			return connectors.WriteResult{Err: t.http.Fail(r, connectors.ClassInvalid, "", "the sandbox does not support this operation")}
		}
		var out receiptJSON
		if _, err := t.http.JSON(ctx, r, &out); err != nil {
			return connectors.WriteResult{Err: err}
		}
		if out.Key == "" || w.Kind != connectors.WriteCreate && out.Key != w.Key {
			return connectors.WriteResult{Err: t.http.Fail(r, connectors.ClassAmbiguous, "key", "the response does not identify the ticket")}
		}
		rec, _ := out.Ticket.record(t.siteURL, out.Key) // the write succeeded even if the record is unusable
		return connectors.WriteResult{Receipt: connectors.Receipt{Key: out.Key, Revision: out.Revision, Entry: out.Entry}, Record: rec}
	})
}

func writeRequest(w connectors.Write) (r httpx.Request, ok bool) {
	r = httpx.Request{Op: w.Kind.String() + " ticket " + string(w.Key), Query: url.Values{"expand": {"true"}}, Header: http.Header{}}
	if w.IfRevision != "" {
		r.Header.Set("If-Match", strconv.Quote(w.IfRevision))
	}
	e, collection := w.Entry, string(w.Collection)
	body := writeJSON{
		Fields: encodeFields(w.Fields), Deltas: encodeDeltas(w.Deltas), Correlation: w.Correlation,
		Body: e.Body, Internal: e.Internal, Seconds: e.Seconds, At: e.At,
	}
	caps := capabilities().Collections[w.Collection]
	switch {
	case w.Kind == connectors.WriteCreate:
		r.Method, r.Path, r.Body = http.MethodPost, ticketsPath, body
	case w.Kind == connectors.WriteUpdate:
		r.Method, r.Path, r.Body = http.MethodPatch, ticketPath(w.Key), body
	case w.Kind == connectors.WriteDelete:
		r.Method, r.Path = http.MethodDelete, ticketPath(w.Key)
	case w.Kind == connectors.WriteAddEntry && w.Collection == connectors.Attachments:
		r.Method, r.Path = http.MethodPost, ticketPath(w.Key, collection)
		r.Query = url.Values{"expand": {"true"}, "name": {e.Name}, "internal": {strconv.FormatBool(e.Internal)}, "correlation": {w.Correlation}}
		r.Content, r.ContentBytes, r.ContentType = e.Content, e.Bytes, cmp.Or(e.Media, "application/octet-stream")
	case w.Kind == connectors.WriteAddEntry && caps.Add:
		r.Method, r.Path, r.Body = http.MethodPost, ticketPath(w.Key, collection), body
	case w.Kind == connectors.WriteUpdateEntry && caps.Update:
		r.Method, r.Path, r.Body = http.MethodPatch, ticketPath(w.Key, collection, e.Key), body
	case w.Kind == connectors.WriteDeleteEntry && caps.Delete:
		r.Method, r.Path = http.MethodDelete, ticketPath(w.Key, collection, e.Key)
	default:
		return r, false
	}
	return r, true
}

func (t *tickets) DryRun(ctx context.Context, w connectors.Write) error {
	r := httpx.Request{
		Op: "dry run for ticket " + string(w.Key), Method: http.MethodPost, Path: dryRunPath, Safe: true,
		Body: writeJSON{Fields: encodeFields(w.Fields), Deltas: encodeDeltas(w.Deltas)},
	}
	switch w.Kind {
	case connectors.WriteCreate:
	case connectors.WriteUpdate:
		r.Method, r.Path = http.MethodPatch, dryRunPath+"/"+httpx.Path(string(w.Key))
	default:
		return t.http.Fail(r, connectors.ClassInvalid, "", "only creates and updates have a dry run")
	}
	_, err := t.http.Do(ctx, r)
	return err
}

func (t *tickets) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	r := httpx.Request{Op: "find by correlation", Path: ticketsPath, Query: url.Values{"correlation": {correlation}}}
	var list listJSON
	if _, err := t.http.JSON(ctx, r, &list); err != nil {
		return nil, err
	}
	if list.Tickets == nil { // an empty result would let the agent repeat a create
		return nil, t.http.Fail(r, connectors.ClassMalformed, "tickets", "the response is not a listing")
	}
	var keys []connectors.Key
	for _, item := range list.Tickets {
		keys = append(keys, item.Key)
	}
	return keys, nil
}

func (t *tickets) Download(ctx context.Context, key connectors.Key, attachment string) (io.ReadCloser, error) {
	return t.http.Open(ctx, httpx.Request{Op: "download from ticket " + string(key), Path: ticketPath(key, "attachments", attachment)})
}

func (t *tickets) Discover(ctx context.Context) (connectors.Schema, error) {
	var out schemaJSON
	_, err := t.http.JSON(ctx, httpx.Request{Op: "discover", Path: "api/v1/schema"}, &out)
	return connectors.Schema(out), err
}

func (t *tickets) Check(ctx context.Context) error {
	_, err := t.http.JSON(ctx, httpx.Request{Op: "check", Path: "api/v1/me"}, &actorJSON{})
	return err
}

func (t *tickets) ClockOffset() (time.Duration, bool) { return t.http.ClockOffset() }
