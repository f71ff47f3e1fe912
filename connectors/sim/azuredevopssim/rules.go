package azuredevopssim

import (
	"cmp"
	"net/http"
)

const (
	fieldReason = "System.Reason"
	commonField = "Microsoft.VSTS.Common."
)

func (c *call) isAdmin() bool { return c.user == c.person() || c.user == syncUser && c.server.Admin }

func denied(permission string) error {
	return failure(http.StatusForbidden, "AccessCheckException", "Access Denied: the account needs the following permission to perform this action: %s", permission)
}

// defaultReasons has the reason for entering a state, by "STATE" or "TYPE/STATE". A real process also
// distinguishes the state that is left.
// https://learn.microsoft.com/azure/devops/boards/work-items/workflow-and-state-categories
var defaultReasons = map[string]string{
	"To Do": "Added to backlog", "Doing": "Started", "Done": "Completed",
	"New": "New", "Active": "Implementation started", "Resolved": "Code complete and unit tests pass", "Closed": "Acceptance tests pass",
	"Approved": "Approved by the Product Owner", "Committed": "Commitment made by the team", "In Progress": "Work started",
	"Open": "New impediment", "Removed": "Removed from the backlog",
	"Bug/Active": "Approved", "Bug/Resolved": "Fixed", "Bug/Closed": "Verified",
}

// applyStateRules runs the system rules of the processes on a stamped revision. Their
// changes are part of that revision, and so have its author.
// https://learn.microsoft.com/azure/devops/boards/queries/query-by-workflow-changes
func (c *call) applyStateRules(r *revision) {
	var before object
	if r.rev > 1 {
		before = r.item.current().fields
	}
	state := text(r.fields[fieldState])
	if before[fieldState] == state {
		return
	}
	r.fields[commonField+"StateChangeDate"] = formatTime(r.at)
	if r.fields[fieldReason] == before[fieldReason] {
		r.fields[fieldReason] = cmp.Or(defaultReasons[text(r.fields[fieldType])+"/"+state], defaultReasons[state], "New")
	}
	// Entering a category records who did so and when, and clears the fields of the later ones.
	stage := map[string]int{"Doing": 1, "Active": 1, "Committed": 1, "In Progress": 1, "Resolved": 2, "Done": 3, "Closed": 3}[state]
	for i, name := range []string{"Activated", "Resolved", "Closed"} {
		if by, date := commonField+name+"By", commonField+name+"Date"; i+1 == stage {
			r.fields[by], r.fields[date] = c.user, formatTime(r.at)
		} else if i+1 > stage {
			delete(r.fields, by)
			delete(r.fields, date)
		}
	}
	// The Agile process returns a resolved bug to its creator, unless the same edit assigns it.
	// https://learn.microsoft.com/previous-versions/visualstudio/visual-studio-2010/dd997872(v=vs.100)
	if !c.server.NoRules && r.fields[fieldType] == "Bug" && state == "Resolved" && r.fields[fieldAssignee] == before[fieldAssignee] {
		r.fields[fieldAssignee] = r.fields["System.CreatedBy"]
	}
}
