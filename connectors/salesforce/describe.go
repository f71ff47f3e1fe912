package salesforce

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/category"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// description is the response of the sObject Describe resource.
type description struct {
	Name, KeyPrefix                   string
	Createable, Updateable, Deletable bool
	Fields                            []column
	ChildRelationships                []struct{ RelationshipName, ChildSObject string }
}

// column is a field as Salesforce describes it.
type column struct {
	Name, Label, Type                   string
	Length, Scale                       int
	Createable, Updateable, Nillable    bool
	DefaultedOnCreate, Custom           bool
	HTMLFormatted, ExternalID, Unique   bool
	AutoNumber, NameField               bool
	RelationshipName, CompoundFieldName string
	ReferenceTo                         []string
	PicklistValues                      []struct {
		Value  string
		Active bool
	}
}

// metadata is what the account can see of an object.
type metadata struct {
	description
	columns map[string]*column
	fields  map[string]*field
	// children holds the name of the child object of each relationship.
	children map[string]string
	// number is the field with the id that users see, or "".
	number string
	// restricting lists the checkboxes that mark a record as restricted.
	restricting []string
	// feedVisibility is set if feed posts can be shown to customers, which needs
	// Experience Cloud. Only then does the Visibility of a file reflect a user's choice.
	feedVisibility bool
}

func (c *connection) describe(ctx context.Context, sobject string) (description, error) {
	op := "describe " + sobject
	var d description
	err := c.Get(ctx, op, apiPath+httpx.Path("sobjects", sobject, "describe"), nil, &d)
	switch {
	case httpx.IsNotFound(err): // would be taken as a statement about a record
		return d, c.Failure(op, connectors.ClassDenied, "scope.sobject", "the object does not exist, or the user may not read it")
	case err == nil && len(d.Fields) == 0:
		return d, c.Missing(op, "fields")
	}
	return d, err
}

func (o *object) metadata(ctx context.Context) (*metadata, error) {
	return o.meta.Get(ctx, o.loadMetadata)
}

// freshMetadata is for use after a name was not found in the cached metadata.
func (o *object) freshMetadata(ctx context.Context) (*metadata, error) {
	return o.meta.GetFresh(ctx, metadataRetry, o.loadMetadata)
}

// withMetadata calls read, and once more with new metadata if a field has disappeared.
func withMetadata[T any](ctx context.Context, o *object, read func(*metadata) (T, error)) (result T, err error) {
	for range 2 {
		var m *metadata
		if m, err = o.metadata(ctx); err != nil {
			break
		}
		if result, err = read(m); !isUnknownField(err) {
			break
		}
		o.meta.Invalidate()
	}
	return result, err
}

func (o *object) loadMetadata(ctx context.Context) (*metadata, error) {
	d, err := o.describe(ctx, o.scope.SObject)
	if err != nil {
		return nil, err
	}
	m := newMetadata(d, o.scope)
	if err := o.validateScope(m); err != nil {
		return nil, err
	}
	if feed := m.children[feedPosts.relationship]; feed != "" {
		if d, err = o.describe(ctx, feed); err != nil {
			return nil, err
		}
		m.feedVisibility = slices.ContainsFunc(d.Fields, func(c column) bool { return c.Name == "Visibility" })
	}
	return m, nil
}

// restrictingName matches the checkboxes that restrict a record without a setting: the standard one of
// objects such as Opportunity and Event, and a custom one that is named Confidential.
// https://developer.salesforce.com/docs/atlas.en-us.object_reference.meta/object_reference/sforce_api_objects_opportunity.htm
var restrictingName = regexp.MustCompile(`(?i)^(IsPrivate|(\w+__)?(Is_?)?Confidential__c)$`)

