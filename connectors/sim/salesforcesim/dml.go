package salesforcesim

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// transaction is the context of the changes that one request makes.
type transaction struct {
	*Org
	user *row
	// autoAssign runs the assignment rule, which the REST API does by default.
	autoAssign bool
	client     string // from the header Sforce-Call-Options
	// stopsAtAlert rejects a record for which a duplicate rule shows an alert.
	stopsAtAlert bool
}

// store adds a row without validating it. user is nil for the org's initial data.
func (o *Org) store(t *table, values object, user *row) *row {
	r := &row{table: t, values: values}
	values["Id"], values["IsDeleted"], values["CreatedDate"] = o.newID(t.prefix), false, o.now()
	o.touch(r, cmp.Or(user, r))
	values["CreatedById"] = values["LastModifiedById"]
	t.rows, o.byID[r.id()] = append(t.rows, r), r
	if parent := r.text(t.parentColumn); parent != "" {
		o.children[parent] = append(o.children[parent], r)
	}
	return r
}

func (o *Org) touch(r, user *row) {
	r.values["LastModifiedDate"], r.values["SystemModstamp"], r.values["LastModifiedById"] = o.now(), o.now(), user.id()
}

// apply returns current with the input of a request applied and validated. current
// is nil for a new record.
func (tx *transaction) apply(t *table, current, input object) (object, *apiError) {
	if t.readOnly {
		return nil, badRequest("INVALID_TYPE_FOR_OPERATION", "entity type cannot be changed: %s", t.name)
	}
	if current["IsConverted"] == true {
		return nil, badRequest("CANNOT_UPDATE_CONVERTED_LEAD", "cannot reference converted lead")
	}
	values := maps.Clone(current)
	if current == nil {
		values = object{}
		for _, c := range t.columns {
			values[c.name] = c.initial
		}
		if t.column("OwnerId") != nil {
			values["OwnerId"] = tx.user.id()
		}
	}
	for _, name := range lists.SortedKeys(input) {
		c := t.column(name)
		if c == nil {
			return nil, badRequest("INVALID_FIELD", "No such column '%s' on sobject of type %s", name, t.name)
		}
		if c.readOnly || c.createOnly && current != nil {
			return nil, badRequest("INVALID_FIELD_FOR_INSERT_UPDATE", "Unable to create/update fields: %s. Please check the security settings "+
				"of this field and verify that it is read/write for your profile or permission set.", c.name).on(c.name)
		}
		v, err := tx.convert(c, input[name])
		if err != nil {
			return nil, err.on(c.name)
		}
		if v != nil || current != nil {
			values[c.name] = v
		}
	}
	if tx.autoAssign && t.name == "Case" {
		values["OwnerId"] = tx.queue
	}
	// A deactivated user keeps records, but cannot get any. See StatusCode in the SOAP API Developer Guide.
	if id, _ := values["OwnerId"].(string); id != "" && id != current["OwnerId"] && tx.byID[id].values["IsActive"] == false {
		return nil, badRequest("INACTIVE_OWNER_OR_USER", "operation performed with inactive user [%s] as owner of %s", id[:15], strings.ToLower(t.name))
	}
	tx.derive(t, values)
	if t.name == "Case" && values["IsClosed"] != current["IsClosed"] {
		if values["ClosedDate"] = nil; values["IsClosed"] == true {
			values["ClosedDate"] = tx.now()
		}
	}
	return values, validate(t, values)
}

// derive sets the fields that Salesforce computes.
func (o *Org) derive(t *table, values object) {
	if t.column("LastName") != nil {
		values["Name"] = strings.TrimSpace(simkit.Text(values["FirstName"]) + " " + simkit.Text(values["LastName"]))
	}
	if t.name == "Case" {
		values["IsClosed"] = values["Status"] == "Closed"
		delete(values, "ContactEmail")
		if contact := o.byID[simkit.Text(values["ContactId"])]; contact != nil {
			values["ContactEmail"] = contact.values["Email"]
		}
		if values["CaseNumber"] == nil {
			values["CaseNumber"] = fmt.Sprintf("%08d", 1001+len(t.rows))
		}
	}
}

