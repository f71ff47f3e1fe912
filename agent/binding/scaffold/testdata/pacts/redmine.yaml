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
  description: {type: richtext}
  status: {type: enum, values: [new, in_progress, resolved, feedback, closed, rejected]}
  priority: {type: enum, values: [low, normal, high, urgent, immediate]}
  assignee: {type: person, share: [email]}
  due: {type: date}
  # billed: {type: text}
  # impact: {type: text}
  # done_ratio: {type: number}
  # tracker: {type: enum, values: [bug, feature]}
  comments: {type: collection<comment>, withdraw: true}
