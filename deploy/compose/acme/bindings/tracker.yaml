apiVersion: entente/v1
kind: Binding
metadata: {name: acme-tracker}
pact: ticket@1
system: {connection: tracker, connector: sandbox}
fields:
  title: title
  description: description
  status:
    field: status
    map:                                # all values of a list are read; the first is written
      open: New
      in_progress: [In Progress, On Hold]
      done: [Resolved, Closed]
  priority:
    field: priority
    map: {low: Low, normal: Normal, high: High, urgent: Urgent}
  assignee: {field: assignee, match_by: email, unmapped: keep}
  labels: labels
  comments: {field: comments}           # internal comments are not shared
  attachments: {field: attachments, max: 64 MiB}
