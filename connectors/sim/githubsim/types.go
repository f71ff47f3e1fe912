package githubsim

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// issueType belongs to the organization, which owns all repositories.
// https://docs.github.com/issues/tracking-your-work-with-issues/using-issues/managing-issue-types-in-an-organization
type issueType struct {
	id   int64
	name string
}

// AddIssueType adds a type to the organization's defaults, which are Task, Bug and Feature.
func (g *GitHub) AddIssueType(name string) {
	g.types = append(g.types, &issueType{id: int64(len(g.types) + 1), name: name})
}

// RemoveIssueTypes makes the simulator an Enterprise Server from before issue types. Call it before any issue has a type.
func (g *GitHub) RemoveIssueTypes() { g.types = nil }

func (g *GitHub) issueType(name string) *issueType {
	return lists.Find(g.types, func(t *issueType) bool { return strings.EqualFold(t.name, name) })
}

func (g *GitHub) listIssueTypes(*call) any {
	if g.types == nil {
		return notFound()
	}
	return simkit.Map(g.types, (*issueType).json)
}

func (t *issueType) json() any {
	if t == nil {
		return nil
	}
	return object{"id": t.id, "node_id": nodeID("IT", t.id), "name": t.name, "description": nil, "color": "gray", "is_enabled": true}
}

func (t *issueType) node() any {
	if t == nil {
		return nil
	}
	return node{"__typename": "IssueType", "name": t.name}
}

func (g *GitHub) setType(is *issue, by *user, t *issueType) {
	e, action := event{kind: "issue_type_changed", oldType: is.issueType, newType: t}, "typed"
	switch {
	case is.issueType == t:
		return
	case is.issueType == nil:
		e.kind = "issue_type_added"
	case t == nil:
		e.kind, action = "issue_type_removed", "untyped"
	}
	is.issueType = t
	g.record(is, by, e)
	g.notify(is, by, "issues", action, nil)
}

// canAdopt reports whether child may become a sub-issue of is.
// https://docs.github.com/issues/tracking-your-work-with-issues/using-issues/adding-sub-issues
func (is *issue) canAdopt(child *issue) bool {
	levels := child.height()
	for above := is; above != nil; above = above.parent {
		if levels++; above == child {
			return false
		}
	}
	return levels <= maxLevels && len(is.children) < maxSubIssues
}

// height counts the levels of an issue and its sub-issues.
func (is *issue) height() int {
	return 1 + slices.Max(append(simkit.Map(is.children, (*issue).height), 0))
}

// editParent applies the Tracker's field "parent", if fields has it.
func (g *GitHub) editParent(is *issue, fields map[string]string) error {
	key, set := fields["parent"]
	if !set || connectors.Key(key) == g.Parent(is.key()) {
		return nil
	}
	if key == "" {
		g.setParent(is, g.person(), nil)
		return nil
	}
	parent, err := g.lookup(connectors.Key(key))
	if err != nil {
		return err
	}
	if !parent.canAdopt(is) {
		return fieldError("Issue", "sub_issue_id", "invalid")
	}
	g.setParent(is, g.person(), parent)
	return nil
}

// TicketTypes implements simkit.Backlog.
func (g *GitHub) TicketTypes() (names []string) {
	for _, t := range g.types {
		names = append(names, t.name)
	}
	return names
}

// Type returns the name of an issue's type, or "".
func (g *GitHub) Type(key connectors.Key) string {
	if is, err := g.lookup(key); err == nil && is.issueType != nil {
		return is.issueType.name
	}
	return ""
}

// Parent returns the key of an issue's parent, or "".
func (g *GitHub) Parent(key connectors.Key) connectors.Key {
	if is, err := g.lookup(key); err == nil && is.parent != nil {
		return is.parent.key()
	}
	return ""
}
