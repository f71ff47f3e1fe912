package salesforcesim

import (
	"errors"

	"github.com/entente-sync/entente/connectors"
)

// leadMapping has the field of a contact for each standard field of a lead.
// https://help.salesforce.com/s/articleView?id=sales.lead_conversion_mapping.htm
var leadMapping = map[string]string{
	"FirstName": "FirstName", "LastName": "LastName", "Email": "Email", "Phone": "Phone", "Title": "Title", "Description": "Description",
	"LeadSource": "LeadSource", optOut: optOut,
	"Street": "MailingStreet", "City": "MailingCity", "State": "MailingState", "PostalCode": "MailingPostalCode", "Country": "MailingCountry",
}

// ConvertLead converts a lead as a person, and returns its contact. That is into, or a new contact if into is empty. An existing
// contact gets only the fields that it has empty, and never the opt-out. A contact without an account gets the one with the
// name of the lead's company, which is created if necessary. The lead's campaign members move to the contact, and the lead
// becomes read-only.
// https://developer.salesforce.com/docs/atlas.en-us.api.meta/api/sforce_api_calls_convertlead.htm
// https://help.salesforce.com/s/articleView?id=sales.leads_notes.htm
func (o *Org) ConvertLead(key, into connectors.Key) (connectors.Key, error) {
	lead, existing := o.byID[string(key)], o.byID[string(into)]
	if lead == nil || lead.table.name != "Lead" || lead.deleted() || lead.values["IsConverted"] == true || into != "" && existing == nil {
		return "", errors.New("a conversion needs an open lead, and a contact that exists or none")
	}
	fields := object{}
	for from, to := range leadMapping {
		if existing == nil || existing.values[to] == nil { // a checkbox is never empty
			fields[to] = lead.values[from]
		}
	}
	var err error
	if existing == nil || existing.values["AccountId"] == nil {
		if fields["AccountId"], err = o.accountNamed(lead.text("Company")); err != nil {
			return "", err
		}
	}
	if existing == nil {
		into, err = o.Insert("Contact", fields)
	} else {
		err = o.Update(into, fields)
	}
	if err != nil {
		return "", err
	}
	if err := o.Update(key, object{"Status": "Closed - Converted"}); err != nil {
		return "", err
	}
	lead.values["IsConverted"], lead.values["ConvertedContactId"] = true, string(into)
	for _, member := range o.table("CampaignMember").rows {
		if member.text("LeadId") == lead.id() && !member.deleted() {
			member.values["ContactId"] = string(into)
			o.touch(member, o.asPerson().user)
		}
	}
	return into, nil
}

// accountNamed returns the id of the account with a name, and creates it if there is none.
func (o *Org) accountNamed(name string) (string, error) {
	accounts := o.table("Account")
	if r := accounts.find(accounts.column("Name"), name); r != nil {
		return r.id(), nil
	}
	key, err := o.Insert("Account", object{"Name": name})
	return string(key), err
}
