# The ready binding of Jira for the built-in ticket pact, generated from your account.
# In a map, all values of a list are read, and the first is written. Other members never see this file.
apiVersion: entente/v1
kind: Binding
metadata: {name: acme-sys}
pact: ticket@1
system:
  connection: sys
  connector: jira
  scope: {internal_role: Developers, project: OPS}
share_number: true  # the other members see each record's number and URL
notes: {links: true, edits: true, commands: true}  # in internal notes, if the system has those, users see the partners' numbers and lost edits, and can write /link or /sync
fields:
  title: summary
  description: description
  status:
    field: status
    via: transition
    map:
      open: To Do
      in_progress: [In Progress, In Review, On Hold]
      done: Done
    with: {done: {resolution: Done}}   # if the transition asks for it
    unmapped: category
  priority:
    field: priority
    map: {low: [Low, Lowest], normal: Medium, high: High, urgent: Highest}
    unmapped: category
  assignee: {field: assignee, match_by: email, unmapped: keep}
  labels: labels
  comments: comments
  attachments: {field: attachments}
