package jirasim

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// object is a JSON object in a request or a response.
type object = map[string]any

// item is a value that an administrator configures, such as a priority, a
// status, a component or an option of a select list.
type item struct {
	// resource is the item's segment in the REST path.
	resource, id, name string
	// extra holds the other members of its JSON form.
	extra object
}

func newItems(resource string, firstID int, extra object, names ...string) []*item {
	items := make([]*item, len(names))
	for i, name := range names {
		items[i] = &item{resource, strconv.Itoa(firstID + i), name, extra}
	}
	return items
}

func newStatus(id, name string, category object) *item {
	return &item{"status", id, name, object{"description": "", "statusCategory": category}}
}

func newIssueType(id, name string, level int) *item {
	return &item{"issuetype", id, name, object{"description": "", "subtask": level < 0, "hierarchyLevel": level}}
}

// hierarchyLevel is 1 for an epic, 0 for a standard issue type and -1 for a subtask.
func (it *item) hierarchyLevel() int { return it.extra["hierarchyLevel"].(int) }

var (
	categoryNew      = object{"id": 2, "key": "new", "colorName": "blue-gray", "name": "To Do"}
	categoryProgress = object{"id": 4, "key": "indeterminate", "colorName": "yellow", "name": "In Progress"}
	categoryDone     = object{"id": 3, "key": "done", "colorName": "green", "name": "Done"}

	statusToDo       = newStatus("10000", "To Do", categoryNew)
	statusInProgress = newStatus("3", "In Progress", categoryProgress)
	statusDone       = newStatus("10001", "Done", categoryDone)
	statusOpen       = newStatus("1", "Open", categoryNew)
	statusResolved   = newStatus("5", "Resolved", categoryDone)
	statusClosed     = newStatus("6", "Closed", categoryDone)
	statusInReview   = newStatus("10007", "In Review", categoryProgress)
	statusOnHold     = newStatus("10008", "On Hold", categoryProgress)
	statuses         = []*item{statusToDo, statusOpen, statusInProgress, statusInReview, statusOnHold, statusDone, statusResolved, statusClosed}

	issueTypes = []*item{
		newIssueType("10001", "Task", 0), newIssueType("10002", "Bug", 0),
		newIssueType("10000", "Epic", 1), newIssueType("10003", "Subtask", -1), newIssueType("10004", "Story", 0),
	}

	priorities      = newItems("priority", 1, nil, "Highest", "High", "Medium", "Low", "Lowest")
	defaultPriority = priorities[2]
	resolutions     = newItems("resolution", 10000, nil, "Done", "Won't Do", "Duplicate", "Cannot Reproduce")

	securityLevels = newItems("securitylevel", 10000, object{"description": ""}, "Internal", "Confidential")
	// confidential hides an issue from the sync account.
	confidential = securityLevels[1]

	linkTypes = []*item{
		{"issueLinkType", "10000", "Blocks", object{"inward": "is blocked by", "outward": "blocks"}},
		{"issueLinkType", "10001", "Cloners", object{"inward": "is cloned by", "outward": "clones"}},
		{"issueLinkType", "10002", "Duplicate", object{"inward": "is duplicated by", "outward": "duplicates"}},
		{"issueLinkType", "10003", "Relates", object{"inward": "relates to", "outward": "relates to"}},
	}

	// audiences lists the roles and groups that a comment or a worklog can be
	// restricted to. The sync account belongs to all but managers.
	audiences = map[string][]string{
		"role":  {"Administrators", InternalRole, "Service Desk Team"},
		"group": {"jira-administrators", "jira-software-users", managers},
	}
)

const managers = "managers"

type transition struct {
	id, name string
	// from is nil for a transition that is available in every status.
	from []*item
	to   *item
	// needsResolution marks a transition whose screen has a required resolution.
	needsResolution bool
	// needsComment marks one with a screen and a validator that asks for a comment.
	needsComment bool
}

type project struct {
	id, key, name, typeKey string
	// statuses starts with the status of a new issue.
	statuses             []*item
	transitions          []transition
	components, versions []*item
	sprints              []*item
	lastNumber           int
	teamManaged          bool
	// These are set if Jira Service Management is installed.
	deskID                      string
	requestTypes, organizations []*item
}

