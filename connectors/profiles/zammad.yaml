apiVersion: entente/v1
kind: Profile
name: zammad
title: Zammad
summary: Tickets of a group in Zammad 6.5 or later.
group: Help desks
logo: {color: "#8a6500", letters: Za}
address: https://COMPANY.zammad.com
tested_against: a small fake that follows Zammad's documentation, whose tickets and users were compared with recordings; not a real Zammad
preparation:
  - Create a user that only Entente uses, with the role of your support staff and full access to the group.
  - As that user, open Profile, Token Access, and create a token with the permission to work on tickets.
notes:
  - The description is the first article, which cannot be edited. A later one arrives as an internal note.
  - Comments and files arrive as notes, which Zammad does not mail to the customer. They cannot be edited or withdrawn.
  - Articles and files that a merge brings wait in the inbox, even if both tickets are shared. After a merge into an
    imported ticket, its imported articles count as merged too, including the description.
  - The customer of a received ticket is Entente's user. A pending state is sent, but cannot be written.
  - An owner is known by the login. If that is not the e-mail address, add a `people` table.
  - If your version shows its groups only to administrators, the setup cannot verify the name of the group, and says so.
  - For a webhook, enter the agent's secret as its signature token, keep the default payload, and call it from a trigger.
scope:
  name: group
  help: name of the group, such as Users
  choices: {path: api/v1/groups, paging: {by: page, first: 1, param: page, size_param: per_page, size: 100}}
