package profilesim

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/vektah/gqlparser/v2/ast"
	"github.com/vektah/gqlparser/v2/parser"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// linear follows https://linear.app/developers and Linear's GraphQL schema.
type linear struct{ *Store }

const linearFiles = "uploads.linear.app"

func serveLinear(s *Store) {
	l := linear{s}
	s.statuses, s.priorities = []string{"Backlog", "Todo", "In Progress", "In Review", "Done", "Canceled"}, []string{"No priority", "Urgent", "High", "Medium", "Low"}
	s.numberPrefix = s.project + "-"
	s.touchInterval = time.Hour // nothing documents that a comment updates its issue
	s.authorization = func(token string) string { return token }
	s.failure = func(status int, field, message string) any {
		code := "INVALID_INPUT"
		if status == http.StatusUnauthorized {
			code = "AUTHENTICATION_ERROR"
		}
		return object{"errors": []object{{"message": strings.TrimSpace(field + " " + message), "extensions": object{"code": code}}}}
	}
	const folder = "/6db02bb9-fba2-473b-8f9d-f38188e84813/d20adbea-186d-4643-ad07-004bda7d099d/"
	s.addressOf = func(f *file) string { return fmt.Sprintf("%s%s%036d", s.originOf(linearFiles), folder, f.id) }
	s.handle("GET "+folder+"{file}", s.download)
	s.handle("PUT /signed/{file}", func(c *call) any {
		content := c.Content()
		require(c.Header.Get("X-Goog-Content-Length-Range") == fmt.Sprintf("%d,%[1]d", len(content)), "", "a signed header is wrong")
		found(s.files[number(c.PathValue("file"))]).content = content
		return nil
	})
	s.handle("POST /{$}", func(c *call) any {
		doc, err := parser.ParseQuery(&ast.Source{Input: text(c.body["query"])})
		require(err == nil && len(doc.Operations) == 1, "query", "is malformed")
		operation, resolve := doc.Operations[0], l.mutate
		if c.status = http.StatusOK; operation.Operation == ast.Query {
			s.server.CountAs(simkit.KindRead)
			resolve = l.query
		}
		root := object{}
		for _, selection := range operation.SelectionSet {
			field, args := selection.(*ast.Field), object{}
			for _, a := range field.Arguments {
				args[a.Name], _ = a.Value.Value(objectAt(c.body, "variables")) // the parser has checked the literals
			}
			root[field.Name] = resolve(c, field.Name, args)
		}
		return object{"data": selected(root, operation.SelectionSet)}
	})
}

// selected returns the fields of v that a query names.
func selected(v any, fields ast.SelectionSet) any {
	if list, ok := v.([]object); ok {
		return simkit.Map(list, func(o object) any { return selected(o, fields) })
	}
	o, _ := v.(object)
	if o == nil {
		return v
	}
	out := object{}
	for _, selection := range fields {
		field := selection.(*ast.Field)
		child, ok := o[field.Name]
		require(ok, field.Name, "is not a field")
		out[field.Alias] = selected(child, field.SelectionSet)
	}
	return out
}

// passes evaluates a filter.
func passes(v any, filter object) bool {
	for name, want := range filter {
		var ok bool
		switch name {
		case "eq":
			ok = text(v) == text(want)
		case "gte":
			since, err := time.Parse(time.RFC3339, text(want))
			ok = err == nil && text(v) >= stamp(since)
		case "null":
			ok = (objectAt(v) == nil) == want
		case "or":
			alternatives, _ := want.([]any)
			ok = slices.ContainsFunc(alternatives, func(f any) bool { return passes(v, objectAt(f)) })
		default:
			ok = passes(member(v, name), objectAt(want))
		}
		if !ok {
			return false
		}
	}
	return true
}

func (l linear) query(c *call, name string, args object) object {
	var nodes []object
	switch name {
	case "viewer":
		return l.showUser(c.user)
	case "organization":
		number, company := l.server.Tenant()
		return object{"id": fmt.Sprintf("00000000-0000-4000-8000-%012d", number), "name": company}
	case "issue":
		return l.show(l.issue(args["id"]))
	case "issues":
		nodes = simkit.Map(lists.Filter(l.tickets, func(t *ticket) bool { return !t.deleted || args["includeArchived"] == true }), l.show)
	case "comments":
		nodes = simkit.Map(l.notes(), l.showComment)
	case "users":
		nodes = simkit.Map(users, l.showUser)
	case "teams":
		nodes = simkit.Map([]string{l.project, OtherProject}, l.showTeam)
	case "issueLabels":
		nodes = simkit.Map(l.labels, l.showLabel)
	case "workflowStates":
		for i := range l.statuses {
			nodes = append(nodes, l.showState(l.project, i), l.showState(OtherProject, i))
		}
	default:
		require(false, name, "is not a query")
	}
	nodes = lists.Filter(ordered(nodes, "desc"), func(o object) bool { return passes(o, objectAt(args, "filter")) })
	after := slices.IndexFunc(nodes, func(o object) bool { return o["id"] == args["after"] })
	page, next := window(nodes, after+1, number(args["first"]))
	info := object{"hasNextPage": next > 0, "endCursor": nil}
	if len(page) > 0 {
		info["endCursor"] = page[len(page)-1]["id"]
	}
	return object{"nodes": page, "pageInfo": info}
}

