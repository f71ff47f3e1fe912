package redmine

import (
	"context"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/httpx"
)

const (
	pageSize = 100 // Redmine's maximum
	// overlap covers the truncation of updated_on to seconds, and the time from
	// setting it to the commit.
	overlap       = 5 * time.Second
	cursorVersion = 2
)

// position is the content of a cursor.
type position struct {
	// All issues that were updated up to and in the second of Since were listed in their final state.
	cursor.Watermark
	LastID int `json:"l,omitempty"`
	// TimeEntries is the Unix time up to which all new time entries were listed. It is 0 if time entries
	// are not synced.
	TimeEntries int64 `json:"t,omitempty"`
	// InTimeEntries means that the next page lists time entries instead of issues.
	InTimeEntries bool `json:"w,omitempty"`
}

// nextPass returns the position after the last page of issues.
func (p position) nextPass() position {
	p.EndPass()
	p.LastID = 0
	return p
}

// issueList is one page of issues.
type issueList struct {
	Issues   []issue `json:"issues"`
	Total    *int    `json:"total_count"`
	response *httpx.Response
}

// UnmarshalJSON also keeps the JSON of each issue, for the field table.
func (l *issueList) UnmarshalJSON(data []byte) error {
	type plain issueList
	var untyped struct{ Issues []map[string]any }
	if err := httpx.DecodeJSON(data, (*plain)(l)); err != nil {
		return err
	}
	if err := httpx.DecodeJSON(data, &untyped); err != nil {
		return err
	}
	for n, doc := range untyped.Issues {
		l.Issues[n].setDocument(doc)
	}
	return nil
}

// isLast uses the total, because a server may return fewer rows than requested.
func (l issueList) isLast() bool { return len(l.Issues) == 0 || *l.Total <= len(l.Issues) }

// items returns the issues that were updated after w.Since. Those updated after w.Next
// are marked Provisional.
func (l issueList) items(w cursor.Watermark) []connectors.Item {
	var items []connectors.Item
	for _, i := range l.Issues {
		if updated := i.Updated.Unix(); updated > w.Since.Unix() {
			items = append(items, connectors.Item{Key: i.key(), Provisional: updated > w.Next.Unix(), Summary: i.summary})
		}
	}
	return items
}

// Scan lists the issues by id.
// It also serves listings of the past.
func (p *project) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return cursor.Advance(p.env.Name, cursorVersion, q, func(pos *position, page *connectors.Page) error {
		query := p.queryAfter(position{LastID: pos.LastID}, "id", q.PageSize(pageSize))
		switch since, until := q.Since.UTC().Format(time.RFC3339), q.Until.UTC().Format(time.RFC3339); {
		case !q.ListsPast():
		case q.Since.IsZero():
			addFilter(query, "updated_on", "<=", until)
		default:
			addFilter(query, "updated_on", "><", since, until)
		}
		list, err := p.listSummarized(ctx, q, query)
		if err != nil {
			return err
		}
		page.More = !list.isLast()
		for _, i := range list.Issues {
			if pos.LastID = i.ID; q.InRange(i.Updated) {
				page.Items = append(page.Items, connectors.Item{Key: i.key(), Summary: i.summary})
			}
		}
		return nil
	})
}

// listSummarized is listIssues with the summaries that q asks for.
func (p *project) listSummarized(ctx context.Context, q connectors.Query, query url.Values) (issueList, error) {
	list, err := p.listIssues(ctx, query)
	if err != nil || q.Summarize == nil || len(list.Issues) == 0 {
		return list, err
	}
	m, err := p.metadata.Get(ctx, p.loadMetadata)
	if err != nil {
		return list, err
	}
	for n, i := range list.Issues {
		table := p.table(m, i.Custom).Summarized(q)
		if !slices.Contains(q.Summarize, fieldAssignee) {
			i.Assignee = nil // which saves looking the user up
		}
		var rec connectors.Record
		switch err := p.readFields(ctx, table, &i, &rec); {
		case err == nil:
			i.nameFields(&rec)
			foreign := i.Author.ID != m.accountID && !connectors.HasPairKey(i.customText(p.options.CorrelationField))
			list.Issues[n].summary = &connectors.Summary{Fields: rec.Fields, Updated: i.Updated.UTC(), Foreign: foreign}
		case connectors.ClassOf(err) != connectors.ClassMalformed: // which the agent's Read reports
			return list, err
		}
	}
	return list, nil
}

