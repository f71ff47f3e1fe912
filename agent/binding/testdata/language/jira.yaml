# bindings/acme-jira.yaml: private to Acme
apiVersion: entente/v1
kind: Binding
metadata: {name: acme-jira}
pact: ops-incidents@3
system: {connector: jira, object: issue, scope: {project: OPS}}
match: '"todev" in it.labels'          # selects the records to share
on_out_of_scope: detach                       # label removed: stop, delete nothing
on_create: {issuetype: Incident}
fields:
  title: summary                       # short form: same type, two-way
  description: {field: description, format: adf}  # unknown nodes kept opaque
  status:
    field: status
    via: transition                    # follow the workflow
    map:
      new:         [To Do, Backlog]    # the first is written, all are read
      in_progress: In Progress
      on_hold:     Blocked
      resolved:    Done
      closed:      {write: Done}       # write-only row: table stays invertible
    unmapped: hold
  priority:
    field: priority
    map: {p1: Highest, p2: High, p3: Medium, p4: [Low, Lowest]}
    unmapped: hold
  assignee:
    field: assignee
    match_by: email
    people: people/acme.yaml           # alias table, reviewed like code
    unmapped: keep                     # opens no alerting hold
  labels: {field: labels, except: [todev]}        # private labels are not sent
  comments:
    field: comments
    send: '!it.internal'               # internal notes are not sent
    format: adf
    byline: '"**" + it.author.name + "** (" + it.site + "):"'
  impact_note: {field: customfield_10231, direction: receive}
  effort:                              # absent stays absent, never cleared
    field: customfield_10044
    read:  'has(it.value) ? optional.of(string(int(it.value)) + " pts") : optional.none()'
    write: 'int(it.replace(" pts", ""))'
tests:
  - name: blocked becomes on_hold
    local:  {status: Blocked, labels: [todev]}
    expect: {sent: {status: on_hold}}
  - name: backlog is not rewritten by new
    local:   {status: Backlog, labels: [todev]}
    receive: {status: new}
    expect:  {writes: {}}
