package github

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const actorFields = `{ __typename login ... on User { name } }`

// timelineTypes lists the GraphQL types of the events in eventFields.
var timelineTypes = []struct{ name, itemType, event, fields string }{
	{"RenamedTitleEvent", "RENAMED_TITLE_EVENT", "renamed", "previousTitle currentTitle"},
	{"ClosedEvent", "CLOSED_EVENT", "closed", "stateReason"},
	{"ReopenedEvent", "REOPENED_EVENT", "reopened", ""},
	{"LabeledEvent", "LABELED_EVENT", "labeled", "label { name }"},
	{"UnlabeledEvent", "UNLABELED_EVENT", "unlabeled", "label { name }"},
	{"AssignedEvent", "ASSIGNED_EVENT", "assigned", "assignee { ... on User { login } }"},
	{"UnassignedEvent", "UNASSIGNED_EVENT", "unassigned", "assignee { ... on User { login } }"},
	{"MilestonedEvent", "MILESTONED_EVENT", "milestoned", "milestoneTitle"},
	{"DemilestonedEvent", "DEMILESTONED_EVENT", "demilestoned", "milestoneTitle"},
	{"ParentIssueAddedEvent", "PARENT_ISSUE_ADDED_EVENT", "parent_issue_added", parentField},
	{"ParentIssueRemovedEvent", "PARENT_ISSUE_REMOVED_EVENT", "parent_issue_removed", parentField},
	{"IssueTypeAddedEvent", "ISSUE_TYPE_ADDED_EVENT", "issue_type_added", typeField},
	{"IssueTypeChangedEvent", "ISSUE_TYPE_CHANGED_EVENT", "issue_type_changed", typeField + " prevIssueType { name }"},
	{"IssueTypeRemovedEvent", "ISSUE_TYPE_REMOVED_EVENT", "issue_type_removed", typeField},
}

const (
	parentField = `parent { number repository { nameWithOwner } }`
	typeField   = `issueType { name }`
)

// issueFragment returns the fragment "issue" with the selected parts. An issue has
// at most 100 labels and 10 assignees.
func (o *object) issueFragment(sel connectors.Selection) string {
	var b strings.Builder
	b.WriteString(`fragment issue on Issue { id fullDatabaseId number url repository { nameWithOwner }
 title body state stateReason createdAt updatedAt closedAt milestone { title } author ` + actorFields + `
 labels(first: 100) { nodes { name } } assignees(first: 100) { nodes { login name } }`)
	if o.selects(sel, fieldParent) {
		b.WriteString("\n " + parentField)
	}
	if o.selects(sel, fieldType) {
		b.WriteString("\n " + typeField)
	}
	if o.selectsComments(sel) {
		b.WriteString("\n comments(first: 100) { pageInfo { hasNextPage } nodes { fullDatabaseId body isMinimized createdAt updatedAt author " + actorFields + " } }")
	}
	if o.selectsHistory(sel) {
		var types, fragments []string
		for _, t := range timelineTypes {
			if field := eventFields[t.event]; field != fieldParent && field != fieldType || o.selects(sel, field) { // older servers lack these
				types = append(types, t.itemType)
				fragments = append(fragments, fmt.Sprintf("\n  ... on %s { id createdAt actor %s %s }", t.name, actorFields, t.fields))
			}
		}
		fmt.Fprintf(&b, "\n timelineItems(first: 100, itemTypes: [%s]) { pageInfo { hasNextPage } nodes { __typename %s } }",
			strings.Join(types, ", "), strings.Join(fragments, ""))
	}
	return b.String() + " }"
}

type graphActor struct {
	Type        string `json:"__typename"`
	Login, Name string
}

// user adds the suffix that a bot's login has in REST and lacks in GraphQL.
func (a graphActor) user() user {
	u := user{Login: a.Login, Name: a.Name, Type: a.Type, named: true}
	if a.Type == "Bot" {
		u.Login = strings.TrimSuffix(a.Login, botSuffix) + botSuffix
	}
	return u
}

type graphList[T any] struct {
	Nodes    []T
	PageInfo struct{ HasNextPage bool }
}

// complete reports whether the list was requested and fit one page.
func (l graphList[T]) complete() bool { return l.Nodes != nil && !l.PageInfo.HasNextPage }

type graphReference struct {
	Number     int
	Repository struct{ NameWithOwner string }
}

