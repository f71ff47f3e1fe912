apiVersion: entente/v1
kind: Pact
metadata: {name: pact-class-field, version: 1}
members: [acme, globex]
record: ticket
fields:
  cost: {type: decimal, visibility: internal}
