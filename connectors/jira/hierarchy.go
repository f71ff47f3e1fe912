package jira

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Jira's issue types have levels, and a parent is exactly one level above its child. Other trackers let a task be
// the child of a story, or have no parent. So the parent decides whether an issue is a subtask: a task that is written
// with a story as its parent is stored as a subtask, and a subtask that is written without one as a task.
// https://support.atlassian.com/jira-cloud-administration/docs/configure-the-issue-type-hierarchy/

// Levels of issue types. Some plans of Cloud have further levels above the epic.
const (
	levelSubtask  = -1
	levelStandard = 0
	levelEpic     = 1
)

// issueType is a type of issue, as a project or an issue has it.
type issueType struct {
	ID, Name string
	Subtask  bool
	Level    int `json:"hierarchyLevel"` // Data Center does not report it
}

// hierarchy is the issue types of a project.
type hierarchy []issueType

func (h hierarchy) named(name string) issueType {
	return lists.Find(h, func(t issueType) bool { return strings.EqualFold(t.Name, name) })
}

// withLevel returns the type of an issue with its level, also on Data Center.
func (h hierarchy) withLevel(t issueType) issueType {
	if t.Subtask {
		t.Level = levelSubtask
	}
	return cmp.Or(lists.Find(h, func(own issueType) bool { return own.ID == t.ID }), t)
}

// usual returns the type of a level that has one of Jira's default names, or else the first.
func (h hierarchy) usual(level int) issueType {
	types := hierarchy(lists.Filter(h, func(t issueType) bool { return t.Level == level }))
	if len(types) == 0 {
		return issueType{}
	}
	return cmp.Or(types.named("Task"), types.named("Subtask"), types.named("Sub-task"), types[0])
}

func (o *object) loadHierarchy(ctx context.Context) (hierarchy, error) {
	const op = "read issue types"
	var project struct{ IssueTypes hierarchy }
	if err := o.get(ctx, op, "project/"+o.project, nil, &project); err != nil {
		if httpx.IsNotFound(err) { // it must not be mistaken for a missing issue
			return nil, o.missingProject(op)
		}
		return nil, err
	}
	types := project.IssueTypes
	for i, t := range types {
		if t.Subtask {
			types[i].Level = levelSubtask
		}
	}
	if o.cloud {
		return types, nil
	}
	epic, err := o.findEpicType(ctx, types)
	if epic >= 0 {
		types[epic].Level = levelEpic
	}
	return types, err
}

// hierarchyWith returns the project's types, and reloads them if they lack the one with a name other than "".
func (o *object) hierarchyWith(ctx context.Context, name string) (hierarchy, error) {
	maxAge := metadataTTL
	if name != "" && o.hierarchy.Peek().named(name).ID == "" {
		maxAge = metadataRetry
	}
	return o.hierarchy.GetFresh(ctx, maxAge, o.loadHierarchy)
}

// placement is the position of an issue in the hierarchy.
type placement struct {
	issueType issueType
	parent    parentIssue // zero if there is none
}

func isPlacement(field string) bool { return field == fieldIssueType || field == fieldParent }

type parentIssue struct {
	ID, Key string
	Fields  struct{ IssueType issueType }
}

// getParent returns the issue with an id or key, or the zero value for "". It may be in another project.
func (o *object) getParent(ctx context.Context, types hierarchy, ref string) (parent parentIssue, err error) {
	if ref == "" {
		return parent, nil
	}
	if !isID(ref) && !issueKeyPattern.MatchString(strings.ToUpper(ref)) {
		return parent, o.Invalid(fieldParent, "a parent must be the id or the key of an issue")
	}
	err = o.get(ctx, "read parent "+ref, "issue/"+ref, url.Values{"fields": {fieldIssueType}}, &parent)
	if httpx.IsHidden(err) {
		return parent, o.Invalid(fieldParent, "the parent does not exist in Jira, or is hidden from Entente's account")
	}
	parent.Fields.IssueType = types.withLevel(parent.Fields.IssueType)
	return parent, err
}

