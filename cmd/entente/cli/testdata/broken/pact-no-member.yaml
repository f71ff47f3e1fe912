apiVersion: entente/v1
kind: Pact
metadata: {name: drafts, version: 1}
members: []
record: ticket
fields:
  title: {type: text}
