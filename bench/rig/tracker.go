package rig

import (
	"io"
	"mime/multipart"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// TrackerToken is the API token with which an agent uses a Tracker.
const TrackerToken = "sync-token"

// Tracker is a simulated Jira Data Center in the test's process, whose tickets are in the project OPS.
// Its methods act as a user, and work even while its port is closed.
type Tracker struct {
	Address string // HOST:PORT
	Jira    *simkit.Server

	tb     testing.TB
	server *http.Server

	failReads, failWrites atomic.Int64

	journal journal
}

// StartTracker starts an empty system.
func StartTracker(tb testing.TB) *Tracker {
	tb.Helper()
	return StartTrackerOf(tb, jirasim.DataCenter())
}

// StartTrackerOf is like StartTracker for any simulator. Connection then does not apply.
func StartTrackerOf(tb testing.TB, d simkit.Definition) *Tracker {
	tb.Helper()
	s := &Tracker{tb: tb, Address: FreeAddress(tb)}
	s.Jira = simkit.New(d, simkit.Config{})
	tb.Cleanup(s.Jira.Close)
	s.Start()
	tb.Cleanup(s.Stop)
	return s
}

// Connection returns the entry of agent.yaml that connects to the system, with TrackerToken in the file secret.
func (s *Tracker) Connection() string {
	return `{connector: jira, url: "http://` + s.Address + `", auth: {method: token, secret_file: secret}, ` +
		`options: {deployment: datacenter, search_lag: 1s}, poll: 250ms, idle_poll: 250ms, rate: 1000}`
}

// Start opens the system's port again after Stop.
func (s *Tracker) Start() {
	s.tb.Helper()
	listener, err := net.Listen("tcp", s.Address)
	Must(s.tb, err)
	server := &http.Server{Handler: http.HandlerFunc(s.serve), ReadHeaderTimeout: time.Minute}
	s.server = server
	go func() { _ = server.Serve(listener) }() // returns when Stop is called
}

// Fail makes the system answer an agent's writes with the HTTP status writes, and its other requests
// with reads. A status of 0 lets the requests through.
func (s *Tracker) Fail(reads, writes int) {
	s.failReads.Store(int64(reads))
	s.failWrites.Store(int64(writes))
}

// isWrite reports whether a request may change tickets. A search is a POST too.
func isWrite(r *http.Request) bool {
	return r.Method != http.MethodGet && !strings.HasSuffix(r.URL.Path, "/search")
}

func (s *Tracker) serve(w http.ResponseWriter, r *http.Request) {
	status := s.failWrites.Load()
	if !isWrite(r) {
		status = s.failReads.Load()
	}
	if status != 0 {
		w.WriteHeader(int(status))
		return
	}
	s.handle(w, r)
}

// Stop closes the system's port and connections. The tickets stay.
func (s *Tracker) Stop() { _ = s.server.Close() }

// Create adds a ticket and returns its key.
func (s *Tracker) Create(title string) string { return s.submit(url.Values{"title": {title}}) }

// Edit sets one of the fields of simkit.Tracker.
func (s *Tracker) Edit(key, field, value string) { s.submit(url.Values{"key": {key}, field: {value}}) }

// Comment adds a public comment to a ticket.
func (s *Tracker) Comment(key, body string) { s.Edit(key, "comment", body) }

// Attach adds a file to a ticket, together with a public comment unless that is "".
func (s *Tracker) Attach(key, name, content, comment string) {
	var body strings.Builder // writes to it cannot fail
	form := multipart.NewWriter(&body)
	_, _ = form.WriteField("key", key), form.WriteField("comment", comment)
	file, _ := form.CreateFormFile("file", name)
	_, _ = io.WriteString(file, content)
	_ = form.Close()
	s.post(form.FormDataContentType(), body.String())
}

// Tickets returns the tickets by title.
func (s *Tracker) Tickets() map[string][]simkit.Ticket {
	byTitle := map[string][]simkit.Ticket{}
	for _, t := range s.Jira.Tickets() {
		title := t.Fields["title"]
		byTitle[title] = append(byTitle[title], t)
	}
	return byTitle
}

func (s *Tracker) submit(form url.Values) string {
	return s.post("application/x-www-form-urlencoded", form.Encode())
}

// post sends a form of the simulator's page, so that the journal has it, and returns the ticket's key. It reports
// failures with Errorf, because a Load calls it from another goroutine.
func (s *Tracker) post(mediaType, form string) string {
	request, response := httptest.NewRequest(http.MethodPost, simkit.PagePath, strings.NewReader(form)), httptest.NewRecorder()
	request.Header.Set("Content-Type", mediaType)
	s.handle(response, request)
	_, key, ok := strings.Cut(response.Header().Get("Location"), "?key=")
	if !ok {
		s.tb.Errorf("%v: HTTP %d %s", form, response.Code, response.Body)
	}
	return key
}
