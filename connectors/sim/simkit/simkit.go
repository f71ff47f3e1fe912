// Package simkit is the common part of the vendor simulators: routing, call
// counts, fault injection, webhook delivery and a small web page. A simulator
// adds its vendor's state and endpoints, and exports a [Definition].
//
// A simulator is not the real system. It implements only what the vendor
// documents, and package contract checks it against the official description.
//
// Within connectors, it may import connectors and markup.
package simkit

import (
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// Definition describes one simulator.
type Definition struct {
	// Name selects the simulator on the command line: "jira", "jira-datacenter".
	Name string
	// Connector is the Spec.Name of the connector that talks to it.
	Connector string
	// Options and Scope are the connector's settings for the simulator's default
	// project, keyed as in a configuration file.
	Options, Scope map[string]string
	// Company is the default of Config.Company.
	Company string
	// SyncAuth is the account for an agent, and UserAuth that of People.User. Both work in every company.
	SyncAuth, UserAuth connectors.Auth
	// Terms are the names that the Tracker uses for the values of the ticket pact.
	Terms Terms
	// ClosedStatus is the status in which a ticket ends, if that comes after "done".
	ClosedStatus string
	// NoLabels means that the Tracker refuses the field "labels".
	NoLabels bool
	// Immutable lists the fields of the Tracker that can be set only when a ticket is
	// created. The connector adds a later value as an internal comment that ends with it.
	Immutable []string
	// New creates the vendor's state and registers its endpoints with s.Handle. It returns nil
	// if the system has no tickets, and calls s.SetEditor if it has other records.
	New func(s *Server) Tracker
}

// Tracker lets a person use a simulated ticket system without going through its
// API or a connector. The web page, demos, benchmarks and end-to-end tests use
// it. Changes are made in the default project as the UserAuth account, and
// produce history and webhooks like any other. Server.Use holds the lock for it.
type Tracker interface {
	// Tickets returns all tickets, oldest first.
	Tickets() []Ticket
	// Choices returns the allowed values of "status", "priority", "assignee" and "group",
	// in the system's own terms. A field that the system lacks is left out. The assignees
	// are People.Active, in that order.
	Choices() map[string][]string
	// Create adds a ticket and returns its key. fields is as for Edit.
	Create(fields map[string]string) (connectors.Key, error)
	// Edit sets any of "title", "description" (plain text), "labels" (separated
	// by commas) and the fields of Choices. It fills in what the form requires with them. The
	// vendor's rules may change other fields, or refuse the edit.
	Edit(key connectors.Key, fields map[string]string) error
	// Comment adds a public comment in plain text.
	Comment(key connectors.Key, text string) error
}

// Ticket is a simulated ticket as a person sees it.
type Ticket struct {
	Key connectors.Key
	// Number is the id that the system shows: "OPS-12", "#12".
	Number string
	// Fields has the keys that Tracker.Edit accepts. Rich text is reduced to its words.
	Fields   map[string]string
	Comments []Comment
	Links    []Link
}

// Comment is a comment on a Ticket.
type Comment struct {
	Author, Text string
	// Internal is set if customers cannot see the comment.
	Internal bool
}

// Link is a reference to another system that a Ticket shows natively.
type Link struct {
	Title string
	URL   string // "" if the system shows only text
}

// LinksIn returns the Link in a text field that has a title and then, optionally, a URL. It returns none for "".
func LinksIn(text string) []Link {
	if text == "" {
		return nil
	}
	if i := strings.LastIndex(text, " http"); i >= 0 {
		return []Link{{Title: text[:i], URL: text[i+1:]}}
	}
	return []Link{{Title: text}}
}

// NoteTaker is a Tracker whose system has internal comments.
type NoteTaker interface {
	// Note adds an internal comment in plain text.
	Note(key connectors.Key, text string) error
}

// WebhookAdmin is a Tracker whose system has no API to register webhooks, or one that is only for
// administrators.
type WebhookAdmin interface {
	// SetUpWebhook does what the connector's documentation tells an administrator to do.
	SetUpWebhook(url, secret string)
}

// Terms maps a field and a value of the ticket pact to the value that a user sees in a system. A
// value that is not listed is the same in both. Terms are independent of the built-in bindings, so
// that end-to-end checks can find a mistake in those.
type Terms map[string]map[string]string

// Local returns a value in the system's terms. Labels are separated by commas.
func (t Terms) Local(field, text string) string {
	elements := []string{text}
	if field == "labels" {
		elements = strings.Split(text, ",")
	}
	for i, e := range elements {
		if local, ok := t[field][e]; ok {
			elements[i] = local
		}
	}
	return strings.Join(elements, ",")
}

// Kind classifies an endpoint for call counts and faults.
type Kind string

// Endpoint kinds.
const (
	KindList  Kind = "list"  // lists or searches the records that changed
	KindRead  Kind = "read"  // reads records, their children or metadata
	KindWrite Kind = "write" // changes something
)

// Config configures a Server. The zero value is usable.
type Config struct {
	// Now returns the simulated system's time. Nil means time.Now.
	Now func() time.Time
	// Seed seeds the random faults.
	Seed uint64
	// SearchLag is how long a change stays invisible to the vendor's search, if
	// that search is eventually consistent.
	SearchLag time.Duration
	// Quota is the number of calls that an account may make per hour. Zero selects
	// the vendor's default, and a negative number turns all rate limits off.
	Quota int
	// Company owns the account and determines its people; see [PeopleOf]. "" selects Definition.Company.
	// Give the second instance of a simulator another name, such as that of its site.
	Company string
	// Admin makes the account of Definition.SyncAuth an administrator, who may register webhooks and
	// delete records in every system.
	Admin bool
	// NoRules turns off the rules, screens and automations that an administrator can turn off. It is for
	// tests of a connector that set one field after the other.
	NoRules bool
	// OldTickets is the number of tickets that the default project starts with. They are one day to five
	// years old, and 19 in 20 are closed. See [OldTicketTitle] and [OldLabel].
	OldTickets int
}

// Server is one running simulator. It serves the vendor's API, and a web page
// under /_sim/. Handlers run one at a time, so simulators need no locks.
type Server struct {
	Config
	Definition Definition

	mux     *http.ServeMux
	tracker Tracker
	editor  Editor
	hooks   deliveries
	people  People
	jobs    []*job
	frozen  atomic.Pointer[time.Time] // see At

	mu     sync.Mutex // guards the vendor's state and the fields below
	random *rand.Rand
	faults []*Fault
	counts Counts
	kind   Kind // of the request in progress
	late   int  // see LateCalls
	closed bool
}

// Counts are the API calls that a Server received. Use of the Tracker is not counted.
type Counts struct {
	ByKind    map[Kind]int
	ByPattern map[string]int
	// NotModified counts the calls that were answered with 304.
	NotModified int
	// Faults counts the calls that a fault affected.
	Faults int
}

// New returns a simulator with no tickets but those of Config.OldTickets. Call Close when done.
func New(d Definition, c Config) *Server {
	if c.Now == nil {
		c.Now = time.Now
	}
	s := &Server{Config: c, Definition: d, mux: http.NewServeMux(), random: rand.New(rand.NewPCG(c.Seed, 1))}
	s.Now = func() time.Time {
		if at := s.frozen.Load(); at != nil {
			return *at
		}
		return c.Now()
	}
	s.people = PeopleOf(cmp.Or(c.Company, d.Company, Example))
	s.ResetCounts()
	s.tracker = d.New(s)
	if s.tracker != nil && c.OldTickets > 0 {
		if err := s.addOldTickets(); err != nil {
			panic(err) // the simulator refuses its own values, whatever the Config is
		}
	}
	s.handlePage()
	return s
}

// Handle registers an endpoint. pattern is as for http.ServeMux.
func (s *Server) Handle(pattern string, kind Kind, h http.HandlerFunc) {
	s.HandleByBody(pattern, func([]byte) Kind { return kind }, h)
}

// HandleByBody is like Handle for an endpoint whose kind depends on the body of the request, so that
// a fault can select the mutations of a GraphQL API.
func (s *Server) HandleByBody(pattern string, kindOf func(body []byte) Kind, h http.HandlerFunc) {
	s.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		body, ok := bufferBody(w, r)
		if !ok {
			return
		}
		response, fault := s.call(pattern, kindOf(body), h, r)
		if fault != nil {
			fault.respond(w)
			return
		}
		response.Header().Set("Date", s.Now().UTC().Format(http.TimeFormat))
		Forward(w, response)
	})
}

