apiVersion: entente/v1
kind: People
people:
  ann@acme.example: [asmith, ann.smith@old.example]
