package day

// Stage is what a status means to the people who use it.
type Stage int

// Stages. The zero value is that of a status which the profile does not list.
const (
	New     Stage = iota + 1 // nobody has started
	Open                     // not done; the system does not show whether work has started
	Working                  // work has started
	Waiting                  // work is on hold
	Done
)

// Trigger is an event to which a system's rules react.
type Trigger string

// Triggers.
const (
	OnComment    Trigger = "comment" // a public comment or file
	OnAssignment Trigger = "assignment"
)

// Rule is a stock rule that changes the status after a write of the agent. Its result is an edit of that site.
type Rule struct {
	On   Trigger
	From []string
	To   string
}

// Profile describes a system in its own terms, independently of its connector and ready binding.
type Profile struct {
	Name   string
	Stages map[string]Stage
	// Start, Back, Hold, Resolve and Reopen are the statuses that people choose for these actions, or "" if there is none.
	Start, Back, Hold, Resolve, Reopen string
	Rules                              []Rule
	// StartsAssigned means that a ticket with an assignee cannot be new. The system stores Start instead.
	StartsAssigned bool
	// Priorities has the levels that each priority stands for, from 0 (low) to 3 (urgent). It is nil if the
	// system has none.
	Priorities map[string][]int
	// Contractor is the assignee who works for both companies, or "" if the system does not show addresses.
	Contractor string
	// Staff are the other assignees. NewDay sets it.
	Staff []string
	// Notes means that the system has internal comments.
	Notes bool
	// AppendOnly means that nobody can edit a comment.
	AppendOnly bool
	// HelpDesk means that customers read the public comments, so that the partner's must arrive as internal ones.
	HelpDesk bool
	// PublicFiles means that the customer of a help desk can see every file that is added through its API.
	PublicFiles            bool
	Labels, SpacesInLabels bool
	// ShareLabel is the label that a ticket needs in order to be shared, or "" if all are.
	ShareLabel string

	// The following describe a template. SharesNone means that the company's own tickets are private.
	SharesNone bool
	// Keeps has the fields that the partner's edits must not change.
	Keeps []string
	// ResolvedNote is a text of the internal note that a ticket gets each time the partner resolves its copy, or "".
	ResolvedNote string
	// SameCompany means that one company has both systems. They then share each status that has the same name in both.
	SameCompany bool
}

// refuses reports whether t has the status that the system stores in place of one at the stage sent.
func (p Profile) refuses(t Ticket, sent Stage) bool {
	return p.StartsAssigned && sent == New && t.Fields[fieldAssignee] != "" && t.Fields[fieldStatus] == p.Start
}

