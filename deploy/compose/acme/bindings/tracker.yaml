apiVersion: entente/v1
kind: Binding
metadata: {name: acme-tracker}
pact: ticket@1
system: {connection: tracker, connector: jira, scope: {project: OPS}}
fields:
  title: summary
  description: description
  status:
    field: status
    via: transition
    map: {open: To Do, in_progress: In Progress, done: Done}
  priority:
    field: priority
    map: {low: [Low, Lowest], normal: Medium, high: High, urgent: Highest}
  assignee: {field: assignee, match_by: email, unmapped: keep}
  labels: labels
  comments: comments                    # restricted comments are not shared
  attachments: attachments
