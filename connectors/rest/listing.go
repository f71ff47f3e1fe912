package rest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/connectors/rest/jsonpath"
	"github.com/entente-sync/entente/connectors/rest/template"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Values of Paging.By.
const (
	byPage   = "page"
	byOffset = "offset"
	byCursor = "cursor"
	byURL    = "url"
	byLink   = "link"
)

// listing is a compiled Listing.
type listing struct {
	*request
	Listing
	records, next, more, total *selector
	first, size                int
	complete                   bool
}

// over returns base with the settings that l has. The query and the body are merged.
func (l Listing) over(base Listing) Listing {
	merge := func(base, over any) any {
		if over == nil {
			return base
		}
		return jsonpath.Merge(base, over)
	}
	l.Method, l.Path, l.GraphQL, l.RPC = cmp.Or(l.Method, base.Method), cmp.Or(l.Path, base.Path), cmp.Or(l.GraphQL, base.GraphQL), cmp.Or(l.RPC, base.RPC)
	l.Query, _ = merge(base.Query, l.Query).(map[string]any)
	l.Headers, _ = merge(base.Headers, l.Headers).(map[string]any)
	l.Body, l.Variables, l.Params = merge(base.Body, l.Body), merge(base.Variables, l.Variables), merge(base.Params, l.Params)
	l.Form, l.Keyed, l.Optional = l.Form || base.Form, l.Keyed || base.Keyed, l.Optional || base.Optional
	if l.Path == base.Path && l.GraphQL == base.GraphQL && l.RPC == base.RPC {
		l.Complete = cmp.Or(l.Complete, base.Complete)
	}
	l.Records, l.Paging = cmp.Or(l.Records, base.Records), cmp.Or(l.Paging, base.Paging)
	return l
}

func (c *compiler) listing(setting string, in Listing, variables ...string) *listing {
	p, at := in.Paging, setting+".paging"
	pick := func(key, text string) *selector { return c.selector(at+"."+key, text, "page", "limit") }
	l := &listing{
		request: c.request(setting, in.Request, http.MethodGet, append(variables, "page", "limit")...), Listing: in,
		records: c.selector(setting+".records", cmp.Or(in.Records, "."), variables...), size: cmp.Or(p.Size, 50),
		next: pick("next", p.Next), more: pick("more", p.More), total: pick("total", p.Total), complete: in.Complete != nil && *in.Complete,
	}
	if p.First != nil {
		l.first = *p.First
	}
	switch by := c.oneOf(at+".by", p.By, "", byPage, byOffset, byCursor, byURL, byLink); {
	case by == "" && p != (Paging{}):
		c.fail(at, "set by to page, offset, cursor, url or link")
	case l.size < 1:
		c.fail(at+".size", "is %d, want 1 or more", l.size)
	case (by == byCursor || by == byURL) != (p.Next != ""):
		c.fail(at, "next is needed for paging by cursor or url, and only there")
	case (by == byPage || by == byOffset || by == byCursor) && p.Param == "" && !l.uses("page"):
		c.fail(at, "set param, or use ${page} in the request")
	case by == byPage && p.First == nil: // a wrong default would skip a page silently
		c.fail(at+".first", "set it to the number of the API's first page, 0 or 1")
	}
	return l
}

// entries compiles the listing of a record's comments or files.
func (c *compiler) entries(setting string, in Listing) *listing {
	// A request without paging may return only the first page.
	in.Complete = cmp.Or(in.Complete, new(c.inProfile && (in.isZero() || in.Paging.By != "")))
	l := c.listing(setting, in, "key", "record")
	if !in.isZero() {
		c.mustUse(l.request, "key", "record")
	}
	return l
}

// position identifies a page. The zero position is the first.
type position struct {
	Pages   int    `json:"pages,omitempty"`   // before this one
	Records int    `json:"records,omitempty"` // on those pages
	Next    string `json:"next,omitempty"`    // the URL, or the cursor as JSON
	Sum     string `json:"sum,omitempty"`     // of the previous page
}

