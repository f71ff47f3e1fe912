apiVersion: entente/v1
kind: Binding
metadata: {name: acme-redmine}
pact: ops-incidents@3
system: {name: redmine, connector: redmine, object: issue, scope: {project: ops}}
match: '"todev" in it.labels'          # selects the records to share
on_out_of_scope: detach
on_create: {tracker: Incident}
on_initial_sync: prefer acme
brakes: {delete_out: 20, create_in: none}
fields:
  title: summary                       # short form: same type, two-way
  description: {field: description, format: markdown}
  status:
    field: status
    map:
      new:         [To Do, Backlog]    # the first is written, all are read
      in_progress: In Progress
      on_hold:     Blocked
      resolved:    Done
      closed:      {write: Done}       # write-only row: table stays invertible
    with: {resolved: {resolution: Fixed}}
    unmapped: hold
  priority:
    fields: [impact, urgency]
    map: {p1: [[1, 1]], p2: [[1, 2], [2, 1]], p3: [[2, 2], [1, 3], [3, 1]], p4: [[2, 3], [3, 2], [3, 3]]}
    unmapped: hold
  assignee: {field: assignee, match_by: email, unmapped: keep}
  comments:
    field: comments
    send: '!it.internal && !it.body.startsWith("[home]")'
    byline: '"**" + it.author.name + "** (" + it.site + "):"'
  impact_note: {field: note, direction: receive}
  effort:                              # absent stays absent, never cleared
    field: points
    read:  'has(it.value) ? optional.of(string(int(it.value)) + " pts") : optional.none()'
    write: 'int(it.replace(" pts", ""))'
  urgent: {field: is_urgent, map: {true: "Yes", false: ["No", "", null]}}
  due: due_on
  hours: estimated
  votes: votes
  seen: seen_at
tests:
  - name: blocked becomes on_hold
    local:  {status: Blocked, labels: [todev]}
    expect: {sent: {status: on_hold}, matches: true}
  - name: backlog is not rewritten by new
    local:   {status: Backlog, labels: [todev]}
    receive: {status: new}
    expect:  {writes: {}}
  - name: done stays when closed arrives
    local:   {status: Done, resolution: Fixed}
    receive: {status: closed}
    expect:  {writes: {}}
  - name: resolved sets the resolution
    local:   {status: To Do, impact: 3, urgency: 3, points: 3}
    receive: {status: resolved, priority: p2, effort: 5 pts, due: 2026-11-23}
    expect:  {writes: {status: Done, resolution: Fixed, impact: 1, urgency: 2, points: 5, due_on: 2026-11-23}}
