package binding

import (
	"maps"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/agent/binding/expr"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file checks a binding against the system that it is for. Load can check a binding only against its pact. CheckSchema also
// knows the system's fields, so it finds mistakes such as a misspelled field or a status that does not exist. CheckWrites finds
// the rules that need an ability which the system lacks.

// CheckSchema compares the binding with a system's discovered schema. It reports unknown and
// read-only local fields, incompatible types, unknown options, type errors in expressions, and
// required fields that a create would not set. A written field that is not on the system's screens is
// a warning.
func (b Checks) CheckSchema(schema connectors.Schema) []Finding {
	b.Binding, schema = withPaths(withRenames(b.Binding, schema), schema)
	c := newSchemaCheck(b.Binding, schema.Fields)
	if b.usesNumberOrURL {
		maps.Copy(c.fields, fieldsByName(numberAndURLFields))
	}
	for _, collection := range b.readEntries {
		c.fields[model.EntriesField(collection)] = connectors.FieldSchema{Kind: connectors.FieldJSON, ReadOnly: true}
	}
	if b.notes.LinkFrom != "" {
		c.lookUp(linkFromPath, b.notes.LinkFrom)
	}
	c.checkExpression("/match", "match", b.match)
	c.checkNames()
	c.checkLinkField()
	for _, name := range b.names {
		c.checkRule(b.fields[name])
	}
	c.checkFixedValues("/on_create", b.onCreate)
	creates := CreatesRecords(b.Binding)
	for _, f := range schema.Fields {
		if creates && f.Required && !f.ReadOnly && !c.sets(&f) {
			c.fail("binding.required", "/on_create", "give it a value for new records, or map it",
				"local field %q is required to create a record", f.Name)
		}
	}
	for _, r := range b.routeRules {
		if r.system == b.System() {
			c.checkFixedValues(r.path, r.set)
		}
	}
	c.checkFixedValues("/on_delete/set", b.onDelete.Set)
	return yamlfile.Sort(append(c.findings, b.CheckAudience(schema)...))
}

// CheckWrites reports the sets and counters that the system cannot update without overwriting
// concurrent edits, and the internal entries that it cannot add.
func (b Checks) CheckWrites(c connectors.Capabilities) []Finding {
	out := b.checkReceiving(c)
	for _, collection := range b.readEntries {
		if !c.Has(collection) {
			out = append(out, b.doc.Finding("binding.expression", "/fields", "remove the rule that reads them", "the system has no %s", collection))
		}
	}
	if comments := c.Collections[connectors.Comments]; b.notes.LinkFrom != "" && (!comments.Add || !comments.Internal || b.SendsOnly()) {
		out = append(out, b.doc.Finding("binding.invalid", linkFromPath, "remove the key", "linking by a field needs internal notes for its answers"))
	}
	for _, name := range b.names {
		r := b.fields[name]
		safe := KeepsConcurrentEdits(c, r.Locals[0])
		if r.Field.Type == pact.TypeCounter && c.History && (c.HistoryFields == nil || slices.Contains(c.HistoryFields, r.Locals[0])) {
			safe = true
		}
		if r.Scale > 0 && r.Direction != mapping.Send && !c.Table && slices.Contains(c.Deltas, r.Locals[0]) {
			out = append(out, b.doc.Finding("binding.direction", r.Path, "set direction: send",
				"the counter has decimal places, but the system can add only whole numbers to %q", r.Locals[0]))
		}
		if usesDeltas := r.Field.Type.IsSet() || r.Field.Type == pact.TypeCounter; usesDeltas && r.Direction != mapping.Send && !safe {
			out = append(out, b.doc.Finding("binding.direction", r.Path, "set direction: send",
				"the system cannot update %q without overwriting concurrent edits", r.Locals[0]))
		}
	}
	return yamlfile.Sort(append(out, b.checkPeopleSupport(c)...))
}

// KeepsConcurrentEdits reports whether a system can update a set or a counter without overwriting a user's edit.
func KeepsConcurrentEdits(c connectors.Capabilities, local string) bool {
	return c.Conditional || slices.Contains(c.Deltas, local)
}

// schemaCheck collects the findings of CheckSchema.
type schemaCheck struct {
	b *Binding
	// fields has the system's fields by name, and names has their sorted names.
	fields map[string]connectors.FieldSchema
	names  []string
	// written is true for each local field that a create sets.
	written  map[string]bool
	findings []Finding
	// inField is true if fields has the parts of one local field, such as the columns of an order's lines.
	inField bool
}

func newSchemaCheck(b *Binding, fields []connectors.FieldSchema) *schemaCheck {
	byName := fieldsByName(fields)
	return &schemaCheck{b: b, fields: byName, names: lists.SortedKeys(byName), written: map[string]bool{}}
}

func fieldsByName(fields []connectors.FieldSchema) map[string]connectors.FieldSchema {
	byName := make(map[string]connectors.FieldSchema, len(fields))
	for _, f := range fields {
		byName[f.Name] = f
	}
	return byName
}

func (c *schemaCheck) fail(code, path, suggestion, format string, args ...any) {
	c.findings = append(c.findings, c.b.doc.Finding(code, path, suggestion, format, args...))
}

// lookUp returns the local field with the given name. If the system has no such field, it adds a finding at path and returns
// false.
func (c *schemaCheck) lookUp(path, name string) (connectors.FieldSchema, bool) {
	f, ok := c.fields[name]
	if !ok {
		c.fail("binding.local_field", path, yamlfile.DidYouMean(name, c.names), "the system has no field %q", name)
	}
	return f, ok
}

// checkRule checks that the local fields of r exist, that their types fit, and that they are writable if r writes them. It also
// checks the local values in the rule's table and constants.
func (c *schemaCheck) checkRule(r *mapping.Rule) {
	if r.Parts != nil && !r.Nested {
		for _, part := range r.Parts {
			c.checkRule(part)
		}
		return
	}
	path := r.Path + "/field"
	if len(r.Locals)-r.Added > 1 {
		path = r.Path + "/fields"
	}
	for i, name := range r.Locals {
		f, ok := c.lookUp(path, name)
		if !ok {
			continue
		}
		if r.Direction != mapping.Send {
			c.written[name] = !r.ViaTransition // a create omits a status that needs transitions
			c.checkWorkflow(r, f)
			c.checkCreateMissing(r, f)
			c.checkScreens(path, r, f)
			if f.ReadOnly && !c.inField {
				c.fail("binding.direction", path, "set direction: send", "local field %q is read-only", name)
			}
		}
		switch {
		case r.OptOut && f.Kind != connectors.FieldBool:
			c.fail("binding.kind", path, "use map instead", "opt_out needs a boolean, but local field %q is %s", name, f.Kind)
		case r.Table != nil && !r.Field.Type.IsSet():
			c.checkTableOptions(r, i, f)
		case r.Read == nil && r.Write == nil && !fits(r, f.Kind) && !FitsExact(r.Field, &f):
			c.fail("binding.kind", path, conversionHint(r), "shared type %s is not compatible with local field %q, which is %s", r.Field.Type, name, f.Kind)
		case r.Parts != nil && len(f.Items) > 0:
			c.checkParts(r, f.Items)
		case i == 0 && len(r.Locals)-r.Added == 1:
			c.checkReadWrite(r, f)
		}
	}
	if len(r.Locals)-r.Added > 1 {
		c.checkExpression(r.Path+"/read", "read", r.Read)
	}
	for _, label := range lists.SortedKeys(r.With) {
		extras := r.With[label]
		for _, name := range lists.SortedKeys(extras) {
			at := yamlfile.Join(yamlfile.Join(r.Path+"/with", label), name)
			if f, ok := c.lookUp(at, name); ok && f.ReadOnly {
				c.fail("binding.direction", at, "", "local field %q is read-only", name)
			}
			c.checkOption(at, c.fields[name], extras[name])
		}
	}
}

// CodeNotOnScreen is the code of the warning about a field that is not written because the system would refuse it.
const CodeNotOnScreen = "binding.not_on_screen"

// checkScreens warns of a field that is not written because the system would refuse it.
func (c *schemaCheck) checkScreens(path string, r *mapping.Rule, f connectors.FieldSchema) {
	if !f.NoUpdate {
		return
	}
	screens, effect := "the edit screen", "later changes of it are"
	if f.NoCreate {
		screens = "the create and edit screens"
	}
	if f.NoCreate || r.Field.Type.IsSet() {
		effect = "it is"
	}
	c.fail(CodeNotOnScreen, path, "ask an administrator to add it to "+screens+", or remove the rule",
		"local field %q is not on %s, so %s not received from other members", f.Name, screens, effect)
	c.findings[len(c.findings)-1].Warning = true
}

// checkParts checks the nested rules of r against the parts of its local field.
func (c *schemaCheck) checkParts(r *mapping.Rule, parts []connectors.FieldSchema) {
	inner := newSchemaCheck(c.b, parts)
	inner.inField = true
	for _, part := range r.Parts {
		inner.checkRule(part)
	}
	c.findings = append(c.findings, inner.findings...)
}

// fits reports whether r converts a local field of kind k without a table or expression.
func fits(r *mapping.Rule, k connectors.FieldKind) bool {
	t := r.Field.Type
	switch {
	case r.Currency != "", r.IsPart && (t == pact.TypeDecimal || t == pact.TypeNumber):
		return k == connectors.FieldNumber || k == connectors.FieldText
	// The text is the local key of another record, and a partner must not choose that key.
	case k == connectors.FieldRef && t == pact.TypeText:
		return r.Direction == mapping.Send
	case k == connectors.FieldJSON && (r.IsPart || t == pact.TypeTextList || len(partsOf(r.Field)) > 0):
		return true
	}
	return Compatible(t, k) || convertible(t, k)
}

// FitsExact reports whether f is an exact field, which carries the values of an SQL column, and can be bound to local although
// their types may differ. An exact field fits any text, and any SQL column except a reference. An exact list of texts also fits
// a set.
func FitsExact(f *pact.Field, local *connectors.FieldSchema) bool {
	if !f.Exact {
		return false
	}
	isPlainColumn := local.Column != nil && local.Kind != connectors.FieldRef
	isListInSet := f.Type == pact.TypeTextList && local.Kind == connectors.FieldSet
	return isPlainColumn || local.Kind == connectors.FieldText || isListInSet
}

// conversionHint suggests how to bind a local field that does not fit r.
func conversionHint(r *mapping.Rule) string {
	switch {
	case r.Currency != "":
		return "use currency only with a local number"
	case r.Field.Type == pact.TypeMoney:
		return "add currency: CODE, or use parts"
	case r.Field.Type == pact.TypeAddress:
		return "replace field by parts"
	case r.Field.Type == pact.TypeItems || r.Field.Type == pact.TypeTextList:
		return "use a local field that has a list"
	}
	return "add map, or read and write"
}

// checkReadWrite checks the read and write expressions against the type of the local field.
func (c *schemaCheck) checkReadWrite(r *mapping.Rule, f connectors.FieldSchema) {
	const suggestion = "convert with string(), int(), double(), timestamp()"
	if r.Read != nil {
		for _, message := range r.Read.CheckValue(f.Kind) {
			c.fail("binding.expression", r.Path+"/read", suggestion, "read: %q is %s: %s", f.Name, f.Kind, message)
		}
	}
	if r.Write == nil {
		return
	}
	if result, ok := r.Write.ResultFits(f.Kind); !ok {
		c.fail("binding.expression", r.Path+"/write", suggestion, "write returns %s, but %q is %s", result, f.Name, f.Kind)
	}
}

// checkExpression checks an expression that reads local fields as it.NAME. Each field must exist, and must be used according to
// its type. p may be nil.
func (c *schemaCheck) checkExpression(path, key string, p *expr.Program) {
	if p == nil {
		return
	}
	kinds := map[string]connectors.FieldKind{}
	for _, member := range p.Members() {
		if _, seen := kinds[member.Name]; !seen {
			f, _ := c.lookUp(path, member.Name)
			kinds[member.Name] = f.Kind
		}
	}
	for _, message := range p.CheckFields(kinds) {
		c.fail("binding.expression", path, "compare with a value of the field's type, or convert with string(), int()", "%s: %s", key, message)
	}
}

// checkFixedValues checks the local fields and their values under on_create, on_delete or a route.
func (c *schemaCheck) checkFixedValues(path string, values map[string]value.Value) {
	for _, name := range lists.SortedKeys(values) {
		at := yamlfile.Join(path, name)
		f, ok := c.lookUp(at, name)
		if !ok {
			continue
		}
		if f.ReadOnly {
			c.fail("binding.direction", at, "remove it", "local field %q is read-only", name)
		}
		c.written[name] = true
		c.checkOption(at, f, values[name])
	}
}

// checkTableOptions compares a rule's table with the options of f, the rule's i-th local field. Each local value in the table
// must be an option. Each option must have a row, unless the rule sets `unmapped` or only receives.
func (c *schemaCheck) checkTableOptions(r *mapping.Rule, i int, f connectors.FieldSchema) {
	// A route leads to another project, which has statuses of its own. A rule that maps by category need not list them.
	isRouteByCategory := r.ByCategory && c.b.System() != c.b.ownSystem
	if f.Kind != connectors.FieldEnum || len(f.Values) == 0 || isRouteByCategory {
		return
	}
	for _, row := range r.Table.Rows {
		for j, tuple := range row.Tuples {
			at := row.Path
			if len(row.Tuples) > 1 {
				at += "/" + strconv.Itoa(j)
			}
			if !c.checkOption(at, f, tuple[i]) && r.ByCategory { // a renamed status must not block edits of the binding
				c.findings[len(c.findings)-1].Warning = true
			}
		}
	}
	if c.b.doc.Has(r.Path+"/unmapped") || r.Direction == mapping.Receive || f.Lookup != nil {
		return
	}
	for _, label := range f.Values {
		if !r.Table.HasLabel(i, label) {
			c.fail("binding.map", r.Path, "choose its counterpart, or what happens to values without one",
				"no counterpart for option %q of local field %q", label, f.Name)
		}
	}
}

// checkOption reports whether v is acceptable for the local field f, and adds a finding if it is not. Only an enum with known
// options can reject a value.
func (c *schemaCheck) checkOption(path string, f connectors.FieldSchema, v value.Value) (ok bool) {
	text := mapping.LabelText(v)
	acceptsAny := f.Kind != connectors.FieldEnum || len(f.Values) == 0 || slices.Contains(c.b.createMissing, f.Name)
	if acceptsAny || v.IsNull() || slices.Contains(optionsOf(&f), text) {
		return true
	}
	c.fail("binding.local_field", path, yamlfile.DidYouMean(text, f.Values), "%q has no value %q", f.Name, text)
	return false
}

// convertible reports whether a local field of kind k can be bound to a type t that it only resembles, such as a time to a date.
// A user may write such a rule, but package scaffold proposes only Compatible fields.
func convertible(t pact.FieldType, k connectors.FieldKind) bool {
	dateAsTime := t == pact.TypeDate && k == connectors.FieldTime
	personAsText := t == pact.TypePerson && k == connectors.FieldText
	textAsPerson := (t == pact.TypeText || t == pact.TypeEmail) && k == connectors.FieldPerson
	return dateAsTime || personAsText || textAsPerson
}

// Compatible reports whether a local field of kind k converts to type t without a table or
// expression.
func Compatible(t pact.FieldType, k connectors.FieldKind) bool {
	switch t {
	case pact.TypeText, pact.TypeRichText, pact.TypeEnum:
		return k == connectors.FieldText || k == connectors.FieldRichText || k == connectors.FieldEnum
	case pact.TypeEmail:
		return k == connectors.FieldText
	case pact.TypeConsent:
		return k == connectors.FieldText || k == connectors.FieldEnum
	case pact.TypeMoney:
		return k == connectors.FieldMoney
	case pact.TypeAddress:
		return k == connectors.FieldAddress
	case pact.TypeTextList:
		return k == connectors.FieldList
	case pact.TypeItems:
		return k == connectors.FieldItems
	case pact.TypeTextSet:
		return k == connectors.FieldSet
	case pact.TypeRef:
		return k == connectors.FieldRef
	case pact.TypeRefSet:
		return k == connectors.FieldRefs
	case pact.TypeJSON:
		return true
	case pact.TypeNumber, pact.TypeDecimal, pact.TypeCounter:
		return k == connectors.FieldNumber
	case pact.TypeBool:
		return k == connectors.FieldBool
	case pact.TypeDate:
		return k == connectors.FieldDate
	case pact.TypeDateTime:
		return k == connectors.FieldTime
	case pact.TypePerson:
		return k == connectors.FieldPerson
	}
	return false
}

// checkWorkflow checks the statuses of the workflow key against the options of a local enum.
func (c *schemaCheck) checkWorkflow(r *mapping.Rule, f connectors.FieldSchema) {
	for _, from := range lists.SortedKeys(r.Workflow) {
		at := yamlfile.Join(r.Path+"/workflow", from)
		c.checkOption(at, f, mapping.Canonical(value.Text(from)))
		for i, to := range r.Workflow[from] {
			c.checkOption(at+"/"+strconv.Itoa(i), f, value.Text(to))
		}
	}
}

// checkLinkField checks that the field which shows the links to the partners' copies is a writable text field.
func (c *schemaCheck) checkLinkField() {
	name := c.b.notes.LinkField
	if name == "" {
		return
	}
	switch f, ok := c.lookUp(linkFieldPath, name); {
	case !ok:
	case f.ReadOnly:
		c.fail("binding.direction", linkFieldPath, "use a writable text field", "local field %q is read-only", name)
	case f.Kind != connectors.FieldText && f.Kind != connectors.FieldRichText:
		c.fail("binding.kind", linkFieldPath, "use a text field", "%q is %s and cannot show links", name, f.Kind)
	}
}
