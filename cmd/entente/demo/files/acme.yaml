# Acme's private binding: it maps its tracker's fields and values to the pact's.
# Globex never sees this file.
apiVersion: entente/v1
kind: Binding
metadata: {name: acme-tracker}
pact: tickets@1
system: {name: tracker, connector: sandbox}
brakes: {create_out: 40}                # more than 40 new tickets in an hour need approval
fields:
  title: title                          # short form: same type, both ways
  description: description
  status:
    field: status
    map:
      new:         New
      in_progress: In Progress
      on_hold:     On Hold
      resolved:    Resolved
      closed:      Closed
    unmapped: hold
  priority:
    field: priority
    map: {high: High, normal: Normal, low: Low}
    unmapped: hold                      # "Urgent" is not mapped: that field is held, and the others sync
  assignee: {field: assignee, match_by: email, unmapped: keep}
  parent: parent
  comments: {field: comments}           # internal comments are not sent, unless you add send_internal: true
tests:
  - name: local values map to pact values
    local:  {title: t, description: null, status: On Hold, priority: High, assignee: null}
    expect: {sent: {status: on_hold, priority: high}}
