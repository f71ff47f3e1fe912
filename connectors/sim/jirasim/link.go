package jirasim

import (
	"strconv"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// link reads "source <outward description> destination". In the REST API the
// source is the inwardIssue and the destination is the outwardIssue.
type link struct {
	id                  int
	kind                *item
	source, destination *issue
}

// linkJSON renders a link as a field of an issue. It names only the other end.
func (s *session) linkJSON(l *link, on *issue) object {
	id := strconv.Itoa(l.id)
	o := object{"id": id, "self": s.self("issueLink", id), "type": s.itemJSON(l.kind)}
	if on.id != l.source.id {
		o["inwardIssue"] = s.linkedIssueJSON(l.source)
	}
	if on.id != l.destination.id {
		o["outwardIssue"] = s.linkedIssueJSON(l.destination)
	}
	return o
}

// link adds a link unless an equal one exists.
func (s *session) link(kind *item, source, destination *issue) *link {
	l := find(source.links, func(l *link) bool { return l.kind == kind && l.destination == destination })
	if l != nil {
		return l
	}
	l = &link{s.nextID("link"), kind, source, destination}
	s.links[strconv.Itoa(l.id)] = l
	source.links, destination.links = append(source.links, l), append(destination.links, l)
	s.commitLink(l, false)
	return l
}

func (s *session) unlink(l *link) {
	delete(s.links, strconv.Itoa(l.id))
	for _, is := range []*issue{l.source, l.destination} {
		is.links = simkit.Except(is.links, l)
	}
	s.commitLink(l, true)
}

func (s *session) commitLink(l *link, deleted bool) {
	record := func(is, other *issue, direction string) {
		if s.byRef[is.key] == nil {
			return
		}
		var from, to any = nil, logEntry{other.key, "This issue " + identifier(l.kind.extra, direction) + " " + other.key}
		if deleted {
			from, to = to, from
		}
		s.commit(is, s.changeItem(&field{logName: "Link"}, from, to))
	}
	record(l.source, l.destination, "outward")
	record(l.destination, l.source, "inward")
}

func createLink(c *call) (any, error) {
	var req struct {
		Type         object `json:"type"`
		InwardIssue  object `json:"inwardIssue"`
		OutwardIssue object `json:"outwardIssue"`
	}
	if err := c.decode(&req); err != nil {
		return nil, err
	}
	kind := findItem(linkTypes, req.Type, "name")
	source, destination := c.visibleIssue(identifier(req.InwardIssue, "id", "key")), c.visibleIssue(identifier(req.OutwardIssue, "id", "key"))
	switch {
	case kind == nil:
		return nil, fail(404, "No issue link type with name '%s' found.", identifier(req.Type, "id", "name"))
	case source == nil || destination == nil:
		return nil, c.issueNotFound()
	case source == destination:
		return nil, fail(400, "You cannot link an issue to itself.")
	}
	c.SetHeader("Location", c.self("issueLink", strconv.Itoa(c.link(kind, source, destination).id)))
	return simkit.Created(nil), nil
}

func deleteLink(c *call) (any, error) {
	l := c.links[c.PathValue("id")]
	if l == nil || !c.canSee(l.source) || !c.canSee(l.destination) {
		return nil, fail(404, "No issue link with id '%s' exists.", c.PathValue("id"))
	}
	c.unlink(l)
	return nil, nil
}
