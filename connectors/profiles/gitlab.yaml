apiVersion: entente/v1
kind: Profile
name: gitlab
title: GitLab
summary: Issues of a project on GitLab.com or on your own GitLab, version 17.4 or later.
group: Issue trackers
logo: {color: "#e24329", icon: gitlab}
address: https://gitlab.com
tested_against: a small fake that follows GitLab's documentation, and was checked against its OpenAPI description except for comments; not a real GitLab
preparation:
  - Create a user that only Entente uses, and give it the role Reporter in the project.
  - As that user, create a personal access token, and select api. A project access token works too.
notes:
  - Confidential issues and internal notes are not shared by default. A quick action in a received text, such as `/close`, does not run.
  - Only the first assignee is synced, and writing one replaces all. One without a public e-mail address needs a `people` table.
  - The files of an issue are the uploads to which its texts link. A received file is linked in a comment. Withdrawing it removes
    that link, and a maintainer can delete the upload itself.
  - An issue that is moved to another project is no longer synced, and its copy stays open. A duplicate is closed, and keeps its comments.
  - GitLab closes an issue that you promote to an epic, which finishes its copy. Unlink the issue first.
  - If your server redirects downloads to an object store, add its host to `file_hosts`.
  - For a webhook, choose the events for issues and comments, and enter the agent's secret as the secret token.
scope:
  name: project
  help: full path of the project, such as acme/app
  choices:
    path: api/v4/projects
    query: {membership: true, simple: true}
    paging: {by: link, size_param: per_page, size: 100}
    name: path_with_namespace
options:
  account: {path: api/v4/user, id: id}
  quota: {limit: RateLimit-Limit, remaining: RateLimit-Remaining, reset: RateLimit-Reset}
  file_hosts: [storage.googleapis.com, "*.gitlab-static.net"]
  webhook:
    scheme: token
    header: X-Gitlab-Token
    key: '${it.object_kind == "issue" ? it.object_attributes.iid : it.issue.iid}'
    resource: issues/${it.project.path_with_namespace}
  resources:
    issues:
      parameters: [project]
      keeps_versions: true
      project: {path: "api/v4/projects/${scope.project}"}
      public: {path: "api/v4/projects/${scope.project}", member: path_with_namespace}
      commands: '(?m)^[ \t\r]*/[\w\r]+(?:[ \t\f\v]|$)'
      list:
        path: api/v4/projects/${scope.project}/issues
        query: {order_by: created_at, sort: asc}
        paging: {by: link, size_param: per_page, size: 100}
        complete: true
      changes: {query: {updated_after: "${since}"}, overlap: 75s}   # comments update their issue at most once a minute
      read: {path: "api/v4/projects/${scope.project}/issues/${key}"}
      create: {path: "api/v4/projects/${scope.project}/issues"}
      update: {method: PUT, path: "api/v4/projects/${scope.project}/issues/${key}", record: "."}
      delete: {path: "api/v4/projects/${scope.project}/issues/${key}"}
      key: iid
      url: web_url
      created: created_at
      updated: updated_at
      author: author.id
      author_name: author.name
      filter: ${it.moved_to_id == null}   # a move closes the issue, although it is not done
      restricted: confidential
      correlation: {marker: description, find: {query: {author_id: "${account}"}}}
      people:
        path: api/v4/projects/${scope.project}/members/all
        paging: {by: link, size_param: per_page, size: 100}
        name: username
        title: name
        email: ${it.?email.or(it.?public_email).orValue("")}
      fields:
        title: {required: true, max_length: 255}
        description: {type: richtext, max_bytes: 1000000}
        state: {type: enum, write: state_event, ids: {opened: reopen, closed: close}, reads_names: true, after_create: true}
        assignee: {type: person, path: "assignees[0].id", write: "assignee_ids[0]", empty: 0}
        due_date: {type: date, empty: ""}
        milestone: {path: milestone.title, read_only: true}
        labels:
          type: set
          forbidden: ","
          add: {method: PUT, path: "api/v4/projects/${scope.project}/issues/${key}", body: {add_labels: ["${it}"]}}
          remove: {method: PUT, path: "api/v4/projects/${scope.project}/issues/${key}", body: {remove_labels: ["${it}"]}}
      comments:
        list:
          path: api/v4/projects/${scope.project}/issues/${key}/notes
          query: {sort: asc}
          paging: {by: link, size_param: per_page, size: 100}
        add: {path: "api/v4/projects/${scope.project}/issues/${key}/notes", body: {body: "${text}", internal: "${internal}"}, key: id}
        update: {method: PUT, path: "api/v4/projects/${scope.project}/issues/${key}/notes/${comment}", body: {body: "${text}"}}
        delete: {path: "api/v4/projects/${scope.project}/issues/${key}/notes/${comment}"}
        touches_record: true
        filter: ${!it.system}
        created: created_at
        author: author.id
        author_name: author.name
        internal: internal
        marker: true
      files:
        links: '(?:https?://[^\s()]+/-/project/\d+)?/uploads/([0-9a-f]{32}/[^\s/()<>"#?]+)'
        relative: /uploads/
        base: /-/project/${it.project_id}
        url: address
        download: {path: 'api/v4/projects/${scope.project}/uploads/${file.id.split("/")[0]}/${file.id.split("/")[1]}'}
        upload:
          - {path: "api/v4/projects/${scope.project}/uploads", multipart: file, link: url}
          - {path: "api/v4/projects/${scope.project}/issues/${key}/notes", body: {body: "${text}", internal: "${internal}"}, comment: id}
        per_comment: 20
bindings:
  ticket:
    resource: issues
    rules: |
      fields:
        title: title
        description: description
        status:
          field: state
          map:
            open: opened
            in_progress: {write: opened}
            done: closed
        assignee: {field: assignee, match_by: email, unmapped: keep}
        labels: labels
        due_date: due_date
        comments: comments
        attachments: {field: attachments}
