package adminrpc

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"runtime"
	"runtime/pprof"
)

// Paths that a server with [WithDiagnostics] serves to [Client.Get]. The profiles contain only call
// stacks and counts.
const (
	PathMetrics    = "/metrics"               // the Prometheus text format
	PathGoroutines = "/debug/pprof/goroutine" // text
	PathHeap       = "/debug/pprof/heap"      // the format of go tool pprof
	// PathCPU takes a POST, and responds with the CPU profile of the time until its body has ended.
	PathCPU = "/debug/pprof/cpu"
)

// WithDiagnostics returns a handler that serves the process's profiles, passes PathMetrics to metrics,
// and all other requests to api.
func WithDiagnostics(api, metrics http.Handler) http.Handler {
	profile := func(name string, debug int) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			_ = pprof.Lookup(name).WriteTo(w, debug) // fails only if the client has disconnected
		}
	}
	mux := http.NewServeMux()
	mux.Handle("/", api)
	mux.Handle("GET "+PathMetrics, metrics)
	mux.Handle("GET "+PathGoroutines, profile("goroutine", 1)) // level 2 prints arguments, which may be parts of keys
	mux.HandleFunc("GET "+PathHeap, func(w http.ResponseWriter, r *http.Request) {
		runtime.GC() // the profile describes the heap at the last collection, which may be minutes old
		profile("heap", 0)(w, r)
	})
	mux.Handle(NoTimeout("POST "+PathCPU, http.HandlerFunc(serveCPUProfile)))
	return mux
}

func serveCPUProfile(w http.ResponseWriter, r *http.Request) {
	var profile bytes.Buffer
	if err := pprof.StartCPUProfile(&profile); err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	_, _ = io.Copy(io.Discard, r.Body) // this and WriteTo fail only if the client has disconnected
	pprof.StopCPUProfile()
	_, _ = profile.WriteTo(w)
}

// Get returns the content at one of the paths of [WithDiagnostics].
func (c *Client) Get(ctx context.Context, path string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://entente"+path, nil)
	if err != nil {
		return nil, err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, decodeError(path, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, Unavailablef(CodeFailed, "GET %s: %s", path, resp.Status)
	}
	return io.ReadAll(resp.Body)
}
