apiVersion: entente/v1
kind: BindingTest
binding: acmee
tests:
  - {name: one, local: {id: '7'}, expect: {sent: {number: '7'}}}