type graphIssue struct {
	graphReference
	ID, URL, Title                 string
	Body                           *string
	State, StateReason             string
	FullDatabaseID                 int64 `json:",string"`
	CreatedAt, UpdatedAt, ClosedAt time.Time
	Author                         graphActor
	Milestone                      milestone
	Parent                         graphReference
	IssueType                      issueType
	Labels                         graphList[label]
	Assignees                      graphList[user]
	Comments                       graphList[graphComment]
	TimelineItems                  graphList[graphEvent]
}

type graphComment struct {
	FullDatabaseID       int64 `json:",string"`
	Body                 string
	IsMinimized          bool
	Author               graphActor
	CreatedAt, UpdatedAt time.Time
}

type graphEvent struct {
	Type                        string `json:"__typename"`
	ID                          string
	CreatedAt                   time.Time
	Actor                       graphActor
	PreviousTitle, CurrentTitle string
	StateReason, MilestoneTitle string
	Label                       label
	Assignee                    user
	Parent                      graphReference
	IssueType, PrevIssueType    issueType
}

func (g graphIssue) snapshot() snapshot {
	if g.Title == "" || g.Body == nil || g.Labels.Nodes == nil || g.Assignees.Nodes == nil {
		return snapshot{} // invalid: a missing value must not be mistaken for an empty one
	}
	s := snapshot{
		issue: issue{
			ID: g.FullDatabaseID, NodeID: g.ID, Number: g.Number, HTMLURL: g.URL, RepositoryURL: "/repos/" + g.Repository.NameWithOwner,
			ParentURL: fmt.Sprint("/repos/", g.Parent.Repository.NameWithOwner, "/issues/", g.Parent.Number),
			Title:     g.Title, Body: *g.Body, State: strings.ToLower(g.State), StateReason: strings.ToLower(g.StateReason),
			User: g.Author.user(), Labels: g.Labels.Nodes, Assignees: g.Assignees.Nodes, Milestone: g.Milestone, Type: g.IssueType,
			CreatedAt: g.CreatedAt, UpdatedAt: g.UpdatedAt, ClosedAt: g.ClosedAt,
		},
		hasComments: g.Comments.complete(), hasEvents: g.TimelineItems.complete(),
		events: lists.Map(g.TimelineItems.Nodes, graphEvent.event),
	}
	for _, c := range g.Comments.Nodes {
		converted := comment{ID: c.FullDatabaseID, Body: c.Body, User: c.Author.user(), CreatedAt: c.CreatedAt, UpdatedAt: c.UpdatedAt}
		if c.IsMinimized {
			converted.Minimized = &struct{}{}
		}
		s.comments, s.hasComments = append(s.comments, converted), s.hasComments && converted.valid()
	}
	return s
}

func (g graphEvent) event() event {
	e := event{
		NodeID: g.ID, Actor: g.Actor.user(), CreatedAt: g.CreatedAt, StateReason: strings.ToLower(g.StateReason),
		Label: g.Label, Assignee: g.Assignee, Milestone: milestone{Title: g.MilestoneTitle},
	}
	e.Rename.From, e.Rename.To = g.PreviousTitle, g.CurrentTitle
	e.ParentIssue.Number, e.ParentIssue.Repository.FullName = g.Parent.Number, g.Parent.Repository.NameWithOwner
	for _, t := range timelineTypes {
		if t.name == g.Type {
			e.Event = t.event
		}
	}
	if e.Type, e.OldType = g.IssueType, g.PrevIssueType; e.Event == "issue_type_removed" {
		e.Type, e.OldType = issueType{}, g.IssueType
	}
	return e
}

type graphError struct {
	Type, Message string
	Path          []any
	Extensions    struct{ Code string }
}

// graphQL runs an operation that has a single top-level field, and decodes the
// data. It returns the errors of the fields below that one.
func (c *connection) graphQL(ctx context.Context, op, query string, variables map[string]any, data any) ([]graphError, error) {
	r := httpx.Request{
		Op: op, Method: http.MethodPost, Path: c.graphQLURL, Bucket: "graphql", Safe: strings.HasPrefix(query, "query"),
		Body: map[string]any{"query": query, "variables": variables},
	}
	body := struct {
		Data   any
		Errors []graphError
	}{Data: data}
	resp, err := c.JSON(ctx, r, &body)
	if err != nil {
		return nil, reclassifyNotFound(err, connectors.ClassUnavailable, "there is no GraphQL API at this url; set the option api to rest")
	}
	for _, e := range body.Errors {
		if len(e.Path) > 1 && e.Extensions.Code == "" {
			continue
		}
		out := c.Fail(r, connectors.ClassAmbiguous, "", strings.TrimSpace("GraphQL error "+e.Type)+": "+e.Message)
		switch {
		case strings.HasPrefix(e.Type, "RATE_LIMIT"):
			out.Class, out.RetryAfter = connectors.ClassThrottled, rateLimitWait(resp.Header)
		case e.Type == "NOT_FOUND":
			out.Class = connectors.ClassNotFound
		case e.Type == "FORBIDDEN", e.Type == "INSUFFICIENT_SCOPES":
			out.Class = connectors.ClassDenied
		case e.Type == "UNPROCESSABLE":
			out.Class = connectors.ClassInvalid
		case e.Extensions.Code == "undefinedField", e.Extensions.Code == "undefinedType":
			out.Class, out.Message = connectors.ClassUnavailable, out.Message+"; set the option disable_sub_issues, or api to rest"
		case r.Safe: // such as a timeout
			out.Class = connectors.ClassUnavailable
		}
		return nil, out
	}
	return body.Errors, nil
}

