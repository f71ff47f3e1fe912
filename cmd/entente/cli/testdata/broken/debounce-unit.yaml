apiVersion: entente/v1
kind: Binding
metadata: {name: acme}
pact: tickets@4
system: {name: tracker, connector: redmine, scope: {project: ops}}
fields:
  number: id
  title: {field: subject, debounce: 30}
