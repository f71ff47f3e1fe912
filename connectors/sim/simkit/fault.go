package simkit

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"time"
)

// FaultType is a way for a call to fail.
type FaultType string

// Fault types. Only FaultDropResponse and FaultLate let the call take effect.
const (
	FaultDropResponse FaultType = "drop-response" // apply the call, then close the connection
	FaultDropRequest  FaultType = "drop-request"  // close the connection
	FaultLate         FaultType = "late"          // 504 with a proxy's HTML page, then apply the call after Fault.Delay
	FaultGateway      FaultType = "gateway"       // 502 with a proxy's HTML page
	FaultLoginPage    FaultType = "login-page"    // 200 with an HTML page
	FaultTruncated    FaultType = "truncated"     // 200 with incomplete JSON
	FaultThrottle     FaultType = "throttle"      // 429 with Retry-After: 1
	FaultUnauthorized FaultType = "unauthorized"  // 401
	FaultCustom       FaultType = "custom"        // Fault.Status and Fault.Body
)

// Fault makes some API calls fail.
type Fault struct {
	Type FaultType
	// Kind limits the fault to one kind of endpoint, and Pattern to the endpoints
	// whose pattern contains it. Empty values match all.
	Kind    Kind
	Pattern string
	// ExceptUser exempts the calls with this user name in basic authentication.
	ExceptUser string
	// Rate is the probability that a matching call fails. Zero means always.
	Rate float64
	// Times limits how many calls fail. Zero means no limit.
	Times int
	// Delay is how long after the response a FaultLate call takes effect.
	Delay time.Duration
	// Status and Body are the response of a FaultCustom. The body is HTML or a JSON object.
	Status int
	Body   string

	hits int
}

// SetFaults replaces the active faults. The first one that matches a call applies.
func (s *Server) SetFaults(faults ...Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faults = Map(faults, func(f Fault) *Fault { return &f })
}

func (s *Server) pickFault(pattern string, kind Kind, r *http.Request) *Fault {
	user, _, _ := r.BasicAuth()
	for _, f := range s.faults {
		matches := (f.Kind == "" || f.Kind == kind) && strings.Contains(pattern, f.Pattern) && (user == "" || user != f.ExceptUser)
		exhausted := f.Times > 0 && f.hits >= f.Times
		if matches && !exhausted && (f.Rate == 0 || s.random.Float64() < f.Rate) {
			f.hits++
			s.counts.Faults++
			return f
		}
	}
	return nil
}

// applyLate runs a handler after delay, unless the server is closed first. The caller holds s.mu.
func (s *Server) applyLate(h http.HandlerFunc, r *http.Request, delay time.Duration) {
	r = r.Clone(context.WithoutCancel(r.Context())) // bufferBody has made the body independent of the connection
	s.late++
	time.AfterFunc(delay, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.late--; !s.closed {
			h(httptest.NewRecorder(), r)
		}
	})
}

// LateCalls returns the number of FaultLate calls that have yet to take effect.
func (s *Server) LateCalls() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.late
}

// FaultHeader marks the responses that a fault produced, so that a contract check does not report
// them as violations.
const FaultHeader = "X-Simulated-Fault"

func (f *Fault) respond(w http.ResponseWriter) {
	write := func(status int, body string) {
		w.Header().Set(FaultHeader, string(f.Type))
		w.Header().Set("Content-Type", "text/html")
		if strings.HasPrefix(body, "{") {
			w.Header().Set("Content-Type", "application/json")
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body) // the client may be gone
	}
	switch f.Type {
	case FaultCustom:
		write(f.Status, f.Body)
	case FaultGateway:
		write(http.StatusBadGateway, "<html><body><h1>502 Bad Gateway</h1></body></html>")
	case FaultLate:
		write(http.StatusGatewayTimeout, "<html><body><h1>504 Gateway Time-out</h1></body></html>")
	case FaultLoginPage:
		write(http.StatusOK, "<html><body><form>Sign in</form></body></html>")
	case FaultTruncated:
		write(http.StatusOK, `{"id": "1`)
	case FaultThrottle:
		w.Header().Set("Retry-After", "1")
		write(http.StatusTooManyRequests, `{"message": "rate limit exceeded"}`)
	case FaultUnauthorized:
		write(http.StatusUnauthorized, `{"message": "bad credentials"}`)
	default:
		panic(http.ErrAbortHandler) // net/http's documented way to drop the connection
	}
}

// maxRequestBytes limits a request body, including an uploaded file.
const maxRequestBytes = 128 << 20

// bufferBody reads the request body before the lock is taken, so that a slow
// upload does not block other calls. It reports whether all of it arrived.
func bufferBody(w http.ResponseWriter, r *http.Request) ([]byte, bool) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRequestBytes))
	if err != nil {
		http.Error(w, "the request body is incomplete or too large", http.StatusBadRequest)
		return nil, false
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	return body, true
}