// queryIssues reads issues in one call. It leaves out those that GraphQL did not
// find or returned with an error.
func (o *object) queryIssues(ctx context.Context, keys []connectors.Key, sel connectors.Selection) (map[connectors.Key]snapshot, error) {
	const op = "read issues"
	owner, name, _ := strings.Cut(o.scope.Repository, "/")
	variables := map[string]any{"owner": owner, "name": name}
	var parameters, fields strings.Builder
	for i, key := range keys {
		variables[fmt.Sprint("n", i)] = numberOf(key)
		fmt.Fprintf(&parameters, ", $n%d: Int!", i)
		fmt.Fprintf(&fields, " i%d: issue(number: $n%d) { ...issue }", i, i)
	}
	query := fmt.Sprintf("query($owner: String!, $name: String!%s) { repository(owner: $owner, name: $name) {%s } }\n%s",
		&parameters, &fields, o.issueFragment(sel))
	var data struct{ Repository map[string]*graphIssue }
	fieldErrors, err := o.graphQL(ctx, op, query, variables, &data)
	if err != nil {
		return nil, o.repositoryError(err)
	}
	if data.Repository == nil {
		return nil, o.malformed(httpx.Request{Op: op})
	}
	for _, e := range fieldErrors {
		delete(data.Repository, fmt.Sprint(e.Path[1]))
	}
	found := map[connectors.Key]snapshot{}
	for _, g := range data.Repository {
		if g == nil {
			continue
		}
		if s := g.snapshot(); s.valid() && o.isRepository(s.RepositoryURL) {
			found[keyOf(s.Number)] = s
		}
	}
	return found, nil
}

// mutateIssue changes the title, body or state of an issue, and returns the record
// if the response has all of it. input is an UpdateIssueInput.
func (o *object) mutateIssue(ctx context.Context, op string, input map[string]any, sel connectors.Selection) (*connectors.Record, error) {
	sel, err := o.narrow(ctx, sel)
	if err != nil {
		return nil, connectors.NotWritten(err)
	}
	query := "mutation($input: UpdateIssueInput!) { updateIssue(input: $input) { issue { ...issue } } }\n" + o.issueFragment(sel)
	var data struct{ UpdateIssue struct{ Issue graphIssue } }
	fieldErrors, err := o.graphQL(ctx, op, query, map[string]any{"input": input}, &data)
	if err != nil {
		return nil, err
	}
	s := data.UpdateIssue.Issue.snapshot()
	if !s.valid() {
		return nil, o.malformed(httpx.Request{Op: op, Method: http.MethodPost})
	}
	var rec *connectors.Record
	if len(fieldErrors) == 0 && o.inScope(s.issue) {
		// The write took effect either way. Without a record, the caller reads it.
		if r, err := o.record(ctx, s, sel); err == nil {
			rec = &r
		}
	}
	return rec, nil
}

// deleteIssue needs GraphQL, since REST cannot delete issues.
func (o *object) deleteIssue(ctx context.Context, key connectors.Key) error {
	op := "delete issue " + string(key)
	if !o.usesGraphQL() {
		return o.Rejected(op, "", "only GraphQL can delete issues, and the option api is rest")
	}
	is, err := o.getIssue(ctx, numberOf(key))
	if err != nil {
		return connectors.NotWritten(err)
	}
	const query = "mutation($id: ID!) { deleteIssue(input: {issueId: $id}) { repository { id } } }"
	var data struct{ DeleteIssue *struct{} }
	if _, err := o.graphQL(ctx, op, query, map[string]any{"id": is.NodeID}, &data); err != nil {
		return err
	}
	if data.DeleteIssue == nil {
		return o.malformed(httpx.Request{Op: op, Method: http.MethodPost})
	}
	return nil
}