options:
  token_prefix: Token token=
  account: {path: api/v1/users/me, id: login}
  errors:
    - {when: '${it.error.contains("No lookup value found for ''owner''")}', field: '${"owner"}', message: '${"there is no such user"}'}
    - {when: '${it.error.contains("pending_time")}', field: '${"state"}', message: error}
  webhook: {scheme: hmac_sha1, header: X-Hub-Signature, key: ticket.id}
  resources:
    tickets:
      parameters: [group]
      keeps_versions: true
      audience: customer
      list:
        path: api/v1/tickets
        query: {expand: true}
        paging: {by: page, first: 1, param: page, size_param: per_page, size: 100}
      changes:   # without a search text, Zammad asks its database instead of its index
        path: api/v1/tickets/search
        query: {sort_by: id, order_by: asc}
        body: {condition: {ticket.updated_at: {operator: after (absolute), value: "${since}"}}}
        overlap: 15s
      resolve: {path: api/v1/tickets/search, body: {condition: {ticket.number: {operator: contains, value: "${number}"}}}}
      read: {path: "api/v1/tickets/${key}", query: {expand: true}}
      include:
        tags: {path: api/v1/tags, query: {object: Ticket, o_id: "${key}"}, records: tags}
        articles: {path: "api/v1/ticket_articles/by_ticket/${key}", query: {expand: true}}
        history: {path: "api/v1/ticket_history/${key}", records: history}
        # The articles that were written on this ticket. A merge moves articles, but not their history. An import records none.
        own:
          records: >-
            ${!it.history.exists(h, h.object == "Ticket" && h.type in ["created", "received_merge"]) ? it.articles :
            [it.history.filter(h, h.object == "Ticket::Article" && h.type == "created").map(h, h.o_id)]
            .map(ids, it.articles.filter(a, a.id in ids))[0]}
      create:
        path: api/v1/tickets
        body:
          group: ${scope.group}
          customer: ${account}
          article: {type: note, internal: false, content_type: text/html, body: (No description)}
          "...": ${fields}
      update: {method: PUT, path: "api/v1/tickets/${key}", query: {expand: true}, record: "."}
      number: number
      url: "#ticket/zoom/${it.id}"
      created: created_at
      updated: updated_at
      author: created_by
      requester:   # only the customer's articles have the name
        id: customer
        name: >-
          ${it.?articles.orValue([]).filter(a, a.sender == "Customer" && a.from != null && a.?origin_by.orValue(a.created_by) == it.customer)
          .map(a, a.from.split(" <")[0]).first().orValue("")}
        customer: ${it.?articles.orValue([]).exists(a, a.sender == "Customer" && a.?origin_by.orValue(a.created_by) == it.customer)}
      filter: ${it.group == scope.group}
      merged_into: '${it.state != "merged" ? "" : it.history.filter(h, h.type == "merged_into").map(h, h.id_to).last().orValue("")}'
      permanent_keys: true
      correlation: {path: '${it.?preferences.?entente.orValue("")}', write: preferences.entente}
      lookups:
        states:
          path: api/v1/ticket_states
          query: {expand: true}
          category: '${{"new": "open", "open": "in_progress", "closed": "done", "merged": "closed", "removed": "closed"}[?it.state_type].orValue("waiting")}'
        priorities: {path: api/v1/ticket_priorities}
      fields:
        title: {required: true, max_length: 250}
        description:
          type: richtext
          format: html
          path: >-
            ${it.own.filter(a, a.internal ? a.subject == "New description from Entente" && a.sender == "Agent" : a.id == it.own[0].id)
            .map(a, a.content_type == "text/html" ? a.body : toHTML(a.body)).last().orValue("")}
          write: article.body
          empty: (No description)
          update:
            method: POST
            path: api/v1/ticket_articles
            body: {ticket_id: "${int(key)}", type: note, internal: true, subject: New description from Entente, content_type: text/html, body: "${it}"}
        state: {type: enum, path: state_id, lookup: states}
        priority: {type: enum, path: priority_id, lookup: priorities}
        owner: {type: person, empty: "-"}
        tags:
          type: set
          forbidden: ","
          encode: ${it.join(",")}
          add: {path: api/v1/tags/add, body: {object: Ticket, o_id: "${int(key)}", item: "${it}"}}
          remove: {path: api/v1/tags/remove, body: {object: Ticket, o_id: "${int(key)}", item: "${it}"}}
      comments:
        list:
          records: '${it.articles.filter(a, a.internal ? a.subject != "New description from Entente" : it.own.size() == 0 || a.id != it.own[0].id)}'
        add:
          path: api/v1/ticket_articles
          body:
            ticket_id: ${int(key)}
            type: note
            internal: ${internal}
            content_type: text/html
            body: ${text}
            preferences: {entente: "${correlation}"}
          key: id
        touches_record: true
        filter: ${it.sender != "System"}   # automatic replies
        text: '${it.content_type == "text/html" ? it.body : toHTML(it.body)}'
        format: html
        created: created_at
        author: created_by
        author_name: '${it.from == null ? "" : it.from.split(" <")[0]}'
        customer: ${it.sender == "Customer"}
        correlation: ${it.?preferences.?entente.orValue("")}
        internal: internal
        inbound: ${it.sender != "Agent" || it.type != "note"}
        # The history names the merged ticket, but that may have got the article from a third one.
        merged_from: '${record.own.exists(a, a.id == it.id) ? "" : "another ticket"}'
      files:   # an e-mail has its own HTML as an attachment
        list:
          records: '${it.own.size() == 0 || it.own[0].internal ? [] : it.own[0].attachments.filter(f, !("content-alternative" in f.preferences))}'
        of_comment: ${it.attachments.filter(f, !("content-alternative" in f.preferences))}
        touches_record: true
        links: '(?:https?://[^\s"<>]+)?/api/v1/ticket_attachment/\d+/\d+/(\d+)(?:\?view=inline)?'   # pasted images are not listed
        name: filename
        relative: /api/v1/ticket_attachment/
        url: 'api/v1/ticket_attachment/${key}/${comment == "" ? record.own[0].id : comment}/${it.id}?view=inline'
        download: {path: 'api/v1/ticket_attachment/${key}/${comment == "" ? record.own[0].id : comment}/${file.id}'}
        upload:
          - path: api/v1/ticket_articles
            body:
              ticket_id: ${int(key)}
              type: note
              internal: ${internal}
              content_type: text/html
              body: ${text}
              preferences: {entente: "${correlation}"}
              attachments: [{filename: "${name}", mime-type: "${media}", data: "${content}"}]
            comment: id
            key: attachments[0].id
        per_comment: 20
bindings:
  ticket:
    resource: tickets
    rules: |
      fields:
        title: {field: title, default: (no subject)}
        description: description
        status:
          field: state
          map:
            open: new
            in_progress: [open, pending reminder, pending close]
            done: [closed, merged]
          write: 'it == "waiting" ? "in_progress" : it'   # a pending state needs a time
        priority:
          field: priority
          map: {low: 1 low, normal: 2 normal, high: 3 high, urgent: {write: 3 high}}
        assignee: {field: owner, match_by: email, unmapped: keep}
        labels: tags
        comments: comments
        attachments: {field: attachments}
