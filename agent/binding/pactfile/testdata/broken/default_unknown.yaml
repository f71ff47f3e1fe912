apiVersion: entente/v1
kind: Pact
metadata: {name: ops, version: 1}
members: [acme, globex]
record: ticket
fields:
  status: {type: enum, values: [new, closed], default: nwe}
