# pacts/ops-incidents.yaml: shared, versioned, accepted by every member
apiVersion: entente/v1
kind: Pact
metadata: {name: ops-incidents, version: 3}
members: [acme, globex]
record: ticket
delete: {grant: []}                    # deletes are not synced
fields:
  title:        {type: text, max: 255, required: true}
  description:  {type: richtext}       # CommonMark (GFM) in between
  status:       {type: enum, values: [new, in_progress, on_hold, resolved, closed]}
  priority:     {type: enum, values: [p1, p2, p3, p4], default: p3}
  assignee:     {type: person, share: [email]}
  labels:       {type: set<text>}      # a register per element
  comments:     {type: collection<comment>}   # child records
  impact_note:  {type: text, writer: globex}      # one-way
  effort:       {type: text, pattern: '^[0-9]+ pts$'}