// mentionsType matches a JQL condition that an issue might no longer meet with another type.
var mentionsType = regexp.MustCompile(`(?i)\b(issue|work)?type\b`)

// fit returns the placement with the type that Jira needs for that parent. If there is no such type, problem
// explains the rule.
func (o *object) fit(types hierarchy, p placement) (fitted placement, problem string) {
	t, above := p.issueType, p.parent.Fields.IssueType
	level := max(t.Level, levelStandard)
	if p.parent.ID != "" {
		level = above.Level - 1
	}
	if level == t.Level {
		return p, ""
	}
	// In a service project, the request type decides the issue type.
	mayReplace := o.desk == nil && !mentionsType.MatchString(o.filter) && t.Level <= levelStandard && level <= levelStandard
	if p.issueType = types.usual(level); mayReplace && p.issueType.ID != "" {
		return p, ""
	}
	return p, types.rule(t, above)
}

// rule explains why an issue of type t cannot have a parent of the type above, which is zero for no parent.
func (h hierarchy) rule(t, above issueType) string {
	allowed := lists.Filter(h, func(other issueType) bool { return other.Level == t.Level+1 })
	names := strings.Join(lists.Map(allowed, func(other issueType) string { return other.Name }), " or ")
	switch {
	case above.ID == "":
		return fmt.Sprintf("in Jira, an issue of type %s must have a parent", t.Name)
	case above.Level == levelSubtask:
		return "in Jira, a subtask cannot have children, and the parent is a subtask there"
	case names == "":
		return fmt.Sprintf("in Jira, an issue of type %s cannot have a parent", t.Name)
	}
	return fmt.Sprintf("in Jira, the parent of an issue of type %s must have the type %s, not %s", t.Name, names, above.Name)
}

// placeNew sets the type and the parent in the request of a create, and returns the name of the type.
func (o *object) placeNew(ctx context.Context, e *edit, w connectors.Write) (string, error) {
	written, ref := w.Fields[fieldIssueType].AsText(), w.Fields[fieldParent].AsText()
	name := cmp.Or(written, o.newIssueType())
	if e.fields[fieldIssueType] == nil {
		e.fields[fieldIssueType] = map[string]string{"name": name}
	}
	if written == "" && ref == "" && o.issueType == "" || o.desk != nil {
		return name, nil
	}
	types, err := o.hierarchyWith(ctx, name)
	if err != nil {
		return "", err
	}
	p := placement{issueType: types.named(name)}
	if p.issueType.ID == "" {
		return name, nil // Jira rejects it
	}
	if p.parent, err = o.getParent(ctx, types, ref); err != nil {
		return "", err
	}
	p, problem := o.fit(types, p)
	if problem != "" {
		return "", o.Unsupported(fieldParent, problem)
	}
	e.fields[fieldIssueType] = map[string]string{"id": p.issueType.ID}
	if !o.cloud && ref != "" && p.issueType.Level == levelStandard {
		delete(e.fields, fieldParent)
		e.fields[e.table[fieldParent].epicLink] = p.parent.Key
	}
	if p.issueType.Level == levelEpic {
		err = o.setEpicName(ctx, e, p.issueType.Name)
	}
	return p.issueType.Name, err
}

// getPlacement reads the type and the parent of an issue that is in scope.
func (o *object) getPlacement(ctx context.Context, types hierarchy, parent field, id string) (*issue, placement, error) {
	iss, err := o.getInScope(ctx, id, parts{fields: append(fieldTable{fieldParent: parent}.ids(), fieldIssueType, fieldStatus, "subtasks")})
	if err != nil {
		return nil, placement{}, err
	}
	p := placement{issueType: types.withLevel(iss.Fields.IssueType), parent: iss.Fields.Parent}
	p.parent.Fields.IssueType = types.withLevel(p.parent.Fields.IssueType)
	if key := iss.epicKey(parent); key != "" {
		p.parent, err = o.getParent(ctx, types, key)
	}
	return iss, p, err
}

