package github

const ticketFields = `fields:
  title: title
  description: body
  status:
    field: state
    map:
      open: open
      in_progress: {write: open}   # GitHub has only open and closed
      done: closed
  # GitHub hides e-mail addresses. To sync the assignee, map them to logins:
  # assignee: {field: assignee, match_by: email, people: {ana@example.com: ana-on-github}}
  labels: labels
  type:   # only the repositories of an organization have types
    field: type
    map: {task: Task, bug: Bug, feature: Feature, question: {write: Task}, epic: {write: Feature}, subtask: {write: Task}}
    default: task   # in other trackers, every issue has a type
    unmapped: keep
  parent: parent
  resolution:   # GitHub changes it only together with the state
    field: state_reason
    map: {fixed: completed, wont_fix: not_planned, duplicate: duplicate}
    unmapped: clear
  comments: comments
  attachments: {field: attachments}  # files are received only with the option attachment_release
`
