apiVersion: entente/v1
kind: Profile
name: linear
title: Linear
summary: Issues of a team in Linear.
group: Issue trackers
logo: {color: "#5e6ad2", icon: linear}
address: https://api.linear.app/graphql
tested_against: a small fake, whose requests and responses were checked against Linear's GraphQL schema; not the real Linear
preparation:
  - Invite a member that only Entente uses, and add it to the team.
  - As that member, open Settings, Security & access, and create a personal API key that can read and write.
notes:
  - The files of an issue are the uploads to which its texts link. A received file is linked in a comment, and withdrawing it
    removes that link.
  - Missing labels are created in the team. Threads arrive as a flat list of comments.
  - An issue that is moved to another team is no longer synced. A duplicate counts as canceled.
  - For a webhook, choose the events for issues and comments, and give the agent its signing secret.
scope:
  name: team
  help: identifier of the team, such as ENG
  choices:
    graphql: "query($after: String) { list: teams(first: 100, after: $after) { nodes { key name } pageInfo { hasNextPage endCursor } } }"
    variables: {after: "${page}"}
    records: data.list.nodes
    paging: {by: cursor, next: data.list.pageInfo.endCursor, more: data.list.pageInfo.hasNextPage}
    name: key
    title: name
options:
  token_header: Authorization
  account: {graphql: "{ viewer { id } }", id: data.viewer.id}
  tenant: {graphql: "{ organization { id name } }", id: data.organization.id, name: data.organization.name}
  quota: {limit: X-RateLimit-Requests-Limit, remaining: X-RateLimit-Requests-Remaining, reset: X-RateLimit-Requests-Reset}
  file_hosts: [storage.googleapis.com]
  secret_host: uploads.linear.app
  errors:
    - {when: '${it.errors[0].extensions.code == "RATELIMITED"}', class: throttled, message: "errors[0].message"}
    - {when: '${it.errors[0].extensions.code == "AUTHENTICATION_ERROR"}', class: unauthenticated, message: "errors[0].message"}
    - {when: '${it.errors[0].message.matches("^Entity not found(: Issue|: Comment)?$")}', class: not_found, message: "errors[0].message"}
  webhook: {scheme: hmac_sha256, header: Linear-Signature, key: '${it.type == "Issue" ? it.data.id : it.data.issueId}'}
  resources:
    issues:
      parameters: [team]
      keeps_versions: true
      project:
        graphql: "query($key: String!) { teams(filter: {key: {eq: $key}}) { nodes { id } } }"
        variables: {key: "${scope.team}"}
        record: data.teams.nodes[0]
      list:
        graphql: |
          query($filter: IssueFilter, $after: String) {
            list: issues(filter: $filter, includeArchived: true, first: 100, after: $after) {
              nodes { id identifier updatedAt trashed team { key } } pageInfo { hasNextPage endCursor }
            }
          }
        variables: {filter: {team: {id: {eq: "${project.id}"}}}, after: "${page}"}
        records: data.list.nodes
        paging: {by: cursor, next: data.list.pageInfo.endCursor, more: data.list.pageInfo.hasNextPage}
      changes: {variables: {filter: {updatedAt: {gte: "${since}"}}}, overlap: 15s}
      resolve: {variables: {filter: {number: {eq: '${number.matches("^[^-]+-[0-9]{1,9}$") ? int(number.split("-")[1]) : 0}'}}}}
      read:
        graphql: |
          query($id: String!) {
            issue(id: $id) {
              id identifier url title description priority createdAt updatedAt trashed
              team { key } creator { id } assignee { id } state { id } labels(first: 100) { nodes { name } }
            }
          }
        variables: {id: "${key}"}
        record: data.issue
      create:
        graphql: "mutation($input: IssueCreateInput!) { issueCreate(input: $input) { issue { id } } }"
        variables: {input: {teamId: "${project.id}", "...": "${fields}"}}
        key: data.issueCreate.issue.id
      update:
        graphql: |
          mutation($id: String!, $input: IssueUpdateInput!) {
            issueUpdate(id: $id, input: $input) { issue {
              id identifier url title description priority createdAt updatedAt trashed
              team { key } creator { id } assignee { id } state { id } labels(first: 100) { nodes { name } }
            } }
          }
        variables: {id: "${key}", input: "${fields}"}
        record: data.issueUpdate.issue
      delete: {graphql: "mutation($id: String!) { issueDelete(id: $id) { success } }", variables: {id: "${key}"}}
      number: identifier
      url: url
      created: createdAt
      updated: updatedAt
      author: creator.id
      filter: ${it.team.key == scope.team && it.trashed != true}
      permanent_keys: true
      people:
        graphql: "query($after: String) { list: users(includeDisabled: true, first: 250, after: $after) { nodes { id name email } pageInfo { hasNextPage endCursor } } }"
        variables: {after: "${page}"}
        records: data.list.nodes
        paging: {by: cursor, next: data.list.pageInfo.endCursor, more: data.list.pageInfo.hasNextPage}
        name: id
        title: name
        email: email
      lookups:
        states:
          graphql: "query($team: ID!) { workflowStates(filter: {team: {id: {eq: $team}}}, first: 250) { nodes { id name type } } }"
          variables: {team: "${project.id}"}
          records: data.workflowStates.nodes
          category: '${{"started": "in_progress", "completed": "done", "canceled": "canceled", "duplicate": "canceled"}[?it.type].orValue("open")}'
        labels:
          graphql: |
            query($team: ID!, $after: String) {
              list: issueLabels(filter: {or: [{team: {id: {eq: $team}}}, {team: {null: true}}]}, first: 250, after: $after) {
                nodes { id name } pageInfo { hasNextPage endCursor }
              }
            }
          variables: {team: "${project.id}", after: "${page}"}
          records: data.list.nodes
          paging: {by: cursor, next: data.list.pageInfo.endCursor, more: data.list.pageInfo.hasNextPage}
          create:
            graphql: "mutation($input: IssueLabelCreateInput!) { issueLabelCreate(input: $input) { success } }"
            variables: {input: {teamId: "${project.id}", name: "${name}"}}
      fields:
        title: {required: true, max_length: 255}
        description: {type: richtext}
        status: {type: enum, path: state.id, write: stateId, lookup: states}
        priority: {type: enum, ids: {none: 0, urgent: 1, high: 2, medium: 3, low: 4}}
        assignee: {type: person, path: assignee.id, write: assigneeId}
        labels:
          type: set
          path: labels.nodes[*].name
          write: labelIds
          lookup: labels
          reads_names: true
          add:
            graphql: "mutation($id: String!, $label: String!) { issueAddLabel(id: $id, labelId: $label) { success } }"
            variables: {id: "${key}", label: "${it}"}
          remove:
            graphql: "mutation($id: String!, $label: String!) { issueRemoveLabel(id: $id, labelId: $label) { success } }"
            variables: {id: "${key}", label: "${it}"}
      comments:
        list:
          graphql: |
            query($id: ID!, $after: String) {
              list: comments(filter: {issue: {id: {eq: $id}}}, includeArchived: true, first: 100, after: $after) {
                nodes { id body createdAt user { id } } pageInfo { hasNextPage endCursor }
              }
            }
          variables: {id: "${key}", after: "${page}"}
          records: data.list.nodes
          paging: {by: cursor, next: data.list.pageInfo.endCursor, more: data.list.pageInfo.hasNextPage}
        changes:
          graphql: |
            query($filter: CommentFilter, $after: String) {
              list: comments(filter: $filter, first: 100, after: $after) { nodes { id issue { id } } pageInfo { hasNextPage endCursor } }
            }
          variables: {filter: {issue: {team: {id: {eq: "${project.id}"}}}, updatedAt: {gte: "${since}"}}, after: "${page}"}
          records: data.list.nodes
          paging: {by: cursor, next: data.list.pageInfo.endCursor, more: data.list.pageInfo.hasNextPage}
          record: issue.id
        add:
          graphql: "mutation($input: CommentCreateInput!) { commentCreate(input: $input) { comment { id } } }"
          variables: {input: {issueId: "${key}", body: "${text}"}}
          key: data.commentCreate.comment.id
        update:
          graphql: "mutation($id: String!, $body: String!) { commentUpdate(id: $id, input: {body: $body}) { success } }"
          variables: {id: "${comment}", body: "${text}"}
        delete: {graphql: "mutation($id: String!) { commentDelete(id: $id) { success } }", variables: {id: "${comment}"}}
        created: createdAt
        author: user.id
      files:
        links: '(https?://[\w.:-]+(?:/[0-9a-f-]{36}){3})'
        url: id
        download: {url: "${file.id}"}
        upload:
          - graphql: |
              mutation($name: String!, $media: String!, $size: Int!) {
                fileUpload(filename: $name, contentType: $media, size: $size) { uploadFile { uploadUrl assetUrl headers { key value } } }
              }
            variables: {name: "${name}", media: "${media}", size: "${size}"}
            link: data.fileUpload.uploadFile.assetUrl
          - method: PUT
            url: ${responses[0].data.fileUpload.uploadFile.uploadUrl}
            headers:
              Cache-Control: public, max-age=31536000
              "...": "${responses[0].data.fileUpload.uploadFile.headers.transformMapEntry(i, h, {h.key: h.value})}"
            raw: true
          - graphql: "mutation($input: CommentCreateInput!) { commentCreate(input: $input) { comment { id } } }"
            variables: {input: {issueId: "${key}", body: "${text}"}}
            comment: data.commentCreate.comment.id
        per_comment: 20
bindings:
  ticket:
    resource: issues
    rules: |
      fields:
        title: title
        description: description
        status:
          field: status
          map:
            open: [Todo, Backlog]
            in_progress: In Progress
            done: [Done, Canceled, Duplicate]
        priority:
          field: priority
          map: {low: low, normal: [medium, none], high: high, urgent: urgent}
        assignee: {field: assignee, match_by: email, unmapped: keep}
        labels: labels
        comments: comments
        attachments: {field: attachments}