// row is one record of a listing.
type row struct {
	document
	name string // the key in a keyed listing
}

func jsonOf(rows []row) []any {
	list := make([]any, len(rows))
	for i, r := range rows {
		list[i] = r.json
	}
	return list
}

type page struct {
	response
	rows []row
	next *position // nil on the last page
}

// jsonText encodes decoded JSON, which cannot fail.
func jsonText(v any) string {
	b, _ := json.Marshal(v)
	return string(b)
}

// digest returns a short hash of JSON.
func digest(v any) string {
	b, _ := json.Marshal(v) // decoded JSON can be encoded
	return schema.Digest(b, 12)
}

// fetchPage requests one page. start, if not empty, is the URL of the first.
func (c *connection) fetchPage(ctx context.Context, op string, l *listing, vars template.Vars, at position, start string) (page, error) {
	by, marker := l.Paging.By, template.Omitted
	switch {
	case by == byPage:
		marker = json.Number(strconv.Itoa(l.first + at.Pages))
	case by == byOffset:
		marker = json.Number(strconv.Itoa(l.first + at.Records))
	case by == byCursor && at.Next != "":
		if err := httpx.DecodeJSON([]byte(at.Next), &marker); err != nil {
			return page{}, c.fail(op, connectors.ClassCursorExpired, err)
		}
	}
	call, err := c.build(ctx, op, l.request, vars.With("page", marker).With("limit", json.Number(strconv.Itoa(l.size))))
	if err != nil {
		return page{}, err
	}
	flatten(call.Query, l.Paging.Param, marker, false)
	if l.Paging.SizeParam != "" {
		call.Query.Set(l.Paging.SizeParam, strconv.Itoa(l.size))
	}
	if by == byURL || by == byLink {
		start = cmp.Or(at.Next, start)
	}
	if start != "" { // a URL from the API has its own query
		call.Path = start
		for name := range call.Query {
			if _, common := c.commonQuery[name]; !common && name != l.Paging.Param {
				call.Query.Del(name)
			}
		}
	}
	resp, err := c.send(ctx, call)
	if at.Pages > 0 && httpx.IsNotFound(err) && (by == byPage || by == byOffset) && l.more == nil && l.total == nil {
		return page{}, nil // the usual response of Django REST framework after the last page
	} else if err != nil {
		return page{}, err
	}
	p := page{response: resp}
	if p.rows, err = l.rows(resp.document); err == nil {
		p.next, err = c.nextPosition(l, call, p, at)
	}
	if err != nil {
		return page{}, c.fail(op, connectors.ClassMalformed, err)
	}
	return p, nil
}

func (l *listing) rows(d document) ([]row, error) {
	v, err := l.records.get(d)
	switch {
	case errors.Is(err, jsonpath.ErrMissing) && l.Optional:
		return nil, nil
	case err != nil:
		return nil, err
	}
	var rows []row
	switch v := v.(type) {
	case nil: // Go servers encode an empty list as null, but a null envelope means that access failed
		if parent, _ := l.records.path.Parent().Get(d.json); parent != nil || len(l.records.path) == 0 || l.Optional {
			return nil, nil
		}
	case []any:
		for _, e := range v {
			rows = append(rows, row{document: d.at(e)})
		}
		return rows, nil
	case map[string]any:
		for _, name := range lists.SortedKeys(v) {
			rows = append(rows, row{d.at(v[name]), name})
		}
		if l.Keyed {
			return rows, nil
		}
	}
	return nil, mismatch(l.records.setting, "want the path of an array, or of an object with keyed: true; the response is %s", jsonpath.Shape(d.json))
}

