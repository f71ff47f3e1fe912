package caldav

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/caldav/event"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// multistatus is the body of a 207 response (RFC 4918, section 13). The reports of go-webdav are
// not used, because they parse every entry, and fail or panic on a malformed one.
type multistatus struct {
	XMLName   xml.Name   `xml:"DAV: multistatus"`
	Responses []response `xml:"response"`
	SyncToken string     `xml:"sync-token"`
}

type response struct {
	Href      string     `xml:"href"`
	Status    string     `xml:"status"`
	Error     anyElement `xml:"error"`
	Propstats []struct {
		Status string `xml:"status"`
		Props  props  `xml:"prop"`
	} `xml:"propstat"`
}

type props struct {
	ETag       string       `xml:"getetag"`
	Modified   string       `xml:"getlastmodified"`
	Data       string       `xml:"calendar-data"`
	Calendar   *struct{}    `xml:"resourcetype>calendar"`
	Privileges []anyElement `xml:"current-user-privilege-set>privilege"`
	CTag       string       `xml:"getctag"`
	Reports    []anyElement `xml:"supported-report-set>supported-report>report"`
	Owner      string       `xml:"owner>href"`
	Addresses  []string     `xml:"calendar-user-address-set>href"`
}

// anyElement is an element whose content is the names of its children, such as a privilege or a failed
// precondition (RFC 4918, section 16).
type anyElement struct {
	Children []struct{ XMLName xml.Name } `xml:",any"`
}

func (e anyElement) has(name string) bool {
	return slices.ContainsFunc(e.Children, func(c struct{ XMLName xml.Name }) bool { return c.XMLName.Local == name })
}

// statusCode returns the code in a status line, or 0.
func statusCode(line string) int {
	words := strings.Fields(line)
	if len(words) < 2 {
		return 0
	}
	code, _ := strconv.Atoi(words[1])
	return code
}

// props returns the properties that the server found.
func (r *response) props() props {
	var all props
	for _, s := range r.Propstats {
		if p := s.Props; statusCode(s.Status) == http.StatusOK {
			all = props{
				cmp.Or(all.ETag, p.ETag), cmp.Or(all.Modified, p.Modified), cmp.Or(all.Data, p.Data),
				cmp.Or(all.Calendar, p.Calendar), append(all.Privileges, p.Privileges...), cmp.Or(all.CTag, p.CTag), append(all.Reports, p.Reports...),
				cmp.Or(all.Owner, p.Owner), append(all.Addresses, p.Addresses...),
			}
		}
	}
	return all
}

// member returns the name of the resource within the calendar at the path parent, or "" if it is
// not a member of it.
func (r *response) member(parent string) connectors.Key {
	u, err := url.Parse(strings.TrimSpace(r.Href))
	if err != nil {
		return ""
	}
	if dir, name := path.Split(u.Path); strings.EqualFold(dir, parent) && isMember(connectors.Key(name)) {
		return connectors.Key(name)
	}
	return ""
}

// isMember reports whether key can only name a resource inside the calendar.
func isMember(key connectors.Key) bool {
	return key != "" && key != "." && key != ".." && !strings.ContainsAny(string(key), `/\`)
}

// multistatus sends a PROPFIND or REPORT request. If the response is a 207 with invalid XML, the
// error has that status.
func (c *connection) multistatus(ctx context.Context, op, method, path, depth, body string) (*multistatus, error) {
	req := httpx.Request{
		Op: op, Method: method, Path: c.url(path), Safe: true, Header: http.Header{"Depth": {depth}},
		ContentType: "application/xml; charset=utf-8", Body: []byte(xml.Header + body),
	}
	resp, err := c.Do(ctx, req)
	if err != nil {
		return nil, err
	}
	var status multistatus
	if err := xml.Unmarshal(resp.Body, &status); err != nil || resp.Status != http.StatusMultiStatus {
		problem := "it is not a valid WebDAV multistatus"
		if syntax, ok := errors.AsType[*xml.SyntaxError](err); ok { // its text may quote an event
			problem += fmt.Sprintf(" (invalid XML in line %d)", syntax.Line)
		}
		e := c.Unexpected(req, problem)
		e.Status = resp.Status
		return nil, e
	}
	if r := status.Responses; method == "PROPFIND" && len(r) == 1 && statusCode(r[0].Status) == http.StatusNotFound { // as Xandikos does
		return nil, c.Fail(req, connectors.ClassNotFound, "", "the collection does not exist")
	}
	return &status, nil
}

func escapeXML(s string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(s)) // a Builder does not fail
	return b.String()
}

// classify reads the failed precondition from an error response.
func classify(resp *httpx.Response, e *connectors.Error) {
	var body struct {
		XMLName xml.Name `xml:"DAV: error"`
		anyElement
	}
	if xml.Unmarshal(resp.Body, &body) == nil {
		classifyCondition(body.anyElement, e)
	}
	has := func(text string) bool { return bytes.Contains(bytes.ToLower(resp.Body), []byte(text)) }
	switch {
	// https://developers.google.com/workspace/calendar/api/guides/errors
	case e.Status == http.StatusForbidden && (has("limitexceeded") || has("quotaexceeded")):
		e.Class, e.Message = connectors.ClassThrottled, "the account's quota is used up"
	case e.Status == http.StatusForbidden && has("accessnotconfigured"):
		e.Class, e.Message = connectors.ClassUnauthenticated, "the CalDAV API is not enabled for the OAuth client's project"
		e.Hint = "enable the CalDAV API in the Google Cloud console"
	case e.Status == http.StatusServiceUnavailable && has("meeting response, but event does not exist"):
		e.Class, e.Field = connectors.ClassInvalid, event.Attendees
		e.Message = "DavMail does not create an event with attendees unless the mailbox's owner is its organizer"
	case e.Message == "" && e.Status == http.StatusBadRequest:
		e.Message = "the server rejected the request or the event; its log has the reason"
	}
}

// classifyCondition corrects e for the preconditions of RFC 4791, section 5.3.2.1, RFC 6578 and
// RFC 6638, which servers report as 403, 409 or 412.
func classifyCondition(c anyElement, e *connectors.Error) {
	if len(c.Children) == 0 {
		return
	}
	condition := c.Children[len(c.Children)-1].XMLName
	switch name := condition.Local; {
	case e.Status >= http.StatusInternalServerError || e.Status == http.StatusUnauthorized || e.Status == http.StatusLocked:
	case name == "valid-sync-token":
		e.Class, e.Message = connectors.ClassCursorExpired, "the server no longer accepts the sync token"
	case name == "supported-report":
		e.Class, e.Message = connectors.ClassInvalid, "the calendar does not support this report"
	case name == "no-uid-conflict":
		e.Class, e.Message = connectors.ClassInvalid, "another entry of the calendar has the same UID"
	case name == "need-privileges":
		e.Class, e.Message = connectors.ClassDenied, "the account lacks a privilege for the calendar"
	case condition.Space == "urn:ietf:params:xml:ns:caldav":
		e.Class, e.Message = connectors.ClassInvalid, "the server rejected the event: "+name
	}
}
