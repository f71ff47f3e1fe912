apiVersion: entente/v1
kind: Pact
metadata: {name: ops, version: 1}
members: [acme, globex]
record: ticket
fields:
  owner: {type: person}
