apiVersion: entente/v1
kind: Pact
metadata: {name: ops, version: 1}
members: [acme, globex]
record: ticket
delete: {grant: [initech]}
fields:
  Title: {type: text}
