package rig

import (
	"cmp"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Write is a request that may have changed a Tracker.
type Write struct {
	Time              time.Time
	Method, URL, Body string
	Host              string `json:",omitempty"`
	Header            http.Header
}

// journal lets a Tracker outlive its process: an empty one that gets the same writes at the same times has the same
// keys, revisions and history.
type journal struct {
	enabled atomic.Bool

	mu     sync.Mutex
	writes []Write
}

// KeepWrites makes the system remember the writes of users and agents from now on.
func (s *Tracker) KeepWrites() { s.journal.enabled.Store(true) }

// Writes returns the writes since KeepWrites.
func (s *Tracker) Writes() []Write {
	s.journal.mu.Lock()
	defer s.journal.mu.Unlock()
	return s.journal.writes
}

// Replay repeats the writes of another system, each at its original time.
func (s *Tracker) Replay(writes []Write) {
	for _, write := range writes {
		s.apply(httptest.NewRecorder(), write)
	}
}

func (s *Tracker) handle(w http.ResponseWriter, r *http.Request) {
	if !s.journal.enabled.Load() || !isWrite(r) {
		s.Jira.ServeHTTP(w, r)
	} else if body, err := io.ReadAll(r.Body); err == nil { // otherwise the client is gone
		s.apply(w, Write{Time: time.Now(), Method: r.Method, URL: r.URL.RequestURI(), Body: string(body), Host: r.Host, Header: r.Header})
	}
}

func (s *Tracker) apply(w http.ResponseWriter, write Write) {
	j := &s.journal
	j.mu.Lock()
	defer j.mu.Unlock()
	j.writes = append(j.writes, write)
	r := httptest.NewRequest(write.Method, write.URL, strings.NewReader(write.Body))
	r.Host, r.Header = cmp.Or(write.Host, r.Host), write.Header
	s.Jira.At(write.Time, func() { s.Jira.ServeHTTP(w, r) })
}
