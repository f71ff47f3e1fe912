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
}

func (b *backlog) empty() bool { return len(b.Changed)+len(b.Deleted) == 0 }

func (b *backlog) add(number int) {
	if !slices.Contains(b.Changed, number) {
		b.Changed = append(b.Changed, number)
	}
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
	Done  bool  `json:"done,omitempty"`
}

// Scan implements connectors.Source. An issue that is edited during the scan moves
// to the end of the order, where it is still listed.
func (o *object) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	pos, err := cursor.Decode[scanPosition](o.env.Name, scanVersion, q.Cursor)
	if err != nil {
		return connectors.Page{}, err
	}
	if pos.empty() && !pos.Done {
		issues, more, err := o.issuesSince(ctx, o.scopeFilter(), pos.Since)
		if err != nil {
			return connectors.Page{}, err
		}
		for _, is := range issues {
			if o.inScope(is) {
				pos.add(is.Number)
			}
			pos.Since = is.UpdatedAt.Unix()
		}
		pos.Done = !more
	}
	items := pos.pop(q.Limit)
	return connectors.Page{Items: items, Next: cursor.Encode(scanVersion, pos), More: !pos.Done || !pos.empty()}, nil
}

func (o *object) scopeFilter() url.Values {
	if len(o.scope.Labels) == 0 {
		return url.Values{}
	}
	return url.Values{"labels": {strings.Join(o.scope.Labels, ",")}}
}

// listIssues returns the request for issues and pull requests by update time.
func (o *object) listIssues(filter url.Values, direction string, size int) httpx.Request {
	query := perPage(size)
	maps.Copy(query, filter)
	maps.Copy(query, url.Values{"state": {"all"}, "sort": {"updated"}, "direction": {direction}})
	return httpx.Request{Op: "list issues", Path: o.path("issues"), Query: query}
}

// issuesSince returns the next issues that were updated at or after since. If more
// is set, the caller continues from the update time of the last one.
//
// This is keyset pagination, which skips nothing when issues move. Only a second
// with more than a page of issues is read by page number.
func (o *object) issuesSince(ctx context.Context, filter url.Values, since int64) (issues []issue, more bool, err error) {
	r := o.listIssues(filter, "asc", maxPageSize)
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
	return o.fail(op, connectors.ClassUnavailable, "scope.repository",
		"repository "+o.scope.Repository+" was renamed or moved; put its new name in the binding")
}

// overlap is the number of seconds for which a change may still appear in a
// listing with an earlier time than the listing's.
func (o *object) overlap() int64 { return int64(o.options.MaxStaleness/time.Second) + 1 }
