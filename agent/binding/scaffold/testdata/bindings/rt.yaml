# A proposal for system desk of globex. What says UNSURE waits for you and does nothing: read the
# reason, then take the # away, choose something else, or remove it.
apiVersion: entente/v1
kind: Binding
metadata: {name: globex-desk}
pact: tickets@1
system: {name: desk, connector: rt, scope: {queue: Service desk}}
fields:
  assignee: {field: Owner, match_by: email, unmapped: keep}
  # UNSURE billed: nothing looks like it
  comments: {field: comments}
  # UNSURE description: content is another word for description, but the system does not let "Content" be written: state direction: send
  # description: Content
  # UNSURE due: nothing looks like it
  # UNSURE files: the system has no attachments
  # UNSURE impact_note: nothing looks like it
  # UNSURE labels: nothing looks like it
  # UNSURE priority: same name, but it has the kind number and no list of options: say which one is which value
  # priority: {field: Priority, map: {urgent: VALUE, high: VALUE, normal: VALUE, low: VALUE}, unmapped: hold}
  status:
    field: Status
    map:
      new: new
      # in_progress: open   # UNSURE: it may also mean something else
      on_hold: stalled
      resolved: resolved
      # closed: rejected   # UNSURE: it may also mean something else
      # no row reads deleted: such a value is held
    unmapped: hold
  title: Subject
  version: {field: Fixed in, direction: send}
