apiVersion: entente/v1
kind: Binding
metadata: {name: acme}
pact: tickets@4
system: {name: tracker, connector: redmine, scope: {project: ops}}
on_initial_sync: prefer globx
fields:
  number: id
