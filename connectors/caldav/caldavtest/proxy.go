package caldavtest

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strings"
	"sync/atomic"
)

// Quirks are the ways in which a [Proxy] departs from its server. They imitate what the documentation of Google
// Calendar and the source of DavMail describe, and are no substitute for either.
type Quirks struct {
	// Bearer, if set, is the only credential that the proxy accepts.
	Bearer string
	// SyncStatus, if set, is the status of every sync-collection report. For 207, the response lists all members
	// and has no token, as DavMail's does.
	SyncStatus int
	// Rename stores an event that the agent creates under another name. Location reports that name.
	Rename, Location bool
	// Plain drops the X- properties of an event that is put, ignores If-None-Match, and returns no ETag for it.
	Plain bool
}

// Proxy is a reverse proxy that counts requests.
type Proxy struct {
	URL string

	requests atomic.Int64
	writes   atomic.Int64
}

// Proxy starts a faithful proxy to the server for the duration of the test.
func (s *Server) Proxy() *Proxy { return s.ProxyWith(Quirks{}) }

var extension = regexp.MustCompile(`(?m)^X-.*\n([ \t].*\n)*`)

// ProxyWith is like Proxy, for one with quirks.
func (s *Server) ProxyWith(q Quirks) *Proxy {
	target, err := url.Parse(s.URL)
	s.must(err)
	p, next := &Proxy{}, httputil.NewSingleHostReverseProxy(target)
	next.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	next.ModifyResponse = func(resp *http.Response) error {
		if resp.Request.Method == http.MethodPut && q.Plain {
			resp.Header.Del("ETag")
		}
		if resp.Request.Method == http.MethodPut && q.Location {
			resp.Header.Set("Location", resp.Request.URL.EscapedPath())
		}
		return nil
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p.requests.Add(1)
		if r.Method == http.MethodPut || r.Method == http.MethodDelete {
			p.writes.Add(1)
		}
		if q.Bearer != "" {
			if r.Header.Get("Authorization") != "Bearer "+q.Bearer {
				w.WriteHeader(http.StatusUnauthorized)
				return
			}
			r.SetBasicAuth(s.Username, s.Password)
		}
		if status := q.alter(r); status != 0 {
			w.WriteHeader(status)
			return
		}
		next.ServeHTTP(w, r)
	}))
	s.tb.Cleanup(server.Close)
	p.URL = server.URL
	return p
}

// alter changes a request, or returns the status with which it is refused.
func (q Quirks) alter(r *http.Request) (status int) {
	body, err := io.ReadAll(r.Body)
	switch {
	case err != nil:
		return http.StatusBadRequest
	case q.SyncStatus != 0 && bytes.Contains(body, []byte("<sync-collection")):
		if q.SyncStatus != http.StatusMultiStatus {
			return q.SyncStatus
		}
		r.Method, body = "PROPFIND", []byte(`<propfind xmlns="DAV:"><prop><getetag/></prop></propfind>`)
		r.Header.Set("Depth", "1")
	case r.Method == http.MethodPut:
		if q.Rename {
			r.URL.Path, r.URL.RawPath = strings.Replace(r.URL.Path, "/entente-", "/item-", 1), ""
		}
		if q.Plain {
			body = extension.ReplaceAll(body, nil)
			r.Header.Del("If-None-Match")
		}
	}
	r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return 0
}

// Requests returns the number of requests so far.
func (p *Proxy) Requests() int { return int(p.requests.Load()) }

// Writes returns the number of PUT and DELETE requests so far.
func (p *Proxy) Writes() int { return int(p.writes.Load()) }