// relocation is a validated change of an issue's type, its parent, or both.
type relocation struct {
	issue    *issue
	types    hierarchy
	from, to placement
	parent   field
	// blamed is the field of the write that fails if Jira refuses the change.
	blamed string
	query  url.Values // of the request that edits the issue
}

func (r *relocation) isDone() bool {
	return r.from.issueType.ID == r.to.issueType.ID && r.from.parent.ID == r.to.parent.ID
}

// planRelocation validates the type and the parent of an update. It changes nothing.
func (o *object) planRelocation(ctx context.Context, id string, fields map[string]value.Value) (*relocation, error) {
	written, setsType := fields[fieldIssueType]
	parent, setsParent := fields[fieldParent]
	table, err := o.fields(ctx, []string{fieldParent})
	if err != nil {
		return nil, err
	}
	r := &relocation{parent: table[fieldParent], blamed: fieldIssueType}
	if r.types, err = o.hierarchyWith(ctx, written.AsText()); err != nil {
		return nil, err
	}
	if r.issue, r.from, err = o.getPlacement(ctx, r.types, r.parent, id); err != nil {
		return nil, err
	}
	wanted := r.from
	if setsType {
		if wanted.issueType = r.types.named(written.AsText()); wanted.issueType.ID == "" {
			names := lists.Map(r.types, func(t issueType) string { return t.Name })
			return nil, o.Invalid(fieldIssueType, fmt.Sprintf("an issue in project %s must have one of the types %s", o.project, strings.Join(names, ", ")))
		}
	}
	if setsParent {
		if wanted.parent, err = o.getParent(ctx, r.types, parent.AsText()); err != nil {
			return nil, err
		}
	}
	if r.to = wanted; r.isDone() {
		return r, nil
	}
	var problem string
	r.to, problem = o.fit(r.types, wanted)
	if wanted.parent.ID != r.from.parent.ID {
		r.blamed = fieldParent
	} else if r.to.issueType != wanted.issueType { // only a new parent justifies another type than the written one
		problem = r.types.rule(wanted.issueType, wanted.parent.Fields.IssueType)
	}
	switch {
	case wanted.parent.ID == id:
		return nil, o.Invalid(fieldParent, "an issue cannot be its own parent")
	case problem != "":
		return nil, o.Unsupported(r.blamed, problem)
	}
	if r.to.issueType != r.from.issueType && min(r.from.issueType.Level, r.to.issueType.Level) > levelSubtask {
		r.blamed = fieldIssueType // the parent alone never changes the type between these levels
	}
	return r, o.checkChildless(ctx, r)
}

// checkChildless fails if an issue with children is to change its level, which would take them from it.
func (o *object) checkChildless(ctx context.Context, r *relocation) error {
	if r.to.issueType.Level == r.from.issueType.Level {
		return nil
	}
	hasChildren := len(r.issue.Fields.Subtasks) > 0
	if o.cloud && r.from.issueType.Level >= levelEpic {
		page, err := o.searchPage(ctx, search{jql: "parent = " + r.issue.ID, limit: 1}, position{})
		if err != nil {
			return err
		}
		hasChildren = hasChildren || len(page.issues) > 0
	}
	if hasChildren {
		return o.Unsupported(r.blamed, fmt.Sprintf("in Jira, an issue with children cannot change its type from %s to %s, as this change requires",
			r.from.issueType.Name, r.to.issueType.Name))
	}
	return nil
}

