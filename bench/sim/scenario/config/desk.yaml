# A help desk: other names, numbers for priorities, two of which mean high.
apiVersion: entente/v1
kind: Binding
metadata: {name: sim-desk}
pact: tickets@1
system: {name: desk, connector: memory}
match: it.audience != "staff"
fields:
  title: subject
  description: details
  status: {field: state, map: {new: Open, in_progress: Pending, on_hold: On hold, resolved: Solved}, unmapped: hold}
  priority: {field: level, map: {high: [2, 1], normal: 3, low: 4}, unmapped: hold}
  due: deadline
  labels: {field: tags, except: [vip]}
  stock: quantity
  comments:
    field: comments
    byline: 'it.author.name + " at " + it.site + " wrote:"'
