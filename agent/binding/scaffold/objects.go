package scaffold

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file proposes a pact that copies whole objects of a CRM, such as Salesforce's accounts and contacts, usually to the
// tables of a database. It starts at NewObjectsPact.

// Object is one object of a CRM, such as Salesforce's Account, that is copied with all its fields.
type Object struct {
	System
	// Name is the object's name as connectors.FieldSchema.Target has it.
	Name string
	// ID is the field that has each record's key.
	ID string
	// Secondary lists the fields that a copy leaves out by default, although they may be writable.
	Secondary []string
}

// IDField returns the field of a generated pact that has the keys of a connector's records.
func IDField(connector string) crdt.Field { return crdt.Field(connector + "_id") }

// Record returns the name of the object's record type.
func (o *Object) Record() crdt.Type {
	return crdt.Type(cmp.Or(FieldName(strings.TrimSuffix(o.Name, "__c")), "record"))
}

const objectsPactHeader = `# Proposed pact between %s and %s. Remove the fields that you do not want to share.
apiVersion: entente/v1
kind: Pact
metadata: {name: %s, version: 1}
members: [%[1]s, %[2]s]
delete: {grant: [%[1]s]}   # add %[2]s to let its deletes remove records here
limits: {history_days: 30}   # for how long an edit can be undone
`

// longTextLength is the length in characters from which a text may not fit into an op.
const longTextLength = 16_000

// objectField is a local field as a field of the pact.
type objectField struct {
	name       crdt.Field
	local      *connectors.FieldSchema
	definition string
	// omitted is the reason why the pact has the field only as a comment, or "".
	omitted string
}

// fields returns the fields that a pact can have for o, in the order of its schema. all lists the objects of the pact, which
// references can point to.
func (o *Object) fields(all []Object) (fields []objectField) {
	taken := []crdt.Field{"id"} // for the key of the partner's table
	for i := range o.Schema.Fields {
		f := objectField{local: &o.Schema.Fields[i]}
		if f.local.Name == o.Scope["external_id_field"] || o.isRedundant(f.local) {
			continue
		}
		f.definition, f.omitted = o.definition(f.local, all)
		names := []string{strings.TrimSuffix(strings.TrimSuffix(f.local.Name, "__c"), "__s"), f.local.Name, fmt.Sprint("field_", i+1)}
		if f.local.Name == o.ID {
			names[0] = string(IDField(o.Connector))
		} else if strings.HasPrefix(f.definition, "type: ref") {
			names = slices.Insert(names, 0, strings.TrimSuffix(names[0], "Id"))
		}
		for _, name := range names {
			if f.name = crdt.Field(FieldName(name)); f.name != "" && !slices.Contains(taken, f.name) {
				break
			}
		}
		fields, taken = append(fields, f), append(taken, f.name)
	}
	return fields
}

// isRedundant reports whether other fields already have the content of f. That applies to a compound field such as an address,
// whose parts are fields too. It also applies to a user or a lookup whose id is in another field.
func (o *Object) isRedundant(f *connectors.FieldSchema) bool {
	_, hasID := o.Schema.Field(f.Name + "Id")
	isUserWithID := f.Kind == connectors.FieldPerson && (hasID || strings.HasSuffix(f.Name, "__r"))
	hasAlias := f.Lookup != nil && len(f.Lookup.Aliases) > 0
	return f.Kind == connectors.FieldJSON || isUserWithID || hasAlias
}

// usefulReadOnly lists the standard fields that are shared although the system computes them. The other computed fields are
// mostly statistics, which change all the time.
var usefulReadOnly = []string{
	"Name", "CaseNumber", "CreatedDate", "ClosedDate", "IsClosed", "IsWon", "ExpectedRevenue",
	"IsConverted", "ConvertedDate", "ConvertedAccountId", "ConvertedContactId", "ConvertedOpportunityId",
	"createdate", "hs_createdate", "hs_email_optout", "hs_is_closed", "hs_is_closed_won",
}

// definition returns the pact definition of a field, and the reason for omitting it, if any.
func (o *Object) definition(f *connectors.FieldSchema, all []Object) (definition, omitted string) {
	sendOnly := f.ReadOnly
	switch f.Kind {
	case connectors.FieldRef:
		i := slices.IndexFunc(all, func(target Object) bool { return target.Name == f.Target })
		if definition = "type: text"; i >= 0 {
			definition = "type: ref, to: " + quote(string(all[i].Record()))
		}
		// If the target is not shared, the field is only sent. A partner must not point it at a record that the partner cannot
		// see.
		sendOnly = sendOnly || i < 0
	case connectors.FieldRefs:
		return "", "has several records, which a column cannot hold"
	case connectors.FieldNumber:
		if definition = "type: decimal"; f.Name == o.ID {
			definition = "type: number"
		}
	case connectors.FieldBool, connectors.FieldDate, connectors.FieldTime:
		definition = "type: " + string(f.Kind)
	case connectors.FieldSet:
		definition = "type: json"
	// A field with options becomes a text too, so that an administrator can add an option without changing the pact.
	default:
		if definition = "type: text"; f.Kind == connectors.FieldRichText && f.MaxLength > longTextLength {
			definition += ", exact: true"
		}
	}
	if sendOnly {
		definition += ", writers: [" + quote(string(o.Site)) + "]"
	}
	switch {
	case f.Name == o.ID || slices.Contains(usefulReadOnly, f.Name):
	case slices.Contains(o.Secondary, f.Name):
		omitted = "is rarely needed"
	case f.ReadOnly && !f.Custom:
		omitted = "is computed by the system"
	}
	return definition, omitted
}

// Omitted returns the local fields that the pact of NewObjectsPact lacks. It does not list a field whose content is also in
// other fields.
func (o *Object) Omitted(all []Object) (names []string) {
	for _, f := range o.fields(all) {
		if f.omitted != "" {
			names = append(names, f.local.Name)
		}
	}
	return names
}

// NewObjectsPact proposes a pact with one record type for each object. Lookups between the objects become
// references.
func NewObjectsPact(name crdt.Pact, objects []Object, partner crdt.Site) []byte {
	text := fmt.Sprintf(objectsPactHeader, objects[0].Site, partner, name)
	for i := range objects {
		o, lines := &objects[i], []string{"fields:"}
		for _, f := range o.fields(objects) {
			switch line := fmt.Sprintf("%s: {%s}", quote(string(f.name)), f.definition); {
			case f.definition == "":
				lines = append(lines, fmt.Sprintf("  # %s %s", quote(f.local.Name), f.omitted))
			case f.omitted != "":
				lines = append(lines, fmt.Sprintf("  # %s   # %s", line, f.omitted))
			default:
				lines = append(lines, "  "+line)
			}
		}
		text += formatRecordType(i, o.Record(), lines)
	}
	return []byte(text)
}

// Locals returns the local field for each pact field, given that NewObjectsPact has generated the pact from all. The result is
// for System.Known.
func (o *Object) Locals(all []Object) map[crdt.Field]string {
	known := map[crdt.Field]string{}
	for _, f := range o.fields(all) {
		known[f.name] = f.local.Name
	}
	return known
}