// Changes lists the issues that were updated, and then those with new time entries.
func (p *project) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	if q.ListsPast() {
		return p.Scan(ctx, q)
	}
	pos, err := cursor.Decode[position](p.env.Name, cursorVersion, q.Cursor)
	if err != nil {
		return connectors.Page{}, err
	}
	if len(q.Cursor) == 0 && !q.Since.IsZero() {
		pos.Since = q.Since.Add(-time.Second)
	}
	timeEntries := p.options.Activity != "" && q.Select.HasCollection(connectors.Worklogs)
	switch {
	case !timeEntries:
		pos.TimeEntries, pos.InTimeEntries = 0, false
	case pos.InTimeEntries:
		return p.timeEntryChanges(ctx, pos, q.PageSize(pageSize))
	case pos.TimeEntries == 0:
		if pos.TimeEntries, err = p.timeEntriesStart(ctx); err != nil {
			return connectors.Page{}, err
		}
	}
	items, pos, err := p.issueChanges(ctx, q, pos)
	if err != nil {
		return connectors.Page{}, err
	}
	pos.InTimeEntries = timeEntries && !pos.InPass
	if pos.InTimeEntries && len(items) == 0 {
		return p.timeEntryChanges(ctx, pos, q.PageSize(pageSize))
	}
	return cursor.Page(items, cursorVersion, pos, pos.InPass || pos.InTimeEntries), nil
}

// issueChanges lists one page of updated issues and returns the next position.
//
// A few changes fit in one call, newest first. More are listed in a pass by id. The
// set of issues "updated since" only grows, and an issue that joins it at an id that
// was already passed has been updated after the pass began, so the next pass has it.
func (p *project) issueChanges(ctx context.Context, q connectors.Query, pos position) ([]connectors.Item, position, error) {
	if !pos.InPass {
		list, err := p.listSummarized(ctx, q, p.queryAfter(pos, "updated_on:desc,id:desc", q.PageSize(pageSize)))
		if err != nil {
			return nil, pos, err
		}
		if len(list.Issues) == 0 {
			return nil, pos, nil
		}
		pos.Observe(p.clock.Final(list.response, pos.Since, list.Issues[0].Updated))
		if list.isLast() {
			slices.Reverse(list.Issues)
			return list.items(pos.Watermark), pos.nextPass(), nil
		}
	}
	list, err := p.listSummarized(ctx, q, p.queryAfter(pos, "id", q.PageSize(pageSize)))
	if err != nil {
		return nil, pos, err
	}
	if list.isLast() {
		return list.items(pos.Watermark), pos.nextPass(), nil
	}
	pos.LastID = list.Issues[len(list.Issues)-1].ID
	return list.items(pos.Watermark), pos, nil
}

func (p *project) listIssues(ctx context.Context, query url.Values) (list issueList, err error) {
	const op = "list issues"
	if list.response, err = p.JSON(ctx, httpx.Get(op, "issues.json", query), &list); err != nil {
		return list, err
	}
	invalid := func(i issue) bool { return i.ID <= 0 || i.Updated.Unix() <= 0 }
	if list.Issues == nil || list.Total == nil || slices.ContainsFunc(list.Issues, invalid) {
		return list, p.Missing(op, "issues")
	}
	return list, nil
}

// issueQuery selects the open and closed issues of the project, without subprojects.
func (p *project) issueQuery(sort string, limit int) url.Values {
	query := url.Values{"project_id": {p.identifier}, "sort": {sort}, "limit": {strconv.Itoa(limit)}}
	addFilter(query, "status_id", "*")
	addFilter(query, "subproject_id", "!*")
	return query
}

func (p *project) queryAfter(pos position, sort string, limit int) url.Values {
	query := p.issueQuery(sort, limit)
	if !pos.Since.IsZero() {
		// ">=T" means "after T-1s", so the result can repeat the watermark's second.
		addFilter(query, "updated_on", ">=", pos.Since.Add(time.Second).UTC().Format(time.RFC3339))
	}
	if pos.LastID > 0 {
		addFilter(query, "issue_id", ">=", strconv.Itoa(pos.LastID+1))
	}
	return query
}

// addFilter uses the long form of a filter, in which a value is never parsed as an
// operator.
func addFilter(query url.Values, field, operator string, values ...string) {
	query.Set("set_filter", "1")
	query.Add("f[]", field)
	query.Set("op["+field+"]", operator)
	query["v["+field+"][]"] = values
}

// Find returns the issues whose correlation field is exactly the key.
func (p *project) Find(ctx context.Context, correlation string) ([]connectors.Key, error) {
	m, err := p.metadata.Get(ctx, p.loadMetadata)
	if err != nil {
		return nil, err
	}
	id, err := p.correlationField(m, "find")
	if err != nil {
		return nil, err
	}
	if correlation == "" {
		return nil, nil
	}
	query := p.issueQuery("id", pageSize)
	addFilter(query, "cf_"+strconv.Itoa(id), "=", correlation)
	list, err := p.listIssues(ctx, query)
	if err != nil {
		return nil, err
	}
	var keys []connectors.Key
	for _, i := range list.Issues {
		if i.customText(p.options.CorrelationField) == correlation { // some databases ignore case
			keys = append(keys, i.key())
		}
	}
	return keys, nil
}
