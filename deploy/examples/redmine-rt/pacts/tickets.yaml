# What Acme and Globex agreed to share. The hub and both agents hold this same
# text; a change needs a new version that every member accepts.
apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
record: ticket
delete: {grant: []}                     # deletes are not synced
limits: {history_days: 30}              # so long can edits be looked up and taken back
fields:
  title:       {type: text, max: 200, required: true}
  description: {type: richtext}
  status:      {type: enum, values: [new, in_progress, waiting, resolved, closed]}
  priority:    {type: enum, values: [low, normal, high, urgent]}
  assignee:    {type: person, share: [email]}
  comments:    {type: collection<comment>}
  files:       {type: collection<attachment>}
