package azuredevopssim

import (
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// itemType is a work item type of a system process. The types and their states follow
// https://learn.microsoft.com/azure/devops/boards/work-items/guidance/choose-process and
// https://learn.microsoft.com/azure/devops/boards/work-items/workflow-and-state-categories.
type itemType struct {
	name     string
	category string   // such as "Requirement" for Microsoft.RequirementCategory, or ""
	states   []state  // the first is that of a new work item
	fields   []string // those of its fields that not every type has
	hidden   bool     // in Microsoft.HiddenCategory
}

type state struct{ name, category string }

// Categories of states.
const (
	proposed   = "Proposed"
	inProgress = "InProgress"
	resolved   = "Resolved"
	completed  = "Completed"
	removed    = "Removed"
)

func basicTypes() []*itemType {
	states := []state{{"To Do", proposed}, {"Doing", inProgress}, {"Done", completed}}
	return append(toolTypes(),
		&itemType{name: "Epic", category: "Epic", states: states},
		&itemType{name: "Issue", category: "Requirement", states: states, fields: []string{fieldEffort}},
		&itemType{name: "Task", category: "Task", states: states},
	)
}

// agileTypes returns the types of a process that inherits from Agile, and adds custom fields to stories and bugs.
func agileTypes() []*itemType {
	story := []state{{"New", proposed}, {"Active", inProgress}, {"Resolved", inProgress}, {"Closed", completed}, {"Removed", removed}}
	custom := []string{"Custom.Blocking", "Custom.Deadline", "Custom.Resolution"}
	return append(toolTypes(),
		&itemType{
			name: "Bug", category: "Bug", fields: append([]string{fieldReproSteps, fieldStoryPoints}, custom...),
			states: []state{{"New", proposed}, {"Active", inProgress}, {"Resolved", resolved}, {"Closed", completed}},
		},
		&itemType{name: "Epic", category: "Epic", states: story, fields: []string{fieldEffort}},
		&itemType{name: "Feature", category: "Feature", states: story, fields: []string{fieldEffort}},
		&itemType{name: "Issue", states: []state{{"Active", inProgress}, {"Closed", completed}}, fields: []string{fieldDueDate}},
		&itemType{name: "Task", category: "Task", states: []state{{"New", proposed}, {"Active", inProgress}, {"Closed", completed}, {"Removed", removed}}},
		&itemType{name: "User Story", category: "Requirement", states: story, fields: append([]string{fieldStoryPoints}, custom...)},
	)
}

func scrumTypes() []*itemType {
	backlog := []state{{"New", proposed}, {"Approved", proposed}, {"Committed", inProgress}, {"Done", completed}, {"Removed", removed}}
	portfolio := []state{{"New", proposed}, {"In Progress", inProgress}, {"Done", completed}, {"Removed", removed}}
	return append(toolTypes(),
		&itemType{name: "Bug", category: "Bug", states: backlog, fields: []string{fieldReproSteps, fieldEffort}},
		&itemType{name: "Epic", category: "Epic", states: portfolio, fields: []string{fieldEffort}},
		&itemType{name: "Feature", category: "Feature", states: portfolio, fields: []string{fieldEffort}},
		&itemType{name: "Impediment", states: []state{{"Open", inProgress}, {"Closed", completed}}},
		&itemType{name: "Product Backlog Item", category: "Requirement", states: backlog, fields: []string{fieldEffort}},
		&itemType{name: "Task", category: "Task", states: []state{{"To Do", proposed}, {"In Progress", inProgress}, {"Done", completed}, {"Removed", removed}}},
	)
}

// toolTypes returns the types for tests, code reviews and feedback, which every process has. Test Case is not hidden.
// https://learn.microsoft.com/rest/api/azure/devops/wit/work-item-type-categories/list
func toolTypes() []*itemType {
	active := []state{{"Active", inProgress}, {"Closed", completed}}
	inactive := []state{{"Active", inProgress}, {"Inactive", completed}}
	requested := []state{{"Requested", inProgress}, {"Closed", completed}}
	return []*itemType{
		{name: "Code Review Request", category: "CodeReviewRequest", states: requested, hidden: true},
		{name: "Code Review Response", category: "CodeReviewResponse", states: requested, hidden: true},
		{name: "Feedback Request", category: "FeedbackRequest", states: active, hidden: true},
		{name: "Feedback Response", category: "FeedbackResponse", states: active, hidden: true},
		{name: "Shared Parameter", category: "SharedParameter", states: inactive, hidden: true},
		{name: "Shared Steps", category: "SharedStep", states: active, hidden: true},
		{name: "Test Case", category: "TestCase", states: []state{{"Design", proposed}, {"Ready", inProgress}, {"Closed", completed}}},
		{name: "Test Plan", category: "TestPlan", states: inactive, hidden: true},
		{name: "Test Suite", category: "TestSuite", states: []state{{"In Progress", inProgress}, {"In Planning", inProgress}, {"Completed", completed}}, hidden: true},
	}
}

// isTool reports whether the type is one of toolTypes. No work item changes from or to such a type.
// https://learn.microsoft.com/azure/devops/boards/backlogs/move-change-type
func (t *itemType) isTool() bool { return t.hidden || t.category == "TestCase" }

func (t *itemType) has(f *field) bool { return !f.optional || slices.Contains(t.fields, f.ref) }

func (t *itemType) stateNames() []string {
	return lists.Map(t.states, func(s state) string { return s.name })
}

// descriptionField returns the large text that the type's form shows first.
func (t *itemType) descriptionField() string {
	if t.name == "Bug" {
		return fieldReproSteps
	}
	return fieldDescription
}

func (p *project) itemType(name string) (*itemType, error) {
	if found := lists.Find(p.types, func(t *itemType) bool { return strings.EqualFold(t.name, name) }); found != nil {
		return found, nil
	}
	return nil, failure(http.StatusNotFound, "WorkItemTypeNotFoundException",
		"VS402323: Work item type %s does not exist in project %s or you do not have permission to access it.", name, p.id)
}

// requirementType returns the type of the project's backlog.
func (p *project) requirementType() *itemType {
	return lists.Find(p.types, func(t *itemType) bool { return t.category == "Requirement" })
}

func (r *revision) itemType() *itemType {
	return lists.Find(r.item.project.types, func(t *itemType) bool { return t.name == r.fields[fieldType] })
}

// changeType applies a patch of System.WorkItemType. It leaves the other fields, so the same patch must set a state that the
// new type lacks. The wording of the error is not that of Azure DevOps.
// https://learn.microsoft.com/rest/api/azure/devops/wit/work-items/update#change-work-item-type
func (c *call) changeType(d *draft, name string) error {
	t, err := d.item.project.itemType(name)
	switch old := d.itemType(); {
	case err != nil:
		return err
	case t != old && (t.isTool() || old.isTool() || c.XMLProcess):
		return badRequest("The type of this work item cannot be changed.")
	}
	d.fields[fieldType] = t.name
	return nil
}

func (c *call) listTypeFields() (any, error) {
	t, err := c.project.itemType(c.PathValue("type"))
	if err != nil {
		return nil, err
	}
	var list []object
	for _, f := range lists.Filter(fields, t.has) {
		usage := object{
			"referenceName": f.ref, "name": f.name, "alwaysRequired": f.ref == fieldTitle || f.ref == fieldState,
			"defaultValue": object{fieldState: t.states[0].name, fieldPriority: "2"}[f.ref],
		}
		if c.expands("allowedValues") {
			usage["allowedValues"] = append([]string{}, f.values...)
			if f.ref == fieldState {
				usage["allowedValues"] = t.stateNames()
			}
		}
		list = append(list, usage)
	}
	return collection(list), nil
}

// render describes a type of an inherited process, which allows every transition.
func (t *itemType) render() object {
	transitions := map[string][]object{"": {{"to": t.states[0].name}}}
	var states []object
	for _, from := range t.states {
		states = append(states, object{"name": from.name, "color": "b2b2b2", "category": from.category})
		for _, to := range t.states {
			transitions[from.name] = append(transitions[from.name], object{"to": to.name})
		}
	}
	return object{
		"name": t.name, "referenceName": "Microsoft.VSTS.WorkItemTypes." + strings.ReplaceAll(t.name, " ", ""), "isDisabled": false,
		"states": states, "transitions": transitions,
	}
}

func (c *call) listTypes() (any, error) {
	return collection(lists.Map(c.project.types, (*itemType).render)), nil
}

func (c *call) getType() (any, error) {
	t, err := c.project.itemType(c.PathValue("type"))
	if err != nil {
		return nil, err
	}
	return t.render(), nil
}

func (c *call) listTypeCategories() (any, error) {
	render := func(name string, types ...*itemType) object {
		references := lists.Map(types, func(t *itemType) object { return object{"name": t.name} })
		return object{
			"name": name + " Category", "referenceName": "Microsoft." + name + "Category", "defaultWorkItemType": references[0], "workItemTypes": references,
		}
	}
	list := []object{render("Hidden", lists.Filter(c.project.types, func(t *itemType) bool { return t.hidden })...)}
	for _, t := range c.project.types {
		if t.category != "" {
			list = append(list, render(t.category, t))
		}
	}
	return collection(list), nil
}
