package zendesk

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const apiPath = "api/v2/"

// Quotas besides the account's, and the headers that report them.
// https://developer.zendesk.com/api-reference/introduction/rate-limits/
const (
	bucketExport = "export"
	bucketUpdate = "update"

	headerExport       = "Zendesk-RateLimit-Incremental-Exports"
	headerExportCursor = "Zendesk-RateLimit-Incremental-Exports-Cursor"
	headerUpdate       = "Zendesk-RateLimit-Tickets-Update"
	headerPerTicket    = "Zendesk-RateLimit-Per-Ticket-Updates"
)

// limit is the state of one rate limit.
type limit struct {
	total, remaining int64
	resets           time.Duration
}

// parseLimit reads the first of the named headers that is present. They have the form
// "total=10; remaining=9; resets=42".
func parseLimit(h http.Header, names ...string) (limit, bool) {
	for _, name := range names {
		var l limit
		var seconds int32
		_, err := fmt.Sscanf(strings.ReplaceAll(h.Get(name), " ", ""), "total=%d;remaining=%d;resets=%d", &l.total, &l.remaining, &seconds)
		if l.resets = time.Duration(seconds) * time.Second; err == nil && l.total > 0 {
			return l, true
		}
	}
	return limit{}, false
}

// readQuota returns the quota of the endpoint if it has its own, or else the account's.
func readQuota(h http.Header) (connectors.Quota, bool) {
	l, ok := parseLimit(h, headerExportCursor, headerExport, headerUpdate)
	if !ok {
		number := func(name string) int64 {
			n, _ := strconv.ParseInt(h.Get(name), 10, 32) // zero if it is missing
			return n
		}
		l = limit{number("RateLimit-Limit"), number("RateLimit-Remaining"), time.Duration(number("RateLimit-Reset")) * time.Second}
	}
	q := connectors.Quota{Limit: l.total, Remaining: max(0, l.remaining)}
	if date, err := http.ParseTime(h.Get("Date")); err == nil && l.resets > 0 {
		q.ResetUnix = date.Add(l.resets).Unix()
	}
	return q, l.total > 0
}

// ticketLimitError reports that Zendesk's rate limit on updates to a single ticket was exceeded.
type ticketLimitError struct{ resets time.Duration }

func (ticketLimitError) Error() string { return "the ticket has reached its update limit" }

// classify reads Zendesk's error formats. Error.Field is the name in the API.
func classify(resp *httpx.Response, e *connectors.Error) {
	if l, ok := parseLimit(resp.Header, headerPerTicket); ok && l.remaining <= 0 && resp.Status == http.StatusTooManyRequests {
		// ClassThrottled would pause the calls for all other tickets too.
		e.Class, e.Err, e.RetryAfter = connectors.ClassUnavailable, ticketLimitError{max(l.resets, e.RetryAfter)}, 0
		return
	}
	var body struct {
		Error   any
		Details map[string][]struct{ Description string }
	}
	if resp.Decode(&body) != nil {
		return
	}
	if body.Error == "IdempotentRequestError" { // an earlier create with this key arrived
		e.Class = connectors.ClassAmbiguous
	}
	var messages []string
	for _, field := range lists.SortedKeys(body.Details) {
		e.Field = cmp.Or(e.Field, field)
		for _, d := range body.Details[field] {
			messages = append(messages, d.Description)
		}
	}
	e.Message = cmp.Or(strings.Join(messages, "; "), e.Message)
}

// listPage is a page of any list, and has only the members of that list. Endpoints without
// cursor pagination, such as the audits of an archived ticket, use NextPage.
// https://developer.zendesk.com/api-reference/introduction/pagination/
type listPage struct {
	Meta struct {
		HasMore     bool   `json:"has_more"`
		AfterCursor string `json:"after_cursor"`
	}
	NextPage string `json:"next_page"`

	Audits   []audit
	Tickets  []ticket
	Users    []user
	Groups   []group
	Fields   []fieldDefinition `json:"ticket_fields"`
	Webhooks []webhook
	Triggers []struct {
		ID    int64
		Title string
	}
	Organizations []struct {
		ID   int64
		Name string
	}

	date time.Time // of the response, or zero
}

// maxPages prevents an endless loop if the server always reports another page.
const maxPages = 1000

// eachPage calls visit for every page of a list.
func (c *connection) eachPage(ctx context.Context, op, path string, query url.Values, visit func(listPage) error) error {
	q := url.Values{"page[size]": {"100"}}
	maps.Copy(q, query)
	for range maxPages {
		var p listPage
		resp, err := c.JSON(ctx, httpx.Get(op, apiPath+path, q), &p)
		if err != nil {
			return err
		}
		p.date = resp.Date
		if err := visit(p); err != nil {
			return err
		}
		switch {
		case p.Meta.HasMore && p.Meta.AfterCursor == "":
			return c.Lacks(op, "after_cursor")
		case p.Meta.HasMore:
			q.Set("page[after]", p.Meta.AfterCursor)
		case p.NextPage != "":
			next, err := url.Parse(p.NextPage)
			if err != nil {
				return c.Lacks(op, "a valid next_page")
			}
			q.Del("page[size]")
			maps.Copy(q, next.Query())
		default:
			return nil
		}
	}
	return c.Malformed(op, fmt.Sprintf("the list has more than %d pages", maxPages))
}