// relocate makes the change with an edit if that is possible, and otherwise with a move. It reads the issue after each,
// because Jira confirms some edits of a subtask that it ignores.
func (o *object) relocate(ctx context.Context, r *relocation) error {
	isSubtask := r.from.issueType.Level == levelSubtask
	if r.from.issueType.Level == r.to.issueType.Level && (o.cloud || !isSubtask || r.from.parent.ID == r.to.parent.ID) {
		err := o.editPlacement(ctx, r)
		// An edit cannot change to a type with another workflow or field configuration.
		mayNeedMove := httpx.IsInvalid(err) && (isSubtask || r.from.issueType != r.to.issueType)
		if err != nil && !mayNeedMove {
			return err
		}
		if r.isDone() {
			return nil
		}
	}
	if r.from.issueType != r.to.issueType || isSubtask {
		if err := o.move(ctx, r); err != nil {
			return err
		}
		if err := o.rereadPlacement(ctx, r); err != nil {
			return err
		}
		if r.from.issueType == r.to.issueType && !r.isDone() { // a move does not remove an epic
			if err := o.editPlacement(ctx, r); err != nil {
				return err
			}
		}
	}
	if !r.isDone() {
		return o.Invalid(r.blamed, "Jira accepted the change, but did not make it")
	}
	return nil
}

// editPlacement edits the type and the parent, and updates r.from.
func (o *object) editPlacement(ctx context.Context, r *relocation) error {
	e := &edit{fields: map[string]any{}, update: map[string][]any{}, query: r.query}
	if r.from.issueType != r.to.issueType {
		e.fields[fieldIssueType] = map[string]string{"id": r.to.issueType.ID}
	}
	switch parent := r.to.parent; {
	case parent.ID == r.from.parent.ID:
	case !o.cloud && parent.ID == "":
		e.fields[r.parent.epicLink] = nil
	case !o.cloud:
		e.fields[r.parent.epicLink] = parent.Key
	case parent.ID == "":
		e.update[fieldParent] = []any{map[string]any{"set": map[string]bool{"none": true}}}
	default:
		e.fields[fieldParent] = map[string]string{"id": parent.ID}
	}
	if err := o.send(ctx, e.request(r.issue.ID), nil); err != nil {
		blamed := fieldParent
		if r.from.issueType != r.to.issueType {
			blamed = fieldIssueType
		}
		return httpx.StepFailed(err, blamed, false)
	}
	return o.rereadPlacement(ctx, r)
}

// rereadPlacement updates r.from after a write.
func (o *object) rereadPlacement(ctx context.Context, r *relocation) error {
	_, now, err := o.getPlacement(ctx, r.types, r.parent, r.issue.ID)
	switch {
	case httpx.IsNotFound(err): // the change has taken the issue out of Scope.JQL
		r.from = r.to
	case err != nil:
		return httpx.Ambiguous(err)
	default:
		r.from = now
	}
	return nil
}

// updateWithPlacement makes an update that includes the type or the parent. Those come first, because the type decides
// the workflow and the screens for the rest.
func (o *object) updateWithPlacement(ctx context.Context, id string, w connectors.Write) error {
	rest := w
	rest.Fields = maps.Clone(w.Fields)
	maps.DeleteFunc(rest.Fields, func(name string, _ value.Value) bool { return isPlacement(name) })
	r, err := o.planRelocation(ctx, id, w.Fields)
	if err != nil {
		return connectors.NotWritten(err)
	}
	if r.query, err = o.quietQuery(ctx, w.Quiet); err != nil {
		return err
	}
	o.recent.forget(id)
	var steps []step
	if !r.isDone() {
		steps = append(steps, step{r.blamed, func(ctx context.Context) error { return o.relocate(ctx, r) }})
	}
	if names := slices.Concat(lists.SortedKeys(rest.Fields), lists.SortedKeys(rest.Deltas)); len(names) > 0 {
		steps = append(steps, step{names[0], func(ctx context.Context) error {
			_, err := o.update(ctx, id, rest)
			return err
		}})
	}
	return runSteps(ctx, steps)
}
