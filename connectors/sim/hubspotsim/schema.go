package hubspotsim

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

type property struct {
	name, kind, fieldType    string
	description              string
	options                  []string
	readOnly, custom, unique bool
	hidden                   bool
}

type pipeline struct {
	id, label string
	stages    [][2]string // id and label
}

type objectType struct {
	name, singular, typeID string
	// modified, pipeline and stage are names of properties.
	modified, pipeline, stage string
	pipelines                 []pipeline
	owners                    []owner
	properties                []property
	records                   []*record // by id
}

func (t *objectType) property(name string) (property, bool) {
	i := slices.IndexFunc(t.properties, func(p property) bool { return p.name == name })
	if i < 0 {
		return property{}, false
	}
	return t.properties[i], true
}

func properties(kind, fieldType, names string) (list []property) {
	for name := range strings.FieldsSeq(names) {
		list = append(list, property{name: name, kind: kind, fieldType: fieldType})
	}
	return list
}

func enum(name, options string) []property {
	return []property{{name: name, kind: "enumeration", fieldType: "select", options: strings.Fields(options)}}
}

func readOnly(list []property) []property {
	for i := range list {
		list[i].readOnly = true
	}
	return list
}

var (
	lifecycleStages = "subscriber lead marketingqualifiedlead salesqualifiedlead opportunity customer evangelist other"
	optOutMarketing = "hs_email_optout_" + text(Marketing)
)

func newTypes() map[string]*objectType {
	texts := func(names string) []property { return properties("string", "text", names) }
	types := map[string]*objectType{}
	for _, t := range []*objectType{
		{name: Contacts, singular: "contact", typeID: "0-1", modified: "lastmodifieddate", properties: slices.Concat(
			[]property{{name: "email", kind: "string", fieldType: "text", unique: true}},
			// A recording shows this property as hidden and writable. Here it does not follow the primary company.
			[]property{{name: "associatedcompanyid", kind: "number", fieldType: "number", hidden: true}},
			texts("firstname lastname phone mobilephone jobtitle company website address city state zip country hs_legal_basis"),
			properties("string", "textarea", "message"), enum("lifecyclestage", lifecycleStages),
			enum("hs_lead_status", "NEW OPEN IN_PROGRESS OPEN_DEAL UNQUALIFIED ATTEMPTED_TO_CONTACT CONNECTED BAD_TIMING"),
			readOnly(properties("bool", "booleancheckbox", "hs_email_optout "+optOutMarketing)),
		)},
		{name: Companies, singular: "company", typeID: "0-2", properties: slices.Concat(
			texts("name domain website phone address address2 city state zip country"), properties("string", "textarea", "description"),
			enum("industry", "ACCOUNTING BANKING RETAIL"), properties("number", "number", "numberofemployees"),
		)},
		{
			name: Deals, singular: "deal", typeID: "0-3", pipeline: "pipeline", stage: "dealstage",
			pipelines: []pipeline{
				{"default", "Sales Pipeline", [][2]string{{"appointmentscheduled", "Appointment Scheduled"}, {"closedwon", "Closed Won"}, {"closedlost", "Closed Lost"}}},
				{"75001", "Renewals", [][2]string{{"75002", "Due"}, {"75003", "Renewed"}}},
			},
			properties: slices.Concat(
				texts("dealname deal_currency_code"), properties("string", "textarea", "description"), properties("number", "number", "amount"),
				properties("datetime", "date", "closedate"), enum("dealtype", "newbusiness existingbusiness"), enum("pipeline", ""), enum("dealstage", ""),
			),
		},
		{
			name: Tickets, singular: "ticket", typeID: "0-5", pipeline: "hs_pipeline", stage: "hs_pipeline_stage",
			pipelines: []pipeline{
				{"0", "Support Pipeline", [][2]string{{"1", "New"}, {"2", "Waiting on contact"}, {"3", "Waiting on us"}, {"4", "Closed"}}},
				{"76001", "Billing", [][2]string{{"76002", "Received"}, {"76003", "Settled"}}},
			},
			properties: slices.Concat(
				texts("subject"), properties("string", "textarea", "content"), enum("hs_ticket_priority", "LOW MEDIUM HIGH URGENT"),
				enum("hs_ticket_category", "PRODUCT_ISSUE BILLING_ISSUE"), enum("hs_pipeline", ""), enum("hs_pipeline_stage", ""),
				properties("datetime", "date", "closed_date"),
			),
		},
		{name: notes, singular: "note", typeID: "0-46", properties: slices.Concat(
			properties("string", "html", "hs_note_body"), properties("datetime", "date", "hs_timestamp"),
		)},
	} {
		t.modified = cmp.Or(t.modified, "hs_lastmodifieddate")
		t.properties = slices.Concat(t.properties, enum("hubspot_owner_id", ""), readOnly(enum("hubspot_team_id", "")),
			readOnly(properties("datetime", "date", "createdate "+t.modified)),
			readOnly(properties("number", "number", "hs_object_id hs_created_by_user_id")),
			readOnly(texts("hs_object_source hs_object_source_id hs_merged_object_ids")),
			[]property{
				{name: "seats", kind: "number", fieldType: "number", custom: true},
				{name: "renewal", kind: "date", fieldType: "date", custom: true},
				{name: "vip", kind: "enumeration", fieldType: "booleancheckbox", options: []string{"true", "false"}, custom: true},
				{name: "interests", kind: "enumeration", fieldType: "checkbox", options: []string{"one", "two", "three"}, custom: true},
			})
		types[t.name] = t
	}
	return types
}

