package conformance

import (
	"bytes"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/entente-sync/entente/connectors"
)

var errRefused = &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}

// faultyNetwork is an HTTP transport whose behavior a case can replace.
type faultyNetwork struct {
	next    http.RoundTripper
	handler atomic.Pointer[roundTripperFunc]
	// readPaths holds the paths to which reads send POST requests: searches, bulk
	// reads, GraphQL and token endpoints.
	readPaths sync.Map
	// readMethods holds the JSON-RPC methods of those requests.
	readMethods sync.Map
}

func (n *faultyNetwork) RoundTrip(r *http.Request) (*http.Response, error) {
	return (*n.handler.Load())(r)
}

func (n *faultyNetwork) set(f roundTripperFunc) { n.handler.Store(&f) }

// isWrite reports whether a request may change something. It returns a copy of
// the request if it had to read the body.
func (n *faultyNetwork) isWrite(r *http.Request) (*http.Request, bool) {
	if slices.Contains([]string{http.MethodGet, http.MethodHead, "PROPFIND", "REPORT"}, r.Method) { // the last two are WebDAV's reads
		return r, false
	}
	if _, shared := n.readPaths.Load(r.URL.Path); !shared || r.Body == nil {
		return r, !shared
	}
	r, body, err := copyBody(r)
	if method := rpcMethod(body); method != "" {
		_, read := n.readMethods.Load(method)
		return r, !read
	}
	return r, err != nil || bytes.Contains(body, []byte(`"mutation`)) // GraphQL uses one path for both
}

// copyBody reads the body of r, and returns a copy of r that still has it.
func copyBody(r *http.Request) (*http.Request, []byte, error) {
	body, err := io.ReadAll(r.Body)
	r.Body.Close()
	r = r.Clone(r.Context())
	r.Body = io.NopCloser(bytes.NewReader(body))
	return r, body, err
}

// rpcMethod returns the method of a JSON-RPC request of any version, or "" for another body.
func rpcMethod(body []byte) string {
	var call struct{ Method string }
	if json.Unmarshal(body, &call) != nil {
		return ""
	}
	return call.Method
}

// responseFault may replace the response to write request number n.
type responseFault func(n int32, resp *http.Response) (*http.Response, error)

// afterWrite lets all requests through, and passes the responses to write
// requests to f, numbered from 1. It returns the number of those so far. A repetition with the
// same Idempotency-Key keeps its number.
func (n *faultyNetwork) afterWrite(f responseFault) *atomic.Int32 {
	var writes atomic.Int32
	var keys sync.Map
	n.set(func(r *http.Request) (*http.Response, error) {
		r, write := n.isWrite(r)
		resp, err := n.next.RoundTrip(r)
		if err != nil || !write {
			return resp, err
		}
		if key := r.Header.Get("Idempotency-Key"); key != "" {
			if _, repeated := keys.LoadOrStore(key, true); repeated {
				return f(writes.Load(), resp)
			}
		}
		return f(writes.Add(1), resp)
	})
	return &writes
}

// connectFaulty opens another instance whose requests go through a faultyNetwork.
// It makes each kind of read once, so that the instance has its tokens and
// metadata and the network learns which requests are reads.
func (c *check) connectFaulty() (instance, *faultyNetwork) {
	env := c.Env
	network := &faultyNetwork{next: env.Transport}
	if network.next == nil {
		transport := &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: env.Network.TLS.Clone()}
		if env.Network.Proxy != nil {
			transport.Proxy = http.ProxyURL(env.Network.Proxy)
		}
		c.cleanups = append(c.cleanups, transport.CloseIdleConnections)
		network.next = transport
	}
	network.set(func(r *http.Request) (*http.Response, error) {
		if r.Method == http.MethodPost {
			network.readPaths.Store(r.URL.Path, true)
		}
		if r.Method == http.MethodPost && r.Body != nil {
			var body []byte
			r, body, _ = copyBody(r) // an incomplete body fails the request
			network.readMethods.Store(rpcMethod(body), true)
		}
		return network.next.RoundTrip(r)
	})
	env.Transport = network
	in := c.connect(env)
	if checker, ok := in.object.(connectors.Checker); ok {
		c.must("Check", checker.Check(c.ctx))
	}
	if in.source != nil {
		_, err := in.source.Scan(c.ctx, connectors.Query{Limit: 1})
		c.must("Scan", err)
		_, _ = in.readWhole(c.ctx, c.UnknownKey) // only its requests matter
	}
	network.set(network.next.RoundTrip)
	return in, network
}

// dropResponse simulates a connection that breaks after the system did its work.
func dropResponse(_ int32, resp *http.Response) (*http.Response, error) {
	discard(resp)
	return nil, io.ErrUnexpectedEOF
}

func discard(resp *http.Response) {
	_, _ = io.Copy(io.Discard, resp.Body) // the content is not needed
	resp.Body.Close()
}

func newResponse(r *http.Request, status int, body string) *http.Response {
	return &http.Response{
		Status: http.StatusText(status), StatusCode: status, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
		Header: http.Header{"Content-Type": {"application/json"}},
		Body:   io.NopCloser(strings.NewReader(body)), ContentLength: int64(len(body)), Request: r,
	}
}
