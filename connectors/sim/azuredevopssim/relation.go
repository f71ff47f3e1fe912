package azuredevopssim

import (
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	relParent    = "System.LinkTypes.Hierarchy-Reverse"
	relHyperlink = "Hyperlink"
)

// reverseRels maps each type of link between work items to the type of its other end.
var reverseRels = map[string]string{
	relParent:                             "System.LinkTypes.Hierarchy-Forward",
	"System.LinkTypes.Hierarchy-Forward":  relParent,
	"System.LinkTypes.Dependency-Reverse": "System.LinkTypes.Dependency-Forward",
	"System.LinkTypes.Dependency-Forward": "System.LinkTypes.Dependency-Reverse",
	"System.LinkTypes.Related":            "System.LinkTypes.Related",
}

// relation has one of target, file and url.
type relation struct {
	rel, url, comment string
	target            *item
	file              *file
	added             time.Time
}

type file struct {
	id, name string
	content  []byte
}

type linkEvent struct {
	source *item
	link   relation
	active bool
	at     time.Time
}

// resources returns the hyperlinks and attachments.
func resources(relations []relation) []relation {
	return lists.Without(relations, func(r relation) bool { return r.target != nil })
}

func (o *Organization) renderRelation(r relation) object {
	if r.target != nil {
		return object{"rel": r.rel, "url": o.itemURL(r.target), "attributes": object{"isLocked": false}}
	}
	attributes := object{"authorizedDate": formatTime(r.added), "revisedDate": "9999-01-01T00:00:00Z"}
	if r.comment != "" {
		attributes["comment"] = r.comment
	}
	if r.file != nil {
		attributes["name"], attributes["resourceSize"] = r.file.name, len(r.file.content)
	}
	return object{"rel": r.rel, "url": r.url, "attributes": attributes}
}

// parent returns nil if the work item has none.
func (it *item) parent() *item {
	return lists.Find(it.relations, func(r relation) bool { return r.rel == relParent }).target
}

func (it *item) descendsFrom(ancestor *item) bool {
	parent := it.parent()
	return parent != nil && (parent == ancestor || parent.descendsFrom(ancestor))
}

func linkError(format string, args ...any) error {
	return failure(http.StatusBadRequest, "WorkItemLinkInvalidException", format, args...)
}

func (c *call) changeRelation(d *draft, position string, op operation) error {
	if i, err := strconv.Atoi(position); err == nil && op.Op == "remove" && i >= 0 && i < len(d.relations) {
		d.relations = slices.Delete(d.relations, i, i+1)
		return nil
	}
	v, ok := op.Value.(object)
	if !ok || op.Op != "add" || position != "-" {
		return badRequest("Index out of range for path /relations/%s.", position)
	}
	r, err := c.parseRelation(v)
	if err != nil {
		return err
	}
	isParent := func(r relation) bool { return r.rel == relParent }
	switch {
	case slices.ContainsFunc(d.relations, func(old relation) bool { return old.rel == r.rel && old.url == r.url && old.target == r.target }):
		return linkError("Relation already exists.")
	case r.target == d.item:
		return linkError("TF201035: A work item cannot be linked to itself.")
	case isParent(r) && r.target.descendsFrom(d.item), reverseRels[r.rel] == relParent && d.item.descendsFrom(r.target):
		return linkError("TF201035: Adding this link would result in a circular relationship.")
	case isParent(r) && slices.ContainsFunc(d.relations, isParent),
		reverseRels[r.rel] == relParent && slices.ContainsFunc(r.target.relations, isParent):
		return linkError("TF201036: You cannot add this link because a work item can have only one Parent link.")
	}
	d.relations = append(d.relations, r)
	return nil
}

func (c *call) parseRelation(v object) (relation, error) {
	attributes, _ := v["attributes"].(object)
	r := relation{rel: text(v["rel"]), url: text(v["url"]), comment: text(attributes["comment"])}
	address, _, _ := strings.Cut(r.url, "?")
	var err error
	switch {
	case len([]rune(r.comment)) > 255:
		err = linkError("The comment of a link is too long.")
	case reverseRels[r.rel] != "":
		r.url = ""
		r.target, err = c.lookup(path.Base(address), false)
	case r.rel == "AttachedFile" && c.files[path.Base(address)] != nil:
		r.url, r.file = address, c.files[path.Base(address)]
	case r.rel != relHyperlink || r.url == "":
		err = linkError("The type or the URL of the relation is not valid.")
	}
	return r, err
}

// storeRelations stores the relations of a stamped draft, and the other ends of its links.
// It returns the work items at those ends.
func (c *call) storeRelations(d *draft) (others []*item) {
	for _, r := range d.item.relations {
		if r.target != nil && !slices.Contains(d.relations, r) {
			r.target.relations = slices.DeleteFunc(r.target.relations, func(end relation) bool { return end.target == d.item && end.rel == reverseRels[r.rel] })
			c.linkLog, others = append(c.linkLog, linkEvent{d.item, r, false, d.at}), append(others, r.target)
		}
	}
	for i, r := range d.relations {
		if !r.added.IsZero() {
			continue
		}
		d.relations[i].added = d.at
		if r.target != nil {
			r.target.relations = append(r.target.relations, relation{rel: reverseRels[r.rel], target: d.item, added: d.at})
			c.linkLog, others = append(c.linkLog, linkEvent{d.item, r, true, d.at}), append(others, r.target)
		}
	}
	d.item.relations = d.relations
	return others
}

func (c *call) linkFeed() (any, error) {
	return c.feed(len(c.linkLog), func(i int) time.Time { return c.linkLog[i].at }, func(i int) object {
		e := c.linkLog[i]
		source, target := e.source, e.link.target
		if source.project != c.project && target.project != c.project {
			return nil
		}
		rel, end, _ := strings.Cut(e.link.rel, "-")
		if end == "Reverse" {
			source, target = target, source
		}
		return object{"rel": rel, "attributes": object{"sourceId": source.id, "targetId": target.id, "isActive": e.active, "changedDate": formatTime(e.at)}}
	})
}

func (c *call) upload() (any, error) {
	const maxBytes = 60 << 20
	content := c.Content()
	if len(content) > maxBytes {
		return nil, badRequest("TF237082: The file you are trying to upload is bigger than the supported maximum file upload size.")
	}
	f := &file{id: c.nextGUID(), name: c.Param("fileName"), content: content}
	c.files[f.id] = f
	return object{"id": f.id, "url": c.base + "/" + c.project.id + "/_apis/wit/attachments/" + f.id + "?fileName=" + url.QueryEscape(f.name)}, nil
}

func (c *call) download() (any, error) {
	f := c.files[c.PathValue("id")]
	if f == nil {
		return nil, failure(http.StatusNotFound, "WorkItemAttachmentNotFoundException", "The attachment does not exist.")
	}
	return f.content, nil
}

// destroyFile leaves the relations, because the description does not say what becomes of them.
func (c *call) destroyFile() (any, error) {
	if _, err := c.download(); err != nil {
		return nil, err
	}
	delete(c.files, c.PathValue("id"))
	return object{"id": c.PathValue("id")}, nil
}