// nextPosition returns the position after p, or nil. A short page does not end a listing, because
// servers limit the page size silently.
func (c *connection) nextPosition(l *listing, call *call, p page, at position) (*position, error) {
	values := make([]any, len(p.rows))
	for i, r := range p.rows {
		values[i] = []any{r.name, r.json}
	}
	next := &position{Pages: at.Pages + 1, Records: at.Records + len(p.rows), Sum: digest(values)}
	if len(p.rows) > 0 && next.Sum == at.Sum {
		return nil, mismatch(l.setting+".paging", "the API returned the same page twice; check the names of the parameters, or set more or total")
	}
	pick := p.picker()
	last := l.Paging.By == "" || l.more != nil && !isSet(pick.value(l.more))
	if l.total != nil && len(p.rows) > 0 {
		total, err := strconv.Atoi(pick.text(l.total))
		if err != nil {
			pick.keep(mismatch(l.total.setting, "want a whole number in %s", jsonpath.Shape(p.json)))
		}
		last = last || next.Records >= total
	}
	if last || pick.err != nil {
		return nil, pick.err
	}
	switch l.Paging.By {
	case byPage, byOffset:
		if len(p.rows) == 0 {
			return nil, nil
		}
		return next, nil
	case byLink:
		next.Next = c.resolve(call.Path, httpx.NextLink(p.raw.Header))
	case byURL:
		next.Next = c.resolve(call.Path, pick.optionalText(l.next))
	case byCursor:
		if v := pick.optional(l.next); isSet(v) {
			next.Next = jsonText(v)
		}
	}
	switch {
	case pick.err != nil:
		return nil, pick.err
	case next.Next == "" && (l.more != nil || l.total != nil && len(p.rows) > 0):
		return nil, mismatch(l.setting+".paging", "there are more records, but no next page in %s", jsonpath.Shape(p.json))
	case next.Next == "", next.Next == at.Next && len(p.rows) == 0:
		return nil, nil
	}
	return next, nil
}

// resolve returns a link from the response to path as an absolute URL. It removes the parameters of
// Options.Query, which may be secret and must not be stored in a cursor.
func (c *connection) resolve(path, link string) string {
	u, err := url.Parse(c.webURL(cmp.Or(path, "/")))
	if err == nil {
		u, err = u.Parse(link)
	}
	if link == "" || err != nil {
		return link // the client reports a malformed one
	}
	u.RawQuery = strings.Join(slices.DeleteFunc(strings.Split(u.RawQuery, "&"), func(pair string) bool {
		name, _, _ := strings.Cut(pair, "=")
		_, common := c.commonQuery[name]
		return common
	}), "&")
	return u.String()
}

// webURL returns an absolute address for one that is below the connection's.
func (c *connection) webURL(address string) string {
	if address == "" || isURL(address) {
		return address
	}
	return c.env.BaseURL() + "/" + strings.TrimLeft(address, "/")
}

func isURL(s string) bool { return strings.HasPrefix(s, "https://") || strings.HasPrefix(s, "http://") }

// maxPages ends a listing whose pages repeat in a cycle.
const maxPages = 100_000

// walk calls visit for the rows of all pages, until it returns false.
func (c *connection) walk(ctx context.Context, op string, l *listing, vars template.Vars, visit func(row) (more bool, err error)) error {
	for at := (&position{}); at != nil; {
		if at.Pages == maxPages {
			return c.fail(op, connectors.ClassMalformed, mismatch(l.setting+".paging", "the listing does not end"))
		}
		p, err := c.fetchPage(ctx, op, l, vars, *at, "")
		if err != nil {
			return c.notARecord(op, err)
		}
		for _, r := range p.rows {
			more, err := visit(r)
			if err != nil {
				return c.fail(op, connectors.ClassMalformed, err)
			}
			if !more {
				return nil
			}
		}
		at = p.next
	}
	return nil
}

func (c *connection) allRows(ctx context.Context, op string, l *listing, vars template.Vars) (rows []row, err error) {
	err = c.walk(ctx, op, l, vars, func(r row) (bool, error) {
		rows = append(rows, r)
		return true, nil
	})
	return rows, err
}
