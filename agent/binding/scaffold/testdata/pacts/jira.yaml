# A proposal of what acme and initech may share: only what most partners need. Lines with a # before
# the field travel when you take it away. Both sides and the hub must hold the same text.
apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, initech]
record: ticket
delete: {grant: []}   # nobody's delete travels
fields:
  title: {type: text, required: true}
  status: {type: enum, values: [backlog, to_do, in_progress, blocked, done]}
  priority: {type: enum, values: [highest, high, medium, low, lowest]}
  assignee: {type: person, share: [email]}
  labels: {type: set<text>}
  # impact_note: {type: text}
  # summary: {type: text}
  # billed: {type: enum, values: ["yes", "no"]}
  comments: {type: collection<comment>}
  # files: {type: collection<attachment>}
