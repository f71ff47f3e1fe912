//go:build unix

package page

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"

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
// comment, and "internal" with any value to make that comment an internal note.
type Fields map[string]string

// System returns the simulator that listens on a port of the page.
func (p *Page) System(port string) System { return p.SystemAt("http://" + p.Address(port)) }

// SystemAt returns the simulator at a base address that a command has printed.
func (p *Page) SystemAt(address string) System { return System{address, p} }

// Create creates a ticket.
func (s System) Create(fields Fields) {
	s.page.tb.Helper()
	s.Edit(simkit.Ticket{}, fields)
}

// Edit changes a ticket that Await or Tickets returned.
func (s System) Edit(ticket simkit.Ticket, fields Fields) {
	s.page.tb.Helper()
	form := url.Values{"key": {string(ticket.Key)}}
	for name, value := range fields {
		form.Set(name, value)
	}
	s.Request(http.MethodPost, simkit.PagePath, "", "", form.Encode())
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
	return s.Request(http.MethodGet, simkit.PagePath+"tickets.json", "", "", "")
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

// Request calls the vendor's API with basic authentication and a JSON body, and returns the response.
func (s System) Request(method, path, user, password, body string) string {
	s.page.tb.Helper()
	req, err := http.NewRequestWithContext(s.page.tb.Context(), method, s.URL+path, strings.NewReader(body))
	s.page.must(err)
	req.SetBasicAuth(user, password)
	req.Header.Set("Content-Type", "application/json")
	if strings.HasPrefix(path, simkit.PagePath) {
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	resp, err := (&http.Client{Timeout: Timeout}).Do(req)
	s.page.must(err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode >= 300 {
		s.page.tb.Fatalf("%s %s: %s, %v: %s", method, path, resp.Status, err, text)
	}
	return string(text)
}
