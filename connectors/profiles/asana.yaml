apiVersion: entente/v1
kind: Profile
name: asana
title: Asana
summary: Tasks of a project in Asana.
group: Issue trackers
logo: {color: "#e5535a", icon: asana}
address: https://app.asana.com/api/1.0
tested_against: a small fake, whose requests and responses were checked against Asana's OpenAPI description; not the real Asana
preparation:
  - Invite a member that only Entente uses, and make it an editor of the project.
  - As that member, open the developer console, and create a personal access token.
notes:
  - A task is complete or incomplete. Sections and custom fields, such as a priority, are not synced.
  - Approvals are not synced, because completing a copy would approve them.
  - Descriptions and comments are synced as plain text, so a received description replaces the formatting.
  - Only files that Asana itself stores are synced. Missing tags are created in the workspace.
  - A file's author is taken from the task's activity. A file that is not listed there, such as a pasted image, counts as a user's.
  - The default of 150 calls a minute suits the free plan. Raise the connection's `rate` for a paid one.
scope:
  name: project
  help: number of the project, which follows /project/ in its address
  choices: {path: projects, query: {archived: false}, records: data, name: gid, title: name}   # only one workspace's can be paged
options:
  account: {path: users/me, id: data.gid}
  rate: 2.5
  file_hosts: [asanausercontent.com, "*.asanausercontent.com", asana-user-private-us-east-1.s3.amazonaws.com]
  errors:
    - {when: errors, message: "errors[*].message", field: '${it.errors[0].message.split(":")[0]}'}
  resources:
    tasks:
      parameters: [project]
      keeps_versions: true
      project: {path: "projects/${scope.project}", query: {opt_fields: workspace}, record: data}
      list:
        path: tasks
        query: {project: "${scope.project}", opt_fields: "modified_at,projects,resource_subtype"}
        records: data
        paging: {by: cursor, param: offset, size_param: limit, size: 100, next: next_page.offset}
      changes: {query: {modified_since: "${since}"}, overlap: 15s}
      read:
        path: tasks/${key}
        query: {opt_fields: "name,notes,completed,assignee,due_on,tags.name,projects,permalink_url,created_at,created_by,modified_at,resource_subtype"}
        record: data
      include:
        stories:
          path: tasks/${key}/stories
          query: {opt_fields: "resource_subtype,text,html_text,created_at,created_by"}
          records: data
          paging: {by: cursor, param: offset, size_param: limit, size: 100, next: next_page.offset}
      create: {path: tasks, body: {data: {projects: ["${scope.project}"], "...": "${fields}"}}}
      update:
        method: PUT
        path: tasks/${key}
        query: {opt_fields: "name,notes,completed,assignee,due_on,tags.name,projects,permalink_url,created_at,created_by,modified_at,resource_subtype"}
        body: {data: "${fields}"}
        record: data
      delete: {path: "tasks/${key}"}
      key: gid
      url: permalink_url
      created: created_at
      updated: modified_at
      author: created_by.gid
      filter: ${it.projects.exists(p, p.gid == scope.project) && it[?"resource_subtype"].orValue("") != "approval"}
      permanent_keys: true
      people:
        path: users
        query: {workspace: "${project.workspace.gid}", opt_fields: "name,email"}
        records: data
        paging: {by: cursor, param: offset, size_param: limit, size: 100, next: next_page.offset}
        id: gid
        name: gid
        title: name
        email: email
      lookups:
        tags:
          path: workspaces/${project.workspace.gid}/tags
          records: data
          paging: {by: cursor, param: offset, size_param: limit, size: 100, next: next_page.offset}
          id: gid
          create: {path: "workspaces/${project.workspace.gid}/tags", body: {data: {name: "${name}"}}}
      fields:
        name: {}
        notes: {type: richtext, format: plain}
        status: {type: enum, path: completed, ids: {incomplete: false, complete: true}}
        assignee: {type: person, path: assignee.gid, write: assignee}
        due_on: {type: date}
        tags:
          type: set
          path: tags[*].name
          write: tags
          lookup: tags
          reads_names: true
          add: {path: "tasks/${key}/addTag", body: {data: {tag: "${it}"}}}
          remove: {method: POST, path: "tasks/${key}/removeTag", body: {data: {tag: "${it}"}}}
      comments:
        list: {records: stories}
        add: {path: "tasks/${key}/stories", body: {data: {text: "${text}"}}, key: data.gid}
        update: {method: PUT, path: "stories/${comment}", body: {data: {text: "${text}"}}}
        delete: {path: "stories/${comment}"}
        touches_record: true
        filter: ${it.resource_subtype == "comment_added"}
        key: gid
        text: text
        format: plain
        created: created_at
        author: created_by.gid
      files:
        list:
          path: attachments
          query: {parent: "${key}", opt_fields: "name,size,host,created_at,download_url"}
          records: ${it.data.filter(f, f.host == "asana")}
          paging: {by: cursor, param: offset, size_param: limit, size: 100, next: next_page.offset}
        touches_record: true
        key: gid
        created: created_at
        author: >-   # only the story of the upload has it
          ${record.stories.filter(s, s.resource_subtype == "attachment_added" && s.created_by != null &&
          s.?html_text.orValue("").matches("asset_id=" + it.gid + "\\b")).map(s, s.created_by.gid).first().orValue("")}
        download: {url: "${file.download_url}"}
        upload:
          - {path: attachments, multipart: file, escape_name: true, body: {parent: "${key}"}, key: data.gid}
        delete: {path: "attachments/${file.gid}"}
bindings:
  ticket:
    resource: tasks
    rules: |
      fields:
        title: {field: name, default: (no subject)}
        description: notes
        status:
          field: status
          map:
            open: incomplete
            in_progress: {write: incomplete}
            done: complete
        assignee: {field: assignee, match_by: email, unmapped: keep}
        labels: tags
        due_date: due_on
        comments: comments
        attachments: {field: attachments}
