# A tracker with words of its own; "urgent" means nothing to the others.
apiVersion: entente/v1
kind: Binding
metadata: {name: sim-tracker}
pact: tickets@1
system: {name: tracker, connector: memory}
match: it.audience != "staff"
fields:
  title: title
  description: description
  status: {field: status, map: {new: new, in_progress: open, on_hold: waiting, resolved: done}, unmapped: hold}
  priority: {field: priority, map: {high: high, normal: normal, low: low}, unmapped: hold}
  due: due
  labels: labels
  stock: stock
  comments: {field: comments}
