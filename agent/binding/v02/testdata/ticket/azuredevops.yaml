# The ready binding of Azure DevOps for the built-in ticket pact, generated from your account.
# In a map, all values of a list are read, and the first is written. Other members never see this file.
apiVersion: entente/v1
kind: Binding
metadata: {name: acme-sys}
pact: ticket@1
system:
  connection: sys
  connector: azuredevops
  scope: {project: Fabrikam}
share_number: true  # the other members see each record's number and URL
notes: {links: true, edits: true, commands: true}  # in internal notes, if the system has those, users see the partners' numbers and lost edits, and can write /link or /sync
role: team
manual: true
fields:
  title: {field: System.Title, direction: receive}
  description: {field: System.Description, direction: receive}
  status:
    field: System.State
    map: {open: To Do, in_progress: Doing, done: Done}
    unmapped: category
  priority:
    field: Microsoft.VSTS.Common.Priority
    map: {low: "4", normal: "3", high: "2", urgent: "1"}
    unmapped: category
    direction: receive
  # Work items have no internal comments: the partner sees the whole discussion.
  comments: comments
  attachments: {field: attachments}
