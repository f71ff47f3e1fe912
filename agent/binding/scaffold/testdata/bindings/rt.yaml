# Generated binding for system desk of site globex. Suggestions marked UNSURE are not active.
# Review each one, then uncomment, change or delete it.
apiVersion: entente/v1
kind: Binding
metadata: {name: globex-desk}
pact: tickets@1
system: {name: desk, connector: rt, scope: {queue: Service desk}}
fields:
  assignee: {field: Owner, match_by: email, unmapped: keep}
  # UNSURE billed: no similar local field
  comments: {field: comments}
  # UNSURE description: content is a synonym of description, but local field "Content" is read-only: set direction: send
  # description: Content
  # UNSURE due: no similar local field
  # UNSURE files: the system has no attachments
  # UNSURE impact_note: no similar local field
  # UNSURE labels: no similar local field
  # UNSURE priority: same name, but it is a number field with no list of options: fill in the map
  # priority: {field: Priority, map: {urgent: VALUE, high: VALUE, normal: VALUE, low: VALUE}, unmapped: hold}
  status:
    field: Status
    map:
      new: new
      # in_progress: open   # UNSURE: check that the meanings match
      on_hold: stalled
      resolved: resolved
      # closed: rejected   # UNSURE: check that the meanings match
      # not mapped: deleted; these values open a hold
    unmapped: hold
  title: Subject
  version: {field: Fixed in, direction: send}
