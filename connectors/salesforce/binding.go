package salesforce

import (
	"cmp"
	"strings"

	"github.com/entente-sync/entente/connectors"
)

const ticketBinding = `fields:
  title: {field: Subject, default: (no subject)}
  description: Description
  status:
    field: Status
    map: {open: New, in_progress: [Working, Escalated], done: Closed}
    unmapped: hold
  priority:
    field: Priority
    map:
      low: Low
      normal: Medium
      high: High
      urgent: {write: High}   # use "urgent: Critical" if your org has that value
    unmapped: hold
  assignee: {field: Owner, match_by: email, unmapped: keep}
  parent: ParentId
  # Cases have no labels. A multi-select picklist can hold them:
  # labels: Tags__c
  comments: comments
  # Without Experience Cloud, Salesforce does not mark files as internal, so your users' files are not
  # sent. To send them all, even those of internal Chatter posts, add "public_files: true" to system.scope.
  attachments: {field: attachments}
`

const contactBinding = `# A person is all the leads and contacts with one address. The fields are those of the contact, if there is one.
match: 'it.Email != null'     # the pact identifies a person by the address
on_out_of_scope: keep         # a cleared address opens a hold, and opt-outs still sync
fields:
  email: Email
  first_name: FirstName
  last_name: LastName
  phone: Phone
  job_title: Title
  company: AccountId          # of a contact
  company_name: Company       # of a lead
  address:
    parts: {line1: MailingStreet, line2: MailingStreet, city: MailingCity, region: MailingState, postal_code: MailingPostalCode, country: MailingCountry}
  # Salesforce records only an opt-out. A person without one has not thereby given consent.
  consent: {field: HasOptedOutOfEmail, opt_out: true}
tests:
  - name: a contact who has not opted out has no consent
    local: {Email: ann@example.com, HasOptedOutOfEmail: false}
    expect: {matches: true, sent: {consent: null}}
  - name: an unsubscribe sets the opt-out
    local: {HasOptedOutOfEmail: false}
    receive: {consent: unsubscribed}
    expect: {writes: {HasOptedOutOfEmail: true}}
  - name: a contact without an address is not shared
    local: {Email: null}
    expect: {matches: false}
`

const companyBinding = `fields:
  name: Name
  website: Website
  phone: Phone
  address:
    parts: {line1: BillingStreet, line2: BillingStreet, city: BillingCity, region: BillingState, postal_code: BillingPostalCode, country: BillingCountry}
tests:
  - name: the address is the billing address
    local: {BillingStreet: 1 Main St, BillingCity: Boston, BillingState: MA, BillingPostalCode: null, BillingCountry: US}
    expect: {sent: {address: {line1: 1 Main St, city: Boston, region: MA, country: US}}}
`

const campaignBinding = `fields:
  name: Name
  status:
    field: Status
    map: {planned: Planned, active: In Progress, completed: [Completed, Aborted]}
    unmapped: hold
tests:
  - name: an aborted campaign is completed
    local: {Status: Aborted}
    expect: {sent: {status: completed}}
`

const membershipBinding = `match: 'it.ContactId != null'  # it is empty for a person without an address
fields:
  campaign: CampaignId
  contact: ContactId          # also for a lead
  status:
    field: Status
    map:                      # a new campaign has only the member statuses Sent and Responded
      sent: Sent
      opened: {write: Sent, keep: Responded}
      bounced: {write: Sent, keep: Responded}
      clicked: Responded
    unmapped: keep            # each campaign may have statuses of its own, such as Attended
tests:
  - name: a click is a response
    local: {Status: Sent}
    receive: {status: clicked}
    expect: {writes: {Status: Responded}}
  - name: a response outlasts a later open
    local: {Status: Responded}
    receive: {status: opened}
    expect: {writes: {}}
`

func bindings(pact string, _ any) []connectors.ReadyBinding {
	switch pact {
	case "ticket":
		return []connectors.ReadyBinding{{Body: ticketBinding}}
	case "contact":
		return []connectors.ReadyBinding{
			{Record: "contact", Scope: map[string]string{"sobject": "Contact", "with_leads": "true", "not_provided": "LastName"}, Body: contactBinding},
			{Record: "company", Scope: map[string]string{"sobject": "Account", "restricted_field": personAccountField}, Body: companyBinding},
			{Record: "campaign", Scope: map[string]string{"sobject": "Campaign"}, Body: campaignBinding},
			{Record: "membership", Scope: map[string]string{"sobject": "CampaignMember", "with_leads": "true"}, Body: membershipBinding},
		}
	}
	return nil
}

// keySpace is connectors.Spec.KeySpace. In a sync of people, a contact keeps the key of the lead that it was converted from.
func keySpace(scope map[string]string) string {
	if scope["with_leads"] == "true" {
		return "people"
	}
	return ""
}

// coveredObjects is connectors.Spec.Covers.
func coveredObjects(scope map[string]string) string {
	name := cmp.Or(scope["sobject"], "Case")
	if strings.EqualFold(name, "Contact") && scope["with_leads"] == "true" {
		return "Contact,Lead"
	}
	return name
}
