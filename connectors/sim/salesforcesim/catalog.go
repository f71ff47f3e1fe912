package salesforcesim

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// table is one sObject type.
type table struct {
	name, prefix string
	columns      []*column
	// parentColumn refers to the record that owns a row.
	parentColumn string
	// relationships holds the child tables by relationship name.
	relationships map[string]*table
	// viewOf is set for a table such as CaseFeed, which shows the rows of another
	// table whose parent has the id prefix parentPrefix.
	viewOf       *table
	parentPrefix string
	readOnly     bool
	captured     bool   // by Change Data Capture
	rows         []*row // by id
}

// column is one field. kind is its type as in a describe result.
type column struct {
	name, kind     string
	length, scale  int
	values         []string // of a picklist
	references     []string
	compound       string // the name of the compound field that this one is a part of
	initial        any
	required, html bool
	readOnly       bool
	createOnly     bool
	restricted     bool
	externalID     bool
	autoNumber     bool
	tracked        bool
}

var businessObjects = []string{"Case", "Lead", "Contact", "Account", "Campaign", "Shipment__c"}

func text(name string, length int) *column {
	return &column{name: name, kind: "string", length: length}
}

func longText(name string, length int) *column {
	return &column{name: name, kind: "textarea", length: length}
}

func checkbox(name string) *column { return &column{name: name, kind: "boolean", initial: false} }

func lookup(name string, to ...string) *column {
	return &column{name: name, kind: "reference", length: 18, references: to}
}

func picklist(name string, initial any, values ...string) *column {
	return &column{name: name, kind: "picklist", length: 255, values: values, initial: initial}
}

func tracked(c *column) *column    { c.tracked = true; return c }
func required(c *column) *column   { c.required = true; return c }
func readOnly(c *column) *column   { c.readOnly = true; return c }
func createOnly(c *column) *column { c.createOnly = true; return c }

// compound returns a compound field followed by its parts.
func compound(whole *column, parts ...*column) []*column {
	for _, c := range parts {
		c.compound = whole.name
	}
	return append([]*column{readOnly(whole)}, parts...)
}

func address(prefix string) []*column {
	return compound(&column{name: prefix + "Address", kind: "address"}, longText(prefix+"Street", 255),
		text(prefix+"City", 40), text(prefix+"State", 80), text(prefix+"PostalCode", 20), text(prefix+"Country", 80))
}

func personName() []*column {
	return compound(text("Name", 121), tracked(text("FirstName", 40)), tracked(required(text("LastName", 80))))
}

func email(name string) *column { return &column{name: name, kind: "email", length: 80} }

func phone(name string) *column { return &column{name: name, kind: "phone", length: 40} }

func newTable(name, prefix string, columns ...*column) *table {
	system := []*column{
		{name: "Id", kind: "id", length: 18},
		checkbox("IsDeleted"),
		{name: "CreatedDate", kind: "datetime"},
		lookup("CreatedById", "User"),
		{name: "LastModifiedDate", kind: "datetime"},
		lookup("LastModifiedById", "User"),
		{name: "SystemModstamp", kind: "datetime"},
	}
	for _, c := range system {
		c.readOnly = true
	}
	return &table{name: name, prefix: prefix, columns: append(system, columns...)}
}

func newChildTable(name, prefix string, parent *column, columns ...*column) *table {
	t := newTable(name, prefix, append(columns, createOnly(required(parent)))...)
	t.parentColumn = parent.name
	return t
}

