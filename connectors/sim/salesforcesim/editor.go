package salesforcesim

import (
	"fmt"
	"maps"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	contactPact = "contact"
	optOut      = "HasOptedOutOfEmail"
	// notProvided is what Web-to-Lead stores in a required field that a form leaves empty.
	notProvided = "[not provided]"
)

// recordType relates a record type of the contact pact to an object.
type recordType struct {
	record, sobject string
	// columns has the column of each field. For the address, it is the prefix of the columns.
	columns  map[string]string
	statuses map[string]string
}

var recordTypes = []recordType{
	{record: "company", sobject: "Account", columns: map[string]string{"name": "Name", "website": "Website", "phone": "Phone", "address": "Billing"}},
	{record: "contact", sobject: "Contact", columns: map[string]string{
		"email": "Email", "first_name": "FirstName", "last_name": "LastName", "phone": "Phone", "job_title": "Title",
		"address": "Mailing", "company": "AccountId", "consent": optOut,
	}},
	{
		record: "lead", sobject: "Lead",
		columns: map[string]string{
			"email": "Email", "first_name": "FirstName", "last_name": "LastName", "phone": "Phone", "company_name": "Company",
			"status": "Status", "consent": optOut,
		},
		statuses: map[string]string{
			"new": "Open - Not Contacted", "working": "Working - Contacted", "disqualified": "Closed - Not Converted", "converted": "Closed - Converted",
		},
	},
	{
		record: "campaign", sobject: "Campaign", columns: map[string]string{"name": "Name", "status": "Status"},
		statuses: map[string]string{"planned": "Planned", "active": "In Progress", "completed": "Completed"},
	},
	{
		record: "membership", sobject: "CampaignMember",
		columns:  map[string]string{"campaign": "CampaignId", "contact": "ContactId", "lead": "LeadId", "status": "Status"},
		statuses: map[string]string{"sent": "Sent", "clicked": "Responded"},
	},
}

// editor returns the simkit.Editor of an org. Consent is a checkbox, so it is unsubscribed or empty.
// Editing a lead's status to converted converts the lead, which creates its contact.
func (o *Org) editor() simkit.Editor {
	e := simkit.Records{List: o.listRows, Save: o.saveRow}
	for _, t := range recordTypes {
		e.Schema = append(e.Schema, simkit.RecordType{Pact: contactPact, Record: t.record, Fields: lists.SortedKeys(t.columns)})
	}
	return e
}

func findRecordType(record string) recordType {
	return lists.Find(recordTypes, func(t recordType) bool { return t.record == record })
}

func (o *Org) listRows(typ simkit.RecordType, add simkit.AddRow) {
	t := findRecordType(typ.Record)
	for _, r := range o.table(t.sobject).rows {
		if r.deleted() {
			continue
		}
		fields := simkit.Values{}
		for name := range t.columns {
			fields[name] = t.read(r, name)
		}
		add(connectors.Key(r.id()), fields)
	}
}

func addressColumns(prefix string) simkit.AddressMembers {
	return simkit.AddressMembers{prefix + "Street", "", prefix + "City", prefix + "State", prefix + "PostalCode", prefix + "Country"}
}

func (t recordType) read(r *row, name string) value.Value {
	switch column := t.columns[name]; {
	case name == "address":
		return addressColumns(column).Read(r.values).Value()
	case column == optOut && r.values[column] == true:
		return value.Text("unsubscribed")
	case name == "status":
		for status, local := range t.statuses {
			if local == r.text(column) {
				return value.Text(status)
			}
		}
	case r.text(column) != notProvided:
		return schema.Text(r.text(column))
	}
	return value.Null()
}

// input returns the request for fields.
func (t recordType) input(fields simkit.Values) (object, error) {
	input := object{}
	for name, v := range fields {
		switch column := t.columns[name]; {
		case name == "address":
			a, _ := connectors.AddressOf(v)
			addressColumns(column).Write(input, a)
		case column == optOut:
			input[column] = v.AsText() == "unsubscribed"
		case name == "status" && !v.IsNull():
			if input[column] = t.statuses[v.AsText()]; input[column] == "" {
				return nil, fmt.Errorf("the status of a %s must be one of %v", t.record, lists.SortedKeys(t.statuses))
			}
		case v.IsNull() && (column == "LastName" || column == "Company"):
			input[column] = notProvided
		default:
			input[column] = v.AsText()
		}
	}
	return input, nil
}

func (o *Org) saveRow(typ simkit.RecordType, key connectors.Key, fields simkit.Values) (connectors.Key, error) {
	t := findRecordType(typ.Record)
	if key != "" {
		return key, o.editRow(t, key, fields)
	}
	all := simkit.Values{}
	for name := range t.columns {
		all[name] = fields[name]
	}
	input, err := t.input(all)
	if err != nil {
		return "", err
	}
	return o.Insert(t.sobject, input)
}

func (o *Org) editRow(t recordType, key connectors.Key, fields simkit.Values) error {
	input, err := t.input(fields)
	if err != nil {
		return err
	}
	r := o.byID[string(key)]
	if r == nil || r.table.name != t.sobject {
		return notFound()
	}
	// A form sends unchanged values too, also of fields that only a create may set.
	maps.DeleteFunc(input, func(column string, v any) bool { return v == r.text(column) })
	if err := o.Update(key, input); err != nil {
		return err
	}
	if t.record != "lead" || fields["status"].AsText() != "converted" {
		return nil
	}
	r.values["IsConverted"] = true
	contact := object{}
	for _, column := range []string{"Email", "FirstName", "LastName", "Phone", optOut} {
		contact[column] = r.values[column]
	}
	_, err = o.Insert("Contact", contact)
	return err
}
