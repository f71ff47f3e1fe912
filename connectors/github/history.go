package github

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// historyFields returns the fields that the timeline covers. It lacks the body.
func historyFields() []string {
	return []string{fieldAssignee, fieldAssignees, fieldLabels, fieldMilestone, fieldParent, fieldState, fieldStateReason, fieldTitle, fieldType}
}

// eventFields maps the timeline events that change a field to that field.
var eventFields = map[string]string{
	"renamed": fieldTitle,
	"closed":  fieldState, "reopened": fieldState,
	"labeled": fieldLabels, "unlabeled": fieldLabels,
	"assigned": fieldAssignees, "unassigned": fieldAssignees,
	"milestoned": fieldMilestone, "demilestoned": fieldMilestone,
	"parent_issue_added": fieldParent, "parent_issue_removed": fieldParent,
	"issue_type_added": fieldType, "issue_type_changed": fieldType, "issue_type_removed": fieldType,
}

func (o *object) selectsHistory(sel connectors.Selection) bool {
	return slices.ContainsFunc(historyFields(), func(name string) bool { return o.selects(sel, name) })
}

// step is one edit of a field. For all but title, type and state, delta has the elements
// that it added and removed; a milestone or a parent counts as a set of one.
type step struct {
	event
	field string
	delta connectors.Delta
	// before and after are the whole set; see history.
	before, after value.Value
}

// steps converts a timeline, oldest first. GitHub records the replacement of an
// assignee, a milestone or a parent as two events, which become one step.
func (o *object) steps(events []event) []step {
	var steps []step
	last := map[string]int{} // index in steps, by field
	for _, e := range events {
		s := step{event: e, field: eventFields[e.Event], delta: o.deltaOf(e)}
		if s.field == "" {
			continue
		}
		if i, ok := last[s.field]; ok && s.completes(steps[i]) {
			s.delta.Add, s.delta.Remove = slices.Concat(s.delta.Add, steps[i].delta.Add), slices.Concat(s.delta.Remove, steps[i].delta.Remove)
			steps[i] = step{}
		}
		last[s.field], steps = len(steps), append(steps, s)
	}
	return steps
}

// completes reports whether s and the step before it replace one element by another.
func (s step) completes(before step) bool {
	added, removed := slices.Concat(s.delta.Add, before.delta.Add), slices.Concat(s.delta.Remove, before.delta.Remove)
	return s.field != fieldLabels && s.Actor == before.Actor && s.CreatedAt.Equal(before.CreatedAt) &&
		len(added) == 1 && len(removed) == 1 && added[0] != removed[0]
}

func (o *object) deltaOf(e event) connectors.Delta {
	var element string
	switch field := eventFields[e.Event]; {
	case field == fieldLabels && !o.isScopeLabel(e.Label.Name):
		element = e.Label.Name
	case field == fieldAssignees:
		element = e.Assignee.Login
	case field == fieldMilestone:
		element = e.Milestone.Title
	case field == fieldParent && strings.EqualFold(e.ParentIssue.Repository.FullName, o.scope.Repository):
		element = string(keyOf(e.ParentIssue.Number))
	}
	switch {
	case element == "":
		return connectors.Delta{}
	case slices.Contains([]string{"labeled", "assigned", "milestoned", "parent_issue_added"}, e.Event):
		return connectors.Delta{Add: []string{element}}
	}
	return connectors.Delta{Remove: []string{element}}
}

// history converts a timeline. current has all fields of the issue.
func (o *object) history(events []event, current map[string]value.Value, sel connectors.Selection, self string) []connectors.Change {
	steps := o.steps(events)
	// Events name only the elements that changed, so the sets are rewound first.
	sets := map[string]value.Value{
		fieldLabels: current[fieldLabels], fieldAssignees: current[fieldAssignees],
		fieldMilestone: connectors.SetOf([]string{current[fieldMilestone].AsText()}),
		fieldParent:    connectors.SetOf([]string{current[fieldParent].AsText()}),
	}
	for i, s := range slices.Backward(steps) {
		undo := connectors.Delta{Add: s.delta.Remove, Remove: s.delta.Add}
		steps[i].before, steps[i].after = connectors.SetOf(connectors.Elements(undo.Apply(sets[s.field]))), sets[s.field]
		sets[s.field] = steps[i].before
	}

	var changes []connectors.Change
	state, reason := value.Text("open"), value.Null()
	for _, s := range steps {
		add := func(field string, from, to value.Value) {
			if o.selects(sel, field) && !from.Equal(to) {
				changes = append(changes, connectors.Change{
					ID: s.NodeID + "/" + field, At: s.CreatedAt, Actor: s.Actor.actor(self), Field: field, Old: from, New: to,
				})
			}
		}
		firstBefore, firstAfter := first(connectors.Elements(s.before)), first(connectors.Elements(s.after))
		switch s.field {
		case fieldTitle:
			add(fieldTitle, schema.Text(s.Rename.From), schema.Text(s.Rename.To))
		case fieldType:
			add(fieldType, schema.Text(s.OldType.Name), schema.Text(s.Type.Name))
		case fieldState:
			newState, newReason := value.Text("closed"), schema.Text(s.StateReason)
			if s.Event == "reopened" {
				newState, newReason = value.Text("open"), value.Text("reopened")
			}
			add(fieldState, state, newState)
			add(fieldStateReason, reason, newReason)
			state, reason = newState, newReason
		case fieldLabels:
			add(fieldLabels, s.before, s.after)
		case fieldAssignees:
			add(fieldAssignees, s.before, s.after)
			add(fieldAssignee, firstBefore, firstAfter)
		case fieldMilestone, fieldParent:
			add(s.field, firstBefore, firstAfter)
		}
	}
	slices.SortStableFunc(changes, func(a, b connectors.Change) int { return a.At.Compare(b.At) })
	return changes
}
