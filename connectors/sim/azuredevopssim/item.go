package azuredevopssim

import (
	"fmt"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// item is a work item. Its relations are not part of its revisions.
type item struct {
	id        int
	project   *project
	revisions []*revision
	relations []relation
	comments  []*comment
}

func (it *item) current() *revision { return it.revisions[len(it.revisions)-1] }

// revision is immutable once it is saved. Identity fields hold a *user.
type revision struct {
	item    *item
	rev     int
	at      time.Time
	by      *user
	fields  object
	formats map[string]string
	deleted bool
	comment *comment // added, edited or deleted by this revision
	version int      // of that comment
}

// next returns a draft of the following revision.
func (r *revision) next() *revision {
	next := &revision{item: r.item, rev: r.rev + 1, fields: maps.Clone(r.fields), formats: maps.Clone(r.formats), deleted: r.deleted}
	delete(next.fields, fieldDiscussion)
	return next
}

// stamp sets the fields that record who saves a revision and when.
func (c *call) stamp(r *revision) {
	r.at, r.by = c.server.Now().Truncate(time.Millisecond), c.user
	if r.rev == 1 {
		r.fields["System.CreatedDate"], r.fields["System.CreatedBy"] = formatTime(r.at), c.user
	} else if last := r.item.current().at; !r.at.After(last) {
		r.at = last.Add(time.Millisecond) // dates must increase with each revision
	}
	r.fields["System.ChangedDate"], r.fields["System.ChangedBy"] = formatTime(r.at), c.user
}

// save appends a stamped revision and raises an event.
func (c *call) save(r *revision, event string) {
	r.fields["System.CommentCount"] = len(r.item.visibleComments())
	r.item.revisions, c.log = append(r.item.revisions, r), append(c.log, r)
	if !c.flag("suppressNotifications") {
		c.Notifications++
	}
	c.publish(event, r, false)
}

func itemNotFound(ref any) error {
	return failure(http.StatusNotFound, "WorkItemUnauthorizedAccessException",
		"TF401232: Work item %v does not exist, or you do not have permissions to read it.", ref)
}

// lookup finds a work item in any project: the project in a path does not restrict IDs.
func (o *Organization) lookup(ref string, deleted bool) (*item, error) {
	id, _ := strconv.Atoi(ref)
	if id < 1 || id > len(o.items) || o.items[id-1].current().deleted != deleted {
		return nil, itemNotFound(ref)
	}
	return o.items[id-1], nil
}

// onItem adapts a handler for the work item that the path names.
func onItem(h func(*call, *item) (any, error)) handler {
	return func(c *call) (any, error) {
		it, err := c.lookup(c.PathValue("id"), false)
		if err != nil {
			return nil, err
		}
		return h(c, it)
	}
}

func (o *Organization) itemURL(it *item) string {
	return fmt.Sprintf("%s/%s/_apis/wit/workItems/%d", o.base, it.project.id, it.id)
}

func (o *Organization) identity(u *user) object {
	return object{"id": u.id, "displayName": u.displayName, "uniqueName": o.uniqueName(u), "descriptor": "aad." + u.name}
}

func (o *Organization) renderFields(r *revision, identityRefs bool) object {
	out := maps.Clone(r.fields)
	for name, v := range out {
		if u, ok := v.(*user); ok && identityRefs {
			out[name] = o.identity(u)
		} else if ok {
			out[name] = u.displayName + " <" + o.uniqueName(u) + ">"
		}
	}
	return out
}

func (o *Organization) render(r *revision, withRelations bool) object {
	out := object{"id": r.item.id, "rev": r.rev, "fields": o.renderFields(r, true), "url": o.itemURL(r.item)}
	if o.isServices() {
		out["multilineFieldsFormat"] = r.formats
	}
	if r.comment != nil {
		out["commentVersionRef"] = object{"commentId": r.comment.id, "version": r.version}
	}
	if withRelations && len(r.item.relations) > 0 {
		out["relations"] = simkit.Map(r.item.relations, o.renderRelation)
	}
	return out
}

const maxBatch = 200

func (c *call) readBatch() (any, error) {
	var request struct {
		IDs         []int
		Expand      string `json:"$expand"`
		ErrorPolicy string
	}
	if err := c.Decode(&request); err != nil {
		return nil, err
	}
	return c.renderItems(request.IDs, request.Expand, request.ErrorPolicy)
}

func (c *call) renderItems(ids []int, expand, errorPolicy string) (any, error) {
	if len(ids) == 0 || len(ids) > maxBatch {
		return nil, badRequest("VS403474: You requested %d work items. The limit is %d.", len(ids), maxBatch)
	}
	list := make([]object, len(ids))
	for i, id := range ids {
		it, err := c.lookup(strconv.Itoa(id), false)
		if err == nil {
			list[i] = c.render(it.current(), findFold([]string{"relations", "all"}, expand) != "")
		} else if !strings.EqualFold(errorPolicy, "omit") {
			return nil, err
		}
	}
	return collection(list), nil
}

func (c *call) listRevisions(it *item) (any, error) {
	var list []object
	for _, r := range simkit.Window(it.revisions, c.Number("$skip", 0), min(c.Number("$top", maxBatch), maxBatch)) {
		list = append(list, c.render(r, false))
	}
	return collection(list), nil
}

func (c *call) deleteItem() (any, error) { return c.setDeleted(true, "workitem.deleted") }

func (c *call) restoreItem() (any, error) { return c.setDeleted(false, "workitem.restored") }

func (c *call) setDeleted(deleted bool, event string) (any, error) {
	it, err := c.lookup(c.PathValue("id"), !deleted)
	if err != nil {
		return nil, err
	}
	if !c.mayWrite() {
		return nil, failure(http.StatusForbidden, "WorkItemUnauthorizedAccessException", "VS403145: Insufficient permissions to delete or restore work items.")
	}
	r := it.current().next()
	r.deleted = deleted
	c.stamp(r)
	c.save(r, event)
	return c.renderDeleted(it), nil
}

func (c *call) getDeleted() (any, error) {
	it, err := c.lookup(c.PathValue("id"), true)
	if err != nil {
		return nil, err
	}
	return c.renderDeleted(it), nil
}

func (o *Organization) renderDeleted(it *item) object {
	r := it.current()
	return object{
		"id": it.id, "code": http.StatusOK, "name": r.fields[fieldTitle], "type": r.fields[fieldType], "project": it.project.name,
		"deletedBy": o.renderFields(r, false)["System.ChangedBy"], "deletedDate": r.at.UTC().Format("1/2/2006 3:04:05 PM"), "resource": o.render(r, false),
	}
}

// feed answers a reporting feed of n events. render returns nil for an event that is filtered out.
func (c *call) feed(n int, at func(int) time.Time, render func(int) object) (any, error) {
	next := 0
	if token := c.Param("continuationToken"); token != "" {
		if _, err := fmt.Sscanf(token, "%d;0;1", &next); err != nil || next < 0 || next > n {
			return nil, badRequest("The continuation token is not valid.")
		}
	}
	if text := c.Param("startDateTime"); text != "" {
		start, err := time.Parse(time.RFC3339, text)
		if err != nil || c.Param("continuationToken") != "" {
			return nil, badRequest("startDateTime must be a time, and cannot be used with continuationToken.")
		}
		for next < n && at(next).Before(start) {
			next++
		}
		c.Params.Del("startDateTime")
	}
	visible := func(i int) bool {
		return i < n && (c.server.SearchLag == 0 || c.server.Now().Sub(at(i)) >= c.server.SearchLag)
	}
	values, size := []object{}, min(max(c.Number("$maxPageSize", 1000), 1), 1000)
	for ; visible(next) && len(values) < size; next++ {
		if v := render(next); v != nil {
			values = append(values, v)
		}
	}
	token := fmt.Sprintf("%d;0;1", next)
	return object{
		"values": values, "continuationToken": token, "isLastBatch": !visible(next), "nextLink": c.URLWith("continuationToken", token),
	}, nil
}

// revisionFeed has neither relations nor the formats of fields, nor the IDs of comments.
func (c *call) revisionFeed() (any, error) {
	types := c.Param("types")
	return c.feed(len(c.log), func(i int) time.Time { return c.log[i].at }, func(i int) object {
		r := c.log[i]
		if r.item.project != c.project || r.item.current().deleted && !c.flag("includeDeleted") ||
			types != "" && findFold(strings.Split(types, ","), text(r.fields[fieldType])) == "" {
			return nil
		}
		values := c.renderFields(r, c.flag("includeIdentityRef"))
		maps.DeleteFunc(values, func(name string, _ any) bool {
			kind := findField(name).kind
			return (kind == "html" || kind == "history") && !c.expands("fields")
		})
		values["System.Id"], values["System.Rev"], values["System.IsDeleted"] = r.item.id, r.rev, r.deleted
		return object{"id": r.item.id, "rev": r.rev, "fields": values}
	})
}

// text returns a stored value as text, and "" for nil.
func text(v any) string {
	if v == nil {
		return ""
	}
	return fmt.Sprint(v)
}
