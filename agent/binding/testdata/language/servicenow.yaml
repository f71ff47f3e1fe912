# bindings/globex-servicenow.yaml: private to Globex (excerpt)
apiVersion: entente/v1
kind: Binding
metadata: {name: globex-servicenow}
pact: ops-incidents@3
system: {connector: servicenow, object: incident}
match: 'it.assignment_group == "Acme DevOps"'
fields:
  title: short_description
  description: {field: description, format: plain}   # formatting kept in the register
  status:
    field: state                       # numbers differ per instance
    map: {new: 1, in_progress: 2, on_hold: 3, resolved: 6, closed: 7}
    with: {resolved: {close_code: Solution provided, close_notes: Resolved by partner}}
    unmapped: hold
  priority:                            # derived there from impact and urgency
    fields: [impact, urgency]
    map: {p1: [[1, 1]], p2: [[1, 2], [2, 1]], p3: [[2, 2], [1, 3], [3, 1]], p4: [[2, 3], [3, 2], [3, 3]]}
    unmapped: hold
  assignee: {field: assigned_to, match_by: email, unmapped: keep}
  comments: {field: comments, format: plain, send: 'it.kind == "comment"'}  # work_notes are not sent
  impact_note: {field: u_impact_note, direction: send}
