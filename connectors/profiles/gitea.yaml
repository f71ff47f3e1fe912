apiVersion: entente/v1
kind: Profile
name: gitea
title: Gitea
summary: Issues of a repository on Gitea or Forgejo.
group: Issue trackers
logo: {color: "#609926", icon: gitea, wide: true}
address: https://gitea.example.com
tier: real server
tested_against: a real Gitea 1.25 server; not Forgejo, whose API derives from Gitea's
preparation:
  - Create a user that only Entente uses, and give it write access to the repository.
  - As that user, open Settings, Applications, and generate a token that can write issues, and read organizations, repositories and users.
notes:
  - Only the first assignee is synced, and writing one replaces all. One who hides the e-mail address needs a `people` table.
  - A received label that neither the repository nor its organization has is created in the repository.
  - There are no internal comments, so commands do not work, and users see the other side's number only if you allow public notes.
  - A received file that belongs to no comment gets one. The server refuses file types that `ALLOWED_TYPES` under `[attachment]` lacks.
  - For a webhook, choose the type Gitea, the issue events, and the agent's secret.
scope:
  name: repository
  help: owner and name of the repository, such as acme/app
  choices: {path: api/v1/user/repos, paging: {by: link, size_param: limit}, name: full_name}
options:
  token_prefix: "token "
  account: {path: api/v1/user, id: login}
  errors:
    - when: ${it.message.contains("extension or type")}
      message: ${"the server does not allow this type of file; its administrator can add that to ALLOWED_TYPES"}
  webhook: {scheme: hmac_sha256, header: X-Gitea-Signature, key: issue.number, resource: "issues/${it.repository.full_name}"}
  resources:
    issues:
      parameters: [owner, repo]
      keeps_versions: true
      project: {path: "api/v1/repos/${scope.owner}/${scope.repo}"}
      audience: customer   # whoever opens an issue reads all of it
      public: {path: "api/v1/repos/${scope.owner}/${scope.repo}", member: full_name}
      list:
        path: api/v1/repos/${scope.owner}/${scope.repo}/issues
        query: {state: all, type: issues}
        paging: {by: link, size_param: limit}
        complete: true
      changes: {query: {since: "${since}"}, overlap: 10s}
      read: {path: "api/v1/repos/${scope.owner}/${scope.repo}/issues/${key}"}
      create: {path: "api/v1/repos/${scope.owner}/${scope.repo}/issues"}
      update: {path: "api/v1/repos/${scope.owner}/${scope.repo}/issues/${key}", record: "."}
      delete: {path: "api/v1/repos/${scope.owner}/${scope.repo}/issues/${key}"}
      key: number
      url: html_url
      created: created_at
      updated: updated_at
      author: user.login
      author_name: '${it.user.full_name == "" ? it.user.login : it.user.full_name}'
      filter: ${it.pull_request == null}   # pull requests have issue numbers too
      correlation: {marker: body, find: {query: {created_by: "${account}"}}}
      people:
        path: api/v1/repos/${scope.owner}/${scope.repo}/assignees
        id: login
        name: login
        title: '${it.full_name == "" ? it.login : it.full_name}'
        email: '${it.email.contains("@noreply.") ? "" : it.email}'
      lookups:
        labels:
          path: api/v1/repos/${scope.owner}/${scope.repo}/labels
          paging: {by: page, first: 1, param: page, size_param: limit}
          also: {path: "api/v1/orgs/${scope.owner}/labels", paging: {by: page, first: 1, param: page, size_param: limit}}
          create: {path: "api/v1/repos/${scope.owner}/${scope.repo}/labels", body: {name: "${name}", color: "#cccccc"}}
      fields:
        title: {required: true, max_bytes: 255}
        body: {type: richtext}
        state: {type: enum, values: [open, closed], after_create: true}
        assignee: {type: person, path: "assignees[0].login", write: assignees, encode: ["${it}"], empty: []}
        milestone: {path: milestone.title, read_only: true}
        labels:
          type: set
          path: labels[*].name
          write: labels
          lookup: labels
          reads_names: true
          add: {path: "api/v1/repos/${scope.owner}/${scope.repo}/issues/${key}/labels", body: {labels: ["${it}"]}}
          remove: {path: "api/v1/repos/${scope.owner}/${scope.repo}/issues/${key}/labels/${record.labels.filter(l, l.name == name)[0].id}"}
      comments:
        list: {path: "api/v1/repos/${scope.owner}/${scope.repo}/issues/${key}/comments", complete: true}
        add: {path: "api/v1/repos/${scope.owner}/${scope.repo}/issues/${key}/comments", body: {body: "${text}"}, key: id}
        update: {path: "api/v1/repos/${scope.owner}/${scope.repo}/issues/comments/${comment}", body: {body: "${text}"}}
        delete: {path: "api/v1/repos/${scope.owner}/${scope.repo}/issues/comments/${comment}"}
        changes:   # it includes edited comments, and those of pull requests, which have no issue_url
          path: api/v1/repos/${scope.owner}/${scope.repo}/issues/comments
          query: {since: "${since}"}
          paging: {by: page, first: 1, param: page, size_param: limit}
          record: ${it.issue_url.split("/").last().orValue("")}
        touches_record: true
        created: created_at
        author: user.login
        author_name: '${it.user.full_name == "" ? it.user.login : it.user.full_name}'
        marker: true
      files:
        list: {records: assets}
        of_comment: assets
        touches_record: true
        created: created_at
        relative: /attachments/
        url: attachments/${it.uuid}
        download: {path: "attachments/${file.uuid}"}
        upload:   # only a comment shows who added a file
          - {path: "api/v1/repos/${scope.owner}/${scope.repo}/issues/${key}/comments", body: {body: "${text}"}, comment: id}
          - path: api/v1/repos/${scope.owner}/${scope.repo}/issues/comments/${responses[0].id}/assets
            multipart: attachment
            key: id
            link: /attachments/${it.uuid}
        per_comment: 20
        delete: {path: "api/v1/repos/${scope.owner}/${scope.repo}/issues/comments/${comment}/assets/${file.id}"}
bindings:
  ticket:
    resource: issues
    rules: |
      fields:
        title: title
        description: body
        status:
          field: state
          map:
            open: open
            in_progress: {write: open}
            done: closed
        assignee: {field: assignee, match_by: email, unmapped: keep}
        labels: labels
        comments: comments
        attachments: {field: attachments}
