package caldav

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	opList        = "list events"
	cursorVersion = 1
	pageSize      = 1000
)

// position is a cursor. Servers need not page a report, so each page repeats it and continues after
// the last name. The listing ends at the token of its first page, and so skips no concurrent edit.
type position struct {
	Path  string         `json:"path"`
	Token string         `json:"token,omitempty"`
	Next  string         `json:"next,omitempty"`
	After connectors.Key `json:"after,omitempty"`
}

// member is an entry of a report.
type member struct {
	etag    string
	removed bool
}

// report is the result of a sync-collection report.
type report struct {
	members map[connectors.Key]member
	token   string
}

// sync lists the members that changed since token, or all for the empty token (RFC 6578).
func (c *calendar) sync(ctx context.Context, path, token string) (report, error) {
	out := report{members: map[connectors.Key]member{}, token: token}
	for {
		status, err := c.multistatus(ctx, opList, "REPORT", path, "0", `<sync-collection xmlns="DAV:"><sync-token>`+
			escapeXML(out.token)+`</sync-token><sync-level>1</sync-level><prop><getetag/></prop></sync-collection>`)
		if err != nil {
			return report{}, err
		}
		truncated := false
		for _, r := range status.Responses {
			code := statusCode(r.Status)
			truncated = truncated || code == http.StatusInsufficientStorage
			if key := r.member(path); key != "" {
				out.members[key] = member{etag: r.props().ETag, removed: code == http.StatusNotFound}
			}
			if err := c.responseError(opList, &r); connectors.ClassOf(err) == connectors.ClassCursorExpired {
				return report{}, err
			}
		}
		if status.SyncToken == "" || truncated && status.SyncToken == out.token { // DavMail answers any report with all events
			e := c.Malformed(opList, "the response has no new sync token")
			e.Status = http.StatusMultiStatus
			return report{}, e
		}
		if out.token = status.SyncToken; !truncated {
			return out, nil
		}
	}
}

// isRefusal reports whether err may be how a server says that it lacks a report.
func isRefusal(err error) bool {
	e, ok := errors.AsType[*connectors.Error](err)
	return ok && e.Class != connectors.ClassThrottled && e.Class != connectors.ClassUnauthenticated && e.Class != connectors.ClassCursorExpired &&
		slices.Contains([]int{
			http.StatusMultiStatus, http.StatusBadRequest, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed,
			http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity, http.StatusNotImplemented,
		}, e.Status)
}

func isServerError(err error) bool {
	return httpx.StatusOf(err) == http.StatusInternalServerError
}

// listAll lists all members. The report has no token if the server has no sync tokens.
func (c *calendar) listAll(ctx context.Context, path string) (report, error) {
	if !c.lacksTokens.Load() {
		all, err := c.sync(ctx, path, "")
		if !isRefusal(err) && (!isServerError(err) || c.offersTokens(ctx, path)) {
			maps.DeleteFunc(all.members, func(_ connectors.Key, m member) bool { return m.removed })
			return all, err
		}
	}
	all, err := c.listETags(ctx, path)
	if err == nil {
		c.lacksTokens.Store(true)
	}
	return all, err
}

// offersTokens reports whether the calendar's supported-report-set has sync-collection, or cannot be read.
func (c *calendar) offersTokens(ctx context.Context, path string) bool {
	found, err := c.propfind(ctx, path, "<supported-report-set/>")
	return err != nil || slices.ContainsFunc(found.Reports, func(r anyElement) bool { return r.has("sync-collection") })
}

// changes lists the members that changed since token, or all for the empty token.
func (c *calendar) changes(ctx context.Context, path, token string) (report, error) {
	if strings.HasPrefix(token, etagsToken) {
		c.lacksTokens.Store(true)
		return c.compareETags(ctx, path, token)
	}
	if token == "" {
		all, err := c.listAll(ctx, path)
		if err != nil || all.token != "" {
			return all, err
		}
		return c.compareETags(ctx, path, "")
	}
	changed, err := c.sync(ctx, path, token)
	if isRefusal(err) || isServerError(err) { // the latter is how Xandikos answers an unknown token
		if _, err := c.listAll(ctx, path); err == nil {
			return report{}, cursor.Expired(c.env.Name, "the server fails on the sync token, but works without it")
		}
	}
	return changed, err
}

