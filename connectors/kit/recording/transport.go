package recording

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/entente-sync/entente/connectors/kit/scrub"
)

// maxBodyBytes limits the bodies that are recorded. Of a larger one, only the size is.
const maxBodyBytes = 8 << 20

// recordingTransport passes requests on unchanged, and hands each exchange to a file.
type recordingTransport struct {
	file *file
	now  func() time.Time
	// tokenHost is the OAuth server's, which has a transport of its own as it does without a recording.
	tokenHost      string
	system, tokens http.RoundTripper
}

// exchange is a request and its response before they are scrubbed. It is never written anywhere.
type exchange struct {
	request     *http.Request
	requestBody []byte // nil for an upload
	sent        time.Time
	took        time.Duration

	status        int // 0 if there was no response
	header        http.Header
	responseBody  bytes.Buffer // empty for a download
	responseBytes int64
	incomplete    bool // the body broke off, or is too large
}

// RoundTrip implements http.RoundTripper.
func (t *recordingTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	next := t.system
	if strings.EqualFold(req.URL.Hostname(), t.tokenHost) {
		next = t.tokens
	}
	if t.file.stopped.Load() {
		return next.RoundTrip(req)
	}
	x := &exchange{request: req, requestBody: copyBody(req), sent: t.now()}
	finish := func() {
		x.took = t.now().Sub(x.sent)
		if c, ok := req.Context().Value(callKey{}).(*call); !ok || !c.add(t.file, x) {
			t.file.write([]*exchange{x}, nil)
		}
	}
	resp, err := next.RoundTrip(req)
	if err != nil {
		finish()
		return nil, err
	}
	x.status, x.header = resp.StatusCode, resp.Header.Clone()
	isFile := strings.Contains(resp.Header.Get("Content-Disposition"), "filename") && resp.StatusCode < http.StatusBadRequest
	resp.Body = &teeBody{body: resp.Body, exchange: x, isFile: isFile, finish: finish}
	return resp, nil
}

// CloseIdleConnections closes the connections that are not in use.
func (t *recordingTransport) CloseIdleConnections() {
	(&http.Client{Transport: t.system}).CloseIdleConnections()
	(&http.Client{Transport: t.tokens}).CloseIdleConnections()
}

// copyBody returns the body of req without consuming it, or nil if that is impossible, as for an upload.
func copyBody(req *http.Request) []byte {
	if req.GetBody == nil || req.ContentLength > maxBodyBytes {
		return nil
	}
	body, err := req.GetBody()
	if err != nil {
		return nil
	}
	defer body.Close()
	b, _ := io.ReadAll(body) // it is in memory
	return b
}

// teeBody copies a response's body while the connector reads it, and finishes the exchange when it is closed.
type teeBody struct {
	body   io.ReadCloser
	isFile bool
	finish func()

	mu       sync.Mutex // Close may interrupt a Read
	exchange *exchange  // nil after Close
}

func (b *teeBody) Read(p []byte) (int, error) {
	n, err := b.body.Read(p)
	b.mu.Lock()
	defer b.mu.Unlock()
	if x := b.exchange; x != nil {
		x.responseBytes += int64(n)
		x.incomplete = x.incomplete || err != nil && !errors.Is(err, io.EOF) || !b.isFile && x.responseBytes > maxBodyBytes
		if !b.isFile && !x.incomplete {
			x.responseBody.Write(p[:n])
		}
	}
	return n, err
}

func (b *teeBody) Close() error {
	err := b.body.Close()
	b.mu.Lock()
	first := b.exchange != nil
	b.exchange = nil
	b.mu.Unlock()
	if first {
		b.finish()
	}
	return err
}

func (x *exchange) failed() bool { return x.status == 0 || x.status >= http.StatusBadRequest }

func (x *exchange) scrub(s *scrub.Scrubber) Interaction {
	req := x.request
	out := Interaction{
		Request:  Request{Method: req.Method, URL: s.RequestURL(req.URL), Headers: s.Header(req.Header)},
		Response: Response{Code: x.status, Duration: x.took.Round(time.Millisecond), Headers: s.Header(x.header)},
	}
	out.Request.Body = s.Body(req.Header.Get("Content-Type"), x.requestBody, false)
	if x.requestBody == nil && req.ContentLength > 0 {
		out.Request.Body = scrub.Removed(req.ContentLength)
	}
	if x.responseBytes == int64(x.responseBody.Len()) {
		out.Response.Body = s.Body(x.header.Get("Content-Type"), x.responseBody.Bytes(), x.failed())
	} else {
		out.Response.Body = scrub.Removed(x.responseBytes)
	}
	return out
}
