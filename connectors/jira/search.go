package jira

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// maxPageSize is Data Center's default limit. Jira may return less.
const maxPageSize = 1000

// cloudPageSize is the most issues that Cloud returns if they have fields.
const cloudPageSize = 100

// search is a JQL query within the object's project. Results have the "updated"
// field and are ordered by issue key, which edits do not change.
type search struct {
	jql       string
	limit     int      // zero means maxPageSize
	reconcile []string // ids of issues whose results must be current; Cloud only
	// withCorrelation asks for the issue property, which only Cloud can include.
	withCorrelation bool
	// lenient turns off the validation of the query; Data Center only.
	lenient bool
	// fields are the ids of further fields.
	fields []string
	// details asks for more than the update time; Data Center only.
	details *parts
}

// position is the start of a page, in issue numbers. The zero position is the
// first page. Jira's own offsets and page tokens are not used, because they can
// skip an issue when an earlier one leaves the results.
type position struct {
	// After is the issue after which the query starts.
	After int64 `json:"after,omitempty"`
	// Listed is the last issue that was returned. It is ahead of After while a
	// search that had to start over catches up.
	Listed int64 `json:"listed,omitempty"`
}

type searchPage struct {
	issues []*issue
	next   position // zero after the last page
	// at is Jira's time of the response, or the newest change in it if there was
	// no Date header. It is zero if there is neither.
	at time.Time
}

// maxRestarts limits how often a search starts over without finding a new issue.
const maxRestarts = 3

// searchPage returns the next issues. Only the last page can be empty.
func (o *object) searchPage(ctx context.Context, q search, from position) (searchPage, error) {
	for restarts := 0; restarts <= maxRestarts; {
		page, err := o.searchAfter(ctx, q, from.After)
		// JQL compares only with an existing issue. The query fails if that issue was
		// deleted, and finds nothing if it was moved to another project.
		lost := httpx.IsInvalid(err) || err == nil && len(page.issues) == 0
		if lost && from.After > 0 {
			from = position{Listed: from.Listed}
			restarts++
			continue
		}
		if err != nil {
			return searchPage{}, err
		}
		page.issues = slices.DeleteFunc(page.issues, func(iss *issue) bool { return iss.number() <= from.Listed })
		if page.next.After == 0 {
			return page, nil
		}
		page.next.Listed = max(from.Listed, page.next.After)
		if len(page.issues) > 0 {
			return page, nil
		}
		from = page.next
	}
	return searchPage{}, o.Temporary("search issues", "the search had to start over several times")
}

func (o *object) searchAfter(ctx context.Context, q search, after int64) (searchPage, error) {
	r := httpx.SafePost("search issues", "search", o.searchBody(q, after))
	if o.cloud {
		r.Path = "search/jql"
	}
	var found struct {
		Issues        []*issue
		NextPageToken string // Cloud
		Total         int    // Data Center
	}
	resp, err := o.do(ctx, r, &found)
	more := found.NextPageToken != "" || found.Total > len(found.Issues)
	switch {
	case httpx.IsNotFound(err):
		return searchPage{}, o.noAPI(r.Op)
	case err != nil:
		return searchPage{}, err
	case found.Issues == nil || more && len(found.Issues) == 0:
		return searchPage{}, o.Malformed(r.Op, "the response has no issues")
	}
	page := searchPage{issues: found.Issues}
	for _, iss := range found.Issues {
		if !iss.valid() || iss.number() <= after {
			return searchPage{}, o.Malformed(r.Op, "an issue is incomplete or out of order")
		}
		after = iss.number()
		if iss.Fields.Updated.After(page.at) {
			page.at = iss.Fields.Updated.Time
		}
	}
	if more {
		page.next.After = after
	}
	if !resp.Date.IsZero() {
		// A proxy with a fast clock may have set the header. An early time only widens the overlap.
		page.at = slices.MinFunc([]time.Time{resp.Date, o.env.Now()}, time.Time.Compare)
	}
	return page, nil
}

func (o *object) searchBody(q search, after int64) map[string]any {
	if after > 0 {
		q.jql += fmt.Sprintf(` AND key > "%s-%d"`, o.project, after)
	}
	body := map[string]any{
		"jql": q.jql + " ORDER BY key ASC", "fields": append([]string{"updated"}, q.fields...),
		"maxResults": min(cmp.Or(q.limit, maxPageSize), maxPageSize),
	}
	if q.details != nil {
		fields := slices.Concat(q.details.allFields(), q.fields)
		body["fields"], body["expand"] = lists.SortedSet(fields), q.details.expand
		body["maxResults"] = min(cmp.Or(q.limit, readBatch), readBatch)
	}
	if q.lenient {
		body["validateQuery"] = false
	}
	if o.cloud && q.withCorrelation {
		body["properties"] = []string{correlationProperty}
	}
	if o.cloud && q.reconcile != nil {
		body["reconcileIssues"] = lists.Map(q.reconcile, func(id string) json.Number { return json.Number(id) })
	}
	return body
}

func (o *object) searchAll(ctx context.Context, q search) (issues []*issue, err error) {
	for from := (position{}); ; {
		page, err := o.searchPage(ctx, q, from)
		if err != nil {
			return nil, err
		}
		issues = append(issues, page.issues...)
		if from = page.next; from == (position{}) {
			return issues, nil
		}
	}
}

// lowerBound returns the time from which a later search must start to find what a
// search at time at may have missed. It is a whole minute because JQL promises no
// finer precision. JQL reads an unquoted number as Unix milliseconds, whatever the
// account's time zone.
func (c *connection) lowerBound(at time.Time) time.Time {
	return at.Add(-c.lag).Truncate(time.Minute)
}
