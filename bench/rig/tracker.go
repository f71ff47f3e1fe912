package rig

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sandbox"
)

// TrackerToken is the API token with which an agent uses a System.
const TrackerToken = "sandbox-token"

const userToken = "user-token"

// Tracker is a sandbox ticket system in the test's process, with the vocabulary sandbox.Tracker.
// Its methods act as a user, and work even while its port is closed.
type Tracker struct {
	Address string // HOST:PORT
	Sandbox *sandbox.Server

	tb     testing.TB
	server *http.Server
	delay  atomic.Int64

	failReads, failWrites atomic.Int64

	journal journal
}

// Ticket is a ticket of a System.
type Ticket struct {
	Key      string
	Fields   struct{ Title, Description, Status, Priority string }
	Comments []struct{ Body string }
}

// StartTracker starts an empty system.
func StartTracker(tb testing.TB) *Tracker {
	tb.Helper()
	s := &Tracker{tb: tb, Address: FreeAddress(tb)}
	s.Sandbox = sandbox.New(sandbox.Config{
		Vocabulary: sandbox.Tracker(), Token: connectors.NewSecret(TrackerToken), UserTokens: map[string]string{userToken: "ana"},
		Now: s.journal.now,
	})
	s.Start()
	tb.Cleanup(s.Stop)
	return s
}

// Start opens the system's port again after Stop.
func (s *Tracker) Start() {
	s.tb.Helper()
	listener, err := net.Listen("tcp", s.Address)
	must(s.tb, err)
	server := &http.Server{Handler: http.HandlerFunc(s.serve), ReadHeaderTimeout: time.Minute}
	s.server = server
	go func() { _ = server.Serve(listener) }() // returns when Stop is called
}

// DelayWrites makes the system wait for d before it performs an agent's write, and again before it
// responds. The write takes effect even if the agent has died meanwhile.
func (s *Tracker) DelayWrites(d time.Duration) { s.delay.Store(int64(d)) }

// Fail makes the system answer an agent's writes with the HTTP status writes, and its other requests
// with reads. A status of 0 lets the requests through.
func (s *Tracker) Fail(reads, writes int) {
	s.failReads.Store(int64(reads))
	s.failWrites.Store(int64(writes))
}

func (s *Tracker) serve(w http.ResponseWriter, r *http.Request) {
	status := s.failWrites.Load()
	if r.Method == http.MethodGet {
		status = s.failReads.Load()
	}
	if status != 0 {
		w.WriteHeader(int(status))
		return
	}
	if delay := time.Duration(s.delay.Load()); delay > 0 && r.Method != http.MethodGet {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return // the client is gone
		}
		r = r.WithContext(context.WithoutCancel(r.Context()))
		r.Body = io.NopCloser(bytes.NewReader(body))
		time.Sleep(delay)
		defer time.Sleep(delay) // a small response is sent when the handler returns
	}
	s.handle(w, r)
}

// Stop closes the system's port and connections. The tickets stay.
func (s *Tracker) Stop() { _ = s.server.Close() }

// Create adds a ticket and returns its key.
func (s *Tracker) Create(title string) string {
	var receipt struct{ Key string }
	s.call(http.MethodPost, "tickets", map[string]any{"fields": map[string]string{"title": title}}, &receipt)
	return receipt.Key
}

// Edit sets one field of a ticket.
func (s *Tracker) Edit(key, field, value string) {
	s.call(http.MethodPatch, "tickets/"+key, map[string]any{"fields": map[string]string{field: value}}, new(any))
}

// Comment adds a public comment to a ticket.
func (s *Tracker) Comment(key, body string) {
	s.call(http.MethodPost, "tickets/"+key+"/comments", map[string]any{"body": body}, new(any))
}

// Tickets returns the tickets that are not deleted, by title.
func (s *Tracker) Tickets() map[string][]Ticket {
	byTitle := map[string][]Ticket{}
	for cursor, more := "", true; more; {
		var page struct {
			Tickets []struct{ Ticket Ticket }
			Next    string
			More    bool
		}
		s.call(http.MethodGet, "scan?expand=true&limit=100&since="+url.QueryEscape(cursor), nil, &page)
		for _, item := range page.Tickets {
			byTitle[item.Ticket.Fields.Title] = append(byTitle[item.Ticket.Fields.Title], item.Ticket)
		}
		cursor, more = page.Next, page.More
	}
	return byTitle
}

// call reports failures with Errorf, because a Load calls it from another goroutine.
func (s *Tracker) call(method, path string, in, out any) {
	body, err := json.Marshal(in)
	if err != nil {
		s.tb.Error(err)
	}
	request, response := httptest.NewRequest(method, "/api/v1/"+path, bytes.NewReader(body)), httptest.NewRecorder()
	request.Header.Set("Authorization", "Bearer "+userToken)
	s.handle(response, request)
	if err := json.Unmarshal(response.Body.Bytes(), out); err != nil || response.Code >= 300 {
		s.tb.Errorf("%s %s: HTTP %d %s (%v)", method, path, response.Code, response.Body, err)
	}
}
