apiVersion: entente/v1
kind: Pact
metadata: {name: tickets, version: 1}
members: [acme, globex]
record: ticket
fields:
  title: {type: text, max: 255, required: true}
  status: {type: enum, values: [new, closed]}
  assignee: {type: person, share: [email]}
