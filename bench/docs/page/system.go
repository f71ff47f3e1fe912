//go:build unix

package page

import (
	"encoding/json"
	"fmt"
	"html"
	"io"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// System is a simulator that the page started with "entente dev system --connector NAME". Its methods
// do what a reader does in the simulator's web page.
type System struct {
	// URL is the base address, without a trailing slash.
	URL string

	page *Page
}

// Fields has the inputs of a simulator's form: the fields of [simkit.Tracker], "comment" to add a
// comment, "internal" with any value to make that comment an internal note, and "file" with the name of a file to attach.
type Fields map[string]string

// System returns the simulator that listens on a port of the page.
func (p *Page) System(port string) System { return p.SystemAt("http://" + p.Address(port)) }

// SystemAt returns the simulator at a base address that a command has printed.
func (p *Page) SystemAt(address string) System { return System{address, p} }

// Create creates a ticket. The form for that has only a title, so other fields follow in an edit.
func (s System) Create(fields Fields) {
	s.page.tb.Helper()
	rest := maps.Clone(fields)
	delete(rest, "title")
	if key := s.submit("", Fields{"title": fields["title"]}); len(rest) > 0 {
		s.submit(key, rest)
	}
}

// Edit changes a ticket that Await or Tickets returned. The test fails unless the ticket's page offers all the inputs
// and their values.
func (s System) Edit(ticket simkit.Ticket, fields Fields) {
	s.page.tb.Helper()
	s.submit(string(ticket.Key), fields)
}

// submit fills in the form of a ticket, or the one for a new ticket if key is "", and submits it as a browser does.
// It returns the key of the ticket.
func (s System) submit(key string, fields Fields) string {
	s.page.tb.Helper()
	f, err := parseLastForm(s.get(simkit.PagePath + "?key=" + url.QueryEscape(key)))
	s.page.must(err)
	for name, value := range fields {
		s.page.must(f.enter(name, value))
	}
	contentType, body := f.encode()
	shown, _ := s.send(http.MethodPost, simkit.PagePath, body, func(r *http.Request) { r.Header.Set("Content-Type", contentType) })
	return shown.Query().Get("key")
}

// AwaitFile waits until the page of a ticket links a file that was attached as "file" of [Fields], and checks its content.
func (s System) AwaitFile(ticket simkit.Ticket, name string) {
	s.page.tb.Helper()
	link := regexp.MustCompile(`href="(file\?[^"]*)">` + regexp.QuoteMeta(name) + `<`)
	s.page.Await(func() error {
		m := link.FindStringSubmatch(s.get(simkit.PagePath + "?key=" + url.QueryEscape(string(ticket.Key))))
		if m == nil {
			return fmt.Errorf("%s has no file %s", ticket.Number, name)
		}
		if got := s.get(simkit.PagePath + html.UnescapeString(m[1])); got != contentOf(name) {
			return fmt.Errorf("the file %s of %s has the content %q", name, ticket.Number, got)
		}
		return nil
	})
}

// Tickets returns all tickets, oldest first.
func (s System) Tickets() (tickets []simkit.Ticket) {
	s.page.tb.Helper()
	s.page.must(json.Unmarshal([]byte(s.JSON()), &tickets))
	return tickets
}

// JSON returns all tickets as JSON, for a check that some text has not arrived.
func (s System) JSON() string {
	s.page.tb.Helper()
	return s.get(simkit.PagePath + "tickets.json")
}

// Await waits for a ticket whose JSON form matches all regular expressions, and returns it.
func (s System) Await(patterns ...string) (found simkit.Ticket) {
	s.page.tb.Helper()
	s.page.Await(func() error {
	tickets:
		for _, found = range s.Tickets() {
			text, err := json.Marshal(found)
			s.page.must(err)
			for _, pattern := range patterns {
				if !regexp.MustCompile(pattern).Match(text) {
					continue tickets
				}
			}
			return nil
		}
		return fmt.Errorf("no ticket with %q in %s", patterns, s.JSON())
	})
	return found
}

func (s System) get(path string) string {
	s.page.tb.Helper()
	return s.Request(http.MethodGet, path, "", "", "")
}

// Request calls the vendor's API with basic authentication and a JSON body, and returns the response.
func (s System) Request(method, path, user, password, body string) string {
	s.page.tb.Helper()
	_, text := s.send(method, path, body, func(r *http.Request) {
		r.SetBasicAuth(user, password)
		r.Header.Set("Content-Type", "application/json")
		if strings.HasPrefix(path, simkit.PagePath) {
			r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		}
	})
	return text
}

// send makes a request that must succeed, and returns the address and the body of the last response.
func (s System) send(method, path, body string, prepare func(*http.Request)) (*url.URL, string) {
	s.page.tb.Helper()
	req, err := http.NewRequestWithContext(s.page.tb.Context(), method, s.URL+path, strings.NewReader(body))
	s.page.must(err)
	prepare(req)
	resp, err := (&http.Client{Timeout: rig.Timeout}).Do(req)
	s.page.must(err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode >= 300 {
		s.page.tb.Fatalf("%s %s: %s, %v: %s", method, path, resp.Status, err, text)
	}
	return resp.Request.URL, string(text)
}
