# A proposal for system desk of globex. What says UNSURE waits for you and does nothing: read the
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
  # UNSURE description: content is another word for description, but the system does not let "Content" be written: state direction: send
  # description: Content
  # UNSURE due: no similar local field
  # UNSURE files: the system has no attachments
  # UNSURE impact_note: no similar local field
  # UNSURE labels: no similar local field
  # UNSURE priority: same name, but it has the kind number and no list of options: say which one is which value
  # priority: {field: Priority, map: {urgent: VALUE, high: VALUE, normal: VALUE, low: VALUE}, unmapped: hold}
  status:
    field: Status
    map:
      new: new
      # in_progress: open   # UNSURE: check that the meanings match
      on_hold: stalled
      resolved: resolved
      # closed: rejected   # UNSURE: check that the meanings match
      # no row reads deleted: such a value is held
    unmapped: hold
  title: Subject
  version: {field: Fixed in, direction: send}
