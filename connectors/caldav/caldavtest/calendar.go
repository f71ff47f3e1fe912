package caldavtest

import (
	"encoding/xml"
	"html"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
)

// Calendar is a calendar as its owner uses it. It shares no code with the connector. Texts have LF
// line endings and no folded lines.
type Calendar struct {
	*Server
	// Path has a final slash.
	Path string
}

// Event returns a calendar with one VEVENT that has the UID, a start and the further lines.
func Event(uid string, lines ...string) string {
	return "BEGIN:VCALENDAR\nVERSION:2.0\nPRODID:-//Example//Test//EN\nBEGIN:VEVENT\nUID:" + uid +
		"\nDTSTAMP:20260101T000000Z\nDTSTART:20270104T090000Z\n" + strings.Join(append(lines, "END:VEVENT\nEND:VCALENDAR\n"), "\n")
}

func (s *Server) try(method, path, body string) (status int, response string, err error) {
	req, err := http.NewRequest(method, s.URL+(&url.URL{Path: path}).EscapedPath(), strings.NewReader(body))
	if err != nil {
		return 0, "", err
	}
	req.SetBasicAuth(s.Username, s.Password)
	switch req.Header.Set("Content-Type", "text/xml"); method {
	case http.MethodPut:
		req.Header.Set("Content-Type", "text/calendar")
	case "PROPFIND":
		req.Header.Set("Depth", "0")
	case "REPORT":
		req.Header.Set("Depth", "1")
	}
	resp, err := (&http.Client{Timeout: requestTimeout}).Do(req)
	if err != nil {
		return 0, "", err
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	return resp.StatusCode, string(b), err
}

func (s *Server) do(method, path, body string) string {
	s.tb.Helper()
	status, response, err := s.try(method, path, body)
	if err != nil || status >= http.StatusMultipleChoices || status == http.StatusMultiStatus && method == http.MethodPut {
		s.tb.Fatalf("%s: %s %s: status %d, %v: %s", s.Name, method, path, status, err, response)
	}
	return response
}

// NewCalendar creates a calendar whose path ends with name, and whose display name is "My " and name.
func (s *Server) NewCalendar(name string) *Calendar {
	s.tb.Helper()
	c := &Calendar{Server: s, Path: s.home + name + "/"}
	s.do("MKCALENDAR", c.Path, `<C:mkcalendar xmlns="DAV:" xmlns:C="urn:ietf:params:xml:ns:caldav">`+
		`<set><prop><displayname>My `+name+`</displayname></prop></set></C:mkcalendar>`)
	return c
}

// Put creates or replaces an entry.
func (c *Calendar) Put(name, text string) {
	c.tb.Helper()
	c.do(http.MethodPut, c.Path+name, strings.ReplaceAll(text, "\n", "\r\n"))
}

// Get returns an entry, or "" if there is none.
func (c *Calendar) Get(name string) string {
	c.tb.Helper()
	status, text, err := c.try(http.MethodGet, c.Path+name, "")
	if status == http.StatusNotFound {
		return ""
	}
	if err != nil || status != http.StatusOK {
		c.tb.Fatalf("%s: GET %s: status %d, %v", c.Name, name, status, err)
	}
	return unfold(text)
}

func unfold(text string) string {
	return strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\n ", "")
}

// Edit replaces the first occurrence of each old text in an entry with the new text that follows it.
func (c *Calendar) Edit(name string, oldNew ...string) {
	c.tb.Helper()
	text := c.Get(name)
	for i := 0; i < len(oldNew); i += 2 {
		if !strings.Contains(text, oldNew[i]) {
			c.tb.Fatalf("%s: no %q in %s:\n%s", c.Name, oldNew[i], name, text)
		}
		text = strings.Replace(text, oldNew[i], oldNew[i+1], 1)
	}
	c.Put(name, text)
}

// Delete deletes an entry, or the calendar if name is "".
func (c *Calendar) Delete(name string) {
	c.tb.Helper()
	c.do(http.MethodDelete, c.Path+name, "")
}

type response struct {
	Href string `xml:"href"`
	Data string `xml:"propstat>prop>calendar-data"`
}

func (c *Calendar) report(body string) []response {
	c.tb.Helper()
	var status struct {
		Responses []response `xml:"response"`
	}
	c.must(xml.Unmarshal([]byte(c.do("REPORT", c.Path, body)), &status))
	return status.Responses
}

// Entries returns all entries by name.
func (c *Calendar) Entries() map[string]string {
	c.tb.Helper()
	hrefs := ""
	for _, r := range c.report(`<sync-collection xmlns="DAV:"><sync-token/><sync-level>1</sync-level><prop><getetag/></prop></sync-collection>`) {
		hrefs += "<href>" + html.EscapeString(r.Href) + "</href>"
	}
	entries := map[string]string{}
	for _, r := range c.report(`<C:calendar-multiget xmlns="DAV:" xmlns:C="urn:ietf:params:xml:ns:caldav">` +
		`<prop><C:calendar-data/></prop>` + hrefs + `</C:calendar-multiget>`) {
		name, err := url.PathUnescape(path.Base(r.Href))
		c.must(err)
		if r.Data != "" { // otherwise it was deleted
			entries[name] = unfold(r.Data)
		}
	}
	return entries
}

// Find returns the name and the text of the entry with a UID, or empty texts.
func (c *Calendar) Find(uid string) (name, text string) {
	c.tb.Helper()
	for name, text := range c.Entries() {
		if strings.Contains(text, "\nUID:"+uid+"\n") {
			return name, text
		}
	}
	return "", ""
}

// Dir returns the directory in which the server stores the calendar.
func (c *Calendar) Dir() string { return filepath.Join(c.data, filepath.FromSlash(c.Path)) }

// Plant stores an entry in Xandikos behind its back, so that the text need not be valid. Radicale
// would refuse to list a calendar with such an entry.
func (c *Calendar) Plant(name, text string) {
	c.tb.Helper()
	c.must(os.WriteFile(filepath.Join(c.Dir(), name), []byte(text), 0o600))
	if output, err := exec.Command("git", "-C", c.Dir(), "add", name).CombinedOutput(); err != nil {
		c.tb.Fatalf("git add: %v: %s", err, output)
	}
}

// ForgetTokens makes the server reject the sync tokens that it has issued for the calendar.
func (c *Calendar) ForgetTokens() {
	c.tb.Helper()
	entries := c.Entries()
	c.Delete("")
	c.NewCalendar(path.Base(c.Path))
	// Xandikos derives tokens from the content, so this entry keeps old states from recurring.
	c.Put("marker.ics", strings.ReplaceAll(Event("marker"), "VEVENT", "VTODO"))
	for name, text := range entries {
		c.Put(name, text)
	}
}
