# The ready binding of ServiceDesk Plus for the built-in ticket pact, generated from your account.
# In a map, all values of a list are read, and the first is written. Other members never see this file.
apiVersion: entente/v1
kind: Binding
metadata: {name: acme-sys}
pact: ticket@1
system:
  connection: sys
  connector: servicedeskplus
  scope: {correlation_field: udf_char1, link_field: udf_char2}
share_number: true  # the other members see each record's number and URL
notes: {links: true, edits: true, commands: true}  # in internal notes, if the system has those, users see the partners' numbers and lost edits, and can write /link or /sync
fields:
  title: subject
  description: description
  status:
    field: status
    map:                                # all values of a list are read; the first is written
      open: [Open, Assigned]
      in_progress: [In Progress, Onhold]
      done: [Resolved, Closed, Cancelled]
    unmapped: category
  priority:
    field: priority
    map: {low: Low, normal: Normal, high: Medium, urgent: High}   # the four default priorities, in order
    unmapped: category
  assignee: {field: technician, match_by: email, unmapped: keep}
  comments: comments   # only the notes that are shown to the requester
  attachments: {field: attachments, max: 10 MiB}
