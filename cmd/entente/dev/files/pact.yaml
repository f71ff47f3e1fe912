# The pact: what Acme and Globex agreed to share. Both sides, and the hub, hold
# this same text; a change needs a new version that every member accepts.
apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
record: ticket
delete: {grant: []}                     # nobody's delete travels
merge: {grant: [globex]}                # who may say that two tickets are one: entente record merge
limits: {history_days: 30}              # the hub remembers what was replaced: entente record trace --as-of
fields:
  title:       {type: text, max: 255, required: true}
  description: {type: richtext, conflict: merge}   # two edits at once become one text
  status:      {type: enum, values: [new, in_progress, on_hold, resolved, closed]}
  priority:    {type: enum, values: [high, normal, low], conflict: ask}   # the side that lost decides
  assignee:    {type: person, share: [email]}
  parent:      {type: ref}             # the ticket that this one is a part of, by its own number on each side
  comments:    {type: collection<comment>}