func validate(t *table, values object) *apiError {
	for _, c := range t.columns {
		if c.required && values[c.name] == nil {
			return badRequest("REQUIRED_FIELD_MISSING", "Required fields are missing: [%s]", c.name).on(c.name)
		}
		if key, ok := values[c.name].(string); ok && c.externalID {
			if other := t.find(c, key); other != nil && other.id() != values["Id"] {
				return badRequest("DUPLICATE_VALUE", "duplicate value found: %s duplicates value on record with id: %s", c.name, other.id())
			}
		}
	}
	if t.name == "CampaignMember" {
		return validateMember(t, values)
	}
	if quantity, _ := values["Quantity__c"].(float64); quantity < 0 {
		return badRequest("FIELD_CUSTOM_VALIDATION_EXCEPTION", "The quantity must not be negative.").on("Quantity__c")
	}
	return nil
}

// validateMember requires one person, who is not in the campaign yet. Only a conversion sets both lookups.
func validateMember(t *table, values object) *apiError {
	if values["ContactId"] == nil && values["LeadId"] == nil || values["Id"] == nil && values["ContactId"] != nil && values["LeadId"] != nil {
		return badRequest("REQUIRED_FIELD_MISSING", "A campaign member needs either a contact or a lead.")
	}
	for _, r := range t.rows {
		same := func(name string) bool { return values[name] != nil && r.values[name] == values[name] }
		if !r.deleted() && !same("Id") && same("CampaignId") && (same("ContactId") || same("LeadId")) {
			return badRequest("DUPLICATE_VALUE", "Already a campaign member.")
		}
	}
	return nil
}

// find returns the row with an external id, or nil.
func (t *table) find(c *column, key string) *row {
	for _, r := range t.rows {
		if strings.EqualFold(r.text(c.name), key) && !r.deleted() {
			return r
		}
	}
	return nil
}

// convert turns a JSON value into a stored one.
func (o *Org) convert(c *column, input any) (any, *apiError) {
	switch v := input.(type) {
	case nil:
		if c.kind == "boolean" {
			return false, nil
		}
		return nil, nil
	case bool:
		if c.kind == "boolean" {
			return v, nil
		}
	case float64:
		if unit := math.Pow10(c.scale); c.isNumber() {
			return math.Round(v*unit) / unit, nil
		}
	case string:
		if c.length > 0 {
			return o.convertText(c, strings.TrimSpace(v))
		}
		if _, err := time.Parse(time.DateOnly, v); err == nil && c.kind == "date" {
			return v, nil
		}
		if at, err := time.Parse(time.RFC3339, v); err == nil && c.kind == "datetime" {
			return at.UTC().Truncate(time.Second), nil
		}
	}
	return nil, badRequest("JSON_PARSER_ERROR", "Cannot deserialize instance of %s from value %v", c.kind, input)
}

func (o *Org) convertText(c *column, s string) (any, *apiError) {
	switch {
	case s == "":
		return nil, nil
	case utf8.RuneCountInString(s) > c.length, c.name == "CommentBody" && len(s) > c.length:
		return nil, badRequest("STRING_TOO_LONG", "%s: data value too large: %s (max length=%d)", c.name, s, c.length)
	case c.kind == "email" && !strings.Contains(s, "@"):
		return nil, badRequest("INVALID_EMAIL_ADDRESS", "%s: invalid email address: %s", c.name, s)
	case c.kind == "email":
		return strings.ToLower(s), nil
	case c.kind == "string":
		return strings.NewReplacer("\r\n", " ", "\n", " ").Replace(s), nil
	case c.kind == "reference":
		target, err := o.live(s)
		if err == nil && !slices.Contains(c.references, target.table.name) {
			err = badRequest("FIELD_INTEGRITY_EXCEPTION", "%s: id value of incorrect type: %s", c.name, s)
		}
		return s, err
	case o.RefuseInternalLinks && c.name == "Visibility" && s == "InternalUsers":
		return nil, badRequest("FIELD_INTEGRITY_EXCEPTION", "Visibility %s is not permitted for this linked record", s)
	case c.restricted:
		for element := range strings.SplitSeq(s, ";") {
			if !slices.Contains(c.values, element) {
				return nil, badRequest("INVALID_OR_NULL_FOR_RESTRICTED_PICKLIST", "%s: bad value for restricted picklist field: %s", c.name, element)
			}
		}
	}
	return s, nil
}

