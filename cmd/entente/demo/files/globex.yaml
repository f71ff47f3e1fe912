# Globex's private binding: its help desk has different field names and values, and
# numeric priorities. Acme never sees this file.
apiVersion: entente/v1
kind: Binding
metadata: {name: globex-desk}
pact: tickets@1
system: {name: desk, connector: sandbox}
fields:
  title: subject
  description: details
  status:
    field: status
    map: {new: open, in_progress: pending, on_hold: on-hold, resolved: solved, closed: closed}
    unmapped: hold
  priority:
    field: priority
    map:
      high:   ["2", "1"]                # both are read as high; the first is written
      normal: "3"
      low:    "4"
    unmapped: hold
  assignee: {field: owner, match_by: email, unmapped: keep}
  parent: part_of
  comments:
    field: comments
    byline: 'it.author.name + " at " + it.site + " wrote:"'
tests:
  - name: the highest priority is not lowered by high
    local:   {priority: "1"}
    receive: {priority: high}
    expect:  {writes: {}}
