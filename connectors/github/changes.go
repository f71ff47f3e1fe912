package github

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/cursor"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// A poll asks for the newest page, the head, of three lists: issues, comments and
// events. Their addresses never change, so an idle poll gets three free 304s.
// Comments and events reveal the changes that leave an issue's updated_at alone.

// headSize is the number of items in a head.
const headSize = 50

// position is the content of a Changes cursor. Times are Unix seconds on GitHub's clock.
type position struct {
	backlog
	Issues   issueFeed `json:"issues"`
	Comments *sideFeed `json:"comments,omitempty"`
	Events   *sideFeed `json:"events,omitempty"`
}

type issueFeed struct {
	ETag string `json:"etag,omitempty"`
	// Head has the update times of the issues in the last head, by number.
	Head map[int]int64 `json:"head,omitempty"`
	// Floor is the time before which all changes were listed.
	Floor int64 `json:"floor"`
	// Seen has the versions from Floor on that were listed, by number. It distinguishes edits
	// within one second, and keeps an issue from being listed twice.
	Seen map[int]version `json:"seen,omitempty"`
	// CatchUp is set while changes that did not fit the head are being listed.
	CatchUp *catchUp `json:"catch_up,omitempty"`
	// RecheckAt is set if a late change could hide below the head. It is the time
	// for another catch-up.
	RecheckAt int64 `json:"recheck_at,omitempty"`
}

type version struct {
	At   int64  `json:"t"`
	Hash uint32 `json:"h"`
}

type catchUp struct {
	Since int64 `json:"since"`
	// Floor becomes issueFeed.Floor at the end.
	Floor int64 `json:"floor"`
}

func hashOf(v any) uint32 {
	b, _ := json.Marshal(v) // only decoded JSON is hashed
	return crc32.ChecksumIEEE(b)
}

func versionOf(is issue) version { return version{is.UpdatedAt.Unix(), hashOf(is)} }

// Changes implements connectors.Source.
func (o *object) Changes(ctx context.Context, q connectors.Query) (connectors.Page, error) {
	if q.ListsPast() {
		return o.Scan(ctx, q)
	}
	return cursor.Advance(o.env.Name, changesVersion, q, func(pos *position, page *connectors.Page) error {
		if len(q.Cursor) == 0 && !q.Since.IsZero() {
			pos.Issues.Floor = q.Since.Unix()
		}
		if pos.Issues.Seen == nil {
			pos.Issues.Seen = map[int]version{}
		}
		if pos.empty() && pos.Issues.CatchUp == nil {
			if err := o.poll(ctx, pos, q.Select, pageSize(q, headSize)); err != nil {
				return o.repositoryError(err)
			}
		}
		if pos.empty() && pos.Issues.CatchUp != nil {
			if err := o.catchUp(ctx, pos, pageSize(q, maxPageSize)); err != nil {
				return err
			}
		}
		items, err := o.popItems(ctx, &pos.backlog, q)
		if err != nil {
			return err
		}
		for i, item := range items {
			if is, ok := pos.listed[numberOf(item.Key)]; ok && !is.damaged && item.Deleted == nil {
				items[i].Revision = o.revision(is, q.Select)
			}
		}
		page.Items, page.More = items, !pos.empty() || pos.Issues.CatchUp != nil
		return nil
	})
}

// poll reads the issues last, so that a change that is in two lists is usually
// listed once.
func (o *object) poll(ctx context.Context, pos *position, sel connectors.Selection, size int) error {
	if err := o.pollEvents(ctx, pos, size); err != nil {
		return err
	}
	if o.selectsComments(sel) {
		if err := o.pollComments(ctx, pos, size); err != nil {
			return err
		}
	}
	return o.pollIssues(ctx, pos, size)
}

