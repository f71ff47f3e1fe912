# A board: one status of the pact is two columns here, and a priority is a flag.
apiVersion: entente/v1
kind: Binding
metadata: {name: sim-board}
pact: tickets@1
system: {name: board, connector: memory}
match: it.audience != "staff"
on_create: {lane: imported}
fields:
  title: name
  description: text
  status: {field: column, map: {new: [Inbox, Triage], in_progress: Doing, on_hold: Parked, resolved: Done}, unmapped: hold}
  priority: {field: flag, map: {high: red, normal: none, low: blue}, unmapped: hold}
  due: until
  labels: marks
  stock: amount
  comments: {field: comments}
