package githubsim

import (
	"fmt"
	"maps"
	"net/url"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// object is a JSON object.
type object = map[string]any

// view renders the REST representations.
type view struct {
	api, web string // base URLs
}

func nodeID(prefix string, id int64) string { return fmt.Sprintf("%s_kwDO%x", prefix, id) }

func timestamp(t time.Time) any {
	if t.IsZero() {
		return nil
	}
	return t.Format(time.RFC3339)
}

func merge(a, b object) object {
	maps.Copy(a, b)
	return a
}

func (v view) user(u *user) object {
	self, kind := v.api+"/users/"+url.PathEscape(u.login), "User"
	if u.bot {
		kind = "Bot"
	}
	o := object{
		"login": u.login, "id": u.id, "node_id": nodeID("U", u.id), "type": kind, "site_admin": false, "gravatar_id": "",
		"url": self, "html_url": v.web + "/" + url.PathEscape(u.login), "avatar_url": fmt.Sprint(v.web, "/avatars/u/", u.id),
	}
	for _, name := range strings.Fields("followers following gists starred subscriptions organizations repos events received_events") {
		o[name+"_url"] = self + "/" + name
	}
	return o
}

func (v view) repoURL(r *repository) string { return v.api + "/repos/" + r.name }

func (v view) issueURL(is *issue) string {
	return fmt.Sprint(v.repoURL(is.repo), "/issues/", is.number)
}

func (v view) issuePage(is *issue) string {
	if is.pullRequest {
		return fmt.Sprint(v.web, "/", is.repo.name, "/pull/", is.number)
	}
	return fmt.Sprint(v.web, "/", is.repo.name, "/issues/", is.number)
}

func (v view) repository(r *repository) object {
	owner, name, _ := strings.Cut(r.name, "/")
	page := v.web + "/" + r.name
	o := object{
		"id": r.id, "node_id": nodeID("R", r.id), "name": name, "full_name": r.name, "url": v.repoURL(r), "html_url": page,
		"owner":   merge(v.user(&user{id: 1, login: owner}), object{"type": "Organization"}),
		"private": !r.public, "has_issues": !r.issuesDisabled, "default_branch": "main",
		"clone_url": page + ".git", "git_url": page + ".git", "ssh_url": page + ".git", "svn_url": page,
		"created_at": timestamp(r.created), "updated_at": timestamp(r.created), "pushed_at": timestamp(r.created),
	}
	for _, name := range strings.Fields(`archive assignees blobs branches collaborators comments commits compare contents
		contributors deployments downloads events forks git_commits git_refs git_tags hooks issue_comment issue_events issues keys
		labels languages merges milestones notifications pulls releases stargazers statuses subscribers subscription tags teams trees`) {
		o[name+"_url"] = v.repoURL(r) + "/" + name
	}
	fill(o, nil, "description homepage language license mirror_url")
	fill(o, false, "fork has_projects has_wiki has_pages has_discussions archived disabled")
	fill(o, 0, "forks forks_count open_issues open_issues_count size stargazers_count watchers watchers_count network_count subscribers_count")
	return o
}

// fill sets the members that the simulator does not model.
func fill(o object, value any, names string) {
	for name := range strings.FieldsSeq(names) {
		o[name] = value
	}
}

func (v view) labels(is *issue) []object {
	return simkit.Map(is.labels, func(l *label) object {
		return object{
			"id": l.id, "node_id": nodeID("LA", l.id), "url": v.repoURL(is.repo) + "/labels/" + url.PathEscape(l.name),
			"name": l.name, "color": "ededed", "default": false, "description": nil,
		}
	})
}

func (v view) milestone(r *repository, m *milestone) object {
	self := fmt.Sprint(v.repoURL(r), "/milestones/", m.number)
	o := object{
		"id": m.id, "node_id": nodeID("MI", m.id), "number": m.number, "title": m.title, "state": "open",
		"url": self, "labels_url": self + "/labels", "html_url": fmt.Sprint(v.web, "/", r.name, "/milestone/", m.number),
		"created_at": timestamp(r.created), "updated_at": timestamp(r.created),
	}
	fill(o, nil, "description creator closed_at due_on")
	fill(o, 0, "open_issues closed_issues")
	return o
}

func (v view) issue(is *issue) object {
	self := v.issueURL(is)
	o := object{
		"id": is.id, "node_id": nodeID("I", is.id), "number": is.number, "title": is.title, "body": simkit.OrNull(is.body),
		"url": self, "repository_url": v.repoURL(is.repo), "html_url": v.issuePage(is), "labels_url": self + "/labels{/name}",
		"comments_url": self + "/comments", "events_url": self + "/events", "timeline_url": self + "/timeline",
		"state": is.state(), "state_reason": simkit.OrNull(is.reason), "locked": false, "user": v.user(is.author),
		"labels": v.labels(is), "assignees": simkit.Map(is.assignees, v.user), "assignee": nil, "milestone": nil,
		"comments":   len(is.comments),
		"created_at": timestamp(is.created), "updated_at": timestamp(is.updated), "closed_at": timestamp(is.closedAt),
	}
	if len(is.assignees) > 0 {
		o["assignee"] = v.user(is.assignees[0])
	}
	if is.milestone != nil {
		o["milestone"] = v.milestone(is.repo, is.milestone)
	}
	if is.issueType != nil {
		o["type"] = is.issueType.json()
	}
	if is.parent != nil {
		o["parent_issue_url"] = v.issueURL(is.parent)
	}
	if is.pullRequest {
		page := v.issuePage(is)
		o["pull_request"] = object{
			"url": fmt.Sprint(v.repoURL(is.repo), "/pulls/", is.number), "html_url": page, "diff_url": page + ".diff", "patch_url": page + ".patch",
		}
	}
	return o
}

func (v view) comment(c *comment) object {
	var minimized object
	if c.minimized {
		minimized = object{"reason": "off-topic"}
	}
	return object{
		"minimized": minimized,
		"id":        c.id, "node_id": nodeID("IC", c.id), "body": c.body, "user": v.user(c.author), "author_association": "MEMBER",
		"url": fmt.Sprint(v.repoURL(c.issue.repo), "/issues/comments/", c.id), "issue_url": v.issueURL(c.issue),
		"html_url":   fmt.Sprint(v.issuePage(c.issue), "#issuecomment-", c.id),
		"created_at": timestamp(c.created), "updated_at": timestamp(c.updated),
	}
}

func (v view) event(e *event) object {
	o := object{
		"id": e.id, "node_id": nodeID("E", e.id), "url": fmt.Sprint(v.repoURL(e.issue.repo), "/issues/events/", e.id),
		"actor": v.user(e.actor), "event": e.kind, "created_at": timestamp(e.at),
	}
	fill(o, nil, "commit_id commit_url performed_via_github_app")
	switch e.kind {
	case "renamed":
		o["rename"] = object{"from": e.from, "to": e.to}
	case "closed", "reopened":
		o["state_reason"] = e.reason
	case "labeled", "unlabeled":
		o["label"] = object{"name": e.label.name, "color": "ededed"}
	case "assigned", "unassigned":
		o["assignee"] = v.user(e.assignee)
	case "milestoned", "demilestoned":
		o["milestone"] = object{"title": e.title}
	case "issue_type_added":
		o["issue_type"] = e.newType.json()
	case "issue_type_changed":
		o["issue_type"], o["prev_issue_type"] = e.newType.json(), e.oldType.json()
	case "issue_type_removed":
		o["prev_issue_type"] = e.oldType.json()
	case "parent_issue_added", "parent_issue_removed":
		o["parent_issue"] = v.reference(e.other)
	case "sub_issue_added", "sub_issue_removed":
		o["sub_issue"] = v.reference(e.other)
	}
	return o
}

func (v view) reference(is *issue) object {
	return object{
		"number": is.number, "title": is.title,
		"state": is.state(), "state_reason": simkit.OrNull(is.reason), "repository": v.repository(is.repo), "issue_type": nil,
	}
}
