package azuredevops

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/category"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// typeCategory is a group of work item types that have the same role.
// https://learn.microsoft.com/rest/api/azure/devops/wit/work-item-type-categories/list
type typeCategory struct {
	ReferenceName       string
	DefaultWorkItemType struct{ Name string }
	WorkItemTypes       []struct{ Name string }
}

// typeRoles has the names of the types that a project's categories single out.
type typeRoles struct {
	// excluded has the types that never sync: those for tests, code reviews and feedback.
	excluded []string
	// requirements has the types of the backlog, the default first.
	requirements []string
}

func (o *object) loadRoles(ctx context.Context) (typeRoles, error) {
	categories, err := list[typeCategory](ctx, o.connection, o.getRequest("list the categories of types", o.wit("workitemtypecategories")))
	if err != nil {
		return typeRoles{}, err
	}
	var roles typeRoles
	for _, c := range categories {
		names := lists.Map(c.WorkItemTypes, func(t struct{ Name string }) string { return t.Name })
		switch c.ReferenceName {
		case "Microsoft.RequirementCategory":
			roles.requirements = append([]string{c.DefaultWorkItemType.Name}, names...)
		case "Microsoft.HiddenCategory", "Microsoft.TestCaseCategory", "Microsoft.TestPlanCategory", "Microsoft.TestSuiteCategory",
			"Microsoft.SharedStepCategory", "Microsoft.SharedParameterCategory", "Microsoft.CodeReviewRequestCategory",
			"Microsoft.CodeReviewResponseCategory", "Microsoft.FeedbackRequestCategory", "Microsoft.FeedbackResponseCategory":
			roles.excluded = lists.SortedSet(append(roles.excluded, o.scope.withoutOwnType(names)...))
		}
	}
	return roles, nil
}

// itemType is a work item type.
type itemType struct {
	Name, ReferenceName string
	// IsDisabled means that the type has only old work items.
	IsDisabled  bool
	States      []state
	Transitions map[string][]struct{ To string }

	usages []fieldUsage
}

// state is a state of a work item type.
// https://learn.microsoft.com/azure/devops/boards/work-items/workflow-and-state-categories
type state struct{ Name, Category string }

// loadTypes returns the types that sync, with their fields. The first is the type of a create that names none.
func (o *object) loadTypes(ctx context.Context) ([]itemType, error) {
	roles, err := o.roles.Get(ctx, o.loadRoles)
	if err != nil {
		return nil, err
	}
	r := o.getRequest("list the types", o.wit("workitemtypes"))
	types, err := list[itemType](ctx, o.connection, r)
	if err != nil {
		return nil, err
	}
	types = slices.DeleteFunc(types, func(t itemType) bool { return slices.Contains(roles.excluded, t.Name) })
	if len(types) == 0 {
		return nil, o.incomplete(r, "value")
	}
	rank := func(t itemType) int {
		if t.IsDisabled {
			return len(roles.requirements) + 1
		}
		return slices.Index(append(slices.Clip(roles.requirements), t.Name), t.Name)
	}
	slices.SortStableFunc(types, func(a, b itemType) int { return rank(a) - rank(b) })
	for i := range types {
		r := o.getRequest("list the fields of the type "+types[i].Name, o.wit("workitemtypes", types[i].Name, "fields"), "$expand", "allowedValues")
		if types[i].usages, err = list[fieldUsage](ctx, o.connection, r); err != nil {
			return nil, err
		}
	}
	return types, nil
}

// typeNamed returns the zero type if the project has no such type that syncs.
func (m *metadata) typeNamed(name string) itemType {
	return lists.Find(m.types, func(t itemType) bool { return strings.EqualFold(t.Name, name) })
}

// usage returns the zero usage if the type lacks the field.
func (t itemType) usage(field string) fieldUsage {
	return lists.Find(t.usages, func(u fieldUsage) bool { return u.ReferenceName == field })
}

// initialState returns the only state in which a work item can be created.
func (t itemType) initialState() string {
	if first := t.Transitions[""]; len(first) > 0 {
		return first[0].To
	}
	return ""
}

// stateNamed returns the zero state if the type has no such state.
func (t itemType) stateNamed(name string) state {
	return lists.Find(t.States, func(s state) bool { return strings.EqualFold(s.Name, name) })
}

