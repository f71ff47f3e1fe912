package azuredevops

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

type comment struct {
	ID, Version               int
	RenderedText              string
	Text, Format              string
	CreatedBy                 identity
	CreatedDate, ModifiedDate time.Time
	IsDeleted                 bool
}

func (c comment) entry(selfID string) connectors.Entry {
	e := connectors.Entry{Key: strconv.Itoa(c.ID), At: c.CreatedDate, Author: c.CreatedBy.actor(selfID), Body: c.Text, Format: formatOf(c.Format)}
	if e.Format == connectors.FormatMarkdown {
		e.Body = unescapeMarkdown(e.Body)
	}
	if c.Version > 1 {
		e.Edited = c.ModifiedDate
	}
	return e
}

// commentRequest returns a call of the comments API, which is a preview in all versions.
func (o *object) commentRequest(op, method string, key connectors.Key, segments ...string) httpx.Request {
	version := o.version + "-preview.3"
	if o.version == "7.1" {
		version = "7.1-preview.4" // adds the format
	}
	path := o.wit(append([]string{"workItems", string(key), "comments"}, segments...)...)
	return o.request(fmt.Sprint(op, " of work item ", key), method, path, "api-version", version)
}

// comments returns the discussion of w, whose timeline is t. The API has no bulk read
// for comments, so the result is kept until a revision concerns the discussion.
func (o *object) comments(ctx context.Context, w *workItem, t timeline, selfID string) ([]connectors.Entry, error) {
	if !w.hasComments() {
		return nil, nil
	}
	if t.comments == nil {
		comments, err := o.fetchComments(ctx, keyOf(w.ID))
		if err != nil {
			return nil, err
		}
		for _, c := range comments {
			o.rememberMentions(c.RenderedText)
			t.comments = append(t.comments, c.entry(selfID))
			t.bytes += 400 + len(c.Text)
		}
		o.timelines.put(w.ID, t)
	}
	return slices.Clone(t.comments), nil
}

func (o *object) fetchComments(ctx context.Context, key connectors.Key) ([]comment, error) {
	r := o.commentRequest("read the comments", http.MethodGet, key)
	r.Query.Set("$top", strconv.Itoa(pageSize))
	r.Query.Set("order", "asc")
	r.Query.Set("$expand", "renderedText")
	var all []comment
	for {
		var page struct {
			Comments          []comment
			ContinuationToken string
		}
		if _, err := o.JSON(ctx, r, &page); err != nil {
			return nil, err
		}
		if page.Comments == nil || page.ContinuationToken != "" && page.ContinuationToken == r.Query.Get("continuationToken") {
			return nil, o.incomplete(r, "comments")
		}
		all = append(all, page.Comments...)
		if page.ContinuationToken == "" {
			break
		}
		r.Query.Set("continuationToken", page.ContinuationToken)
	}
	slices.SortFunc(all, func(a, b comment) int { return cmp.Or(a.CreatedDate.Compare(b.CreatedDate), a.ID-b.ID) })
	return slices.DeleteFunc(all, func(c comment) bool { return c.IsDeleted }), nil
}

func (o *object) writeComment(ctx context.Context, w connectors.Write) connectors.WriteResult {
	switch {
	case w.Kind != connectors.WriteDeleteEntry && strings.TrimSpace(w.Entry.Body) == "":
		return connectors.WriteResult{Err: o.Invalid(string(connectors.Comments), "a comment cannot be empty")}
	case w.Kind == connectors.WriteAddEntry:
		return o.addComment(ctx, w)
	case !schema.IsID(w.Entry.Key):
		return connectors.WriteResult{Err: o.notFound("the comment")}
	case w.Kind == connectors.WriteDeleteEntry:
		return o.sendInScope(ctx, w.Key, o.commentRequest("delete a comment", http.MethodDelete, w.Key, w.Entry.Key))
	}
	r := o.commentRequest("update a comment", http.MethodPatch, w.Key, w.Entry.Key)
	r.Body, r.Idempotent = map[string]string{"text": w.Entry.Body}, true
	return o.sendInScope(ctx, w.Key, r)
}

// addComment writes System.History. Unlike the comments API, a patch can suppress
// notifications, and its test of /rev makes a late request fail.
func (o *object) addComment(ctx context.Context, w connectors.Write) connectors.WriteResult {
	item, err := o.patchDiscussion(ctx, w)
	if w.Entry.Author != "" && (httpx.IsDenied(err) || httpx.IsInvalid(err)) {
		w.Entry.Author = ""
		item, err = o.patchDiscussion(ctx, w)
	}
	result := o.result(ctx, w, item, err)
	if err == nil && item.CommentVersionRef != nil {
		result.Entry = strconv.Itoa(item.CommentVersionRef.CommentID)
	}
	return result
}

// patchDiscussion first tries the revision that was last seen in the scope, to save a read.
func (o *object) patchDiscussion(ctx context.Context, w connectors.Write) (*workItem, error) {
	ops := []operation{{"add", "/fields/" + fieldDiscussion, w.Entry.Body}}
	if w.Entry.Author != "" { // the comment is then createdOnBehalfOf that person, and still createdBy the account
		ops = append(ops, operation{"add", "/fields/" + fieldChangedBy, w.Entry.Author})
	}
	if rev := o.states.Peek(idOf(w.Key)).rev; rev > 0 && (w.IfRevision == "" || revOf(w.IfRevision) == rev) {
		item, err := o.sendPatch(ctx, o.patchRequest(w, append([]operation{testRev(rev)}, ops...)))
		if connectors.ClassOf(err) != connectors.ClassConflict {
			return item, err
		}
	}
	return o.modify(ctx, w, func(*workItem) ([]operation, error) { return ops, nil })
}
