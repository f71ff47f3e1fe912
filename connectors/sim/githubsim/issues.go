package githubsim

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func (g *GitHub) getRepository(c *call) any {
	o := c.repository(c.repo)
	if !c.user.bot {
		admin, push := g.isAdmin(c.user), c.user.push
		o["permissions"] = object{"admin": admin, "maintain": admin, "push": push, "triage": push, "pull": true}
	}
	return o
}

// repositories returns all repositories, sorted by name.
func (g *GitHub) repositories() []*repository {
	all := slices.SortedFunc(maps.Values(g.repos), func(a, b *repository) int { return strings.Compare(a.name, b.name) })
	return slices.Compact(all) // a renamed one has two keys
}

func (g *GitHub) listUserRepositories(c *call) any {
	if c.user.bot {
		return failure(http.StatusForbidden, "Resource not accessible by integration")
	}
	return paginate(c, g.repositories(), c.repository)
}

func (g *GitHub) listInstalledRepositories(c *call) any {
	if !c.user.bot {
		return failure(http.StatusForbidden, "This endpoint needs an installation access token")
	}
	all := g.repositories()
	return object{"total_count": len(all), "repositories": paginate(c, all, c.repository)}
}

func listMilestones(c *call) any {
	list := c.repo.milestones
	if c.Param("state") == "closed" {
		list = nil
	}
	return paginate(c, list, func(m *milestone) object { return c.milestone(c.repo, m) })
}

func (g *GitHub) createMilestone(c *call) any {
	var body struct{ Title string }
	switch {
	case !c.user.push:
		return notFound()
	case c.Decode(&body) != nil || body.Title == "":
		return unprocessable(fieldError("Milestone", "title", "missing_field"))
	case slices.ContainsFunc(c.repo.milestones, func(m *milestone) bool { return m.title == body.Title }):
		return unprocessable(fieldError("Milestone", "title", "already_exists"))
	}
	m := &milestone{id: g.nextID(), number: len(c.repo.milestones) + 1, title: body.Title}
	c.repo.milestones = append(c.repo.milestones, m)
	return simkit.Created(c.milestone(c.repo, m))
}

// paginateOrdered applies the parameters since, sort and direction before paginate. Ties are ordered by id.
func paginateOrdered[T any](c *call, list []T, render func(T) object, defaultDirection string, keys func(T) (id int64, created, updated time.Time)) any {
	since, err := time.Parse(time.RFC3339, cmp.Or(c.Param("since"), "0001-01-01T00:00:00Z"))
	if err != nil {
		return unprocessable(fieldError("Issue", "since", "invalid"))
	}
	list = slices.DeleteFunc(list, func(e T) bool {
		_, _, updated := keys(e)
		return updated.Before(since)
	})
	byUpdate := c.Param("sort") == "updated"
	slices.SortFunc(list, func(a, b T) int {
		idA, createdA, updatedA := keys(a)
		idB, createdB, updatedB := keys(b)
		if byUpdate {
			return cmp.Or(updatedA.Compare(updatedB), cmp.Compare(idA, idB))
		}
		return cmp.Or(createdA.Compare(createdB), cmp.Compare(idA, idB))
	})
	if cmp.Or(c.Param("direction"), defaultDirection) == "desc" {
		slices.Reverse(list)
	}
	return paginate(c, list, render)
}

func (is *issue) label(name string) *label {
	return lists.Find(is.labels, func(l *label) bool { return strings.EqualFold(l.name, name) })
}

func listIssues(c *call) any {
	state, creator := cmp.Or(c.Param("state"), "open"), c.Param("creator")
	labels := simkit.Except(strings.Split(c.Param("labels"), ","), "")
	list := lists.Without(c.repo.issues, func(is *issue) bool {
		return is.gone || c.repo.issuesDisabled && !is.pullRequest || state != "all" && state != is.state() ||
			creator != "" && !strings.EqualFold(creator, is.author.login) ||
			slices.ContainsFunc(labels, func(name string) bool { return is.label(name) == nil })
	})
	return paginateOrdered(c, list, c.view.issue, "desc", func(is *issue) (int64, time.Time, time.Time) { return is.id, is.created, is.updated })
}

func listRepositoryComments(c *call) any {
	return paginateOrdered(c, slices.Collect(maps.Values(c.repo.comments)), c.comment, "asc",
		func(e *comment) (int64, time.Time, time.Time) { return e.id, e.created, e.updated })
}

func listRepositoryEvents(c *call) any {
	list := slices.Clone(c.repo.events)
	slices.Reverse(list)
	return paginate(c, list, func(e *event) object { return merge(c.event(e), object{"issue": c.view.issue(e.issue)}) })
}

func (g *GitHub) postIssue(c *call, p patch) any {
	if c.repo.issuesDisabled {
		return issuesDisabled()
	}
	p.State, p.Reason = optional[string]{}, optional[string]{} // not parameters of this endpoint
	is, invalid := g.createIssue(c.repo, c.user, p)
	if invalid != nil {
		return unprocessable(invalid)
	}
	c.SetHeader("Location", c.issueURL(is))
	return simkit.Created(c.view.issue(is))
}

func getIssue(c *call) any {
	return c.withHTML(c.view.issue(c.issue), c.issue.body)
}