var emailAddress = regexp.MustCompile(`^[^@\s]+@([a-z0-9-]+\.)+[a-z]{2,}$`)

// normalize returns the form in which a value is stored, or the code and text of an error.
func (t *objectType) normalize(name, v string) (stored, code, message string) {
	p, ok := t.property(name)
	switch {
	case !ok:
		return "", "PROPERTY_DOESNT_EXIST", fmt.Sprintf("Property %q does not exist", name)
	case p.readOnly:
		return "", "READ_ONLY_VALUE", fmt.Sprintf("%q is a read only property; its value cannot be set.", name)
	case v == "":
	case utf8.RuneCountInString(v) > 65536:
		return "", "TOO_LONG", "The value is longer than 65536 characters"
	case name == "email":
		if v = strings.ToLower(strings.TrimSpace(v)); !emailAddress.MatchString(v) {
			return "", "INVALID_EMAIL", "Email address " + v + " is invalid"
		}
	case p.kind == "number":
		if !json.Valid([]byte(v)) || !strings.ContainsAny(v[:1], "-0123456789") {
			return "", "INVALID_DECIMAL", v + " was not a valid number."
		}
	case p.kind == "date":
		if _, err := time.Parse(time.DateOnly, v); err != nil {
			return "", "INVALID_DATE", v + " was not a valid date."
		}
	case p.kind == "datetime":
		at, err := time.Parse(time.RFC3339, v)
		if ms, msErr := strconv.ParseInt(v, 10, 64); msErr == nil {
			at, err = time.UnixMilli(ms), nil
		}
		if err != nil {
			return "", "INVALID_LONG", v + " was not a valid long."
		}
		v = formatTime(at)
	case p.kind == "enumeration":
		elements := []string{v}
		if p.fieldType == "checkbox" {
			elements = strings.Split(v, ";")
		}
		if slices.ContainsFunc(elements, func(e string) bool { return !slices.Contains(t.options(p), e) }) {
			return "", "INVALID_OPTION", v + " was not one of the allowed options"
		}
	}
	return v, "", ""
}

// options includes those that the definition of a property does not list.
func (t *objectType) options(p property) []string {
	options := slices.Clone(p.options)
	for _, o := range t.owners {
		if p.name == "hubspot_owner_id" {
			options = append(options, o.ID)
		}
	}
	for _, pl := range t.pipelines {
		if p.name == t.pipeline {
			options = append(options, pl.id)
		}
		for _, s := range pl.stages {
			if p.name == t.stage {
				options = append(options, s[0])
			}
		}
	}
	return options
}

func (p property) render() object {
	options := []object{}
	for _, o := range p.options {
		options = append(options, object{"value": o, "label": o, "hidden": false})
	}
	return object{
		"name": p.name, "label": p.name, "description": p.description, "groupName": "information", "type": p.kind, "fieldType": p.fieldType,
		"options": options, "calculated": false, "hidden": p.hidden, "hubspotDefined": !p.custom, "hasUniqueValue": p.unique && p.custom,
		"modificationMetadata": object{"archivable": p.custom, "readOnlyDefinition": !p.custom, "readOnlyValue": p.readOnly},
	}
}

func listProperties(c *call) (any, error) {
	return object{"results": simkit.Map(c.typ.properties, property.render)}, nil
}

type propertyInput struct {
	Name, Type, FieldType, Description string
	HasUniqueValue                     bool
}

func createProperty(c *call, in propertyInput) (any, error) {
	if _, ok := c.typ.property(in.Name); ok {
		return nil, failure(http.StatusConflict, "OBJECT_ALREADY_EXISTS", "A property named '"+in.Name+"' already exists.")
	}
	p := property{name: in.Name, kind: in.Type, fieldType: in.FieldType, description: in.Description, custom: true, unique: in.HasUniqueValue}
	c.typ.properties = append(c.typ.properties, p)
	return simkit.Created(p.render()), nil
}

// updateProperty supports only a change of the description.
func updateProperty(c *call, in propertyInput) (any, error) {
	for i := range c.typ.properties {
		if p := &c.typ.properties[i]; p.name == c.PathValue("name") && p.custom {
			p.description = in.Description
			return p.render(), nil
		}
	}
	return nil, errNotFound()
}

func listPipelines(c *call) (any, error) {
	results := []object{}
	for i, p := range c.typ.pipelines {
		var stages []object
		for j, s := range p.stages {
			metadata := object{}
			if c.typ.name == Tickets {
				metadata["ticketState"] = map[bool]string{false: "OPEN", true: "CLOSED"}[j == len(p.stages)-1]
			}
			stages = append(stages, object{"id": s[0], "label": s[1], "displayOrder": j, "metadata": metadata})
		}
		results = append(results, object{"id": p.id, "label": p.label, "displayOrder": i, "stages": stages})
	}
	return object{"results": results}, nil
}
