apiVersion: entente/v1
kind: Pact
metadata: {name: pact-class-word, version: 1}
members: [acme, globex]
record: ticket
fields:
  notes: {type: collection<comment>, visibility: private}
