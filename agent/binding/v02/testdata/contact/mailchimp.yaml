# The ready binding of Mailchimp for the built-in contact pact. It assumes the product's default
# settings; "entente doctor" compares it with your system. Other members never see this file.
apiVersion: entente/v1
kind: Binding
metadata: {name: acme-sys-contact}
pact: contact@1
record: contact
system:
  name: sys-contact
  connection: sys
  connector: mailchimp
  object: member
  scope: {audience: a1b2c3d4e5}
share_number: true  # the other members see each record's number and URL
# A member is a contact unless it has the tag of an open or disqualified lead.
match: '!(it.lead_status in ["new", "working", "disqualified"])'
fields:
  email: email_address
  first_name: FNAME
  last_name: LNAME
  phone: PHONE
  address:
    field: ADDRESS
    parts: {line1: line1, line2: line2, city: city, region: region, postal_code: postal_code, country: country}
  # job_title: JOBTITLE           # after you add such a merge field
  tags: tags
  consent:
    field: status                 # empty is "non-subscribed": the member gets no marketing e-mail
    map: {subscribed: subscribed, unsubscribed: unsubscribed, pending: pending}
    unmapped: keep                # cleaned is a bounce and not an opt-out, so it opens a quiet hold
tests:
  - name: a non-subscribed member is a contact without consent
    local: {email_address: Ann@Example.com, status: null, lead_status: null}
    expect: {matches: true, sent: {email: ann@example.com, consent: null}}
  - name: a converted lead is a contact
    local: {lead_status: converted}
    expect: {matches: true}
  - name: an open lead is not a contact
    local: {lead_status: working}
    expect: {matches: false}
  - name: an unsubscribe is written
    local: {status: subscribed}
    receive: {consent: unsubscribed}
    expect: {writes: {status: unsubscribed}}
---
apiVersion: entente/v1
kind: Binding
metadata: {name: acme-sys-contact-lead}
pact: contact@1
record: lead
system:
  name: sys-contact-lead
  connection: sys
  connector: mailchimp
  object: member
  scope: {audience: a1b2c3d4e5}
share_number: true  # the other members see each record's number and URL
# A lead is a member with one of the tags "Lead: new", "Lead: working" and "Lead: disqualified".
match: 'it.lead_status in ["new", "working", "disqualified"]'
on_create: {lead_status: new}
fields:
  email: email_address
  first_name: FNAME
  last_name: LNAME
  phone: PHONE
  # company_name: COMPANY         # if the audience has this merge field
  status: lead_status
  consent:
    field: status                 # empty is "non-subscribed": the member gets no marketing e-mail
    map: {subscribed: subscribed, unsubscribed: unsubscribed, pending: pending}
    unmapped: keep                # cleaned is a bounce and not an opt-out, so it opens a quiet hold
tests:
  - name: a member without a lead tag is not a lead
    local: {lead_status: null}
    expect: {matches: false}
  - name: a conversion changes the tag
    local: {lead_status: working}
    receive: {status: converted}
    expect: {matches: true, writes: {lead_status: converted}}
---
apiVersion: entente/v1
kind: Binding
metadata: {name: acme-sys-contact-campaign}
pact: contact@1
record: campaign
system:
  name: sys-contact-campaign
  connection: sys
  connector: mailchimp
  object: campaign
  scope: {audience: a1b2c3d4e5}
share_number: true  # the other members see each record's number and URL
read_only: true
match: 'it.title != null'         # the title is the campaign's internal name
fields:
  name: title
  status:
    field: status
    map:
      planned: [save, schedule, paused]
      active: [sending, canceling]
      completed: [sent, canceled, archived]
tests:
  - name: a sent campaign is completed
    local: {title: Spring, status: sent}
    expect: {sent: {name: Spring, status: completed}}
---
apiVersion: entente/v1
kind: Binding
metadata: {name: acme-sys-contact-membership}
pact: contact@1
record: membership
system:
  name: sys-contact-membership
  connection: sys
  connector: mailchimp
  object: activity
  scope: {audience: a1b2c3d4e5}
share_number: true  # the other members see each record's number and URL
read_only: true
fields:
  campaign: campaign
  contact: contact
  lead: lead
  status: status
tests:
  - name: a click is sent
    local: {status: clicked}
    expect: {sent: {status: clicked}}
