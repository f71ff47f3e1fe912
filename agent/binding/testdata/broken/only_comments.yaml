apiVersion: entente/v1
kind: Binding
metadata: {name: b}
pact: ops-incidents@3
system: {name: redmine}
fields:
  # title: subject
