package githubsim

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

func unresolved(format string, args ...any) *graphQLError {
	return &graphQLError{Type: "NOT_FOUND", Message: "Could not resolve to " + fmt.Sprintf(format, args...) + "."}
}

// integer returns an Int argument, whose Go type depends on how it was given.
func integer(arg any) int {
	n, _ := strconv.Atoi(fmt.Sprint(arg)) // 0 if it is absent
	return n
}

func lazy(f func() any) resolver { return func(object) (any, *graphQLError) { return f(), nil } }

func (g *GitHub) queryRoot(c *call) node {
	return node{
		"__typename": "Query",
		"repository": resolver(func(args object) (any, *graphQLError) {
			name := fmt.Sprint(args["owner"], "/", args["name"])
			r := g.repos[strings.ToLower(name)]
			if r == nil {
				return nil, unresolved("a Repository with the name '%s'", name)
			}
			return c.repositoryNode(r), nil
		}),
	}
}

func (g *GitHub) mutationRoot(c *call) node {
	mutation := func(idField string, apply func(*issue, object) (any, *graphQLError)) resolver {
		return func(args object) (any, *graphQLError) {
			input, _ := args["input"].(object)
			id, _ := strconv.ParseInt(strings.TrimPrefix(fmt.Sprint(input[idField]), "I_kwDO"), 16, 64) // 0 is no issue
			is := g.issues[id]
			if is == nil || is.pullRequest {
				return nil, unresolved("a node with the global id of '%s'", input[idField])
			}
			return apply(is, input)
		}
	}
	forbidden := &graphQLError{Type: "FORBIDDEN", Message: c.user.login + " does not have the correct permissions to execute this mutation"}
	return node{
		"__typename": "Mutation",
		"deleteIssue": mutation("issueId", func(is *issue, _ object) (any, *graphQLError) {
			if !g.isAdmin(c.user) {
				return nil, forbidden
			}
			g.deleteIssue(is, c.user)
			return node{"__typename": "DeleteIssuePayload", "repository": c.repositoryNode(is.repo)}, nil
		}),
		"updateIssue": mutation("id", func(is *issue, input object) (any, *graphQLError) {
			if !c.user.push && c.user != is.author {
				return nil, forbidden
			}
			text := func(name string) optional[string] {
				s, ok := input[name].(string)
				return optional[string]{ok, s}
			}
			p := patch{Title: text("title"), Body: text("body"), State: text("state")}
			p.State.value = strings.ToLower(p.State.value)
			if invalid := g.updateIssue(is, c.user, p); invalid != nil {
				return nil, &graphQLError{Type: "UNPROCESSABLE", Message: invalid.Error()}
			}
			return node{"__typename": "UpdateIssuePayload", "issue": c.issueNode(is)}, nil
		}),
	}
}

func (v view) repositoryNode(r *repository) node {
	return node{
		"__typename": "Repository", "id": nodeID("R", r.id), "nameWithOwner": r.name,
		"issue": resolver(func(args object) (any, *graphQLError) {
			is := r.issue(integer(args["number"]))
			if is == nil || is.gone || is.pullRequest || r.issuesDisabled {
				return nil, unresolved("an Issue with the number of %v", args["number"])
			}
			return v.issueNode(is), nil
		}),
	}
}

// actorNode returns a user or a bot. Unlike REST, GraphQL names bots without "[bot]".
func actorNode(u *user) node {
	if u.bot {
		return node{"__typename": "Bot", "login": strings.TrimSuffix(u.login, "[bot]")}
	}
	return node{"__typename": "User", "login": u.login, "name": simkit.OrNull(u.name)}
}

func labelNode(l *label) node { return node{"__typename": "Label", "name": l.name} }

func commentNode(c *comment) node {
	return node{
		"__typename": "IssueComment", "id": nodeID("IC", c.id), "fullDatabaseId": strconv.FormatInt(c.id, 10), "body": c.body, "isMinimized": c.minimized,
		"author": actorNode(c.author), "createdAt": timestamp(c.created), "updatedAt": timestamp(c.updated),
	}
}