func newProjects() []*project {
	unreleased := object{"archived": false, "released": false}
	return []*project{{
		id: "10000", key: Project, name: "Operations", typeKey: "software",
		statuses: []*item{statusToDo, statusInProgress, statusInReview, statusOnHold, statusDone},
		transitions: []transition{
			{id: "11", name: "To Do", to: statusToDo},
			{id: "21", name: "In Progress", to: statusInProgress},
			{id: "31", name: "Done", to: statusDone},
			{id: "41", name: "In Review", to: statusInReview},
			{id: "51", name: "On Hold", to: statusOnHold},
		},
		components: newItems("component", 10000, nil, "Backend", "Frontend", "Network"),
		versions:   newItems("version", 10000, unreleased, "1.0", "1.1", "2.0"),
	}, {
		id: "10001", key: StrictProject, name: "Support", typeKey: "service_desk",
		statuses: []*item{statusOpen, statusInProgress, statusResolved, statusClosed},
		transitions: []transition{
			{id: "4", name: "Start Progress", from: []*item{statusOpen}, to: statusInProgress},
			{id: "301", name: "Stop Progress", from: []*item{statusInProgress}, to: statusOpen},
			{id: "5", name: "Resolve Issue", from: []*item{statusInProgress}, to: statusResolved, needsResolution: true},
			{id: "701", name: "Close Issue", from: []*item{statusResolved}, to: statusClosed},
			{id: "3", name: "Reopen Issue", from: []*item{statusResolved, statusClosed}, to: statusOpen},
		},
		components: newItems("component", 10010, nil, "Billing", "Hardware"),
		versions:   newItems("version", 10010, unreleased, "2026.1"),
	}}
}

// user is an account. Cloud identifies it by accountID, Data Center by name.
type user struct {
	accountID, key, name, displayName, email string
	hideEmail, inactive                      bool
}

var (
	syncUser = &user{accountID: "712020:0b5f6c1e-8a52-4d0e-9c57-3f1d2a7e4b10", key: "JIRAUSER10000", name: "sync", displayName: "Sync Account", email: "sync@example.com"}
	// automationUser is the default actor of rules on Cloud. It has no address and cannot sign in.
	automationUser = &user{accountID: "557058:f58131cb-b67d-43c7-b30d-6b58d40bd077", displayName: "Automation for Jira", hideEmail: true}
)

// newUser returns the n-th account of a company. An Atlassian account has one ID on all sites.
func newUser(p simkit.Person, n int) *user {
	id := "5b10a2844c20165700ede20" + strconv.Itoa(n)
	if !strings.HasSuffix(p.Email, "@example.com") {
		id = fmt.Sprintf("%.12x", sha256.Sum256([]byte(p.Email)))
	}
	return &user{
		accountID: id, key: "JIRAUSER1000" + strconv.Itoa(n), name: p.Login, displayName: p.Name, email: p.Email,
		hideEmail: p.Hidden, inactive: p.Inactive,
	}
}

func (u *user) token() string { return u.name + "-token" }

// field describes an issue field.
type field struct {
	id, name string
	// kind is the schema type of the value, or of each element if array is set.
	kind  string
	array bool
	// rich marks a string that holds ADF on Cloud and wiki markup on Data Center.
	rich bool
	// custom is a custom field's type key, without the prefix of Jira's own types.
	custom string
	// clauses are the JQL names of a system field, if they differ from its ID.
	clauses      []string
	unsearchable bool
	// logName is the field's name in the changelog, if that is not its ID.
	logName string
	// onScreen reports whether the create and edit screens have the field.
	onScreen, required bool
	options            []*item
	// children has the second level of a cascading select.
	children map[*item][]*item
}

