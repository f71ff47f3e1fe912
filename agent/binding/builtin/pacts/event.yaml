record: event
key: [uid]
delete: {grant: [$MEMBERS]}  # an event that is deleted on one calendar disappears from the others
limits: {history_days: 30}  # replaced values are kept for entente record trace and entente record undo
fields:
  uid: {type: text, required: true}
  title: {type: text}
  description: {type: text, conflict: merge}  # concurrent edits are merged
  location: {type: text}
  status: {type: enum, values: [tentative, confirmed, canceled]}
  schedule: {type: json}  # start, end, time zone and recurrence rule, which change together
  time_zones:  # definitions of the IANA time zones that the event uses
    type: items
    key: [id]
    fields:
      id: {type: text}
      definition: {type: text}
  organizer: {type: email}
  attendees:
    type: items
    key: [email]
    fields:
      email: {type: email}
      name: {type: text}
      role: {type: text}
      response: {type: enum, values: [needs_action, accepted, declined, tentative]}
      parameters: {type: text}
  exceptions:  # occurrences of a recurring event that were changed or canceled
    type: items
    key: [occurrence]
    fields:
      occurrence: {type: text}
      canceled: {type: bool}
      title: {type: text}
      description: {type: text}
      location: {type: text}
      schedule: {type: json}
      other: {type: json}
  other:  # the remaining iCalendar properties and components, such as alarms
    type: items
    key: [name]
    fields:
      name: {type: text}
      lines: {type: text}
