apiVersion: entente/v1
kind: Pact
metadata: {name: ops, version: 1}
members: [acme, globex]
record: ticket
fields:
  title: {type: text, wirter: acme}
