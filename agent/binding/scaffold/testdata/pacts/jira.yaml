# Proposed pact between acme and initech, with the fields that most partners need. Uncomment other
# fields to share them. Both sites and the hub must use the same pact.
apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, initech]
record: ticket
delete: {grant: []}   # deletes are not synced
limits: {history_days: 30}   # for how long an edit can be undone
fields:
  title: {type: text, required: true}
  status: {type: enum, values: [backlog, to_do, in_progress, blocked, done]}
  priority: {type: enum, values: [highest, high, medium, low, lowest]}
  assignee: {type: person, share: [email]}
  labels: {type: set<text>}
  # impact_note: {type: text}
  # summary: {type: text}
  # billed: {type: enum, values: ["yes", "no"]}
  comments: {type: collection<comment>, withdraw: true}
  # files: {type: collection<attachment>, withdraw: true}