// live returns a record that is not deleted.
func (o *Org) live(id string) (*row, *apiError) {
	switch r := o.byID[id]; {
	case !idSyntax.MatchString(id):
		return nil, badRequest("MALFORMED_ID", "malformed id %s", id)
	case r == nil:
		return nil, badRequest("INVALID_CROSS_REFERENCE_KEY", "invalid cross reference id")
	case r.deleted():
		return nil, badRequest("ENTITY_IS_DELETED", "entity is deleted")
	default:
		return r, nil
	}
}

func (o *Org) editable(id string) (*row, *apiError) {
	r, err := o.live(id)
	if err == nil && r.locked {
		return nil, badRequest("ENTITY_IS_LOCKED", "This record is locked. If you need to edit it, contact your admin.")
	}
	return r, err
}

func (tx *transaction) insert(t *table, input object) (*row, *apiError) {
	values, err := tx.apply(t, nil, input)
	if err != nil {
		return nil, err
	}
	if err := tx.checkDuplicate(t, values); err != nil {
		return nil, err
	}
	r := tx.store(t, values, tx.user)
	if history := t.relationships["Histories"]; history != nil {
		tx.store(history, object{"ParentId": r.id(), "Field": "created", "DataType": "Text"}, tx.user)
	}
	tx.publish(r, "CREATE", nil)
	return r, nil
}

func (tx *transaction) update(id string, input object) *apiError {
	r, err := tx.editable(id)
	if err != nil {
		return err
	}
	values, err := tx.apply(r.table, r.values, input)
	if err != nil {
		return err
	}
	var changed []*column
	for _, c := range r.table.columns {
		if r.values[c.name] != values[c.name] {
			changed = append(changed, c)
			tx.track(r, c, r.values[c.name], values[c.name])
		}
	}
	r.values = values
	tx.touch(r, tx.user)
	tx.publish(r, "UPDATE", changed)
	return nil
}

// track adds history rows. A lookup gets two: one with names, and one with ids.
func (tx *transaction) track(r *row, c *column, before, after any) {
	if !c.tracked {
		return
	}
	add := func(dataType string, before, after any) {
		tx.store(r.table.relationships["Histories"], object{
			"ParentId": r.id(), "Field": strings.TrimSuffix(c.name, "Id"), "DataType": dataType, "OldValue": before, "NewValue": after,
		}, tx.user)
	}
	if c.kind != "reference" {
		add("Text", before, after)
		return
	}
	name := func(id any) any {
		if id == nil {
			return nil
		}
		return tx.byID[id.(string)].values["Name"]
	}
	add("Text", name(before), name(after))
	add("EntityId", before, after)
}

// remove moves a record to the recycle bin, together with its comments and file links.
func (tx *transaction) remove(id string) *apiError {
	r, err := tx.editable(id)
	if err != nil {
		return err
	}
	if r.table.readOnly {
		return badRequest("INVALID_TYPE_FOR_OPERATION", "entity type cannot be deleted: %s", r.table.name)
	}
	rows := append([]*row{r}, tx.children[id]...)
	for _, link := range tx.table("ContentDocumentLink").rows {
		if link.text("ContentDocumentId") == id {
			rows = append(rows, link)
		}
	}
	for _, r := range rows {
		r.values["IsDeleted"] = true
		tx.touch(r, tx.user)
	}
	tx.publish(r, "DELETE", nil)
	return nil
}
