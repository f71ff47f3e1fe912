package mailchimp

import (
	"context"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

const (
	apiVersion = "3.0"
	// maxCount is the largest page of any collection.
	maxCount      = 1000
	cursorVersion = 2
)

func apiPath(segments ...string) string { return apiVersion + "/" + httpx.Path(segments...) }

// collection names a paginated resource whose elements are in the response's member array.
type collection struct {
	op, array, path string
	// fields lists the needed members of an element. Nil means all.
	fields []string
}

// getPage returns up to count elements from offset on, and Mailchimp's time, or zero if the response lacks it.
func getPage[T any](ctx context.Context, c *connection, col collection, filter url.Values, offset, count int) ([]T, time.Time, error) {
	query := url.Values{"offset": {strconv.Itoa(offset)}, "count": {strconv.Itoa(count)}}
	maps.Copy(query, filter)
	if col.fields == nil {
		query.Set("exclude_fields", col.array+"._links") // the links are most of a response
	} else {
		query.Set("fields", col.array+"."+strings.Join(col.fields, ","+col.array+"."))
	}
	var body map[string]json.RawMessage
	r := httpx.Get(col.op, col.path, query)
	resp, err := c.JSON(ctx, r, &body)
	if err != nil {
		return nil, time.Time{}, err
	}
	var elements []T
	if err := httpx.DecodeJSON(body[col.array], &elements); err != nil && body[col.array] != nil {
		return nil, resp.Date, c.Unexpected(r, "in "+col.array+", "+err.Error())
	}
	if elements == nil {
		return nil, resp.Date, c.Lacks(col.op, "a valid list of "+col.array)
	}
	return elements, resp.Date, nil
}

// getAll returns all elements of a small collection, and Mailchimp's time.
func getAll[T any](ctx context.Context, c *connection, col collection, filter url.Values) ([]T, time.Time, error) {
	var all []T
	for {
		page, clock, err := getPage[T](ctx, c, col, filter, len(all), maxCount)
		if all = append(all, page...); len(page) < maxCount {
			return all, clock, err
		}
	}
}

func (c *connection) notFound(op string) error {
	return c.NotFound(op, "the audience has no such record")
}

// emailAddress matches the addresses in Mailchimp's messages, which need not be in the request.
var emailAddress = regexp.MustCompile(`\S+@\S+`)

// classify explains a problem document (RFC 9457).
// https://mailchimp.com/developer/marketing/docs/errors/
func classify(resp *httpx.Response, e *connectors.Error) {
	var problem struct {
		Title, Detail string
		Errors        []struct{ Field, Message string }
	}
	if resp.Decode(&problem) != nil || problem.Title == "" {
		return
	}
	detail := problem.Detail
	if len(problem.Errors) > 0 {
		e.Field, detail = strings.TrimPrefix(problem.Errors[0].Field, "merge_fields."), problem.Errors[0].Message
	}
	e.Message = problem.Title + ": " + emailAddress.ReplaceAllString(detail, "…")
	switch {
	case problem.Title == "Member In Compliance State":
		e.Field = fieldStatus
		e.Message = "the member is in a compliance state after an unsubscribe, a bounce or a review, so Mailchimp does not let the agent change its status"
		e.Hint = "ask the person to subscribe through one of the audience's signup forms, or withdraw the consent in the other system"
	case problem.Title == "Forgotten Email Not Subscribed":
		e.Field = fieldEmail
		e.Message = "a member with this address was permanently deleted, and Mailchimp does not let the agent add it again"
		e.Hint = "ask the person to subscribe through one of the audience's signup forms, or skip the hold"
	case problem.Title == "Member Exists":
		e.Field, e.Message = fieldEmail, "another member of the audience has this address"
	case strings.Contains(detail, "only update email addresses"):
		e.Field = fieldEmail
		e.Message = "Mailchimp changes the address only of a subscribed member, not of one that is cleaned, unsubscribed, pending or non-subscribed"
		e.Hint = "retry the hold once the member is subscribed, or skip it to keep the old address in Mailchimp"
	case e.Field == "email address", strings.Contains(detail, "looks fake or invalid"), strings.Contains(detail, "valid email address"):
		e.Field = fieldEmail
	case problem.Title == "Wrong Datacenter", problem.Title == "User Disabled":
		e.Class = connectors.ClassUnauthenticated
	}
}

// limitedTransport limits the requests in progress. A limit on TCP connections would not, because
// HTTP/2 sends many requests over one.
type limitedTransport struct {
	next  http.RoundTripper
	slots chan struct{}
}

// RoundTrip implements http.RoundTripper. A request keeps its slot until its body is closed.
func (t *limitedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	select {
	case t.slots <- struct{}{}:
	case <-r.Context().Done():
		if r.Body != nil {
			_ = r.Body.Close() // it is in memory
		}
		return nil, r.Context().Err()
	}
	release := sync.OnceFunc(func() { <-t.slots })
	resp, err := t.next.RoundTrip(r)
	if err != nil {
		release()
		return nil, err
	}
	resp.Body = releasingBody{resp.Body, release}
	return resp, nil
}

// CloseIdleConnections lets http.Client close those of the next transport.
func (t *limitedTransport) CloseIdleConnections() {
	(&http.Client{Transport: t.next}).CloseIdleConnections()
}

type releasingBody struct {
	io.ReadCloser
	release func()
}

// Close implements io.Closer.
func (b releasingBody) Close() error {
	defer b.release()
	return b.ReadCloser.Close()
}
