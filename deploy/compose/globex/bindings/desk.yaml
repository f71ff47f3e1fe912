apiVersion: entente/v1
kind: Binding
metadata: {name: globex-desk}
pact: ticket@1
system: {connection: desk, connector: servicenow, scope: {table: incident}}
fields:
  title: short_description
  description: description
  status:
    field: state
    map:                                # all values of a list are read; the first is written
      open: "1"                         # New
      in_progress: ["2", "3"]           # In Progress, On Hold
      done: ["6", "7", "8"]             # Resolved, Closed, Canceled
    with: {done: {close_code: Solution provided, close_notes: Resolved in the linked ticket.}}
  priority:
    fields: [impact, urgency]           # ServiceNow derives the priority from these
    map:
      urgent: [["1", "1"]]
      high: [["2", "1"], ["1", "2"]]
      normal: [["2", "2"], ["1", "3"], ["3", "1"]]
      low: [["3", "2"], ["2", "3"], ["3", "3"]]
  assignee: {field: assigned_to, match_by: email, unmapped: keep}
  comments: comments                    # work notes are not shared
  attachments: attachments
