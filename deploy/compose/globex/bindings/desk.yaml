apiVersion: entente/v1
kind: Binding
metadata: {name: globex-desk}
pact: ticket@1
system: {connection: desk, connector: sandbox}
fields:
  title: subject
  description: details
  status:
    field: status
    map:                                # all values of a list are read; the first is written
      open: open
      in_progress: [pending, on-hold]
      done: [solved, closed]
  priority:
    field: priority
    map: {low: "4", normal: "3", high: "2", urgent: "1"}
  assignee: {field: owner, match_by: email, unmapped: keep}
  labels: tags
  comments: {field: comments}           # internal comments are not shared
  attachments: {field: attachments, max: 64 MiB}
