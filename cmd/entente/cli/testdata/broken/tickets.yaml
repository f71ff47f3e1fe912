apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 4}
members: [acme, globex]
record: ticket
delete: {grant: [acme]}
key: [number]
fields:
  number:      {type: text, required: true, max: 32}
  title:       {type: text, required: true, max: 255}
  description: {type: richtext}
  status:      {type: enum, values: [new, in_progress, on_hold, closed], required: true}
  priority:    {type: enum, values: [p1, p2, p3], default: p3}
  assignee:    {type: person, share: [email]}
  labels:      {type: set<text>}
  comments:    {type: collection<comment>}
  files:       {type: collection<attachment>}
  impact:      {type: text, writer: globex}
  effort:      {type: text, pattern: '^[0-9]+ pts$'}
  urgent:      {type: bool}
  hours:       {type: decimal}