func newBusinessTables() []*table {
	return []*table{
		newTable("Case", "500",
			&column{name: "CaseNumber", kind: "string", length: 30, readOnly: true, autoNumber: true},
			tracked(text("Subject", 255)), longText("Description", 32000),
			tracked(picklist("Status", "New", "New", "Working", "On Hold", "Escalated", "Closed")),
			tracked(picklist("Priority", "Medium", "High", "Medium", "Low")),
			picklist("Origin", nil, "Phone", "Email", "Web"), readOnly(checkbox("IsClosed")), readOnly(&column{name: "ClosedDate", kind: "datetime"}),
			tracked(lookup("ContactId", "Contact")), lookup("AccountId", "Account"), lookup("ParentId", "Case"), email("SuppliedEmail"),
			readOnly(email("ContactEmail"))),
		newTable("Lead", "00Q", slices.Concat(personName(), address(""), []*column{
			required(text("Company", 255)), email("Email"), longText("Description", 32000),
			tracked(picklist("Status", "Open - Not Contacted",
				"Open - Not Contacted", "Working - Contacted", "Closed - Converted", "Closed - Not Converted")),
			picklist("LeadSource", nil, "Web", "Phone Inquiry", "Partner Referral", "Other"), checkbox("Demo_Booked__c"),
			phone("Phone"), checkbox("HasOptedOutOfEmail"), readOnly(checkbox("IsConverted")), text("Title", 128),
			readOnly(lookup("ConvertedContactId", "Contact")),
		})...),
		newTable("Contact", "003", slices.Concat(personName(), address("Mailing"), []*column{
			email("Email"),
			{name: "Birthdate", kind: "date"},
			lookup("AccountId", "Account"), longText("Description", 32000),
			phone("Phone"), text("Title", 128), checkbox("HasOptedOutOfEmail"), picklist("LeadSource", nil, "Web", "Phone Inquiry", "Partner Referral", "Other"),
		})...),
		newTable("Account", "001", slices.Concat(address("Billing"), []*column{
			tracked(required(text("Name", 255))),
			{name: "Website", kind: "url", length: 255},
			phone("Phone"),
			longText("Description", 32000),
			{name: "AnnualRevenue", kind: "currency"},
			{name: "NumberOfEmployees", kind: "int"},
		})...),
		newTable("Campaign", "701", required(text("Name", 80)), checkbox("IsActive"),
			picklist("Status", "Planned", "Planned", "In Progress", "Completed", "Aborted")),
		newTable("Shipment__c", "a01", slices.Concat(
			compound(&column{name: "Position__c", kind: "location"},
				&column{name: "Position__Latitude__s", kind: "double", scale: 6}, &column{name: "Position__Longitude__s", kind: "double", scale: 6}),
			[]*column{
				tracked(text("Name", 80)),
				{name: "Notes__c", kind: "textarea", length: 32768, html: true},
				{name: "Stage__c", kind: "picklist", length: 255, values: []string{"Packed", "Sent", "Lost"}, restricted: true, tracked: true},
				{name: "Tags__c", kind: "multipicklist", length: 4099, values: []string{"one", "two", "three"}, restricted: true},
				{name: "Quantity__c", kind: "double", tracked: true},
				{name: "Weight__c", kind: "double", scale: 2},
				{name: "Sent_At__c", kind: "datetime"},
				{name: "Due__c", kind: "date"},
				{name: "Partner_URL__c", kind: "url", length: 255},
				tracked(lookup("Driver__c", "User")),
			})...),
	}
}

func newTables() map[string]*table {
	visibility := func(initial string) *column {
		c := picklist("Visibility", initial, "AllUsers", "InternalUsers")
		c.restricted = true
		return c
	}
	comments := newChildTable("CaseComment", "00a", lookup("ParentId", "Case"), longText("CommentBody", 4000), checkbox("IsPublished"))
	feed := newChildTable("FeedItem", "0D5", lookup("ParentId", businessObjects...), required(longText("Body", 10000)),
		picklist("Type", "TextPost", "TextPost", "LinkPost", "ContentPost", "TrackedChange"), checkbox("IsRichText"), visibility("InternalUsers"))
	links := newChildTable("ContentDocumentLink", "06A", lookup("LinkedEntityId", businessObjects...),
		createOnly(required(lookup("ContentDocumentId", "ContentDocument"))), picklist("ShareType", nil, "V", "C", "I"), visibility("AllUsers"))
	all := []*table{
		comments, feed, links,
		// It has no owner, history, feed or files.
		newChildTable("CampaignMember", "00v", lookup("CampaignId", "Campaign"), createOnly(lookup("ContactId", "Contact")),
			createOnly(lookup("LeadId", "Lead")), picklist("Status", "Sent", "Sent", "Responded")),
		newTable("ContentDocument", "069", lookup("LatestPublishedVersionId", "ContentVersion"), readOnly(text("FileType", 20)),
			picklist("SharingPrivacy", "N", "N", "P")),
		newTable("ContentVersion", "068", text("Title", 255), required(text("PathOnClient", 500)),
			readOnly(&column{name: "ContentSize", kind: "int"}), readOnly(lookup("ContentDocumentId", "ContentDocument"))),
	}
	fixed := []*table{
		newTable("User", "005", text("Name", 121), email("Email"), checkbox("IsActive"), picklist("UserType", nil, "Standard", "AutomatedProcess", "CspLitePortal")),
		newTable("EntityDefinition", "000", text("QualifiedApiName", 255)),
		newTable("CaseStatus", "01J", text("ApiName", 255), text("MasterLabel", 255), checkbox("IsClosed"), checkbox("IsDefault")),
		newTable("Group", "00G", text("Name", 40), text("Type", 40)),
		newTable("FieldDefinition", "000", lookup("EntityDefinitionId", "EntityDefinition"), text("QualifiedApiName", 255), checkbox("IsFieldHistoryTracked")),
	}
	for _, t := range newBusinessTables() {
		t.columns = append(t.columns, tracked(required(lookup("OwnerId", "Group", "User"))),
			&column{name: "Entente_Id__c", kind: "string", length: 32, externalID: true}, text("Partner_Ticket__c", 255), checkbox("Confidential__c"))
		if !isCustom(t.name) {
			t.columns = append(t.columns, readOnly(lookup("MasterRecordId", t.name)))
		}
		history := newChildTable(t.derivedName("History"), "017", lookup("ParentId", t.name), text("Field", 255), text("DataType", 40),
			&column{name: "OldValue", kind: "anyType"}, &column{name: "NewValue", kind: "anyType"})
		view := &table{name: t.derivedName("Feed"), prefix: feed.prefix, columns: feed.columns, parentColumn: "ParentId", viewOf: feed, parentPrefix: t.prefix}
		t.relationships = map[string]*table{"Histories": history, "Feeds": view, "ContentDocumentLinks": links}
		if t.name == "Case" {
			t.relationships["CaseComments"] = comments
		}
		all, fixed = append(all, t), append(fixed, history, view)
	}
	tables := map[string]*table{}
	for _, t := range slices.Concat(all, fixed) {
		t.readOnly = slices.Contains(fixed, t)
		tables[strings.ToLower(t.name)] = t
	}
	return tables
}