// call runs a handler under the lock, unless a fault prevents it.
func (s *Server) call(pattern string, kind Kind, h http.HandlerFunc, r *http.Request) (*httptest.ResponseRecorder, *Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.runJobs()
	s.kind = kind
	response := httptest.NewRecorder()
	fault := s.pickFault(pattern, kind, r)
	if fault == nil || fault.Type == FaultDropResponse {
		h(response, r)
	} else if fault.Type == FaultLate {
		s.applyLate(h, r, fault.Delay)
	}
	s.counts.ByKind[s.kind]++
	s.counts.ByPattern[pattern]++
	if response.Code == http.StatusNotModified {
		s.counts.NotModified++
	}
	return response, fault
}

// CountAs changes the kind under which the request in progress is counted. A
// handler calls it if its endpoint serves several purposes, as GraphQL does.
func (s *Server) CountAs(kind Kind) { s.kind = kind }

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.mux.ServeHTTP(w, r) }

// Use calls f with exclusive access to the simulator's state. The Tracker is the
// value that Definition.New returned.
func (s *Server) Use(f func(Tracker)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.runJobs()
	f(s.tracker)
}

// At calls f while the simulator's clock stands still at a time. Calls of At must not overlap.
func (s *Server) At(at time.Time, f func()) {
	s.frozen.Store(&at)
	defer s.frozen.Store(nil)
	f()
}

