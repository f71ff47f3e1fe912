# The fields that the members share. Offer them to a partner with "entente pact invite",
# or as a new version with "entente pact propose".
apiVersion: entente/v1
kind: Pact
metadata: {name: contact, version: 1}
members: [acme, globex]
record: contact
key: [email]  # people with the same address are linked; a changed address stays the same person
limits: {history_days: 30}  # replaced values are kept for entente record trace and entente record undo
fields:
  email: {type: email, required: true}
  first_name: {type: text}
  last_name: {type: text}
  phone: {type: text}
  job_title: {type: text}
  address: {type: address}
  company: {type: ref, to: company}
  consent: {type: consent}  # to marketing e-mail; an unsubscribe beats a concurrent subscribe
  tags: {type: set<text>}
related:
  company:
    key: [name]
    fields:
      name: {type: text, required: true}
      website: {type: text}
      phone: {type: text}
      address: {type: address}
  lead:
    key: [email]
    fields:
      email: {type: email, required: true}
      first_name: {type: text}
      last_name: {type: text}
      phone: {type: text}
      company_name: {type: text}
      status: {type: enum, values: [new, working, disqualified, converted]}
      consent: {type: consent}
  campaign:
    key: [name]
    fields:
      name: {type: text, required: true}
      status: {type: enum, values: [planned, active, completed]}
  membership:  # a contact or a lead in a campaign
    fields:
      campaign: {type: ref, to: campaign, required: true}
      contact: {type: ref, to: contact}
      lead: {type: ref, to: lead}
      status: {type: enum, values: [sent, opened, clicked, bounced]}