// start decodes a cursor, and fills in the calendar's path.
func (c *calendar) start(ctx context.Context, at connectors.Cursor) (position, error) {
	p, err := cursor.Decode[position](c.env.Name, cursorVersion, at)
	if err != nil {
		return position{}, err
	}
	path, err := c.path.Get(ctx, c.locate)
	if err != nil {
		return position{}, err
	}
	if p.Path != "" && p.Path != path {
		return position{}, cursor.Expired(c.env.Name, "the cursor belongs to another calendar")
	}
	p.Path = path
	return p, nil
}

func (c *calendar) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	p, err := c.start(ctx, q.Cursor)
	if err != nil {
		return connectors.Page{}, err
	}
	all, err := c.listAll(ctx, p.Path)
	if err != nil {
		return connectors.Page{}, err
	}
	return c.page(ctx, p, all, q.Limit, false)
}

func (c *calendar) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	p, err := c.start(ctx, q.Cursor)
	if err != nil {
		return connectors.Page{}, c.missingCalendar(opList, err)
	}
	written, forget := c.recent.unlistedWrites()
	changed, err := c.changes(ctx, p.Path, p.Token)
	if err != nil {
		return connectors.Page{}, c.missingCalendar(opList, err)
	}
	if p.Token == "" { // without a token, an absence proves nothing
		forget()
		return c.page(ctx, p, changed, q.Limit, false)
	}
	for key := range written {
		if _, listed := changed.members[key]; !listed {
			changed.members[key] = member{}
		}
	}
	emptied, err := c.isEmptied(ctx, p.Path, changed)
	if err != nil {
		return connectors.Page{}, c.missingCalendar(opList, err)
	}
	page, err := c.page(ctx, p, changed, q.Limit, !emptied)
	if err == nil && !page.More && p.After == "" {
		forget()
	}
	return page, err
}

// isEmptied reports whether several members disappeared at once and none is left. That is more often
// an accident than a decision, so it does not count as evidence of deletions.
func (c *calendar) isEmptied(ctx context.Context, path string, changed report) (bool, error) {
	exists := func(m member) bool { return m.etag != "" }
	if len(changed.members) < 2 || slices.ContainsFunc(slices.Collect(maps.Values(changed.members)), exists) {
		return false, nil
	}
	all, err := c.listAll(ctx, path)
	if err != nil {
		return false, err
	}
	return !slices.ContainsFunc(slices.Collect(maps.Values(all.members)), exists), nil
}

// page returns the members after p.After. It reads those that it does not know, since only the
// content tells an event from a to-do. If evidence is set, members that are gone get a tombstone.
func (c *calendar) page(ctx context.Context, p position, r report, limit int, evidence bool) (connectors.Page, error) {
	keys := slices.DeleteFunc(lists.SortedKeys(r.members), func(key connectors.Key) bool { return key <= p.After })
	p.Next = cmp.Or(p.Next, r.token)
	var page connectors.Page
	if limit = cmp.Or(limit, pageSize); len(keys) > limit {
		keys, page.More = keys[:limit], true
		p.After = keys[limit-1]
	} else {
		p = position{Path: p.Path, Token: p.Next}
	}
	page.Next = cursor.Encode(cursorVersion, p)

	found := map[connectors.Key]resource{}
	var unknown []connectors.Key
	for _, key := range keys {
		if known, ok := c.recent.read(key, r.members[key].etag); ok {
			found[key] = resource{props: known}
		} else if !r.members[key].removed {
			unknown = append(unknown, key)
		}
	}
	for chunk := range slices.Chunk(unknown, readBatch) {
		fetched, err := c.multiget(ctx, p.Path, chunk)
		if err != nil {
			return connectors.Page{}, err
		}
		maps.Copy(found, fetched)
	}
	c.naming.Lock()
	defer c.naming.Unlock()
	for _, key := range keys {
		item := connectors.Item{Key: key}
		switch res, ok := found[key]; {
		case r.members[key].removed || httpx.IsNotFound(res.err):
			if evidence {
				item.Deleted = &connectors.Tombstone{}
			}
		case ok && res.err == nil:
			result := c.record(ctx, key, res)
			if httpx.IsNotFound(result.Err) {
				continue // not an event
			}
			if result.Err == nil {
				item.Revision, item.Record = res.ETag, &result.Record
			}
		}
		page.Items = append(page.Items, item)
	}
	return page, nil
}