var fields = []*field{
	{id: "summary", name: "Summary", kind: "string", onScreen: true, required: true},
	{id: "issuetype", name: "Issue Type", kind: "issuetype", clauses: []string{"issuetype", "type"}, onScreen: true, required: true, options: issueTypes},
	{id: "project", name: "Project", kind: "project", onScreen: true, required: true},
	{id: "description", name: "Description", kind: "string", rich: true, onScreen: true},
	{id: "environment", name: "Environment", kind: "string", rich: true, onScreen: true},
	{id: "priority", name: "Priority", kind: "priority", onScreen: true, options: priorities},
	{id: "assignee", name: "Assignee", kind: "user", onScreen: true},
	{id: "reporter", name: "Reporter", kind: "user", onScreen: true, required: true},
	{id: "duedate", name: "Due date", kind: "date", clauses: []string{"due", "duedate"}, onScreen: true},
	{id: "labels", name: "Labels", kind: "string", array: true, onScreen: true},
	{id: "components", name: "Components", kind: "component", array: true, clauses: []string{"component"}, logName: "Component", onScreen: true},
	{id: "fixVersions", name: "Fix versions", kind: "version", array: true, clauses: []string{"fixVersion"}, logName: "Fix Version", onScreen: true},
	{id: "versions", name: "Affects versions", kind: "version", array: true, clauses: []string{"affectedVersion"}, logName: "Version", onScreen: true},
	{id: "security", name: "Security Level", kind: "securitylevel", clauses: []string{"level"}, onScreen: true, options: securityLevels},
	{id: "parent", name: "Parent", kind: "issuelink", logName: "IssueParentAssociation", onScreen: true},
	{id: "resolution", name: "Resolution", kind: "resolution", options: resolutions},
	{id: "status", name: "Status", kind: "status", options: statuses},
	{id: "creator", name: "Creator", kind: "user"},
	{id: "created", name: "Created", kind: "datetime", clauses: []string{"created", "createdDate"}},
	{id: "updated", name: "Updated", kind: "datetime", clauses: []string{"updated", "updatedDate"}},
	{id: "resolutiondate", name: "Resolved", kind: "datetime", clauses: []string{"resolutiondate", "resolved"}},
	{id: "timespent", name: "Time Spent", kind: "number", unsearchable: true},
	{id: "comment", name: "Comment", kind: "comments-page", unsearchable: true},
	{id: "worklog", name: "Log Work", kind: "worklog", array: true, unsearchable: true},
	{id: "attachment", name: "Attachment", kind: "attachment", array: true, unsearchable: true},
	{id: "issuelinks", name: "Linked Issues", kind: "issuelinks", array: true, unsearchable: true},
	{id: "subtasks", name: "Sub-tasks", kind: "issuelinks", array: true, unsearchable: true},

	sprintField,
	{id: "customfield_10050", name: "External ID", kind: "string", custom: "textfield", onScreen: true},
	{id: "customfield_10051", name: "Root Cause", kind: "string", rich: true, custom: "textarea", onScreen: true},
	{id: "customfield_10052", name: "Cost", kind: "number", custom: "float", onScreen: true},
	{id: "customfield_10053", name: "Start date", kind: "date", custom: "datepicker", onScreen: true},
	{id: "customfield_10054", name: "Detected At", kind: "datetime", custom: "datetime", onScreen: true},
	{id: "customfield_10055", name: "Severity", kind: "option", custom: "select", onScreen: true, options: newItems("customFieldOption", 10020, nil, "Critical", "Major", "Minor")},
	{id: "customfield_10056", name: "Regions", kind: "option", array: true, custom: "multiselect", onScreen: true, options: newItems("customFieldOption", 10030, nil, "Americas", "APAC", "EMEA")},
	{id: "customfield_10057", name: "Tags", kind: "string", array: true, custom: "labels", onScreen: true},
	{id: "customfield_10058", name: "Approver", kind: "user", custom: "userpicker", onScreen: true},
}

func (s *Site) fieldByID(id string) *field {
	return find(s.fields, func(f *field) bool { return f.id == id })
}

func (f *field) customID() int {
	n, _ := strconv.Atoi(strings.TrimPrefix(f.id, "customfield_"))
	return n
}

func (f *field) clauseNames() []string {
	if f.custom != "" {
		return []string{"cf[" + strconv.Itoa(f.customID()) + "]", f.name}
	}
	if f.clauses == nil && !f.unsearchable {
		return []string{f.id}
	}
	return append([]string{}, f.clauses...)
}

func (f *field) schema() object {
	s := object{"type": f.kind}
	if f.array {
		s["type"], s["items"] = "array", f.kind
	}
	switch {
	case f.custom == "":
		s["system"] = f.id
	case strings.Contains(f.custom, ":"):
		s["custom"], s["customId"] = f.custom, f.customID()
	default:
		s["custom"], s["customId"] = "com.atlassian.jira.plugin.system.customfieldtypes:"+f.custom, f.customID()
	}
	return s
}

// navigable reports whether "*navigable" selects the field.
func (f *field) navigable() bool {
	return f.id != "comment" && f.id != "worklog" && f.id != "attachment"
}

// choices returns the items that the field can hold in a project.
func (f *field) choices(p *project) []*item {
	switch f.kind {
	case "component":
		return p.components
	case "version":
		return p.versions
	case "status":
		return p.statuses
	case requestTypeField.kind:
		return p.requestTypes
	case organizationsField.kind:
		return p.organizations
	}
	return f.options
}

// find returns the first element that matches, or nil.
func find[T any](list []*T, match func(*T) bool) *T {
	return lists.Find(list, match)
}

// filter returns the elements that match in a new slice.
func filter[T any](list []T, match func(T) bool) []T { return lists.Filter(list, match) }

// each maps a list to a JSON array, which is never null.
func each[T, R any](list []T, f func(T) R) []R { return simkit.Map(list, f) }