func (o *object) pollIssues(ctx context.Context, pos *position, size int) error {
	f, r := &pos.Issues, o.listIssues(o.scopeFilter(), "desc", size)
	head, err := fetchPage[issue](ctx, o.connection, ifNoneMatch(r, f.ETag))
	if err == nil && head.notModified && f.RecheckAt != 0 && head.date >= f.RecheckAt {
		head, err = fetchPage[issue](ctx, o.connection, r)
	}
	if err != nil {
		return err
	}
	if head.notModified {
		return nil
	}
	if err := o.checkNotRenamed(r.Op, head.items); err != nil {
		return err
	}
	if err := o.detectDeletions(ctx, pos, head); err != nil {
		return err
	}
	f.ETag = head.etag
	if len(head.items) == 0 {
		f.RecheckAt = 0
		return nil
	}
	newest, oldest := head.items[0], head.items[len(head.items)-1]
	floor := max(f.Floor, min(head.date-o.overlap(), newest.UpdatedAt.Unix()+1))
	switch {
	case head.next == "" || oldest.UpdatedAt.Unix() < f.Floor: // the head has every change
		o.listUnseen(pos, head.items)
		f.Floor, f.RecheckAt = floor, 0
		f.forgetBefore(floor)
	case head.date < f.RecheckAt && f.Seen[oldest.Number] == versionOf(oldest): // the recheck covers the rest
		o.listUnseen(pos, head.items)
	default:
		// The catch-up must not repeat the issues that an event or a comment just listed.
		o.listUnseen(pos, lists.Filter(head.items, func(is issue) bool { return slices.Contains(pos.Changed, is.Number) }))
		f.CatchUp, f.RecheckAt = &catchUp{Since: f.Floor, Floor: floor}, 0
		if oldest.UpdatedAt.Unix() >= floor {
			f.RecheckAt = head.date + o.overlap() + 1
		}
	}
	return nil
}

// catchUp lists the next page of a catch-up.
func (o *object) catchUp(ctx context.Context, pos *position, size int) error {
	f, c := &pos.Issues, pos.Issues.CatchUp
	issues, more, err := o.issuesSince(ctx, o.scopeFilter(), c.Since, size)
	if err != nil {
		return err
	}
	o.listUnseen(pos, issues)
	if more {
		c.Since = issues[len(issues)-1].UpdatedAt.Unix()
		f.forgetBefore(min(c.Since, c.Floor))
		return nil
	}
	f.Floor, f.CatchUp = c.Floor, nil
	f.forgetBefore(f.Floor)
	return nil
}

func (o *object) listUnseen(pos *position, issues []issue) {
	f := &pos.Issues
	for _, is := range issues {
		v := versionOf(is)
		if v.At < f.Floor || f.Seen[is.Number] == v {
			continue
		}
		f.Seen[is.Number] = v
		if o.inScope(is) {
			pos.addListed(is)
		}
	}
}

func (f *issueFeed) forgetBefore(t int64) {
	maps.DeleteFunc(f.Seen, func(_ int, v version) bool { return v.At < t })
}

// detectDeletions looks up the issues that left the head without being pushed out
// by newer ones. GitHub has no list of deletions, so those of other issues are
// found only by a webhook or a sweep.
func (o *object) detectDeletions(ctx context.Context, pos *position, head page[issue]) error {
	previous, current := pos.Issues.Head, map[int]int64{}
	var last issue // of a full head
	for _, is := range head.items {
		if o.inScope(is) {
			current[is.Number] = is.UpdatedAt.Unix()
		}
		if head.next != "" {
			last = is
		}
	}
	for _, number := range lists.SortedKeys(previous) {
		pushedOut := cmp.Or(cmp.Compare(previous[number], last.UpdatedAt.Unix()), cmp.Compare(number, last.Number)) < 0
		if _, present := current[number]; present || pushedOut {
			continue
		}
		switch _, err := o.getIssue(ctx, number); {
		case errors.Is(err, errDeleted):
			pos.Deleted = append(pos.Deleted, number)
		case err != nil && !httpx.IsNotFound(err):
			return err
		}
	}
	pos.Issues.Head = current
	return nil
}

// sideFeed is the position in the list of comments or of events.
type sideFeed struct {
	ETag string `json:"etag,omitempty"`
	// Head has the hashes of the items in the last head, by id.
	Head   map[int64]uint32 `json:"head,omitempty"`
	Newest int64            `json:"newest"`
}

