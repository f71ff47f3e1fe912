apiVersion: entente/v1
kind: BindingTest
binding: acme
tests:
  - name: open is new
    local: {subject: Router, status: Open}
    expect: {sent: {status: new}}
  - name: closed arrives
    local: {subject: Router, status: Open}
    receive: {status: closed}
    expect: {writes: {status: Done}}
