package github

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/lookup"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	fieldAssignee    = "assignee"
	fieldAssignees   = "assignees"
	fieldAuthor      = "author"
	fieldBody        = "body"
	fieldClosedAt    = "closed_at"
	fieldLabels      = "labels"
	fieldMilestone   = "milestone"
	fieldParent      = "parent"
	fieldState       = "state"
	fieldStateReason = "state_reason"
	fieldTitle       = "title"
	fieldType        = "type"
)

// fields returns the fields of an issue, sorted by name. Some repositories lack the type; see object.narrow.
func (o *object) fields() []connectors.FieldSchema {
	line := connectors.Syntax{SingleLine: true}
	return slices.DeleteFunc([]connectors.FieldSchema{
		{Name: fieldAssignee, Label: "Assignee", Kind: connectors.FieldPerson},
		{Name: fieldAssignees, Label: "Assignees", Kind: connectors.FieldSet},
		{Name: fieldAuthor, Label: "Author", Kind: connectors.FieldPerson, ReadOnly: true},
		{Name: fieldBody, Label: "Description", Kind: connectors.FieldRichText, Format: connectors.FormatMarkdown, MaxLength: maxText},
		{Name: fieldClosedAt, Label: "Closed at", Kind: connectors.FieldTime, ReadOnly: true},
		{Name: fieldLabels, Label: "Labels", Kind: connectors.FieldSet, MaxLength: maxLabelName, Syntax: line},
		{Name: fieldMilestone, Label: "Milestone", Kind: connectors.FieldEnum},
		{Name: fieldParent, Label: "Parent", Kind: connectors.FieldRef},
		{Name: fieldState, Label: "Status", Kind: connectors.FieldEnum, Values: []string{"open", "closed"}},
		{Name: fieldStateReason, Label: "State reason", Kind: connectors.FieldEnum, Values: []string{"completed", "not_planned", "duplicate", "reopened"}},
		{Name: fieldTitle, Label: "Title", Kind: connectors.FieldText, MaxLength: 256, Syntax: line, Required: true},
		{Name: fieldType, Label: "Type", Kind: connectors.FieldEnum},
	}, func(f connectors.FieldSchema) bool { return !o.selects(connectors.Selection{}, f.Name) })
}

// selects reports whether the object has the field and sel asks for it.
func (o *object) selects(sel connectors.Selection, field string) bool {
	return sel.HasField(field) && (field != fieldParent || !o.options.DisableSubIssues)
}

// selectsComments reports whether sel needs comments, which also hold the attachments.
func (o *object) selectsComments(sel connectors.Selection) bool {
	return sel.HasCollection(connectors.Comments) || sel.HasCollection(connectors.Attachments)
}

// values returns all fields of an issue, with body in place of its raw text.
func (o *object) values(is issue, body string) map[string]value.Value {
	closedAt := value.Null()
	if !is.ClosedAt.IsZero() {
		closedAt = value.Time(is.ClosedAt)
	}
	return map[string]value.Value{
		fieldAssignee:    first(is.logins()),
		fieldAssignees:   connectors.SetOf(is.logins()),
		fieldAuthor:      schema.Text(is.User.Login),
		fieldBody:        schema.Text(body),
		fieldClosedAt:    closedAt,
		fieldLabels:      connectors.SetOf(slices.DeleteFunc(is.labelNames(), o.isScopeLabel)),
		fieldMilestone:   schema.Text(is.Milestone.Title),
		fieldParent:      link(o.numberIn(is.ParentURL)),
		fieldState:       value.Text(is.State),
		fieldStateReason: schema.Text(is.StateReason),
		fieldTitle:       schema.Text(is.Title),
		fieldType:        schema.Text(is.Type.Name),
	}
}

func (o *object) isScopeLabel(name string) bool { return containsFold(o.scope.Labels, name) }

// first returns the first element in alphabetical order, or null. GitHub does not
// document the order of assignees.
func first(elements []string) value.Value {
	if len(elements) == 0 {
		return value.Null()
	}
	return value.Text(slices.MinFunc(elements, func(a, b string) int { return cmp.Compare(strings.ToLower(a), strings.ToLower(b)) }))
}

func link(number int) value.Value {
	if number == 0 {
		return value.Null()
	}
	return value.Text(string(keyOf(number)))
}

func (u user) is(login string) bool { return u.Login != "" && strings.EqualFold(u.Login, login) }

// person leaves out the e-mail address, which GitHub shows only for some users,
// so that a person field always holds the login.
func (u user) person() connectors.Person {
	return connectors.Person{ID: u.Login, Name: cmp.Or(u.Name, u.Login)}
}

func (u user) actor(self string) connectors.Actor {
	return connectors.Actor{Person: u.person(), Self: u.is(self), Automation: u.Type == "Bot" && !u.is(self)}
}

// Discover implements connectors.Discoverer.
func (o *object) Discover(ctx context.Context) (connectors.Schema, error) {
	milestones, err := o.listMilestones(ctx)
	if err != nil {
		return connectors.Schema{}, err
	}
	repo, err := fetch[repository](ctx, o.connection, httpx.Get("read the repository", o.path(), nil))
	if err != nil {
		return connectors.Schema{}, o.repositoryError(err)
	}
	fields, err := o.describeTypes(ctx, o.fields())
	if err != nil {
		return connectors.Schema{}, err
	}
	for i := range fields {
		if f := &fields[i]; f.Name == fieldMilestone {
			lookup.Describe(f, fieldMilestone, milestones)
			f.Lookup.Creatable = true
		}
	}
	return connectors.Schema{Fields: fields, Public: !repo.Private}, nil
}

// milestones returns the repository's milestones, whose ids are their numbers.
func (o *object) milestones() *lookup.Directory {
	return o.directories.Directory(o.env, "milestones/"+strings.ToLower(o.scope.Repository), lookup.Source{
		Noun: fieldMilestone, Owner: "the repository", List: o.listMilestones, Unique: true,
		Create: func(ctx context.Context, title string) (string, error) {
			r := httpx.Post("create milestone", o.path("milestones"), map[string]string{"title": title})
			m, err := fetch[milestone](ctx, o.connection, r)
			return strconv.Itoa(m.Number), err
		},
	})
}

// listMilestones includes the closed ones, which an issue can still get.
func (o *object) listMilestones(ctx context.Context) ([]lookup.Item, error) {
	milestones, err := fetchAll(ctx, o.connection, "list milestones", o.path("milestones")+"?state=all", func(m milestone) int64 { return int64(m.Number) })
	return lists.Map(milestones, func(m milestone) lookup.Item { return lookup.Item{ID: strconv.Itoa(m.Number), Name: m.Title} }), o.repositoryError(err)
}
