package agents

import (
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"sync"
	"time"
)

// Mode is the fault that an HTTPProxy injects.
type Mode int

// The modes. Forward injects no fault.
const (
	Forward            Mode = iota
	Unreachable             // connections close without a response, also for calls in progress
	DropWriteResponses      // writes are applied, but their responses are dropped
	Throttle                // status 429 with Retry-After: 1, without forwarding
	Unavailable             // status 503, without forwarding
	Hang                    // calls wait until the mode changes
)

// HTTPProxy injects faults between an agent and a business system. Users bypass it. It is safe for
// concurrent use.
type HTTPProxy struct {
	server   *http.Server
	listener net.Listener

	mu      sync.Mutex
	mode    Mode
	changed chan struct{} // closed when the mode changes
	dropped int
}

var errResponseDropped = errors.New("response dropped")

// NewHTTPProxy starts a proxy for the system's URL on a loopback port.
func NewHTTPProxy(system string) (*HTTPProxy, error) {
	target, err := url.Parse(system)
	if err != nil {
		return nil, err
	}
	p := &HTTPProxy{changed: make(chan struct{})}
	if p.listener, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
		return nil, err
	}
	silent := log.New(io.Discard, "", 0)
	proxy := &httputil.ReverseProxy{
		Rewrite:        func(r *httputil.ProxyRequest) { r.SetURL(target) },
		ModifyResponse: p.filterResponse,
		ErrorHandler:   func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
		ErrorLog:       silent,
	}
	p.server = &http.Server{
		Handler:           http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { p.serve(proxy, w, r) }),
		ReadHeaderTimeout: time.Minute, ErrorLog: silent,
	}
	go p.server.Serve(p.listener) //nolint:errcheck // it ends when the proxy is closed
	return p, nil
}

// URL returns the base URL of the proxy.
func (p *HTTPProxy) URL() string { return "http://" + p.listener.Addr().String() }

// SetMode changes the mode.
func (p *HTTPProxy) SetMode(m Mode) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mode = m
	close(p.changed)
	p.changed = make(chan struct{})
}

// Dropped returns the number of forwarded writes whose responses were dropped.
func (p *HTTPProxy) Dropped() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.dropped
}

// Close stops the proxy and closes its connections.
func (p *HTTPProxy) Close() error { return p.server.Close() }

func (p *HTTPProxy) currentMode() (Mode, <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.mode, p.changed
}

func (p *HTTPProxy) serve(proxy http.Handler, w http.ResponseWriter, r *http.Request) {
	mode, changed := p.currentMode()
	switch mode {
	case Unreachable:
		panic(http.ErrAbortHandler)
	case Throttle:
		w.Header().Set("Retry-After", "1")
		w.WriteHeader(http.StatusTooManyRequests)
		return
	case Unavailable:
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	case Hang:
		select {
		case <-changed:
		case <-r.Context().Done():
			panic(http.ErrAbortHandler)
		}
	}
	proxy.ServeHTTP(w, r)
}

// filterResponse passes or drops a response, depending on the mode when it arrives.
func (p *HTTPProxy) filterResponse(r *http.Response) error {
	write := r.Request.Method != http.MethodGet
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.mode != Unreachable && (p.mode != DropWriteResponses || !write) {
		return nil
	}
	if write {
		p.dropped++
	}
	return errResponseDropped
}