// issueNode returns a node, or nil for an issue that does not exist.
func (v view) issueNode(is *issue) any {
	if is == nil || is.gone {
		return nil
	}
	n := node{
		"__typename": "Issue", "id": nodeID("I", is.id), "fullDatabaseId": strconv.FormatInt(is.id, 10), "number": is.number,
		"url": v.issuePage(is), "repository": v.repositoryNode(is.repo), "title": is.title, "body": is.body,
		"state": strings.ToUpper(is.state()), "stateReason": simkit.OrNull(strings.ToUpper(is.reason)), "author": actorNode(is.author),
		"createdAt": timestamp(is.created), "updatedAt": timestamp(is.updated), "closedAt": timestamp(is.closedAt),
		"parent":    lazy(func() any { return v.issueNode(is.parent) }),
		"issueType": is.issueType.node(),
		"labels":    connection("LabelConnection", is.labels, labelNode),
		"assignees": connection("UserConnection", is.assignees, actorNode),
		"comments":  connection("IssueCommentConnection", is.comments, commentNode),
		"timelineItems": resolver(func(args object) (any, *graphQLError) {
			types, filtered := args["itemTypes"].([]any)
			items := slices.DeleteFunc(simkit.Map(timeline(is), v.timelineNode), func(n node) bool {
				return filtered && !slices.ContainsFunc(types, func(t any) bool {
					return strings.EqualFold(strings.ReplaceAll(fmt.Sprint(t), "_", ""), n["__typename"].(string))
				})
			})
			return connection("IssueTimelineItemsConnection", items, func(n node) node { return n })(args)
		}),
	}
	if m := is.milestone; m != nil {
		n["milestone"] = node{"__typename": "Milestone", "number": m.number, "title": m.title}
	}
	return n
}

// eventTypes maps the REST names of events to their GraphQL types.
var eventTypes = map[string]string{
	"renamed": "RenamedTitleEvent", "closed": "ClosedEvent", "reopened": "ReopenedEvent",
	"labeled": "LabeledEvent", "unlabeled": "UnlabeledEvent", "assigned": "AssignedEvent", "unassigned": "UnassignedEvent",
	"milestoned": "MilestonedEvent", "demilestoned": "DemilestonedEvent",
	"parent_issue_added": "ParentIssueAddedEvent", "parent_issue_removed": "ParentIssueRemovedEvent",
	"sub_issue_added": "SubIssueAddedEvent", "sub_issue_removed": "SubIssueRemovedEvent",
	"issue_type_added": "IssueTypeAddedEvent", "issue_type_changed": "IssueTypeChangedEvent", "issue_type_removed": "IssueTypeRemovedEvent",
}

func (v view) timelineNode(item any) node {
	e, ok := item.(*event)
	if !ok {
		return commentNode(item.(*comment))
	}
	other := lazy(func() any { return v.issueNode(e.other) })
	return node{
		"__typename": eventTypes[e.kind], "id": nodeID("E", e.id), "actor": actorNode(e.actor), "createdAt": timestamp(e.at),
		"previousTitle": e.from, "currentTitle": e.to, "stateReason": simkit.OrNull(strings.ToUpper(e.reason)), "milestoneTitle": e.title,
		"label": lazy(func() any { return labelNode(e.label) }), "assignee": lazy(func() any { return actorNode(e.assignee) }),
		"parent": other, "subIssue": other, "issueType": cmp.Or(e.newType, e.oldType).node(), "prevIssueType": e.oldType.node(),
	}
}

// connection returns the first page of list. GitHub requires a page size of at most 100.
func connection[T any](typeName string, list []T, render func(T) node) resolver {
	return func(args object) (any, *graphQLError) {
		first := integer(args["first"])
		switch {
		case args["first"] == nil:
			return nil, &graphQLError{Type: "MISSING_PAGINATION_BOUNDARIES", Message: "You must provide a `first` or `last` value."}
		case first < 0 || first > 100:
			return nil, &graphQLError{Type: "EXCESSIVE_PAGINATION", Message: "The `first` limit is 100 records."}
		}
		info := node{"__typename": "PageInfo", "hasNextPage": first < len(list)}
		return node{"__typename": typeName, "nodes": simkit.Map(simkit.Window(list, 0, first), render), "pageInfo": info}, nil
	}
}
