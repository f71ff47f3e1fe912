apiVersion: entente/v1
kind: Binding
metadata: {name: acme}
pact: tickets@1
system: {name: redmine, connector: redmine, scope: {project: shop}}
fields:
  title: subject
  status:
    field: status
    map:
      new: [New, Open]
      closed: Done
  assignee: {field: assigned_to, match_by: email, people: people.yaml}
