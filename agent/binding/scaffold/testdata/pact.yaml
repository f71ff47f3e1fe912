apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
record: ticket
delete: {grant: []}
fields:
  title:       {type: text, max: 255, required: true}
  description: {type: richtext}
  status:      {type: enum, values: [new, in_progress, on_hold, resolved, closed]}
  priority:    {type: enum, values: [urgent, high, normal, low]}
  assignee:    {type: person, share: [email]}
  labels:      {type: set<text>}
  due:         {type: date}
  billed:      {type: bool}
  impact_note: {type: text, writer: acme}
  version:     {type: text, writer: globex}
  comments:    {type: collection<comment>}
  files:       {type: collection<attachment>}
