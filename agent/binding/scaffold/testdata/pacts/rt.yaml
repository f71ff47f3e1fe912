# Proposed pact between globex and initech, with the fields that most partners need. Uncomment other
# fields to share them. Both sites and the hub must use the same pact.
apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [globex, initech]
record: ticket
delete: {grant: []}   # deletes are not synced
limits: {history_days: 30}   # for how long an edit can be undone
fields:
  title: {type: text}
  # description: {type: richtext}
  status: {type: enum, values: [new, open, stalled, resolved, rejected, deleted]}
  priority: {type: number}
  assignee: {type: person, share: [email]}
  # fixed_in: {type: text}
  comments: {type: collection<comment>, withdraw: true}
