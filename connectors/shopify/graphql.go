package shopify

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// node is a JSON object. Its numbers are json.Number.
type node = map[string]any

// at returns the value at a path of object keys, or nil.
func at(v any, path ...string) any {
	for _, key := range path {
		n, _ := v.(node)
		v = n[key]
	}
	return v
}

func text(v any, path ...string) string {
	switch v := at(v, path...).(type) {
	case string:
		return v
	case json.Number:
		return v.String()
	}
	return ""
}

func list(v any, path ...string) []any {
	l, _ := at(v, path...).([]any)
	return l
}

// first returns the first element of the list at a path, or nil.
func first(v any, path ...string) any {
	if l := list(v, path...); len(l) > 0 {
		return l[0]
	}
	return nil
}

// globalID returns the id of a record in the API: "gid://shopify/Product/12".
func globalID[K ~string](typeName string, key K) string {
	return "gid://shopify/" + typeName + "/" + string(key)
}

// idOf returns the number of the record at a path, or "".
func idOf(v any, path ...string) string {
	id := text(at(v, path...), "id")
	return id[strings.LastIndexByte(id, '/')+1:]
}

// isID reports whether key can be the number of a record. Shopify rejects a whole call that has a
// malformed id.
func isID[K ~string](key K) bool {
	n, err := strconv.ParseInt(string(key), 10, 64)
	return err == nil && n > 0 && strconv.FormatInt(n, 10) == string(key)
}

// request is one GraphQL operation.
type request struct {
	op, query string
	vars      node
}

func (r request) isMutation() bool { return strings.HasPrefix(r.query, "mutation") }

func (r request) http() httpx.Request {
	body := node{"query": r.query}
	if r.vars != nil {
		body["variables"] = r.vars
	}
	return httpx.Request{Op: r.op, Method: http.MethodPost, Path: "admin/api/" + APIVersion + "/graphql.json", Body: body, Safe: !r.isMutation()}
}

type response struct {
	data node
	// started is at most the store's time when it began to execute the request. It is zero if the
	// response has no Date header.
	started time.Time
}

type graphError struct {
	Message    string
	Path       []any
	Extensions struct {
		Code     string
		Problems []struct{ Path []any }
	}
}

// rejection is the cause of a ClassInvalid error. It locates the rejected value in the variables.
type rejection struct{ path []any }

func (*rejection) Error() string { return "Shopify rejected the request" }

// deniedField is the cause of a ClassDenied error for a part of a response, which it locates.
type deniedField struct{ path []any }

func (*deniedField) Error() string { return "the app may not read a selected field" }

// call sends a request once the store's bucket has room for it. A throttled request has no effect,
// so it is repeated. Errors that come with HTTP 200 are classified; userErrors are not.
func (c *connection) call(ctx context.Context, r request) (response, error) {
	const maxAttempts = 3
	for attempt := 1; ; attempt++ {
		if err := c.awaitPoints(ctx, r); err != nil {
			return response{}, err
		}
		var body struct {
			Data       node
			Errors     []graphError
			Extensions struct{ Cost cost }
		}
		raw, err := c.JSON(ctx, r.http(), &body)
		if err != nil {
			return response{}, err
		}
		c.bucket.observe(r.query, body.Extensions.Cost, c.env.Now())
		if len(body.Errors) > 0 {
			e := c.graphError(r, body.Errors[0], body.Data)
			if e.Class == connectors.ClassThrottled && attempt < maxAttempts {
				continue
			}
			return response{}, e
		}
		if len(body.Data) == 0 {
			return response{}, c.lacks(r, "data")
		}
		resp := response{data: body.Data}
		if !raw.Date.IsZero() {
			resp.started = raw.Date.Add(-raw.Received.Sub(raw.Sent))
		}
		return resp, nil
	}
}

// graphError classifies an entry of a response's "errors".
// https://shopify.dev/docs/api/admin-graphql#status_and_error_codes
func (c *connection) graphError(r request, g graphError, data node) *connectors.Error {
	e := c.Fail(r.http(), connectors.ClassUnavailable, "", g.Message)
	executed := false
	for _, payload := range data {
		executed = executed || payload != nil
	}
	switch code := g.Extensions.Code; {
	case r.isMutation() && executed: // only a part of the result failed
		e.Class = connectors.ClassAmbiguous
	case code == "THROTTLED":
		e.Class, e.RetryAfter = connectors.ClassThrottled, max(time.Second, c.bucket.delay(r.query, connectors.PriorityLive, c.env.Now()))
	case code == "ACCESS_DENIED":
		if e.Class = connectors.ClassDenied; !r.isMutation() && len(g.Path) > 1 {
			e.Err = &deniedField{g.Path}
		}
	case code == "NOT_FOUND":
		e.Class = connectors.ClassNotFound
	case !r.isMutation() && strings.HasPrefix(g.Message, "Invalid cursor"):
		e.Class = connectors.ClassCursorExpired
	case slices.Contains(rejectionCodes, code):
		e.Class = connectors.ClassInvalid
		if problems := g.Extensions.Problems; len(problems) > 0 {
			e.Err = &rejection{problems[0].Path}
		}
	case r.isMutation():
		e.Class = connectors.ClassAmbiguous
	}
	return e
}

// rejectionCodes are the codes of requests that Shopify refuses before it changes anything.
var rejectionCodes = []string{
	"BAD_REQUEST", "INVALID", "INVALID_FIELD_ARGUMENTS", "INVALID_VARIABLE", "MAX_COST_EXCEEDED", "MAX_INPUT_SIZE_EXCEEDED",
	"argumentLiteralsIncompatible", "argumentNotAccepted", "missingRequiredInputObjectAttribute", "undefinedField",
}

// lacks returns the error for a response without a part that the request selected.
func (c *connection) lacks(r request, part string) error {
	return c.Unexpected(r.http(), "it lacks "+part)
}

const pageInfo = `pageInfo { hasNextPage endCursor }`

// page returns the nodes of a GraphQL connection, and the cursor of its next page or "".
func (c *connection) page(r request, connection any) (nodes []any, next string, err error) {
	nodes, hasNodes := at(connection, "nodes").([]any)
	more, hasInfo := at(connection, "pageInfo", "hasNextPage").(bool)
	if more {
		next = text(connection, "pageInfo", "endCursor")
	}
	if !hasNodes || !hasInfo || more && next == "" {
		return nil, "", c.lacks(r, "a page")
	}
	return nodes, next, nil
}

// allNodes returns the nodes of all pages of a GraphQL connection, which is at path in the response to r. owner
// has its first page. r takes the variable after, and the id of owner if that has one.
func (c *connection) allNodes(ctx context.Context, r request, owner node, path ...string) (all []any, err error) {
	for connection := owner[path[len(path)-1]]; ; {
		nodes, next, err := c.page(r, connection)
		if err != nil {
			return nil, err
		}
		if all = append(all, nodes...); next == "" {
			return all, nil
		}
		r.vars = node{"id": owner["id"], "after": next}
		dropNulls(r.vars)
		resp, err := c.call(ctx, r)
		if err != nil {
			return nil, err
		}
		connection = at(resp.data, path...)
	}
}

func dropNulls(input node) { maps.DeleteFunc(input, func(_ string, v any) bool { return v == nil }) }

// optional returns nil for "", which sets a variable to null.
func optional(s string) any {
	if s == "" {
		return nil
	}
	return s
}
