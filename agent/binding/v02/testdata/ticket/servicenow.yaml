# The ready binding of ServiceNow for the built-in ticket pact, generated from your account.
# In a map, all values of a list are read, and the first is written. Other members never see this file.
apiVersion: entente/v1
kind: Binding
metadata: {name: acme-sys}
pact: ticket@1
system:
  connection: sys
  connector: servicenow
  scope: {table: incident}
share_number: true  # the other members see each record's number and URL
notes: {links: true, edits: true, commands: true}  # in internal notes, if the system has those, users see the partners' numbers and lost edits, and can write /link or /sync
manual: true
role: desk
accept: "false"
on_change: [{field: status, to: [done], note: "{$site} has closed this, with or without a fix."}, {field: status, to: [in_progress], note: "{$site} has this in progress or on hold."}, {field: status, note: "{$site} has set its status to {status}."}]
fields:
  title: {field: short_description, default: (no subject), direction: send}
  description: {field: description, direction: send}
  priority:
    fields: [impact, urgency]   # ServiceNow derives the priority from these
    map:
      urgent: [["1", "1"]]
      high: [["2", "1"], ["1", "2"]]
      normal: [["2", "2"], ["1", "3"], ["3", "1"]]
      low: [["3", "2"], ["2", "3"], ["3", "3"]]
    unmapped: hold
    direction: send
  comments: {field: comments, receive_as: internal}            # work notes are not shared
  # ServiceNow has no internal files, so EVERY attachment is shared, unless it is encrypted or only a
  # work note names it. To receive files but send none, use {field: attachments, send: "false"}.
  attachments: {field: attachments, direction: send}
