package azuredevops

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	scanCursorVersion    = 1
	changesCursorVersion = 2
)

// inRange returns a condition that includes the range of a listing of the past. It has a margin, because WIQL
// compares days in the account's time zone.
func inRange(q connectors.Query) (condition string) {
	const margin = 2 * 24 * time.Hour
	if !q.ListsPast() {
		return ""
	}
	if !q.Since.IsZero() {
		condition = " AND [" + fieldChangedDate + "] >= " + quote(q.Since.Add(-margin).UTC().Format(time.DateOnly))
	}
	return condition + " AND [" + fieldChangedDate + "] < " + quote(q.Until.Add(margin).UTC().Format(time.DateOnly))
}

// Scan implements connectors.Source. It pages by ID. A query returns only IDs, so a batch
// read adds the revisions, which save a sweep from reading histories and comments.
// It also serves listings of the past.
func (o *object) Scan(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	return cursor.Advance(o.env.Name, scanCursorVersion, q, func(position *struct{ After int }, page *connectors.Page) error {
		ids, err := o.queryScope(ctx, inRange(q), position.After, q.PageSize(pageSize))
		if err != nil {
			return err
		}
		items, unknown, err := o.fetchListed(ctx, ids)
		if err != nil {
			return err
		}
		position.After = slices.Max(append(ids, position.After))
		page.More = len(ids) >= q.PageSize(pageSize)
		items = slices.DeleteFunc(items, func(w *workItem) bool { return !q.InRange(w.time(fieldChangedDate)) })
		if page.Items, err = o.itemsOf(ctx, q, items); err != nil {
			return err
		}
		page.Items = append(page.Items, unknown...)
		return nil
	})
}

// fetchListed is fetch for a listing, which one work item must not stop. If the response is malformed, it returns
// only the keys, and the agent's reads find the one at fault.
func (o *object) fetchListed(ctx context.Context, ids []int) (found []*workItem, unknown []connectors.Item, err error) {
	if found, err = o.fetch(ctx, ids); connectors.ClassOf(err) != connectors.ClassMalformed || connectors.IsTooLarge(err) {
		return found, nil, err
	}
	for _, id := range ids {
		unknown = append(unknown, connectors.Item{Key: keyOf(id)})
	}
	return nil, unknown, nil
}

func itemOf(w *workItem) connectors.Item {
	return connectors.Item{Key: keyOf(w.ID), Revision: w.revision()}
}

// itemsOf converts revisions. Their summaries have only the fields that the feed shows as a read does.
func (o *object) itemsOf(ctx context.Context, q connectors.Query, revisions []*workItem) ([]connectors.Item, error) {
	items := lists.Map(revisions, itemOf)
	if q.Summarize == nil || len(items) == 0 {
		return items, nil
	}
	m, err := o.metadata.Get(ctx, o.loadMetadata)
	if err != nil {
		return nil, err
	}
	for i, w := range revisions {
		sel := connectors.Selection{Fields: []string{}}
		for _, f := range m.fields {
			if f.Name != fieldDescription && q.Summarizes(f.FieldSchema) && (!isComputed(f.Name) || w.Fields[f.Name] != nil) {
				sel.Fields = append(sel.Fields, f.Name)
			}
		}
		if fields, _, err := o.readFields(w, m, sel); err == nil { // otherwise the agent's Read reports the error
			creator := identityOf(w.Fields[fieldCreatedBy])
			items[i].Summary = &connectors.Summary{
				Fields: fields, Updated: w.time(fieldChangedDate), Foreign: creator.ID != "" && !creator.actor(m.selfID).Self,
			}
		}
	}
	return items, nil
}

// feedPosition holds the continuation tokens of the reporting feeds.
type feedPosition struct {
	Revisions, Links string
	// Since is where a feed starts while it has no token.
	Since time.Time `json:",omitzero"`
	// InLinks means that the next page comes from the link feed.
	InLinks bool `json:",omitempty"`
	// Linked holds the work items of the last batch of links that are not listed yet.
	Linked []int `json:",omitempty"`
}

// start returns the parameter startDateTime of a feed, which must not accompany a token.
func (p feedPosition) start(token string) string {
	if token != "" || p.Since.IsZero() {
		return ""
	}
	return p.Since.Add(-time.Second).UTC().Format(time.RFC3339) // the feed starts after that time
}

// feedBatch is one response of a reporting feed.
type feedBatch[T any] struct {
	Values            []T
	ContinuationToken string
	IsLastBatch       bool
}

func readFeed[T any](ctx context.Context, c *connection, r httpx.Request) (feedBatch[T], error) {
	var b feedBatch[T]
	_, err := c.JSON(ctx, r, &b)
	token := r.Query.Get("continuationToken")
	switch {
	case httpx.IsInvalid(err) && token != "":
		return b, cursor.Expired(c.env.Name, "Azure DevOps rejects the continuation token")
	case err != nil:
		return b, err
	case b.Values == nil:
		return b, c.incomplete(r, "values")
	case !b.IsLastBatch && cmp.Or(b.ContinuationToken, token) == token:
		return b, c.incomplete(r, "continuationToken")
	}
	b.ContinuationToken = cmp.Or(b.ContinuationToken, token)
	return b, nil
}