// pollSide returns the items that are new or changed since f, and the next
// position. A nil f starts the feed at the present.
//
// The list is newest first, so new items push the others to later pages. That
// repeats items and skips none.
func pollSide[T resource](ctx context.Context, o *object, r httpx.Request, f *sideFeed, identify func(T) (int64, version)) ([]T, *sideFeed, error) {
	if f != nil {
		r = ifNoneMatch(r, f.ETag)
	}
	p, err := fetchPage[T](ctx, o.connection, r)
	if err != nil {
		return nil, nil, err
	}
	if p.notModified {
		return nil, f, nil
	}
	next := &sideFeed{ETag: p.etag, Head: map[int64]uint32{}}
	for _, item := range p.items {
		id, v := identify(item)
		next.Head[id], next.Newest = v.Hash, max(next.Newest, v.At)
	}
	if f == nil {
		return nil, next, nil
	}
	var fresh []T
	for range maxPages {
		caughtUp := false
		for _, item := range p.items {
			id, v := identify(item)
			hash, seen := f.Head[id]
			seen = seen && hash == v.Hash
			if !seen && v.At >= f.Newest-o.overlap() {
				fresh = append(fresh, item)
			}
			caughtUp = seen || v.At < f.Newest
		}
		if caughtUp || p.next == "" {
			return fresh, next, nil
		}
		if p, err = fetchPage[T](ctx, o.connection, httpx.Get(r.Op, p.next, nil)); err != nil {
			return nil, nil, err
		}
	}
	return nil, nil, cursor.Expired(o.env.Name, "too many comments or events since the last poll")
}

func (o *object) pollEvents(ctx context.Context, pos *position, size int) error {
	r := httpx.Get("list events", o.path("issues", "events"), perPage(size))
	events, next, err := pollSide(ctx, o, r, pos.Events, func(e event) (int64, version) { return e.ID, version{At: e.CreatedAt.Unix()} })
	if err != nil {
		return err
	}
	for _, e := range events {
		switch {
		case eventFields[e.Event] == "" || e.Issue == nil || !o.inScope(e.Issue.Value):
		case e.Issue.Damaged || eventFields[e.Event] == fieldParent || eventFields[e.Event] == fieldType || e.Issue.Value.UpdatedAt.Before(e.CreatedAt): // it may not show the event
			pos.add(e.Issue.Value.Number)
		default:
			pos.addListed(e.Issue.Value)
		}
	}
	pos.Events = next
	return nil
}

func (o *object) pollComments(ctx context.Context, pos *position, size int) error {
	r := httpx.Get("list comments", o.path("issues", "comments"), perPage(size))
	r.Query.Set("sort", "updated")
	r.Query.Set("direction", "desc")
	comments, next, err := pollSide(ctx, o, r, pos.Comments, func(c comment) (int64, version) {
		return c.ID, version{c.UpdatedAt.Unix(), hashOf([]any{c.Body, c.UpdatedAt})}
	})
	if err != nil {
		return err
	}
	var self string
	if len(comments) > 0 { // an idle poll costs no quota
		if self, err = o.self(ctx); err != nil {
			return err
		}
	}
	for _, c := range comments {
		number := o.numberIn(c.IssueURL)
		if number == 0 || strings.Contains(c.HTMLURL, "/pull/"+string(keyOf(number))+"#") {
			continue
		}
		// A new comment also updates the issue, which is then listed with its revision. That saves reading the agent's own comment again, and
		// the call for the issue's labels, which a comment does not show.
		if _, seen := pos.Comments.Head[c.ID]; !seen && !c.UpdatedAt.After(c.CreatedAt) && (c.User.is(self) || len(o.scope.Labels) > 0) {
			continue
		}
		if len(o.scope.Labels) == 0 {
			pos.add(number)
			continue
		}
		switch _, err := o.getIssue(ctx, number); {
		case err == nil:
			pos.add(number)
		case !httpx.IsNotFound(err):
			return err
		}
	}
	pos.Comments = next
	return nil
}
