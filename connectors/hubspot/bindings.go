package hubspot

import "github.com/entente-sync/entente/connectors"

const contactBinding = `fields:
  email: email
  first_name: firstname
  last_name: lastname
  phone: phone
  job_title: jobtitle
  address: {parts: {line1: address, line2: address, city: city, region: state, postal_code: zip, country: country}}
  company: primary_company
  company_name: company
  consent:
    field: consent
    map: {subscribed: subscribed, unsubscribed: unsubscribed, pending: {write: not_specified}}
    empty: not_specified
tests:
  - name: a person is shared in any lifecycle stage
    local: {lifecyclestage: lead, email: ada@example.com, consent: unsubscribed}
    expect: {matches: true, sent: {email: ada@example.com, consent: unsubscribed}}
`

const companyBinding = `fields:
  name: name
  website: website
  phone: phone
  address: {parts: {line1: address, line2: address2, city: city, region: state, postal_code: zip, country: country}}
tests:
  - name: the name is sent
    local: {name: Globex}
    expect: {sent: {name: Globex}}
`

// ticketBinding uses the stages of the default pipeline, whose ids are the same in every account.
const ticketBinding = `fields:
  title: {field: subject, default: (no subject)}
  description: content
  status:
    field: hs_pipeline_stage
    map:                       # all values of a list are read; the first is written
      open: "1"                # New
      in_progress: ["3", "2"]  # Waiting on us, Waiting on contact
      waiting: "2"             # Waiting on contact
      done: "4"                # Closed
  priority:
    field: hs_ticket_priority
    map: {low: LOW, normal: MEDIUM, high: HIGH, urgent: URGENT}
  assignee: {field: hubspot_owner_id, match_by: email, unmapped: keep}
  comments: comments           # notes are internal, and stay here unless the scope has public_notes: true
tests:
  - name: a closed ticket is done
    local: {hs_pipeline_stage: "4"}
    expect: {sent: {status: done}}
`

func bindings(pact string, _ any) []connectors.ReadyBinding {
	switch pact {
	case "contact":
		return []connectors.ReadyBinding{
			{Record: "contact", Object: typeContact, Body: contactBinding},
			{Record: "company", Object: typeCompany, Body: companyBinding},
		}
	case "ticket":
		return []connectors.ReadyBinding{{Object: typeTicket, Scope: map[string]string{"pipeline": "0"}, Body: ticketBinding}}
	}
	return nil
}
