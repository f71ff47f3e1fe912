package caldav

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path"
	"slices"
	"strings"

	dav "github.com/emersion/go-webdav/caldav"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

const opDiscover = "find the calendar"

// discoveryTransport sends the PROPFIND requests of go-webdav through the connection's client.
type discoveryTransport struct{ http *httpx.Client }

// Do implements webdav.HTTPClient.
func (t discoveryTransport) Do(req *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(req.Body)
	if err != nil {
		return nil, err
	}
	resp, err := t.http.Do(req.Context(), httpx.Request{
		Op: opDiscover, Method: req.Method, Path: req.URL.String(), Header: req.Header, Body: body, Safe: true,
	})
	if err != nil {
		return nil, err
	}
	return &http.Response{StatusCode: resp.Status, Header: resp.Header, Body: io.NopCloser(bytes.NewReader(resp.Body)), Request: req}, nil
}

// calendars lists the account's calendars.
func (c *connection) calendars(ctx context.Context) ([]dav.Calendar, error) {
	all, err := findCalendars(ctx, discoveryTransport{c.Client}, c.env.BaseURL()+"/")
	if _, classified := errors.AsType[*connectors.Error](err); err == nil || classified {
		return all, err
	}
	return nil, c.Malformed(opDiscover,
		"the server does not list the account's calendars; set url to its CalDAV address, or scope.calendar to the calendar's path")
}

// findCalendars follows the principal (RFC 5397) to its calendar home (RFC 4791, section 6.2.1).
func findCalendars(ctx context.Context, transport discoveryTransport, url string) ([]dav.Calendar, error) {
	client, err := dav.NewClient(transport, url)
	if err != nil {
		return nil, err
	}
	principal, err := client.FindCurrentUserPrincipal(ctx)
	if err != nil {
		return nil, err
	}
	home, err := client.FindCalendarHomeSet(ctx, principal)
	if err != nil {
		return nil, err
	}
	return client.FindCalendars(ctx, home)
}

// propfind reads properties of the collection at path. names has their elements.
func (c *connection) propfind(ctx context.Context, path, names string) (props, error) {
	if !strings.HasPrefix(path, googleRoot) || !strings.HasSuffix(path, "/user") {
		path = strings.TrimRight(path, "/") + "/"
	}
	status, err := c.multistatus(ctx, opDiscover, "PROPFIND", path, "0", `<propfind xmlns="DAV:"><prop>`+names+`</prop></propfind>`)
	if err != nil || len(status.Responses) == 0 {
		return props{}, err
	}
	return status.Responses[0].props(), nil
}

// locate returns the path of the calendar, with a final slash.
func (c *calendar) locate(ctx context.Context) (string, error) {
	given := c.name
	if strings.HasPrefix(c.base.Path+"/", googleRoot) && strings.Contains(given, "@") && !strings.Contains(given, "/") {
		given = googleRoot + given + "/events" // Google's home lists only the calendars that its user has selected
	}
	if strings.HasPrefix(given, "/") {
		// Radicale would turn an event that is put into another collection into a new calendar.
		found, err := c.propfind(ctx, given, "<resourcetype/>")
		if err == nil && found.Calendar == nil {
			err = c.Failure(opDiscover, connectors.ClassNotFound, "scope.calendar", c.name+" is not a calendar")
		}
		return strings.TrimRight(given, "/") + "/", err
	}
	all, err := c.calendars(ctx)
	if err != nil {
		return "", err
	}
	var paths, matches []string
	for _, found := range all {
		paths = append(paths, found.Path)
		if found.Name == c.name || path.Base(found.Path) == c.name {
			matches = append(matches, found.Path)
		}
	}
	if slices.Sort(paths); len(matches) != 1 {
		return "", c.Failure(opDiscover, connectors.ClassNotFound, "scope.calendar",
			fmt.Sprintf("%d calendars are named %q; set scope.calendar to one of these paths: %s", len(matches), c.name, strings.Join(paths, ", ")))
	}
	return strings.TrimRight(matches[0], "/") + "/", nil
}

// missingCalendar makes the absence of the whole calendar an outage, so that it is not mistaken for
// the absence of one event. Other errors are returned unchanged.
func (c *calendar) missingCalendar(op string, err error) error {
	if !httpx.IsNotFound(err) {
		return err
	}
	return c.Failure(op, connectors.ClassUnavailable, "scope.calendar",
		fmt.Sprintf("the calendar %q was not found; restore it or correct scope.calendar", c.name))
}

// CheckWrites verifies the account's privileges, if the server reports them (RFC 3744, section 5.4).
// The check of go-webdav overlooks the privilege "all".
func (c *calendar) CheckWrites(ctx context.Context, _ connectors.Needs) (string, error) {
	path, err := c.path.Get(ctx, c.locate)
	if err != nil {
		return "", err
	}
	found, err := c.propfind(ctx, path, "<current-user-privilege-set/>")
	if err != nil {
		return "", err
	}
	writes := func(p anyElement) bool {
		return p.has("all") || p.has("write") || p.has("write-content") // DavMail puts several into one element
	}
	if len(found.Privileges) == 0 {
		return "the permission to write, because the server does not report privileges", nil
	}
	if !slices.ContainsFunc(found.Privileges, writes) {
		return "", c.Failure("check", connectors.ClassDenied, "scope.calendar", "the account may only read the calendar")
	}
	return "", nil
}
