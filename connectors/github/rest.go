package github

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// The types in this file have the shape of the REST API. GraphQL results are
// converted to them.

// user is an account. It is the zero value if the account was deleted.
type user struct {
	Login, Name, Type string

	named bool // Name is known, even if it is empty; REST leaves it out
}

func (u user) valid() bool { return u.Login != "" }

type label struct{ Name string }

type milestone struct {
	Number int
	Title  string
}

func (m milestone) valid() bool { return m.Number > 0 }

type issue struct {
	ID            int64
	NodeID        string `json:"node_id"`
	Number        int
	HTMLURL       string `json:"html_url"`
	RepositoryURL string `json:"repository_url"`
	ParentURL     string `json:"parent_issue_url"`
	Title, Body   string
	State         string
	StateReason   string `json:"state_reason"`
	User          user
	Labels        []label
	Assignees     []user
	Milestone     milestone
	Type          issueType
	Comments      int
	PullRequest   *struct{} `json:"pull_request"`
	CreatedAt     time.Time `json:"created_at"`
	UpdatedAt     time.Time `json:"updated_at"`
	ClosedAt      time.Time `json:"closed_at"`

	damaged bool // only in a list; see httpx.Partial
}

func (is issue) valid() bool {
	return is.Number > 0 && is.State != "" && is.RepositoryURL != "" && !is.UpdatedAt.IsZero()
}

func (is issue) labelNames() []string {
	return lists.Map(is.Labels, func(l label) string { return l.Name })
}

func (is issue) logins() []string {
	return lists.Map(is.Assignees, func(u user) string { return u.Login })
}

type comment struct {
	ID        int64
	Body      string
	User      user
	HTMLURL   string    `json:"html_url"`
	IssueURL  string    `json:"issue_url"`
	CreatedAt time.Time `json:"created_at"`
	UpdatedAt time.Time `json:"updated_at"`
	Minimized *struct{} // set if a moderator hid the comment
}

func (c comment) valid() bool { return c.ID > 0 && !c.CreatedAt.IsZero() }

// event is an entry of a timeline. Event determines which members are set. See
// https://docs.github.com/rest/using-the-rest-api/issue-event-types.
type event struct {
	ID          int64  // some entries have none
	NodeID      string `json:"node_id"`
	Event       string
	Actor       user
	CreatedAt   time.Time `json:"created_at"`
	Rename      struct{ From, To string }
	StateReason string `json:"state_reason"`
	Label       label
	Assignee    user
	Milestone   milestone
	Type        issueType `json:"issue_type"`
	OldType     issueType `json:"prev_issue_type"`
	ParentIssue struct {
		Number     int
		Repository repository
	} `json:"parent_issue"`
	// Issue is set only in the list of a repository's events.
	Issue *httpx.Partial[issue]
}

func (e event) valid() bool { return e.Event != "" }

type repository struct {
	FullName    string `json:"full_name"`
	HasIssues   bool   `json:"has_issues"`
	Archived    bool
	Private     bool
	Permissions struct{ Pull, Push, Admin bool }
}

func (r repository) valid() bool { return r.FullName != "" }

// path returns the path of an endpoint below the repository.
func (o *object) path(segments ...any) string {
	escaped := httpx.Path(lists.Map(segments, func(s any) string { return fmt.Sprint(s) })...)
	return strings.TrimSuffix("repos/"+o.scope.Repository+"/"+escaped, "/")
}

// isRepository reports whether an API address is that of the scope's repository.
func (o *object) isRepository(address string) bool {
	return strings.HasSuffix(strings.ToLower(address), strings.ToLower("/"+o.path()))
}

// numberIn returns the number in an issue's API address, or 0 if the issue is in
// another repository.
func (o *object) numberIn(address string) int {
	i := strings.LastIndex(address, "/issues/")
	if i < 0 || !o.isRepository(address[:i]) {
		return 0
	}
	return numberOf(connectors.Key(address[i+len("/issues/"):]))
}

// numberOf returns the issue number in a key, or 0 if there is none.
func numberOf(key connectors.Key) int {
	if !schema.IsID(key) { // it fits into GraphQL's Int, which has 32 bits
		return 0
	}
	n, _ := strconv.Atoi(string(key))
	return n
}

func keyOf(number int) connectors.Key { return connectors.Key(strconv.Itoa(number)) }