// Profiles returns the profile of each system, by the name of its simulator or connector.
func Profiles() map[string]Profile {
	const contractor = "bob@example.com"
	jiraPriorities := map[string][]int{"Lowest": {0}, "Low": {0}, "Medium": {1}, "High": {2}, "Highest": {3}}
	return map[string]Profile{
		"jira": {
			Name:   "Jira",
			Stages: map[string]Stage{"To Do": New, "In Progress": Working, "In Review": Working, "On Hold": Waiting, "Done": Done},
			Start:  "In Progress", Back: "To Do", Hold: "On Hold", Resolve: "Done", Reopen: "To Do",
			Priorities: jiraPriorities, Contractor: "bob", Notes: true, Labels: true,
		},
		"jsm": {
			Name: "JSM",
			Stages: map[string]Stage{
				"Waiting for support": Open, "In Progress": Working, "Escalated": Working, "Waiting for customer": Waiting, "Pending": Waiting,
				"Resolved": Done, "Closed": Done, "Canceled": Done,
			},
			Start: "In Progress", Hold: "Pending", Resolve: "Resolved", Reopen: "Waiting for support",
			Rules: []Rule{
				{OnComment, []string{"Waiting for support"}, "Waiting for customer"},
				{OnComment, []string{"Waiting for customer", "Resolved"}, "Waiting for support"}, // the agent is the reporter of a copy
			},
			Priorities: jiraPriorities, Contractor: "bob", Notes: true, HelpDesk: true, Labels: true,
		},
		"servicenow": {
			Name:   "ServiceNow",
			Stages: map[string]Stage{"New": New, "In Progress": Working, "On Hold": Waiting, "Resolved": Done, "Closed": Done, "Canceled": Done},
			Start:  "In Progress", Back: "New", Hold: "On Hold", Resolve: "Resolved", Reopen: "In Progress",
			Rules: []Rule{{OnAssignment, []string{"New"}, "In Progress"}}, StartsAssigned: true,
			Priorities: map[string][]int{"5 - Planning": {0}, "4 - Low": {0}, "3 - Moderate": {1}, "2 - High": {2}, "1 - Critical": {3}},
			Contractor: contractor, Notes: true, AppendOnly: true, HelpDesk: true, PublicFiles: true,
		},
		"zendesk": {
			Name:   "Zendesk",
			Stages: map[string]Stage{"new": Open, "open": Open, "pending": Waiting, "hold": Waiting, "solved": Done, "closed": Done},
			Start:  "open", Hold: "hold", Resolve: "solved", Reopen: "open",
			Rules:      []Rule{{OnAssignment, []string{"new"}, "open"}},
			Priorities: map[string][]int{"low": {0}, "normal": {1}, "high": {2}, "urgent": {3}},
			Contractor: contractor, Notes: true, AppendOnly: true, HelpDesk: true, Labels: true, ShareLabel: "escalate",
		},
		"azuredevops": {
			Name:   "Azure DevOps",
			Stages: map[string]Stage{"To Do": New, "Doing": Working, "Done": Done},
			Start:  "Doing", Back: "To Do", Resolve: "Done", Reopen: "To Do",
			Priorities: map[string][]int{"3": {0}, "2": {1}, "1": {2, 3}},
			Contractor: contractor, Labels: true, SpacesInLabels: true,
		},
		"salesforce": {
			Name:   "Salesforce",
			Stages: map[string]Stage{"New": New, "Working": Working, "Escalated": Working, "On Hold": Waiting, "Closed": Done},
			Start:  "Working", Back: "New", Hold: "On Hold", Resolve: "Closed", Reopen: "Working",
			Priorities: map[string][]int{"Low": {0}, "Medium": {1}, "High": {2, 3}},
			Contractor: contractor, Notes: true, HelpDesk: true,
		},
		"github": {
			Name:    "GitHub",
			Stages:  map[string]Stage{"open": Open, "closed": Done},
			Resolve: "closed", Reopen: "open",
			Labels: true, SpacesInLabels: true,
		},
		"gitea": {
			Name:    "Gitea",
			Stages:  map[string]Stage{"open": Open, "closed": Done},
			Resolve: "closed", Reopen: "open",
			Labels: true, SpacesInLabels: true,
		},
		"redmine": {
			Name:   "Redmine",
			Stages: map[string]Stage{"New": New, "In Progress": Working, "Feedback": Waiting, "Resolved": Done, "Closed": Done, "Rejected": Done},
			Start:  "In Progress", Back: "New", Hold: "Feedback", Resolve: "Resolved", Reopen: "In Progress",
			Priorities: map[string][]int{"Low": {0}, "Normal": {1}, "High": {2}, "Urgent": {3}, "Immediate": {3}},
			Notes:      true,
		},
		"rt": {
			Name:   "RT",
			Stages: map[string]Stage{"new": New, "open": Working, "stalled": Waiting, "resolved": Done, "rejected": Done},
			Start:  "open", Back: "new", Hold: "stalled", Resolve: "resolved", Reopen: "open",
			// The stock scrip "On Correspond Open Inactive Tickets". To RT, a new ticket is not active yet.
			Rules:      []Rule{{OnComment, []string{"new", "resolved", "rejected"}, "open"}},
			Priorities: map[string][]int{"0": {0}, "50": {1}, "100": {2, 3}},
			Notes:      true, AppendOnly: true, HelpDesk: true,
		},
	}
}
