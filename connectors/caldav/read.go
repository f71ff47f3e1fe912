package caldav

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/caldav/event"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	opRead = "read events"
	// maxEntryFailures is how many entries of a batch may fail before the server counts as down.
	maxEntryFailures = 3
)

// ownName matches the name of a resource that the connector created, and captures its correlation key.
var ownName = regexp.MustCompile(`^entente-([0-9a-f]{32})\.ics$`)

func keyFor(correlation string) connectors.Key {
	return connectors.Key("entente-" + correlation + ".ics")
}

// resource is the outcome of fetching one member.
type resource struct {
	props
	err error
}

// responseError returns the error that one response of a multistatus reports, or nil.
func (c *calendar) responseError(op string, r *response) error {
	code := statusCode(r.Status)
	if code < http.StatusBadRequest {
		return nil
	}
	e := c.Failure(op, httpx.Class(code, true), "", http.StatusText(code))
	if e.Status = code; e.Class == connectors.ClassNotFound {
		e.Message = "the event is not in the calendar"
	}
	classifyCondition(r.Error, e)
	return e
}

// multiget fetches members with one report (RFC 4791, section 7.9).
func (c *calendar) multiget(ctx context.Context, path string, keys []connectors.Key) (map[connectors.Key]resource, error) {
	var body strings.Builder
	body.WriteString(`<C:calendar-multiget xmlns="DAV:" xmlns:C="urn:ietf:params:xml:ns:caldav">` +
		`<prop><getetag/><getlastmodified/><C:calendar-data/></prop>`)
	for _, key := range keys {
		body.WriteString("<href>" + escapeXML((&url.URL{Path: path}).EscapedPath()+url.PathEscape(string(key))) + "</href>")
	}
	body.WriteString("</C:calendar-multiget>")
	found := map[connectors.Key]resource{}
	status, err := c.multistatus(ctx, opRead, "REPORT", path, "1", body.String())
	switch {
	case isRefusal(err) && !httpx.IsDenied(err) || isServerError(err):
		// One malformed entry can make the report fail or its XML invalid, and large ones exceed the limit. The
		// server may also lack the report.
		failures := 0
		for _, key := range keys {
			found[key] = c.get(ctx, path, key)
			if class := connectors.ClassOf(found[key].err); class != "" && class != connectors.ClassNotFound {
				failures++
			}
			if failures > maxEntryFailures {
				return nil, c.missingCalendar(opRead, err)
			}
		}
	case err != nil:
		return nil, c.missingCalendar(opRead, err)
	default:
		for _, r := range status.Responses {
			key, res := r.member(path), resource{r.props(), c.responseError(opRead, &r)}
			if res.err == nil && res.ETag+res.Data == "" && key != "" { // DavMail reports both an absence and a failure like this
				res = c.get(ctx, path, key)
			}
			found[key] = res
		}
	}
	for key, res := range found {
		if res.err == nil && (res.ETag == "" || res.Data == "") {
			found[key] = resource{err: c.invalid(key, "the server returns no content or no ETag for it")}
		} else if res.err == nil {
			c.recent.addRead(key, res.props)
		}
	}
	return found, nil
}

func (c *calendar) get(ctx context.Context, path string, key connectors.Key) resource {
	resp, err := c.Do(ctx, httpx.Get("read "+string(key), c.url(path+string(key)), nil))
	if err != nil {
		if httpx.IsNotFound(err) { // may be the calendar's absence
			_, err = c.propfind(ctx, path, "<resourcetype/>")
			err = cmp.Or(c.missingCalendar(opRead, err), c.notFound(key))
		}
		return resource{err: err}
	}
	return resource{props: props{ETag: resp.Header.Get("ETag"), Modified: resp.Header.Get("Last-Modified"), Data: string(resp.Body)}}
}

func (c *calendar) notFound(key connectors.Key) error {
	return c.NotFound("read "+string(key), "the event is not in the calendar")
}

// invalid returns the error that makes the agent hold one malformed entry.
func (c *calendar) invalid(key connectors.Key, reason string) error {
	return c.Rejected("read "+string(key), "calendar-data",
		"the calendar entry "+string(key)+" is malformed: "+reason+"; correct or delete it")
}

func (c *calendar) parse(key connectors.Key, res resource) (*event.Event, map[string]value.Value, error) {
	if res.err != nil {
		return nil, nil, res.err
	}
	e, fields, err := event.Parse(res.Data)
	switch {
	case errors.Is(err, event.ErrNotEvent):
		return nil, nil, c.NotFound("read "+string(key), "the calendar entry is not an event")
	case err != nil:
		return nil, nil, c.invalid(key, err.Error())
	}
	return e, fields, nil
}

func (c *calendar) record(ctx context.Context, key connectors.Key, res resource) connectors.ReadResult {
	e, fields, err := c.parse(key, res)
	if err != nil {
		return connectors.ReadResult{Err: err}
	}
	if declined, err := c.isDeclined(ctx, e); err != nil {
		return connectors.ReadResult{Err: err}
	} else if declined {
		fields[event.Free] = value.Bool(true)
	}
	rec := connectors.Record{Key: key, Revision: res.ETag, Fields: fields, Restricted: e.IsPrivate()}
	// LAST-MODIFIED and DTSTAMP are not used: they come from the clocks of clients, which may not update
	// them, and the agent takes a time that goes back for a restore from a backup.
	rec.Updated, _ = http.ParseTime(res.Modified)
	if match := ownName.FindStringSubmatch(string(key)); match != nil {
		rec.Correlation = match[1]
	} else if created, err := c.loadCreation(c.nameKey(key)); err != nil {
		return connectors.ReadResult{Err: err}
	} else if created.Correlation != "" {
		rec.Correlation, fields[event.UID] = created.Correlation, value.Text(created.UID)
	}
	return connectors.ReadResult{Record: rec}
}

// fetch is multiget for keys that may be outside the calendar.
func (c *calendar) fetch(ctx context.Context, keys ...connectors.Key) (map[connectors.Key]resource, error) {
	path, err := c.path.Get(ctx, c.locate)
	if err != nil {
		return nil, c.missingCalendar(opRead, err)
	}
	if keys = lists.Filter(keys, isMember); len(keys) == 0 {
		return map[connectors.Key]resource{}, nil
	}
	return c.multiget(ctx, path, keys)
}

// fetchOne fetches one member. Any failure is in the result.
func (c *calendar) fetchOne(ctx context.Context, key connectors.Key) resource {
	found, err := c.fetch(ctx, key)
	res, ok := found[key]
	if err == nil && !ok {
		err = c.notFound(key)
	}
	if err != nil {
		return resource{err: err}
	}
	return res
}

func (c *calendar) Read(ctx context.Context, keys []connectors.Key, _ connectors.Selection) []connectors.ReadResult {
	return batch.ReadChunks(ctx, c.env.Name, keys, readBatch,
		func(ctx context.Context, keys []connectors.Key) (batch.Records, error) {
			found, err := c.fetch(ctx, keys...)
			results := batch.Records{}
			for key, res := range found {
				results[key] = c.record(ctx, key, res)
			}
			return results, err
		})
}
