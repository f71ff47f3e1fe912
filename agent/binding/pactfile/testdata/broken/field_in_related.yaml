apiVersion: entente/v1
kind: Pact
metadata: {name: crm, version: 1}
members: [acme, globex]
record: contact
fields:
  email: {type: email}
related:
  company:
    fields:
      name: {type: text}
  birthday: {type: date}