// Changes implements connectors.Source. It follows the feed of revisions and, if a link
// field is selected, the feed of links, because a link makes no revision.
func (o *object) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	if q.ListsPast() && q.KeysOnly { // the feed has every revision, which pays only if the records are read
		return o.Scan(ctx, q)
	}
	return cursor.Advance(o.env.Name, changesCursorVersion, q, func(position *feedPosition, page *connectors.Page) (err error) {
		if len(q.Cursor) == 0 {
			position.Since = q.Since
		}
		if position.InLinks {
			page.Items, err = o.changedLinks(ctx, position, q.PageSize(pageSize))
			page.More = position.InLinks
		} else {
			page.Items, position.Revisions, page.More, err = o.changedRevisions(ctx, q, *position)
			position.InLinks = !page.More && !q.ListsPast() && slices.ContainsFunc(linkFields(), func(l linkField) bool { return q.Select.HasField(l.name) })
			page.More = page.More || position.InLinks
		}
		return err
	})
}

// changedRevisions reads one batch of revisions with all their fields, from which the
// reads that follow take the history.
func (o *object) changedRevisions(ctx context.Context, q connectors.Query, from feedPosition) (items []connectors.Item, next string, more bool, err error) {
	f, err := o.filter(ctx)
	if err != nil {
		return nil, "", false, err
	}
	r := o.getRequest("list revisions", o.wit("reporting", "workitemrevisions"),
		"continuationToken", from.Revisions, "startDateTime", from.start(from.Revisions),
		"includeDeleted", "true", "includeIdentityRef", "true", "$expand", "fields", "$maxPageSize", strconv.Itoa(q.PageSize(pageSize)))
	b, err := readFeed[httpx.Partial[*workItem]](ctx, o.connection, r)
	if err != nil {
		return nil, "", false, err
	}
	var latest []*workItem
	var damaged []connectors.Item
	for _, revision := range b.Values {
		w := revision.Value
		if revision.Damaged && w.ID > 0 {
			if w.Fields == nil || f.matches(w) {
				damaged = append(damaged, connectors.Item{Key: keyOf(w.ID)})
			}
			continue
		}
		if !w.isValid() {
			return nil, "", false, o.incomplete(r, "fields")
		}
		if f.matches(w) {
			o.timelines.observe(w)
		}
		latest = append(slices.DeleteFunc(latest, func(earlier *workItem) bool { return earlier.ID == w.ID }), w)
	}
	more = !b.IsLastBatch
	if q.ListsPast() { // the feed of a later period has all revisions from the first one that is too new
		isLater := func(w *workItem) bool { return !w.time(fieldChangedDate).Before(q.Until) }
		more = more && !slices.ContainsFunc(latest, isLater)
		latest = slices.DeleteFunc(latest, isLater)
	}
	items, err = o.listRevisions(ctx, q, f, latest, !b.IsLastBatch)
	return append(items, damaged...), b.ContinuationToken, more, err
}

func isDeleted(w *workItem) bool { return w.Fields[fieldDeleted] == true }

// listRevisions converts the latest revisions of a batch. While the feed is behind, it
// leaves out the work items that a later batch lists, whose history is complete only then.
func (o *object) listRevisions(ctx context.Context, q connectors.Query, f filter, revisions []*workItem, behind bool) ([]connectors.Item, error) {
	var items []connectors.Item
	revs := map[int]int{}
	var ids []int
	for _, w := range revisions {
		if isDeleted(w) && f.matches(w) {
			selfID, err := o.selfID(ctx)
			if err != nil {
				return nil, err
			}
			by := identityOf(w.Fields[fieldChangedBy]).actor(selfID)
			items = append(items, connectors.Item{Key: keyOf(w.ID), Deleted: &connectors.Tombstone{At: w.time(fieldChangedDate), By: by}})
		} else if f.matches(w) {
			ids, revs[w.ID] = append(ids, w.ID), w.Rev
		}
	}
	live := lists.Without(revisions, isDeleted)
	if behind {
		current, unknown, err := o.fetchListed(ctx, ids)
		if err != nil {
			return nil, err
		}
		items = append(items, unknown...)
		live = slices.DeleteFunc(current, func(w *workItem) bool { return w.Rev > revs[w.ID] })
	}
	live, err := o.inScope(ctx, live)
	if err != nil {
		return nil, err
	}
	// The feed has no relations. For a work item with links, its revision therefore
	// differs from that of a read, which costs one read and misses nothing.
	changed, err := o.itemsOf(ctx, q, live)
	return append(items, changed...), err
}

// changedLinks lists both ends of the links that were added or removed, and advances position.
func (o *object) changedLinks(ctx context.Context, position *feedPosition, limit int) ([]connectors.Item, error) {
	if len(position.Linked) == 0 {
		r := o.getRequest("list links", o.wit("reporting", "workitemlinks"), "continuationToken", position.Links,
			"startDateTime", position.start(position.Links))
		b, err := readFeed[struct {
			Attributes struct{ SourceID, TargetID int }
		}](ctx, o.connection, r)
		if err != nil {
			return nil, err
		}
		for _, link := range b.Values {
			if link.Attributes.SourceID <= 0 || link.Attributes.TargetID <= 0 {
				return nil, o.incomplete(r, "sourceId")
			}
			position.Linked = append(position.Linked, link.Attributes.SourceID, link.Attributes.TargetID)
		}
		position.Linked, position.Links = lists.SortedSet(position.Linked), b.ContinuationToken
		// After a batch with links, the next call asks again and finds the end.
		position.InLinks = !b.IsLastBatch || len(position.Linked) > 0
	}
	n := min(limit, len(position.Linked))
	found, items, err := o.fetchListed(ctx, position.Linked[:n])
	if err == nil {
		found, err = o.inScope(ctx, found)
	}
	if err != nil {
		return nil, err
	}
	position.Linked = position.Linked[n:]
	return append(items, lists.Map(found, itemOf)...), nil
}