func (t itemType) workflow() connectors.Workflow {
	workflow := connectors.Workflow{}
	for from, transitions := range t.Transitions {
		for _, transition := range transitions {
			if from != "" && transition.To != from {
				workflow[from] = append(workflow[from], transition.To)
			}
		}
	}
	return workflow
}

// stateCategories groups the states of all types. Those of the first type are the best to write.
func stateCategories(types []itemType) map[connectors.Category][]string {
	// Boards treat Resolved as in progress. Many types have no such state, and Agile's User Story has it in InProgress.
	known := map[string]connectors.Category{
		"Proposed": connectors.CategoryOpen, "InProgress": connectors.CategoryInProgress, "Resolved": connectors.CategoryInProgress,
		"Completed": connectors.CategoryDone, "Removed": connectors.CategoryCanceled,
	}
	var all []category.Status
	for i, t := range types {
		for _, s := range t.States {
			all = append(all, category.Status{
				Value: s.Name, Known: known[s.Category], Initial: s.Name == t.initialState() && s.Category == "Proposed", Avoid: i > 0 || s.Category == "Resolved",
			})
		}
	}
	return category.Statuses(all)
}

// nearestCategories has, for each category of states, the categories in which to look for a substitute.
var nearestCategories = map[string][]string{
	"Proposed":   {"Proposed", "InProgress"},
	"InProgress": {"InProgress", "Resolved", "Proposed"},
	"Resolved":   {"Resolved", "InProgress", "Proposed"},
	"Completed":  {"Completed"},
	"Removed":    {"Removed", "Completed"},
}

// stateFor returns the state of t that stands for a state of any type: the same one, or else the best of the
// nearest category. A name without a substitute is returned as it is, for Azure DevOps to judge.
func (m *metadata) stateFor(t itemType, name string) string {
	if own := t.stateNamed(name); own.Name != "" {
		return own.Name
	}
	owner := lists.Find(m.types, func(other itemType) bool { return other.stateNamed(name).Name != "" })
	f, _ := m.fields.Lookup(fieldState)
	bestFirst := slices.Concat(f.Categories[connectors.CategoryOpen], f.Categories[connectors.CategoryInProgress], f.Values)
	for _, c := range nearestCategories[owner.stateNamed(name).Category] {
		if substitute := lists.Find(bestFirst, func(s string) bool { return t.stateNamed(s).Category == c }); substitute != "" {
			return substitute
		}
	}
	return name
}

// DefaultType returns the type of a work item whose create has none, for the setup's preview. Discover must have succeeded.
func (o *object) DefaultType() string { return o.metadata.Peek().types[0].Name }

// fitToType returns the fields of a create or an update as the work item's type needs them. The result has the type
// only for a create or a change of type. It has a state of that type, and the type's own field for the description.
func (o *object) fitToType(ctx context.Context, w connectors.Write, current itemState) (map[string]value.Value, error) {
	named := w.Fields[fieldType].AsText()
	m, err := o.metadataWith(ctx, func(m *metadata) bool { return named == "" || m.typeNamed(named).Name != "" })
	if err != nil {
		return nil, err
	}
	fields := map[string]value.Value{}
	maps.Copy(fields, w.Fields)
	delete(fields, fieldType) // a work item always has a type, so null changes nothing
	t := m.typeNamed(current.typeName)
	switch {
	case named != "" && !strings.EqualFold(named, current.typeName):
		if t = m.typeNamed(named); t.Name == "" {
			return nil, o.Invalid(fieldType, "the project has no such type, or the type is for tests, code reviews or feedback")
		}
		fields[fieldType] = value.Text(t.Name)
		if fields[fieldState].IsNull() && current.state != "" {
			fields[fieldState] = value.Text(current.state)
		}
	case w.Kind == connectors.WriteCreate:
		t = m.types[0]
		fields[fieldType] = value.Text(t.Name)
	}
	if s := fields[fieldState]; s.Kind() == value.KindText {
		fields[fieldState] = value.Text(m.stateFor(t, s.AsText()))
	}
	if text, written := fields[fieldDescription]; written {
		delete(fields, fieldDescription)
		fields[t.descriptionField()] = text
	}
	return fields, nil
}
