package azuredevopssim

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// Reference names of fields.
const (
	fieldArea        = "System.AreaPath"
	fieldAssignee    = "System.AssignedTo"
	fieldDescription = "System.Description"
	fieldDiscussion  = "System.History"
	fieldDueDate     = "Microsoft.VSTS.Scheduling.DueDate"
	fieldEffort      = "Microsoft.VSTS.Scheduling.Effort"
	fieldIteration   = "System.IterationPath"
	fieldPriority    = "Microsoft.VSTS.Common.Priority"
	fieldReproSteps  = "Microsoft.VSTS.TCM.ReproSteps"
	fieldState       = "System.State"
	fieldStoryPoints = "Microsoft.VSTS.Scheduling.StoryPoints"
	fieldTags        = "System.Tags"
	fieldTitle       = "System.Title"
	fieldType        = "System.WorkItemType"
)

type user struct {
	id, name, displayName, email string
	removed                      bool // from the organization
}

func (u *user) token() string { return u.name + "-token" }

var syncUser = &user{id: "0b1f6c52-3e0a-6d11-8a55-1c9a7e3b2d01", name: "sync", displayName: "Sync Service", email: "sync@example.com"}

func (o *Organization) addUsers() {
	o.users = []*user{syncUser}
	for i, p := range o.server.People().Staff {
		o.users = append(o.users, &user{"0b1f6c52-3e0a-6d11-8a55-1c9a7e3b2d0" + strconv.Itoa(i+2), p.Login, p.Name, p.Email, p.Inactive})
	}
}

// person returns the account of the Tracker.
func (o *Organization) person() *user { return o.users[1] }

