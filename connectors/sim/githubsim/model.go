package githubsim

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// GitHub's limits.
const (
	maxTitle     = 256
	maxBody      = 65536
	maxLabelName = 50
	maxLabels    = 100
	maxAssignees = 10
	maxSubIssues = 100
	maxLevels    = 8
)

type user struct {
	id          int64
	login, name string
	// push is the role Write, which an administrator has too.
	push, admin, bot bool

	quotas    map[string]*quota // by resource
	creations []time.Time       // of the last hour, for the secondary rate limit
}

type repository struct {
	id             int64
	name           string
	created        time.Time
	issuesDisabled bool
	public         bool
	issues         []*issue // by number, from 1
	labels         []*label
	milestones     []*milestone
	comments       map[int64]*comment
	events         []*event
	hooks          []*hook
	releaseID      int64
	assets         map[int64]*asset
}

func (r *repository) issue(number int) *issue {
	if number < 1 || number > len(r.issues) {
		return nil
	}
	return r.issues[number-1]
}

type issue struct {
	id          int64
	repo        *repository
	number      int
	pullRequest bool
	author      *user
	title, body string
	closed      bool
	reason      string
	labels      []*label
	assignees   []*user
	milestone   *milestone
	issueType   *issueType
	parent      *issue
	children    []*issue
	comments    []*comment
	events      []*event

	created, updated, closedAt time.Time

	gone    bool   // deleted or transferred
	movedTo *issue // set if transferred
}

func (is *issue) key() connectors.Key { return connectors.Key(strconv.Itoa(is.number)) }

func (is *issue) state() string {
	if is.closed {
		return "closed"
	}
	return "open"
}

type label struct {
	id   int64
	name string
}

type milestone struct {
	id     int64
	number int
	title  string
}

type comment struct {
	id               int64
	issue            *issue
	author           *user
	body             string
	created, updated time.Time
	minimized        bool
}

// event is an entry of an issue's timeline. kind is its name in the REST API and
// determines which of the last fields are set.
type event struct {
	id    int64
	issue *issue
	actor *user
	at    time.Time
	kind  string

	from, to string // renamed
	reason   string // closed, reopened
	label    *label
	assignee *user
	title    string // of a milestone
	other    *issue // the parent or the sub-issue

	oldType, newType *issueType
}

// optional is a JSON member that may be absent. null sets the zero value.
type optional[T any] struct {
	set   bool
	value T
}

func some[T any](v T) optional[T] { return optional[T]{true, v} }

func (o *optional[T]) UnmarshalJSON(b []byte) error {
	o.set = true
	return json.Unmarshal(b, &o.value)
}

// patch is the body of a request that creates or updates an issue.
type patch struct {
	Title     optional[string]   `json:"title"`
	Body      optional[string]   `json:"body"`
	State     optional[string]   `json:"state"`
	Reason    optional[string]   `json:"state_reason"`
	Milestone optional[int]      `json:"milestone"`
	Labels    optional[[]string] `json:"labels"`
	Assignees optional[[]string] `json:"assignees"`
	Type      optional[string]   `json:"type"`
}

// validationError is one element of the errors in a 422 response.
type validationError struct {
	Resource string `json:"resource"`
	Field    string `json:"field,omitempty"`
	Code     string `json:"code"`
	Message  string `json:"message,omitempty"`
}

func fieldError(resource, field, code string) *validationError {
	return &validationError{Resource: resource, Field: field, Code: code}
}

func (e *validationError) Error() string { return e.Resource + "." + e.Field + ": " + e.Code }

func (g *GitHub) canAssign(login string) bool {
	u := g.user(login)
	return u != nil && u.push && !u.bot
}

