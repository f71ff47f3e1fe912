apiVersion: entente/v1
kind: Pact
metadata: {name: ops, version: 1}
members: [acme, globex]
record: ticket
fields:
  note: {type: text, writer: acme, writers: [globex]}
