package azuredevopssim

import (
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

type comment struct {
	id, version        int
	text               string
	markdown, deleted  bool
	author, onBehalfOf *user
	created, modified  time.Time
}

func (it *item) visibleComments() []*comment {
	return lists.Without(it.comments, func(m *comment) bool { return m.deleted })
}

func (o *Organization) renderComment(it *item, m *comment) object {
	out := object{
		"workItemId": it.id, "id": m.id, "version": m.version, "text": m.text,
		"createdBy": o.identity(m.author), "createdDate": formatTime(m.created), "modifiedDate": formatTime(m.modified),
	}
	if m.onBehalfOf != nil {
		out["createdOnBehalfOf"] = o.identity(m.onBehalfOf)
	}
	if o.isServices() {
		out["format"] = map[bool]string{false: "html", true: "markdown"}[m.markdown]
	}
	return out
}

func (c *call) listComments(it *item) (any, error) {
	all := it.visibleComments()
	if c.Param("order") != "asc" {
		slices.Reverse(all)
	}
	skip, list := c.Number("continuationToken", 0), []object{}
	for _, m := range simkit.Window(all, skip, min(c.Number("$top", maxBatch), maxBatch)) {
		list = append(list, c.renderComment(it, m))
	}
	page := object{"totalCount": len(all), "count": len(list), "comments": list}
	if next := skip + len(list); next < len(all) {
		page["continuationToken"] = strconv.Itoa(next)
	}
	return page, nil
}

// changeComment edits or deletes a comment, which makes a revision.
func (c *call) changeComment(it *item) (any, error) {
	m := lists.Find(it.visibleComments(), func(m *comment) bool { return strconv.Itoa(m.id) == c.PathValue("comment") })
	if m == nil {
		return nil, failure(http.StatusNotFound, "CommentNotFoundException", "The comment does not exist.")
	}
	if c.Method == http.MethodDelete {
		m.deleted = true
	} else {
		var update struct{ Text string }
		if err := c.Decode(&update); err != nil {
			return nil, err
		}
		if m.author != c.user {
			return nil, failure(http.StatusForbidden, "CommentUpdateException", "Only the author can edit a comment.")
		}
		m.text, m.markdown = sanitize(update.Text, c.Param("format")), c.Param("format") == "markdown"
	}
	r := it.current().next()
	c.stamp(r)
	m.version, m.modified = m.version+1, r.at
	r.comment, r.version = m, m.version
	c.save(r, "workitem.updated")
	return c.renderComment(it, m), nil
}
