package salesforcesim

import (
	"fmt"
	"maps"
	"strings"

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
		record: "campaign", sobject: "Campaign", columns: map[string]string{"name": "Name", "status": "Status"},
		statuses: map[string]string{"planned": "Planned", "active": "In Progress", "completed": "Completed"},
	},
	{
		record: "membership", sobject: "CampaignMember",
		columns:  map[string]string{"campaign": "CampaignId", "contact": "ContactId", "status": "Status"},
		statuses: map[string]string{"sent": "Sent", "clicked": "Responded"},
	},
}

// leads is how the record type contact shows an open lead.
var leads = recordType{record: "contact", sobject: "Lead", columns: map[string]string{
	"email": "Email", "first_name": "FirstName", "last_name": "LastName", "phone": "Phone", "job_title": "Title",
	"address": "", "company_name": "Company", "consent": optOut,
}}

// editor returns the simkit.Editor of an org. Consent is a checkbox, so it is unsubscribed or empty.
// The record type contact has a row for each contact and each open lead. A new row is a lead if it has a company_name
// and no company. A row ignores the one of these two fields that its object lacks.
func (o *Org) editor() simkit.Editor {
	e := simkit.Records{List: o.listRows, Save: o.saveRow}
	for _, t := range recordTypes {
		fields := lists.SortedKeys(t.columns)
		if t.record == leads.record {
			fields = lists.SortedSet(append(fields, lists.SortedKeys(leads.columns)...))
		}
		e.Schema = append(e.Schema, simkit.RecordType{Pact: contactPact, Record: t.record, Fields: fields})
	}
	return e
}

func findRecordType(record string) recordType {
	return lists.Find(recordTypes, func(t recordType) bool { return t.record == record })
}

func (o *Org) listRows(typ simkit.RecordType, add simkit.AddRow) {
	o.listObject(findRecordType(typ.Record), add)
	if typ.Record == leads.record {
		o.listObject(leads, add)
	}
}

func (o *Org) listObject(t recordType, add simkit.AddRow) {
	for _, r := range o.table(t.sobject).rows {
		if r.deleted() || r.values["IsConverted"] == true {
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
	case column == "ContactId" && r.text(column) == "":
		return schema.Text(r.text("LeadId"))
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
		switch column, known := t.columns[name]; {
		case !known:
		case column == "ContactId" && strings.HasPrefix(v.AsText(), "00Q"):
			input["LeadId"] = v.AsText()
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
	isLead := strings.HasPrefix(string(key), "00Q") || key == "" && fields["company"].IsNull() && !fields["company_name"].IsNull()
	if isLead && t.record == leads.record {
		t = leads
	}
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
	return o.Update(key, input)
}
