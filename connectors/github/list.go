package github

import (
	"context"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// The two kinds of cursor have different versions, so that one cannot be mistaken for the other.
const (
	changesVersion = 1
	scanVersion    = 2
)

// backlog holds the items that were fetched and did not fit the caller's limit.
type backlog struct {
	Changed []int `json:"changed,omitempty"`
	Deleted []int `json:"deleted,omitempty"`

	// listed has the issues that the current call added from a list of issues, by number.
	listed map[int]issue
}

func (b *backlog) empty() bool { return len(b.Changed)+len(b.Deleted) == 0 }

func (b *backlog) add(number int) {
	delete(b.listed, number)
	b.Changed = lists.Add(b.Changed, number)
}

// addListed is add for an issue from a list of issues. One that was added already in another or an unknown state gets
// neither a summary nor a revision, because a list may lag behind the others.
func (b *backlog) addListed(is issue) {
	if slices.Contains(b.Changed, is.Number) {
		if versionOf(b.listed[is.Number]) != versionOf(is) {
			delete(b.listed, is.Number)
		}
		return
	}
	if b.listed == nil {
		b.listed = map[int]issue{}
	}
	b.Changed, b.listed[is.Number] = append(b.Changed, is.Number), is
}

// popItems removes the next page from b, and adds the summaries that q asks for.
func (o *object) popItems(ctx context.Context, b *backlog, q connectors.Query) ([]connectors.Item, error) {
	items := b.pop(q.Limit)
	if q.Summarize == nil || len(b.listed) == 0 {
		return items, nil
	}
	self, err := o.self(ctx)
	if err != nil {
		return nil, err
	}
	schemas := o.fields()
	for i, item := range items {
		is, ok := b.listed[numberOf(item.Key)]
		if !ok || is.damaged || item.Deleted != nil {
			continue
		}
		s, values := &connectors.Summary{Fields: map[string]value.Value{}, Updated: is.UpdatedAt, Foreign: !is.User.is(self)}, o.values(is, "")
		for _, f := range schemas {
			if q.Summarizes(f) {
				s.Fields[f.Name] = values[f.Name]
			}
		}
		items[i].Summary = s
	}
	return items, nil
}

// pageSize returns the size of a list's pages for q, given the usual one. Some lists are followed for up to
// maxPages, so the pages do not get very small.
func pageSize(q connectors.Query, usual int) int {
	const least = 10
	return max(q.PageSize(usual), least)
}

// pop removes and returns up to limit items. Zero means all.
func (b *backlog) pop(limit int) []connectors.Item {
	var items []connectors.Item
	for !b.empty() && (limit <= 0 || len(items) < limit) {
		if len(b.Changed) > 0 {
			items, b.Changed = append(items, connectors.Item{Key: keyOf(b.Changed[0])}), b.Changed[1:]
		} else {
			items, b.Deleted = append(items, connectors.Item{Key: keyOf(b.Deleted[0]), Deleted: &connectors.Tombstone{}}), b.Deleted[1:]
		}
	}
	return items
}

type scanPosition struct {
	backlog
	Since int64 `json:"since"` // in Unix seconds
	// Listed has the issues of that second that were listed already.
	Listed []int `json:"listed,omitempty"`
	Done   bool  `json:"done,omitempty"`
}

// Scan implements connectors.Source. An issue that is edited during the scan moves
// to the end of the order, where it is still listed. It also serves a listing of the past.
func (o *object) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return cursor.Advance(o.env.Name, scanVersion, q, func(pos *scanPosition, page *connectors.Page) error {
		if len(q.Cursor) == 0 && !q.Since.IsZero() {
			pos.Since = q.Since.Unix()
		}
		if pos.empty() && !pos.Done {
			issues, more, err := o.issuesSince(ctx, o.scopeFilter(), pos.Since, pageSize(q, maxPageSize))
			if err != nil {
				return err
			}
			from, repeated := pos.Since, pos.Listed
			for _, is := range issues {
				at := is.UpdatedAt.Unix()
				if q.ListsPast() && !is.UpdatedAt.Before(q.Until) {
					more = false
				} else if o.inScope(is) && (at != from || !slices.Contains(repeated, is.Number)) {
					pos.addListed(is)
				}
				if at != pos.Since {
					pos.Since, pos.Listed = at, nil
				}
				pos.Listed = append(pos.Listed, is.Number)
			}
			pos.Done = !more
		}
		items, err := o.popItems(ctx, &pos.backlog, q)
		page.Items, page.More = items, !pos.Done || !pos.empty()
		return err
	})
}

func (o *object) scopeFilter() url.Values {
	if len(o.scope.Labels) == 0 {
		return nil
	}
	return url.Values{"labels": {strings.Join(o.scope.Labels, ",")}}
}

// listIssues returns the request for issues and pull requests by update time.
func (o *object) listIssues(filter url.Values, direction string, size int) httpx.Request {
	query := perPage(size)
	maps.Copy(query, filter)
	maps.Copy(query, url.Values{"state": {"all"}, "sort": {"updated"}, "direction": {direction}})
	return httpx.Get("list issues", o.path("issues"), query)
}

// issuesSince returns the next issues that were updated at or after since. If more
// is set, the caller continues from the update time of the last one.
//
// This is keyset pagination, which skips nothing when issues move. Only a second
// with more than a page of issues is read by page number.
func (o *object) issuesSince(ctx context.Context, filter url.Values, since int64, size int) (issues []issue, more bool, err error) {
	r := o.listIssues(filter, "asc", size)
	if since > 0 {
		r.Query.Set("since", time.Unix(since, 0).UTC().Format(time.RFC3339))
	}
	issues, more, err = fetchPages(ctx, o.connection, r, func(issues []issue) bool {
		return issues[len(issues)-1].UpdatedAt.Unix() > max(since, issues[0].UpdatedAt.Unix())
	})
	if err != nil {
		return nil, false, o.repositoryError(err)
	}
	return issues, more, o.checkNotRenamed(r.Op, issues)
}

// checkNotRenamed fails if a listing was redirected to the repository's new name.
// Following it would be unsafe, since anyone may take the old name later.
func (o *object) checkNotRenamed(op string, issues []issue) error {
	if len(issues) > 0 && !o.isRepository(issues[0].RepositoryURL) {
		return o.renamed(op)
	}
	return nil
}

func (o *object) renamed(op string) error {
	return o.Failure(op, connectors.ClassUnavailable, "scope.repository",
		"repository "+o.scope.Repository+" was renamed or moved; put its new name in the rules")
}

// overlap is the number of seconds for which a change may still appear in a
// listing with an earlier time than the listing's.
func (o *object) overlap() int64 { return int64(o.options.MaxStaleness/time.Second) + 1 }