func (g *GitHub) validate(r *repository, p patch) *validationError {
	switch {
	case p.Title.set && strings.TrimSpace(p.Title.value) == "":
		return fieldError("Issue", "title", "missing_field")
	case utf8.RuneCountInString(p.Title.value) > maxTitle:
		return fieldError("Issue", "title", "invalid")
	case utf8.RuneCountInString(p.Body.value) > maxBody:
		return fieldError("Issue", "body", "invalid")
	case p.State.set && p.State.value != "open" && p.State.value != "closed":
		return fieldError("Issue", "state", "invalid")
	case !slices.Contains([]string{"", "completed", "not_planned", "duplicate", "reopened"}, p.Reason.value):
		return fieldError("Issue", "state_reason", "invalid")
	case p.Milestone.value < 0 || p.Milestone.value > len(r.milestones):
		return fieldError("Issue", "milestone", "invalid")
	case p.Type.value != "" && g.types != nil && g.issueType(p.Type.value) == nil:
		return fieldError("Issue", "type", "invalid")
	case len(p.Assignees.value) > maxAssignees,
		slices.ContainsFunc(p.Assignees.value, func(login string) bool { return !g.canAssign(login) }):
		return fieldError("Issue", "assignees", "invalid")
	case len(p.Labels.value) > maxLabels:
		return fieldError("Issue", "labels", "invalid")
	case slices.ContainsFunc(p.Labels.value, func(name string) bool { return name == "" || utf8.RuneCountInString(name) > maxLabelName }):
		return fieldError("Label", "name", "invalid")
	}
	return nil
}

// permitted drops the parts of p that need push access, as GitHub does silently.
func (p patch) permitted(u *user) patch {
	if u.push {
		return p
	}
	return patch{Title: p.Title, Body: p.Body, State: p.State, Reason: p.Reason}
}

func (g *GitHub) addIssue(r *repository, author *user) *issue {
	is := &issue{id: g.nextID(), repo: r, number: len(r.issues) + 1, author: author, created: g.now(), updated: g.now()}
	r.issues = append(r.issues, is)
	g.issues[is.id] = is
	return is
}

func (g *GitHub) createIssue(r *repository, by *user, p patch) (*issue, *validationError) {
	p = p.permitted(by)
	p.Title.set = true
	if invalid := g.validate(r, p); invalid != nil {
		return nil, invalid
	}
	is := g.addIssue(r, by)
	is.title, is.body = strings.TrimSpace(p.Title.value), p.Body.value
	g.notify(is, by, "issues", "opened", nil)
	g.apply(is, by, p)
	return is, nil
}

func (g *GitHub) updateIssue(is *issue, by *user, p patch) *validationError {
	p = p.permitted(by)
	if invalid := g.validate(is.repo, p); invalid != nil {
		return invalid
	}
	g.apply(is, by, p)
	return nil
}

// apply makes the changes of a valid patch.
func (g *GitHub) apply(is *issue, by *user, p patch) {
	if title := strings.TrimSpace(p.Title.value); p.Title.set && title != is.title {
		e := event{kind: "renamed", from: is.title, to: title}
		is.title = title
		g.change(is, by, "edited", e)
	}
	if p.Body.set && p.Body.value != is.body {
		is.body, is.updated = p.Body.value, g.now()
		g.notify(is, by, "issues", "edited", nil)
	}
	if p.Labels.set {
		g.setLabels(is, by, p.Labels.value)
	}
	if p.Assignees.set {
		g.setAssignees(is, by, simkit.Map(p.Assignees.value, g.user))
	}
	if p.Milestone.set {
		g.setMilestone(is, by, lists.Find(is.repo.milestones, func(m *milestone) bool { return m.number == p.Milestone.value }))
	}
	if p.Type.set {
		g.setType(is, by, g.issueType(p.Type.value))
	}
	if !p.State.set || p.State.value == is.state() {
		return // the reason is ignored unless the state changes
	}
	if is.closed = !is.closed; is.closed {
		is.reason, is.closedAt = cmp.Or(p.Reason.value, "completed"), g.now()
		g.change(is, by, "closed", event{kind: "closed", reason: is.reason})
		return
	}
	is.reason, is.closedAt = "reopened", time.Time{}
	g.change(is, by, "reopened", event{kind: "reopened", reason: is.reason})
}

