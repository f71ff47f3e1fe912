package agents

import (
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync"
	"testing"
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
	*httptest.Server

	mu      sync.Mutex
	mode    Mode
	changed chan struct{} // closed when the mode changes
	dropped int
}

var errResponseDropped = errors.New("response dropped")

// StartHTTPProxy runs a proxy for the system's URL until the test ends.
func StartHTTPProxy(t *testing.T, system string) *HTTPProxy {
	target, err := url.Parse(system)
	must(t, err)
	p := &HTTPProxy{changed: make(chan struct{})}
	proxy := &httputil.ReverseProxy{
		Rewrite:        func(r *httputil.ProxyRequest) { r.SetURL(target) },
		ModifyResponse: p.filterResponse,
		ErrorHandler:   func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
		ErrorLog:       log.New(io.Discard, "", 0),
	}
	p.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { p.serve(proxy, w, r) }))
	t.Cleanup(func() {
		p.SetMode(Unreachable) // Close waits for hanging calls
		p.Close()
	})
	return p
}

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
