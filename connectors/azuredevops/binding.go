package azuredevops

// ticketBinding has the states of the Basic process, which new projects have, and the types of all four system processes.
// The setup fits both to the project. A type that the project lacks is then written like the first row.
const ticketBinding = `fields:
  title: System.Title
  description: description   # the repro steps of a bug
  status:
    field: System.State
    map: {open: To Do, in_progress: Doing, done: Done}
    unmapped: hold
  priority:
    field: Microsoft.VSTS.Common.Priority
    map: {low: ["3", "4"], normal: "2", high: "1", urgent: {write: "1"}}   # 2 is the default, and 3 means optional
    unmapped: hold
  type:
    field: System.WorkItemType
    map:
      feature: [User Story, Product Backlog Item, Requirement, Issue, Change Request]
      task: [Task, Impediment, Review, Risk]
      bug: Bug
      question: {write: Task}
      epic: [Epic, Feature]
      subtask: {write: Task}
    unmapped: keep
  assignee: {field: System.AssignedTo, match_by: email, unmapped: keep}
  labels: System.Tags
  due_date: Microsoft.VSTS.Scheduling.DueDate
  parent: parent
  links: related
  # Work items have no internal comments: the partner sees the whole discussion.
  comments: comments
  attachments: {field: attachments}
`
