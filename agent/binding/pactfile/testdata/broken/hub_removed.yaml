apiVersion: entente/v1
kind: Pact
metadata: {name: ops, version: 2}
members: [acme, globex]
hub: 0123456789abcdef0123456789abcdef
record: ticket
fields:
  title: {type: text}
