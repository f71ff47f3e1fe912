apiVersion: entente/v1
kind: Binding
metadata: {name: acme}
pact: tickets@4
system: {scope: {project: ops}}
fields:
  number: id