func newMetadata(d description, scope Scope) *metadata {
	m := &metadata{description: d, columns: map[string]*column{}, fields: map[string]*field{}, children: map[string]string{}}
	for _, r := range d.ChildRelationships {
		m.children[r.RelationshipName] = r.ChildSObject
	}
	for i := range d.Fields {
		c := &d.Fields[i]
		m.columns[c.Name] = c
		if c.AutoNumber && (c.NameField || c.Name == d.Name+"Number") {
			m.number = c.Name
		}
		if c.Type == "boolean" && (c.Name == scope.RestrictedField || restrictingName.MatchString(c.Name)) {
			m.restricting = append(m.restricting, c.Name)
		}
		for _, f := range newFields(c, d) {
			// The agent's own fields must not be bound.
			f.ReadOnly = f.ReadOnly || c.Name == scope.ExternalIDField || c.Name == scope.LinkField
			f.notProvided = f.Kind == connectors.FieldText && slices.Contains(scope.NotProvided, f.Name)
			f.Required = f.Required && !f.notProvided
			m.fields[f.Name] = f
		}
	}
	for name, f := range m.fields { // with state and country picklists, any other text than a listed name is refused
		f.CountryName = strings.HasSuffix(name, "Country") && m.columns[name+"Code"] != nil
	}
	return m
}

// personAccountField marks an account that is a person. Only an org with person accounts has this field.
const personAccountField = "IsPersonAccount"

// validateScope checks the fields that the scope names. Ignoring one that is missing
// would leak restricted records or create duplicates.
func (o *object) validateScope(m *metadata) error {
	op := "describe " + m.Name
	if m.columns["SystemModstamp"] == nil {
		return o.Failure(op, connectors.ClassDenied, "scope.sobject", "the object has no SystemModstamp, so its changes cannot be listed")
	}
	for _, s := range []struct {
		key, name, want string
		suits           func(*column) bool
	}{
		{"external_id_field", o.scope.ExternalIDField, "a unique External ID text field of at least 32 characters", func(c *column) bool {
			return c.Type == "string" && c.ExternalID && c.Unique && c.Length >= 32
		}},
		{"link_field", o.scope.LinkField, "a text or URL field", func(c *column) bool {
			return c.Type == "string" || c.Type == "url" || c.Type == "textarea" && !c.HTMLFormatted
		}},
		{"restricted_field", o.scope.RestrictedField, "a checkbox", func(c *column) bool { return c.Type == "boolean" }},
	} {
		c := m.columns[s.name]
		if isUnused := s.name == "" || s.name == personAccountField && c == nil; !isUnused && (c == nil || !s.suits(c)) {
			return o.Failure(op, connectors.ClassDenied, "scope."+s.key, fmt.Sprintf("%s must be %s that the user can see", s.name, s.want))
		}
	}
	for _, name := range o.scope.NotProvided {
		if f := m.fields[name]; f == nil || !f.notProvided {
			return o.Failure(op, connectors.ClassDenied, "scope.not_provided", name+" must be a text field that the user can see")
		}
	}
	if len(o.scope.HistoryFields) > 0 && m.children[histories] == "" {
		return o.Failure(op, connectors.ClassDenied, "scope.history_fields", "history tracking is off for the object; turn it on, or remove the setting")
	}
	return nil
}

// notDeleted returns the condition that excludes the recycle bin.
func (m *metadata) notDeleted() string {
	if m.columns["IsDeleted"] == nil {
		return ""
	}
	return "IsDeleted = false"
}

// isKey reports whether key has the form of an id of this object.
func (m *metadata) isKey(key connectors.Key) bool { return isID(string(key), m.KeyPrefix) }

// existing removes the names of columns that the object lacks.
func (m *metadata) existing(names ...string) []string {
	return slices.DeleteFunc(names, func(name string) bool { return m.columns[name] == nil })
}

