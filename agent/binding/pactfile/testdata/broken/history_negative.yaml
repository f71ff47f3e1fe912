apiVersion: entente/v1
kind: Pact
metadata: {name: ops, version: 1}
members: [acme, globex]
record: ticket
limits: {history_days: -5}
fields:
  note: {type: text}
