apiVersion: entente/v1
kind: Pact
metadata: {name: ops-incidents, version: 3}
members: [acme, globex]
record: ticket
delete: {grant: []}                    # deletes are not synced
limits: {ops_per_second: 500, records: 100000}
fields:
  title:        {type: text, max: 255, required: true}
  description:  {type: richtext}
  status:       {type: enum, values: [new, in_progress, on_hold, resolved, closed]}
  priority:     {type: enum, values: [p1, p2, p3, p4], default: p3}
  assignee:     {type: person, share: [email]}
  labels:       {type: set<text>}
  comments:     {type: collection<comment>}
  impact_note:  {type: text, writer: globex}
  effort:       {type: text, pattern: '^[0-9]+ pts$'}