// Discover implements connectors.Discoverer.
func (o *object) Discover(ctx context.Context) (connectors.Schema, error) {
	m, err := o.meta.GetFresh(ctx, 0, o.loadMetadata)
	if err != nil {
		return connectors.Schema{}, err
	}
	self, err := o.identity(ctx)
	if err != nil {
		return connectors.Schema{}, err
	}
	schema := connectors.Schema{Zone: self.Zone}
	for _, name := range lists.SortedKeys(m.fields) {
		f := m.fields[name].FieldSchema
		f.Values = slices.Clone(f.Values)
		switch m.Name + "." + name {
		case "Case.Priority":
			f.Categories = category.Priorities(&f, category.HighestFirst)
		case "Case.Status":
			if f.Categories, err = o.caseStatuses(ctx, f.Values); err != nil {
				return connectors.Schema{}, err
			}
		}
		schema.Fields = append(schema.Fields, f)
	}
	schema.Fields, err = o.describeNames(ctx, m, schema.Fields)
	return schema, err
}

// Identify returns the object's API name, in its exact case, and the field that has its keys.
func (o *object) Identify(ctx context.Context) (name, idField string, err error) {
	m, err := o.metadata(ctx)
	if err != nil {
		return "", "", err
	}
	return m.Name, "Id", nil
}

// caseStatuses groups the values of a case's status. If the user may not read CaseStatus, their names decide.
// https://developer.salesforce.com/docs/atlas.en-us.object_reference.meta/object_reference/sforce_api_objects_casestatus.htm
func (o *object) caseStatuses(ctx context.Context, values []string) (map[connectors.Category][]string, error) {
	rows, err := o.queryRows(ctx, "list case statuses", selectFrom([]string{"ApiName", "MasterLabel", "IsClosed", "IsDefault"}, "CaseStatus"))
	if err != nil && !httpx.IsInvalid(err) && !httpx.IsDenied(err) {
		return nil, err
	}
	statuses := make([]category.Status, len(values))
	for i, v := range values {
		statuses[i].Value = v
		if r := lists.Find(rows, func(r row) bool { return r.text("ApiName") == v }); r != nil {
			statuses[i] = category.Status{Value: v, Label: r.text("MasterLabel"), Known: category.Unfinished, Initial: r.is("IsDefault")}
			if r.is("IsClosed") {
				statuses[i].Known = category.Finished
			}
		}
	}
	return category.Statuses(statuses), nil
}

// Check implements connectors.Checker.
func (o *object) Check(ctx context.Context) error {
	m, err := o.freshMetadata(ctx)
	if err != nil {
		return err
	}
	if _, err := o.identity(ctx); err != nil {
		return err
	}
	if _, err := o.queryRows(ctx, "check scope.where", o.selectInScope([]string{"Id"})+" LIMIT 1"); err != nil {
		return err
	}
	return o.checkHistory(ctx, m)
}

// CheckWrites implements connectors.WriteChecker.
func (o *object) CheckWrites(ctx context.Context, needs connectors.Needs) (string, error) {
	const op = "check permissions"
	m, err := o.freshMetadata(ctx)
	if err != nil {
		return "", err
	}
	var missing []string
	for permission, granted := range map[string]bool{"Create": m.Createable || !needs.Creates, "Edit": m.Updateable, "Delete": m.Deletable || !needs.Deletes} {
		if !granted {
			missing = append(missing, permission+" on "+m.Name)
		}
	}
	for _, name := range needs.Fields {
		if f := m.fields[name]; f != nil && f.ReadOnly {
			missing = append(missing, "Edit on the field "+name)
		}
	}
	for _, name := range []string{o.scope.ExternalIDField, o.scope.LinkField} {
		if c := m.columns[name]; c != nil && !c.Updateable {
			missing = append(missing, "Edit on the field "+name)
		}
	}
	if slices.Sort(missing); missing != nil {
		return "", o.Denied(op, "the user lacks these permissions: "+strings.Join(missing, ", "))
	}
	var unchecked []string
	if len(needs.Collections) > 0 {
		unchecked = append(unchecked, "the permissions for comments and files, because Salesforce grants them by record")
	}
	if len(needs.CreateMissing) > 0 {
		unchecked = append(unchecked, "the permission to create the records for "+strings.Join(needs.CreateMissing, ", ")+", which create_missing needs")
	}
	return strings.Join(unchecked, "; "), nil
}