func forbidden() any { return failure(http.StatusForbidden, "Must have admin rights to Repository.") }

func (g *GitHub) patchIssue(c *call, p patch) any {
	if !c.user.push && c.user != c.issue.author {
		return forbidden()
	}
	if invalid := g.updateIssue(c.issue, c.user, p); invalid != nil {
		return unprocessable(invalid)
	}
	return getIssue(c)
}

func labelNames(labels []*label) []string {
	return simkit.Map(labels, func(l *label) string { return l.name })
}

func (g *GitHub) postLabels(c *call, body struct{ Labels []string }) any {
	if !c.user.push {
		return forbidden()
	}
	if invalid := g.updateIssue(c.issue, c.user, patch{Labels: some(append(labelNames(c.issue.labels), body.Labels...))}); invalid != nil {
		return unprocessable(invalid)
	}
	return c.labels(c.issue)
}

func (g *GitHub) deleteLabel(c *call) any {
	l := c.issue.label(c.PathValue("name"))
	switch {
	case !c.user.push:
		return forbidden()
	case l == nil:
		return failure(http.StatusNotFound, "Label does not exist")
	}
	g.setLabels(c.issue, c.user, labelNames(simkit.Except(c.issue.labels, l)))
	return c.labels(c.issue)
}

// changeAssignees adds or removes assignees. It silently ignores users who cannot
// be assigned, and callers without push access.
func (g *GitHub) changeAssignees(c *call, body struct{ Assignees []string }) any {
	want, status := slices.Clone(c.issue.assignees), http.StatusOK
	if c.Method == http.MethodPost {
		status = http.StatusCreated
	}
	for _, login := range body.Assignees {
		switch {
		case c.Method == http.MethodDelete:
			want = simkit.Except(want, g.user(login))
		case g.canAssign(login) && len(want) < maxAssignees:
			want = append(want, g.user(login))
		}
	}
	if c.user.push {
		g.setAssignees(c.issue, c.user, want)
	}
	return simkit.Status(status, c.view.issue(c.issue))
}

type subIssueRequest struct {
	ID      int64 `json:"sub_issue_id"`
	Replace bool  `json:"replace_parent"`
}

func (g *GitHub) postSubIssue(c *call, body subIssueRequest) any {
	child := g.issues[body.ID]
	switch {
	case !c.user.push:
		return forbidden()
	case child == nil || child.pullRequest || c.issue.pullRequest:
		return notFound()
	case child.parent == c.issue, child.parent != nil && !body.Replace, !c.issue.canAdopt(child):
		return unprocessable(fieldError("Issue", "sub_issue_id", "invalid"))
	}
	g.setParent(child, c.user, c.issue)
	return simkit.Created(c.view.issue(c.issue))
}

func (g *GitHub) deleteSubIssue(c *call, body subIssueRequest) any {
	child := g.issues[body.ID]
	switch {
	case !c.user.push:
		return forbidden()
	case child == nil || child.parent != c.issue:
		return notFound()
	}
	g.setParent(child, c.user, nil)
	return getIssue(c)
}

// timeline returns the events and comments of an issue, oldest first.
func timeline(is *issue) []any {
	items := append(simkit.Map(is.events, func(e *event) any { return e }), simkit.Map(is.comments, func(c *comment) any { return c })...)
	id := func(item any) int64 {
		if e, ok := item.(*event); ok {
			return e.id
		}
		return item.(*comment).id
	}
	slices.SortFunc(items, func(a, b any) int { return cmp.Compare(id(a), id(b)) })
	return items
}

func listTimeline(c *call) any {
	return paginate(c, timeline(c.issue), func(item any) object {
		if e, ok := item.(*comment); ok {
			return merge(c.comment(e), object{"event": "commented", "actor": c.view.user(e.author)})
		}
		return c.event(item.(*event))
	})
}

func listComments(c *call) any { return paginate(c, c.issue.comments, c.comment) }

func (g *GitHub) postComment(c *call, body struct{ Body string }) any {
	if invalid := validateComment(body.Body); invalid != nil {
		return unprocessable(invalid)
	}
	return simkit.Created(c.comment(g.addComment(c.issue, c.user, body.Body)))
}

func getComment(c *call) any {
	e := c.repo.comments[c.id()]
	if e == nil {
		return notFound()
	}
	return c.withHTML(c.comment(e), e.body)
}

func (g *GitHub) patchComment(c *call, body struct{ Body string }) any {
	e := c.repo.comments[c.id()]
	switch {
	case e == nil:
		return notFound()
	case !c.user.push && c.user != e.author:
		return forbidden()
	}
	if invalid := validateComment(body.Body); invalid != nil {
		return unprocessable(invalid)
	}
	if body.Body != e.body {
		e.body, e.updated = body.Body, g.now()
		g.notifyComment(e, c.user, "edited")
	}
	return c.comment(e)
}

func (g *GitHub) deleteComment(c *call) any {
	e := c.repo.comments[c.id()]
	switch {
	case e == nil:
		return notFound()
	case !c.user.push && c.user != e.author:
		return forbidden()
	}
	delete(c.repo.comments, e.id)
	e.issue.comments, e.issue.updated = simkit.Except(e.issue.comments, e), g.now()
	g.notifyComment(e, c.user, "deleted")
	return nil
}