func (o *Organization) uniqueName(u *user) string {
	if o.isServices() {
		return u.email
	}
	return `CORP\` + u.name
}

func (o *Organization) findUser(name string) *user {
	return lists.Find(o.users, func(u *user) bool {
		return !u.removed && (strings.EqualFold(name, o.uniqueName(u)) || name == u.displayName)
	})
}

func findFold(list []string, s string) string {
	return lists.Find(list, func(e string) bool { return strings.EqualFold(e, s) })
}

type field struct {
	ref, name, kind string
	computed        bool
	optional        bool // only some types have it
	values          []string
}

var fields = []*field{
	{ref: "System.Id", name: "ID", kind: "integer", computed: true},
	{ref: "System.Rev", name: "Rev", kind: "integer", computed: true},
	{ref: "System.TeamProject", name: "Team Project", kind: "string", computed: true},
	{ref: fieldType, name: "Work Item Type", kind: "string"},
	{ref: "System.CreatedBy", name: "Created By", kind: "identity", computed: true},
	{ref: "System.CreatedDate", name: "Created Date", kind: "dateTime", computed: true},
	{ref: "System.ChangedBy", name: "Changed By", kind: "identity", computed: true},
	{ref: "System.ChangedDate", name: "Changed Date", kind: "dateTime", computed: true},
	{ref: "System.CommentCount", name: "Comment Count", kind: "integer", computed: true},
	{ref: "System.HyperLinkCount", name: "Hyperlink Count", kind: "integer", computed: true},
	{ref: fieldArea, name: "Area Path", kind: "treePath"},
	{ref: fieldIteration, name: "Iteration Path", kind: "treePath"},
	{ref: fieldTitle, name: "Title", kind: "string"},
	{ref: fieldState, name: "State", kind: "string"},
	{ref: fieldReason, name: "Reason", kind: "string"},
	{ref: commonField + "StateChangeDate", name: "State Change Date", kind: "dateTime", computed: true},
	{ref: commonField + "ActivatedBy", name: "Activated By", kind: "identity", computed: true},
	{ref: commonField + "ActivatedDate", name: "Activated Date", kind: "dateTime", computed: true},
	{ref: commonField + "ResolvedBy", name: "Resolved By", kind: "identity", computed: true},
	{ref: commonField + "ResolvedDate", name: "Resolved Date", kind: "dateTime", computed: true},
	{ref: commonField + "ClosedBy", name: "Closed By", kind: "identity", computed: true},
	{ref: commonField + "ClosedDate", name: "Closed Date", kind: "dateTime", computed: true},
	{ref: fieldAssignee, name: "Assigned To", kind: "identity"},
	{ref: fieldDescription, name: "Description", kind: "html"},
	{ref: fieldDiscussion, name: "History", kind: "history"},
	{ref: fieldTags, name: "Tags", kind: "plainText"},
	{ref: fieldPriority, name: "Priority", kind: "integer", values: []string{"1", "2", "3", "4"}},
	{ref: fieldEffort, name: "Effort", kind: "double", optional: true},
	{ref: fieldStoryPoints, name: "Story Points", kind: "double", optional: true},
	{ref: fieldDueDate, name: "Due Date", kind: "dateTime", optional: true},
	{ref: fieldReproSteps, name: "Repro Steps", kind: "html", optional: true},
	{ref: "Custom.Blocking", name: "Blocking", kind: "boolean", optional: true},
	{ref: "Custom.Deadline", name: "Deadline", kind: "dateTime", optional: true},
	{ref: "Custom.Resolution", name: "Resolution", kind: "string", optional: true, values: []string{"Fixed", "Rejected"}},
}

func findField(name string) *field {
	return lists.Find(fields, func(f *field) bool { return strings.EqualFold(f.ref, name) || strings.EqualFold(f.name, name) })
}

type project struct {
	id, name          string
	types             []*itemType
	areas, iterations []string
}

var projects = []*project{
	{id: "6ce954b1-ce1f-45d1-b94d-e6bf2464ba01", name: Project, types: basicTypes(), areas: []string{"Web", "Security"}, iterations: []string{"Sprint 1"}},
	{id: "6ce954b1-ce1f-45d1-b94d-e6bf2464ba02", name: AgileProject, types: agileTypes(), iterations: []string{"Iteration 1", "Iteration 2"}},
	{id: "6ce954b1-ce1f-45d1-b94d-e6bf2464ba03", name: ScrumProject, types: scrumTypes(), iterations: []string{"Sprint 1", "Sprint 2"}},
}

func findProject(ref string) *project {
	return lists.Find(projects, func(p *project) bool { return strings.EqualFold(p.name, ref) || p.id == ref })
}

// paths returns the values of the area or the iteration field.
func (o *Organization) paths(p *project, ref string) []string {
	paths := []string{p.name}
	for _, name := range map[string][]string{fieldArea: p.areas, fieldIteration: slices.Concat(p.iterations, o.iterations[p])}[ref] {
		paths = append(paths, p.name+`\`+name)
	}
	return paths
}

func collection[T any](values []T) object {
	return object{"count": len(values), "value": append([]T{}, values...)}
}

func (c *call) listFields() (any, error) {
	var list []object
	for _, f := range fields {
		kind := f.kind
		if kind == "identity" {
			kind = "string"
		}
		list = append(list, object{
			"referenceName": f.ref, "name": f.name, "type": kind, "usage": "workItem", "isIdentity": f.kind == "identity",
			"readOnly": f.computed && f.kind == "integer", "isPicklistSuggested": false,
		})
	}
	return collection(list), nil
}

// createIteration adds an iteration below the root. The wording of the error is not that of Azure DevOps.
func (c *call) createIteration() (any, error) {
	var body struct{ Name string }
	if err := c.Decode(&body); err != nil || body.Name == "" {
		return nil, badRequest("The node needs a name.")
	}
	if findFold(c.paths(c.project, fieldIteration), c.project.name+`\`+body.Name) != "" {
		return nil, failure(http.StatusConflict, "ClassificationNodeDuplicateNameException", "VS402371: The name is already in use under this parent.")
	}
	c.iterations[c.project] = append(c.iterations[c.project], body.Name)
	return object{"name": body.Name, "structureType": "iteration", "hasChildren": false}, nil
}

func (c *call) listNodes() (any, error) {
	root := func(kind, label string, names []string) object {
		path := `\` + c.project.name + `\` + label
		n := object{"name": c.project.name, "structureType": kind, "path": path, "hasChildren": len(names) > 0}
		var children []object
		for _, name := range names {
			children = append(children, object{"name": name, "structureType": kind, "path": path + `\` + name, "hasChildren": false})
		}
		if children != nil && c.Number("$depth", 0) > 0 {
			n["children"] = children
		}
		return n
	}
	return collection([]object{root("area", "Area", c.project.areas), root("iteration", "Iteration", slices.Concat(c.project.iterations, c.iterations[c.project]))}), nil
}
