# Generated binding for system ops of site acme. Suggestions marked UNSURE are not active.
# Review each one, then uncomment, change or delete it.
apiVersion: entente/v1
kind: Binding
metadata: {name: acme-ops}
pact: tickets@1
system: {name: ops, connector: jira}
fields:
  assignee: {field: assignee, match_by: email, unmapped: keep}
  billed:
    field: customfield_10400
    map:
      true: "Yes"
      false: "No"
    unmapped: hold
  comments: {field: comments}
  # UNSURE description: no similar local field
  # UNSURE due: no similar local field
  files: {field: attachments}
  impact_note: {field: customfield_10231, direction: send}
  labels: labels
  priority:
    field: priority
    map:
      urgent: Highest
      high: High
      normal: Medium
      low: Low   # UNSURE: or [Low, Lowest]
    unmapped: hold
  status:
    field: status
    map:
      new: [Backlog, To Do]
      in_progress: In Progress
      on_hold: Blocked
      resolved: Done
      # closed: {write: Done}   # UNSURE: no exact match; this is the closest option
    unmapped: hold
  title: summary
  # UNSURE version: no similar local field
