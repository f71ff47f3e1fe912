apiVersion: entente/v1
kind: Binding
metadata: {name: acme}
pact: tickets@4
system: {name: tracker, connector: redmine, scope: {project: ops}}
match: '"todev" in it.labels'
on_out_of_scope: delete
fields:
  number: id
