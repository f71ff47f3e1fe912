package httpx

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/entente-sync/entente/proto/platform/lists"
)

const userAgent = "entente"

// FormType is the Request.ContentType of a URL-encoded form.
const FormType = "application/x-www-form-urlencoded"

// Request is one API call.
type Request struct {
	// Op names the call in errors: "read ticket 12". It contains no field values.
	Op string
	// Method is the HTTP method. Empty means GET.
	Method string
	// Path is relative to Env.URL and already escaped (see [Path]). It may also be an
	// absolute URL of the same origin, such as a link to the next page.
	Path   string
	Query  url.Values
	Header http.Header
	// Body is sent unchanged if it is a []byte, and as JSON otherwise. Nil sends none.
	Body any
	// FormField sends the JSON of Body as this field of a URL-encoded form.
	FormField string
	// ContentType is the media type of the body. For Body, empty means application/json.
	ContentType string
	// Content replaces Body with a stream of exactly ContentBytes bytes. Such a request
	// is never retried, and Env.Timeout limits the time without progress instead of
	// the whole call. See also [Request.WithFile].
	Content      io.Reader
	ContentBytes int64
	// Safe marks a request as a read regardless of its method, such as a search by
	// POST. GET and HEAD are always reads.
	Safe bool
	// Idempotent marks a write as idempotent, so that it may be retried.
	Idempotent bool
	// NoAuth sends the request without the connection's credentials. It does not
	// count against the account's quota.
	NoAuth bool
	// RetryAfterOnOK obeys a Retry-After header on a successful response too. Some
	// systems use that to slow clients down.
	RetryAfterOnOK bool
	// Bucket names the quota that the request counts against, for systems that have
	// several, such as GitHub's "graphql". Empty is the main quota. The name becomes
	// a metric label.
	Bucket string
	// FileHeader, unless it is nil, marks the transfer of a file, whose Path may be on one of Config.FileHosts.
	// Such a host gets only these headers and Content.
	FileHeader http.Header

	toFileHost bool // see Client.confine
}

// Get returns a GET request. query may be nil.
func Get(op, path string, query url.Values) Request {
	return Request{Op: op, Path: path, Query: query}
}

// Post returns a POST request. body is as in [Request].
func Post(op, path string, body any) Request {
	return Request{Op: op, Method: http.MethodPost, Path: path, Body: body}
}

// Put returns a PUT request. body is as in [Request].
func Put(op, path string, body any) Request {
	return Request{Op: op, Method: http.MethodPut, Path: path, Body: body}
}

// Patch returns a PATCH request. body is as in [Request].
func Patch(op, path string, body any) Request {
	return Request{Op: op, Method: http.MethodPatch, Path: path, Body: body}
}

// SafePost returns a POST request that only reads, such as a search.
func SafePost(op, path string, body any) Request {
	return Request{Op: op, Method: http.MethodPost, Path: path, Body: body, Safe: true}
}

// Delete returns a DELETE request.
func Delete(op, path string) Request {
	return Request{Op: op, Method: http.MethodDelete, Path: path}
}

// GetAs returns a GET request that accepts the given media type instead of JSON.
func GetAs(op, path, mediaType string) Request {
	return Request{Op: op, Path: path, Header: http.Header{"Accept": {mediaType}}}
}

// WithQuery returns a copy of r that has the given query.
func (r Request) WithQuery(query url.Values) Request {
	r.Query = query
	return r
}

// Path escapes each segment and joins them with slashes.
func Path(segments ...string) string {
	return strings.Join(lists.Map(segments, url.PathEscape), "/")
}

func (r Request) method() string { return cmp.Or(r.Method, http.MethodGet) }

func (r Request) isRead() bool {
	return r.Safe || r.method() == http.MethodGet || r.method() == http.MethodHead
}

func (r Request) isRetryable() bool { return r.Content == nil && (r.isRead() || r.Idempotent) }

// outgoing is an encoded request.
type outgoing struct {
	method, url, contentType string
	body                     []byte

	// These are set for each attempt.
	credential string
	upload     *upload // replaces body if not nil
}

func (c *Client) prepare(r Request) (outgoing, error) {
	out := outgoing{method: r.method(), contentType: r.ContentType}
	u, err := c.resolve(r)
	if err != nil {
		return out, err
	}
	out.url = u.String()
	if r.Body == nil {
		return out, nil
	}
	if out.contentType == "" {
		out.contentType = "application/json"
	}
	if raw, ok := r.Body.([]byte); ok {
		out.body = raw
		return out, nil
	}
	if out.body, err = json.Marshal(r.Body); err != nil {
		return out, errors.New("the request cannot be encoded")
	}
	if r.FormField != "" {
		out.body = []byte(url.Values{r.FormField: {string(out.body)}}.Encode())
		out.contentType = FormType
	}
	return out, nil
}

func (c *Client) resolve(r Request) (*url.URL, error) {
	text := r.Path
	if !strings.HasPrefix(text, "http://") && !strings.HasPrefix(text, "https://") {
		text = c.base.String() + "/" + strings.TrimLeft(text, "/")
	}
	u, err := url.Parse(text)
	if err != nil {
		return nil, errors.New("the path is malformed")
	}
	if r.toFileHost {
		return u, c.checkFileHost(u, r.FileHeader)
	}
	if !c.sameOrigin(u) || u.User != nil {
		return nil, errors.New("the address is on another host")
	}
	for segment := range strings.SplitSeq(u.Path, "/") {
		if segment == "." || segment == ".." {
			return nil, fmt.Errorf("the path has the segment %q", segment)
		}
	}
	if len(r.Query) > 0 {
		q := u.Query()
		maps.Copy(q, r.Query)
		u.RawQuery = q.Encode()
	}
	return u, nil
}

func (o outgoing) newRequest(ctx context.Context, headers ...http.Header) (*http.Request, error) {
	req, err := http.NewRequestWithContext(ctx, o.method, o.url, bytes.NewReader(o.body))
	if err != nil {
		return nil, err
	}
	if len(o.body) == 0 {
		req.Body, req.GetBody, req.ContentLength = http.NoBody, nil, 0
	}
	req.Header.Set("Accept", "application/json")
	req.Header.Set("User-Agent", userAgent)
	if o.upload != nil && o.upload.left > 0 {
		req.Body, req.GetBody, req.ContentLength = io.NopCloser(o.upload), nil, o.upload.left
	}
	if o.contentType != "" {
		req.Header.Set("Content-Type", o.contentType)
	}
	for _, h := range headers {
		maps.Copy(req.Header, h)
	}
	return req, nil
}

// Response is a response whose body has been read completely.
type Response struct {
	Status int
	Header http.Header
	Body   []byte
	// Date is the system's time from the Date header, or zero if that is missing or invalid. Sent and
	// Received are the local times before and after the last attempt. Only a successful response has them.
	Date, Sent, Received time.Time
}