func isCustom(name string) bool { return strings.Contains(name, "__") }

// derivedName returns a name such as CaseFeed or Shipment__Feed.
func (t *table) derivedName(suffix string) string {
	if base, custom := strings.CutSuffix(t.name, "__c"); custom {
		return base + "__" + suffix
	}
	return t.name + suffix
}

func (o *Org) table(name string) *table { return o.tables[strings.ToLower(name)] }

func (t *table) column(name string) *column {
	for _, c := range t.columns {
		if strings.EqualFold(c.name, name) {
			return c
		}
	}
	return nil
}

// relationship returns the name under which a lookup's target is queried, or "".
func (c *column) relationship() string {
	if c.kind != "reference" {
		return ""
	}
	if base, custom := strings.CutSuffix(c.name, "__c"); custom {
		return base + "__r"
	}
	return strings.TrimSuffix(c.name, "Id")
}

func (c *column) isLong() bool     { return c.kind == "textarea" && c.length > 255 }
func (c *column) isCompound() bool { return c.kind == "address" || c.kind == "location" }

// describe returns the response of the sObject Describe resource.
func (t *table) describe() object {
	fields, relationships := []object{}, []object{}
	for _, c := range t.columns {
		values := []object{}
		for _, v := range c.values {
			values = append(values, object{"active": true, "defaultValue": v == c.initial, "label": v, "value": v, "validFor": nil})
		}
		writable := !c.readOnly && !t.readOnly
		fields = append(fields, object{
			"name": c.name, "label": strings.ReplaceAll(strings.TrimSuffix(c.name, "__c"), "_", " "), "type": c.kind,
			"length": c.length, "scale": c.scale, "picklistValues": values, "restrictedPicklist": c.restricted,
			"referenceTo": append([]string{}, c.references...), "relationshipName": simkit.OrNull(c.relationship()),
			"compoundFieldName": simkit.OrNull(c.compound), "createable": writable, "updateable": writable && !c.createOnly,
			"nillable": !c.required && c.kind != "boolean" && c.kind != "id", "defaultedOnCreate": c.initial != nil || c.name == "OwnerId",
			"custom": isCustom(c.name), "htmlFormatted": c.html, "externalId": c.externalID, "unique": c.externalID,
			"autoNumber": c.autoNumber, "nameField": c.autoNumber || c.name == "Name",
		})
	}
	for name, child := range t.relationships {
		relationships = append(relationships, object{"relationshipName": name, "childSObject": child.name, "field": child.parentColumn})
	}
	return object{
		"name": t.name, "label": t.name, "keyPrefix": t.prefix, "custom": isCustom(t.name), "queryable": true, "replicateable": true,
		"layoutable": !t.readOnly,
		"createable": !t.readOnly, "updateable": !t.readOnly, "deletable": !t.readOnly, "fields": fields, "childRelationships": relationships,
	}
}
