apiVersion: entente/v1
kind: Binding
pact: tickets@4
system: {name: tracker, connector: redmine, scope: {project: ops}}
metadata: {name: acme}
fields:
  number: id
  title: {field: subject, send: "it.internal"}
