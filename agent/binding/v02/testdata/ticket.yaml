# The fields that the members share. Offer them to a partner with "entente pact invite",
# or as a new version with "entente pact propose".
apiVersion: entente/v1
kind: Pact
metadata: {name: ticket, version: 1}
members: [acme, globex]
record: ticket
limits: {history_days: 30}  # replaced values are kept for entente record trace and entente record undo
fields:
  title: {type: text, required: true}
  description: {type: richtext, conflict: merge}  # concurrent edits are merged
  status: {type: enum, values: [open, in_progress, done]}
  priority: {type: enum, values: [low, normal, high, urgent]}
  assignee: {type: person, share: [email]}
  labels: {type: set<text>}
  comments: {type: collection<comment>, withdraw: true}
  attachments: {type: collection<attachment>, withdraw: true}