func (l linear) mutate(c *call, name string, args object) object {
	input, result := objectAt(args, "input"), object{"success": true}
	switch name {
	case "issueCreate":
		result["issue"] = l.write(input, ticket{author: c.user})
	case "issueUpdate":
		result["issue"] = l.write(input, *l.issue(args["id"]))
	case "issueDelete":
		l.issue(args["id"]).deleted = true
	case "issueAddLabel", "issueRemoveLabel":
		l.setLabel(l.issue(args["id"]), l.label(text(args["labelId"])), name == "issueAddLabel")
	case "issueLabelCreate":
		l.labelID(text(input["name"]))
	case "commentCreate":
		result["comment"] = l.showComment(l.addNote(l.issue(input["issueId"]), note{author: c.user, body: strings.TrimSpace(text(input["body"]))}))
	case "commentUpdate":
		l.editNote(l.note(args["id"]), strings.TrimSpace(text(input["body"])))
	case "commentDelete":
		l.deleteNote(l.note(args["id"]))
	case "fileUpload":
		f := l.addFile(text(args["filename"]), nil)
		result["uploadFile"] = object{
			"uploadUrl": l.signedURL("storage.googleapis.com", f), "assetUrl": l.addressOf(f),
			"headers": []object{{"key": "x-goog-content-length-range", "value": fmt.Sprintf("%v,%[1]v", args["size"])}},
		}
	default:
		require(false, name, "is not a mutation")
	}
	return result
}

func (l linear) issue(id any) *ticket {
	t := l.ticket(id)
	if t == nil {
		panic(rejection{http.StatusOK, "", "Entity not found: Issue"})
	}
	return t
}

func (l linear) write(input object, t ticket) object {
	for name, v := range input {
		valid := true
		switch name {
		case "teamId":
			t.project, valid = strings.CutPrefix(text(v), "team-")
		case "title":
			t.title = text(v)
		case "description":
			t.body = strings.TrimSpace(text(v))
		case "stateId":
			t.status = number(strings.TrimPrefix(text(v), "state-"))
			valid = t.status >= 0 && t.status < len(l.statuses)
		case "priority":
			t.priority = number(v)
			valid = t.priority >= 0 && t.priority < len(l.priorities)
		case "assigneeId":
			t.assignee = findUser(v)
			valid = t.assignee != nil || v == nil
		case "labelIds":
			t.labels = simkit.Map(texts(v), l.label)
		default:
			valid = false
		}
		require(valid, name, "is invalid")
	}
	require(t.project != "" && t.title != "", "input", "needs a team and a title")
	return l.show(l.save(t))
}

func (linear) showUser(u *user) object {
	if u == nil {
		return nil
	}
	return object{"id": text(u.id), "name": u.name, "email": u.email}
}

func (linear) showTeam(key string) object {
	return object{"id": "team-" + key, "key": key, "name": "Team " + key}
}

func (l linear) showLabel(name string) object {
	return object{"id": text(l.labelID(name)), "name": name, "team": nil}
}

func (l linear) showState(team string, i int) object {
	types := []string{"backlog", "unstarted", "started", "started", "completed", "canceled"}
	return object{"id": "state-" + text(i), "name": l.statuses[i], "type": types[i], "team": l.showTeam(team)}
}

func (l linear) show(t *ticket) object {
	identifier := t.project + "-" + text(t.id)
	return object{
		"id": text(t.id), "number": t.id, "identifier": identifier, "url": "https://linear.app/acme/issue/" + identifier, "title": t.title, "description": t.body,
		"priority": t.priority, "createdAt": stamp(t.created), "updatedAt": stamp(t.updated), "trashed": simkit.OrNull(t.deleted), "team": l.showTeam(t.project),
		"creator": l.showUser(t.author), "assignee": l.showUser(t.assignee), "state": l.showState(t.project, t.status),
		"labels": object{"nodes": simkit.Map(t.labels, l.showLabel)},
	}
}

func (l linear) showComment(n *note) object {
	return object{"id": text(n.id), "body": n.body, "createdAt": stamp(n.created), "updatedAt": stamp(n.updated), "user": l.showUser(n.author), "issue": l.show(n.ticket)}
}