func (o *object) inScope(is issue) bool {
	names := is.labelNames()
	return is.PullRequest == nil && o.isRepository(is.RepositoryURL) &&
		!slices.ContainsFunc(o.scope.Labels, func(l string) bool { return !containsFold(names, l) })
}

// containsFold ignores case, as GitHub does for labels and logins.
func containsFold(list []string, s string) bool {
	return slices.ContainsFunc(list, func(e string) bool { return strings.EqualFold(e, s) })
}

// maxPageSize is the most items that GitHub returns at once.
const maxPageSize = 100

func perPage(size int) url.Values { return url.Values{"per_page": {strconv.Itoa(size)}} }

// page is one response of a list endpoint.
type page[T any] struct {
	items       []T
	next        string // address of the next page, or ""
	etag        string
	notModified bool
	date        int64 // GitHub's clock, in Unix seconds
}

func fetchPage[T resource](ctx context.Context, c *connection, r httpx.Request) (page[T], error) {
	resp, err := c.Do(ctx, r)
	if err != nil {
		return page[T]{}, err
	}
	if resp.Date.IsZero() {
		return page[T]{}, c.malformed(r)
	}
	p := page[T]{etag: resp.Header.Get("ETag"), date: resp.Date.Unix()}
	if p.notModified = resp.Status == http.StatusNotModified && r.Header.Get("If-None-Match") != ""; p.notModified {
		return p, nil
	}
	var items []httpx.Partial[T]
	if err := resp.Decode(&items); err != nil {
		return page[T]{}, c.Unexpected(r, err.Error())
	}
	if items == nil {
		return page[T]{}, c.malformed(r)
	}
	for i, item := range items {
		is, isIssue := any(&item.Value).(*issue)
		switch {
		case item.Damaged && (!isIssue || !item.Value.valid()):
			return page[T]{}, c.Unexpected(r, fmt.Sprintf("in element %d, %v", i, item.Err))
		case !item.Value.valid():
			return page[T]{}, c.malformed(r)
		}
		if isIssue {
			is.damaged = item.Damaged
		}
		p.items = append(p.items, item.Value)
	}
	if len(p.items) > 0 {
		p.next = httpx.NextLink(resp.Header)
	}
	return p, nil
}

// ifNoneMatch returns r as a conditional request, whose 304 costs no quota.
func ifNoneMatch(r httpx.Request, etag string) httpx.Request {
	if etag != "" {
		r.Header = http.Header{"If-None-Match": {etag}}
	}
	return r
}

// maxPages stops a list whose links never end.
const maxPages = 200

// fetchPages follows the links of a list until it ends or enough accepts the items
// so far. more reports whether a page is left. Items may be repeated, and the last
// one is the last of the final page.
//
// An item that leaves an earlier page moves all later ones up, so that a forward
// pass can skip one. A second pass in reverse cannot, and is made if there is more
// than one page.
func fetchPages[T resource](ctx context.Context, c *connection, r httpx.Request, enough func([]T) bool) (items []T, more bool, err error) {
	var earlier []httpx.Request
	for {
		p, err := fetchPage[T](ctx, c, r)
		if err != nil {
			return nil, false, err
		}
		items, more = append(items, p.items...), p.next != ""
		if !more || enough != nil && enough(items) {
			break
		}
		if earlier = append(earlier, r); len(earlier) >= maxPages {
			return nil, false, c.Malformed(r.Op, fmt.Sprintf("the list has more than %d pages", maxPages))
		}
		r = httpx.Get(r.Op, p.next, nil)
	}
	for _, r := range slices.Backward(earlier) {
		p, err := fetchPage[T](ctx, c, r)
		if err != nil {
			return nil, false, err
		}
		items = append(p.items, items...)
	}
	return items, more, nil
}

// fetchAll returns all items of a list once, ordered by id.
func fetchAll[T resource](ctx context.Context, c *connection, op, path string, id func(T) int64) ([]T, error) {
	items, _, err := fetchPages[T](ctx, c, httpx.Get(op, path, perPage(maxPageSize)), nil)
	slices.SortStableFunc(items, func(a, b T) int { return cmp.Compare(id(a), id(b)) })
	return slices.CompactFunc(items, func(a, b T) bool { return id(a) == id(b) }), err
}