// Tickets returns the tickets of the Tracker.
func (s *Server) Tickets() (all []Ticket) {
	s.Use(func(t Tracker) { all = t.Tickets() })
	return all
}

// Counts returns the calls since the last ResetCounts.
func (s *Server) Counts() Counts {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.counts
	c.ByKind, c.ByPattern = maps.Clone(c.ByKind), maps.Clone(c.ByPattern)
	return c
}

// ResetCounts sets all counts to zero.
func (s *Server) ResetCounts() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts = Counts{ByKind: map[Kind]int{}, ByPattern: map[string]int{}}
}

// Close stops webhook delivery and waits for deliveries in progress. It drops late calls.
func (s *Server) Close() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.hooks.close()
}

// Forward writes a recorded response.
func Forward(w http.ResponseWriter, response *httptest.ResponseRecorder) {
	maps.Copy(w.Header(), response.Header())
	w.WriteHeader(response.Code)
	_, _ = response.Body.WriteTo(w) // the client may be gone
}

// WriteJSON writes a JSON response.
func WriteJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", cmp.Or(w.Header().Get("Content-Type"), "application/json; charset=utf-8"))
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // the client may be gone
}

// baseURL returns the scheme and host under which r reached the simulator.
func baseURL(r *http.Request) string {
	if r.TLS != nil {
		return "https://" + r.Host
	}
	return "http://" + r.Host
}

// DecodeJSON decodes the first JSON value in r, with numbers as json.Number.
func DecodeJSON(r io.Reader, out any) error {
	decoder := json.NewDecoder(r)
	decoder.UseNumber()
	return decoder.Decode(out)
}
