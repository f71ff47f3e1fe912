# The pact of the simulated companies. Only acme may delete records.
apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex, initech]
record: ticket
delete: {grant: [acme]}
merge: {grant: [acme, globex, initech]}
fields:
  title:       {type: text, max: 255, required: true}
  description: {type: richtext}
  status:      {type: enum, values: [new, in_progress, on_hold, resolved]}
  priority:    {type: enum, values: [high, normal, low]}
  due:         {type: date}
  labels:      {type: set<text>}
  stock:       {type: counter}
  comments:    {type: collection<comment>, withdraw: true}
