apiVersion: entente/v1
kind: Pact
metadata: {name: ops}
members: []
fields: {}
