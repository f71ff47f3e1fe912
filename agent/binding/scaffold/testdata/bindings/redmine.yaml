# Generated binding for system tracker of site acme. Suggestions marked UNSURE are not active.
# Review each one, then uncomment, change or delete it.
apiVersion: entente/v1
kind: Binding
metadata: {name: acme-tracker}
pact: tickets@1
system: {name: tracker, connector: redmine, scope: {project: shop}}
# UNSURE the system requires tracker to create a record, and no rule below sets it:
# on_create: {tracker: Bug}
fields:
  assignee: {field: assigned_to, match_by: email, unmapped: keep}
  # UNSURE billed: same name, but it is a text field with no list of options: fill in the map
  # billed: {field: Billed, map: {true: VALUE, false: VALUE}, unmapped: hold}
  comments: {field: comments}
  description: description
  due: due_date
  # UNSURE files: the system has no attachments
  # UNSURE impact_note: both names contain impact
  # impact_note: {field: Impact, direction: send}
  # UNSURE labels: no similar local field
  priority:
    field: priority
    map:
      urgent: Urgent   # UNSURE: or [Urgent, Immediate]
      high: High
      normal: Normal
      low: Low
    unmapped: hold
  status:
    field: status
    map:
      new: New
      in_progress: In Progress
      on_hold: Feedback
      resolved: Resolved
      closed: Closed   # UNSURE: or [Closed, Rejected]
    unmapped: hold
  title: subject
  # UNSURE version: no similar local field
