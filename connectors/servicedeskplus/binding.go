package servicedeskplus

import (
	"fmt"

	"github.com/entente-sync/entente/connectors"
)

// ticketBinding maps the default statuses and priorities of requests. It leaves out
// labels, because tags can only be replaced as a whole, which would undo concurrent edits.
const ticketBinding = `fields:
  title: subject
  description: description
  status:
    field: status
    map:                                # all values of a list are read; the first is written
      open: [Open, Assigned]
      in_progress: [In Progress, %[1]s]
      waiting: %[1]s
      done: [Resolved, Closed, %[2]s]
    unmapped: hold
  priority:
    field: priority
    map: {low: Low, normal: Normal, high: Medium, urgent: High}   # the four default priorities, in order
    unmapped: hold
  assignee: {field: technician, match_by: email, unmapped: keep}
  type:
    field: request_type
    map: {bug: Incident, question: Request For Information, task: {write: Incident}, feature: {write: Incident}, epic: {write: Incident}, subtask: {write: Incident}}
    unmapped: keep
  reporter: {field: requester, match_by: email}
  due_date: {field: due_by_time, direction: send}   # the deadline of the SLA
  comments: comments   # only the notes that are shown to the requester
  attachments: {field: attachments, max: 10 MiB}
`

func binding(pact string, options any) string {
	switch {
	case pact != "ticket":
		return ""
	case connectors.Settings[Options](options).Deployment == OnPremises:
		return fmt.Sprintf(ticketBinding, "Onhold", "Cancelled")
	}
	return fmt.Sprintf(ticketBinding, "On Hold", "Canceled")
}
