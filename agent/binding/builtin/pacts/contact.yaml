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
  company_name: {type: text}  # for a person whose company has no record yet, such as a lead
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
  campaign:
    key: [name]
    fields:
      name: {type: text, required: true}
      status: {type: enum, values: [planned, active, completed]}
  membership:  # a person in a campaign
    fields:
      campaign: {type: ref, to: campaign, required: true}
      contact: {type: ref, to: contact, required: true}
      status: {type: enum, values: [sent, opened, clicked, bounced]}
