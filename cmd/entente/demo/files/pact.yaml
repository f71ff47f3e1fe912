# The pact: the fields that Acme and Globex share. Both have signed it.
# A change is a new version, which one proposes and the other accepts.
apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
record: ticket
delete: {grant: []}                     # no site's deletions are synced
merge: {grant: [globex]}                # sites that may merge duplicates with entente record merge
limits: {history_days: 30}              # the hub keeps replaced values for entente record trace --as-of
fields:
  title:       {type: text, max: 255, required: true}
  description: {type: richtext, conflict: merge}   # concurrent edits are merged
  status:      {type: enum, values: [new, in_progress, on_hold, resolved, closed]}
  priority:    {type: enum, values: [high, normal, low], conflict: ask}   # the site whose edit lost resolves the conflict
  assignee:    {type: person, share: [email]}
  parent:      {type: ref}             # the parent ticket; each system shows its own number for it
  comments:    {type: collection<comment>, withdraw: true}
