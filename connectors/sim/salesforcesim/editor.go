package salesforcesim

import (
	"fmt"
	"maps"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/crdt/value"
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

// editor is the simkit.Editor of an org. Consent is a checkbox, so it is unsubscribed or empty.
// Editing a lead's status to converted converts the lead, which creates its contact.
type editor struct{ org *Org }

// Types implements simkit.Editor.
func (editor) Types() (types []simkit.RecordType) {
	for _, t := range recordTypes {
		types = append(types, simkit.RecordType{Pact: contactPact, Record: t.record, Fields: slices.Sorted(maps.Keys(t.columns))})
	}
	return types
}

func findRecordType(pact, record string) (recordType, error) {
	i := slices.IndexFunc(recordTypes, func(t recordType) bool { return t.record == record })
	if i < 0 || pact != contactPact {
		return recordType{}, fmt.Errorf("the org has no record type %s of the pact %s", record, pact)
	}
	return recordTypes[i], nil
}

// Rows implements simkit.Editor.
func (e editor) Rows(pact, record string) (rows []simkit.Row) {
	t, err := findRecordType(pact, record)
	if err != nil {
		return nil
	}
	for _, r := range e.org.table(t.sobject).rows {
		if r.deleted() {
			continue
		}
		fields := map[string]value.Value{}
		for name := range t.columns {
			fields[name] = t.read(r, name)
		}
		rows = append(rows, simkit.Row{Key: connectors.Key(r.id()), Fields: fields})
	}
	return rows
}

func (t recordType) read(r *row, name string) value.Value {
	switch column := t.columns[name]; {
	case name == "address":
		return connectors.Address{
			Line1: r.text(column + "Street"), City: r.text(column + "City"), Region: r.text(column + "State"),
			PostalCode: r.text(column + "PostalCode"), Country: r.text(column + "Country"),
		}.Value()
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
func (t recordType) input(fields map[string]value.Value) (object, error) {
	input := object{}
	for name, v := range fields {
		switch column := t.columns[name]; {
		case column == "":
			return nil, fmt.Errorf("a %s has no field %q", t.record, name)
		case name == "address":
			a, _ := connectors.AddressOf(v)
			for part, text := range map[string]string{"Street": a.Line1, "City": a.City, "State": a.Region, "PostalCode": a.PostalCode, "Country": a.Country} {
				input[column+part] = text
			}
		case column == optOut:
			input[column] = v.AsText() == "unsubscribed"
		case name == "status" && !v.IsNull():
			if input[column] = t.statuses[v.AsText()]; input[column] == "" {
				return nil, fmt.Errorf("the status of a %s must be one of %v", t.record, slices.Sorted(maps.Keys(t.statuses)))
			}
		case v.IsNull() && (column == "LastName" || column == "Company"):
			input[column] = notProvided
		default:
			input[column] = v.AsText()
		}
	}
	return input, nil
}

// CreateRow implements simkit.Editor.
func (e editor) CreateRow(pact, record string, fields map[string]value.Value) (connectors.Key, error) {
	t, err := findRecordType(pact, record)
	if err != nil {
		return "", err
	}
	all := map[string]value.Value{}
	for name := range t.columns {
		all[name] = value.Null()
	}
	maps.Copy(all, fields)
	input, err := t.input(all)
	if err != nil {
		return "", err
	}
	return e.org.Insert(t.sobject, input)
}

// EditRow implements simkit.Editor.
func (e editor) EditRow(pact, record string, key connectors.Key, fields map[string]value.Value) error {
	t, err := findRecordType(pact, record)
	if err != nil {
		return err
	}
	input, err := t.input(fields)
	if err != nil {
		return err
	}
	r := e.org.byID[string(key)]
	if r == nil || r.table.name != t.sobject {
		return notFound()
	}
	// A form sends unchanged values too, also of fields that only a create may set.
	maps.DeleteFunc(input, func(column string, v any) bool { return v == r.text(column) })
	if err := e.org.Update(key, input); err != nil {
		return err
	}
	if record != "lead" || fields["status"].AsText() != "converted" {
		return nil
	}
	r.values["IsConverted"] = true
	contact := object{}
	for _, column := range []string{"Email", "FirstName", "LastName", "Phone", optOut} {
		contact[column] = r.values[column]
	}
	_, err = e.org.Insert("Contact", contact)
	return err
}