// setLabels replaces the labels of an issue. Names are compared without regard to
// case, and unknown ones are added to the repository.
func (g *GitHub) setLabels(is *issue, by *user, names []string) {
	want := simkit.Map(names, func(name string) *label {
		l := lists.Find(is.repo.labels, func(l *label) bool { return strings.EqualFold(l.name, name) })
		if l == nil {
			l = &label{g.nextID(), name}
			is.repo.labels = append(is.repo.labels, l)
		}
		return l
	})
	replace(&is.labels, want,
		func(l *label) { g.change(is, by, "unlabeled", event{kind: "unlabeled", label: l}) },
		func(l *label) { g.change(is, by, "labeled", event{kind: "labeled", label: l}) })
}

func (g *GitHub) setAssignees(is *issue, by *user, want []*user) {
	replace(&is.assignees, want,
		func(u *user) { g.change(is, by, "unassigned", event{kind: "unassigned", assignee: u}) },
		func(u *user) { g.change(is, by, "assigned", event{kind: "assigned", assignee: u}) })
}

// replace changes the set *have to want, one element at a time.
func replace[T comparable](have *[]T, want []T, removed, added func(T)) {
	for _, e := range slices.Clone(*have) {
		if !slices.Contains(want, e) {
			*have = simkit.Except(*have, e)
			removed(e)
		}
	}
	for _, e := range want {
		if !slices.Contains(*have, e) {
			*have = append(*have, e)
			added(e)
		}
	}
}

func (g *GitHub) setMilestone(is *issue, by *user, m *milestone) {
	old := is.milestone
	if old == m {
		return
	}
	is.milestone = m
	if old != nil {
		g.change(is, by, "demilestoned", event{kind: "demilestoned", title: old.title})
	}
	if m != nil {
		g.change(is, by, "milestoned", event{kind: "milestoned", title: m.title})
	}
}

func (g *GitHub) setParent(child *issue, by *user, parent *issue) {
	link := func(parent *issue, verb string) {
		g.record(child, by, event{kind: "parent_issue_" + verb, other: parent})
		g.record(parent, by, event{kind: "sub_issue_" + verb, other: child})
		g.notify(child, by, "sub_issues", "parent_issue_"+verb, func(v view) object {
			return object{
				"sub_issue_id": child.id, "sub_issue": v.issue(child),
				"parent_issue_id": parent.id, "parent_issue": v.issue(parent), "parent_issue_repo": v.repository(parent.repo),
			}
		})
	}
	if old := child.parent; old != nil {
		child.parent, old.children = nil, simkit.Except(old.children, child)
		link(old, "removed")
	}
	if parent != nil {
		child.parent, parent.children = parent, append(parent.children, child)
		link(parent, "added")
	}
}

// change records an event that counts as an update of the issue, and sends the
// webhook with the given action.
func (g *GitHub) change(is *issue, by *user, action string, e event) {
	is.updated = g.now()
	g.record(is, by, e)
	g.notify(is, by, "issues", action, nil)
}

func (g *GitHub) record(is *issue, by *user, e event) {
	e.id, e.issue, e.actor, e.at = g.nextID(), is, by, g.now()
	is.events = append(is.events, &e)
	is.repo.events = append(is.repo.events, &e)
}

func (g *GitHub) deleteIssue(is *issue, by *user) {
	g.notify(is, by, "issues", "deleted", nil)
	g.removeIssue(is)
}

func (g *GitHub) removeIssue(is *issue) {
	is.gone = true
	delete(g.issues, is.id)
	for _, c := range is.comments {
		delete(is.repo.comments, c.id)
	}
	is.repo.events = slices.DeleteFunc(is.repo.events, func(e *event) bool { return e.issue == is })
	for _, child := range is.children {
		child.parent = nil
	}
	if is.parent != nil {
		is.parent.children = simkit.Except(is.parent.children, is)
	}
}

func validateComment(body string) *validationError {
	if strings.TrimSpace(body) == "" || utf8.RuneCountInString(body) > maxBody {
		return fieldError("IssueComment", "body", "unprocessable")
	}
	return nil
}

func (g *GitHub) addComment(is *issue, by *user, body string) *comment {
	c := &comment{g.nextID(), is, by, body, g.now(), g.now(), false}
	is.comments, is.updated = append(is.comments, c), g.now()
	is.repo.comments[c.id] = c
	g.notifyComment(c, by, "created")
	return c
}
