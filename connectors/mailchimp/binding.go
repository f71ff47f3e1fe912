package mailchimp

import "github.com/entente-sync/entente/connectors"

const contactBinding = `fields:
  email: email_address
  first_name: FNAME
  last_name: LNAME
  phone: PHONE
  address:
    field: ADDRESS
    parts: {line1: line1, line2: line2, city: city, region: region, postal_code: postal_code, country: country}
  # job_title: JOBTITLE           # after you add such a merge field
  # company_name: COMPANY         # likewise
  tags: tags
  consent:
    field: status                 # empty is "non-subscribed": the member gets no marketing e-mail
    map: {subscribed: subscribed, unsubscribed: unsubscribed, pending: pending}
    unmapped: keep                # cleaned is a bounce and not an opt-out, so it opens a quiet hold
tests:
  - name: a non-subscribed member is a contact without consent
    local: {email_address: Ann@Example.com, status: null}
    expect: {matches: true, sent: {email: ann@example.com, consent: null}}
  - name: an unsubscribe is written
    local: {status: subscribed}
    receive: {consent: unsubscribed}
    expect: {writes: {status: unsubscribed}}
`

const campaignBinding = `read_only: true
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
`

const membershipBinding = `read_only: true
fields:
  campaign: campaign
  contact: contact
  status: status
tests:
  - name: a click is sent
    local: {status: clicked}
    expect: {sent: {status: clicked}}
`

func bindings(pact string, _ any) []connectors.ReadyBinding {
	if pact != "contact" {
		return nil
	}
	return []connectors.ReadyBinding{
		{Record: "contact", Object: objectMember, Body: contactBinding},
		{Record: "campaign", Object: objectCampaign, Body: campaignBinding},
		{Record: "membership", Object: objectActivity, Body: membershipBinding},
	}
}
