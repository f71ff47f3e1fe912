package editor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/bindingfile"
	"github.com/entente-sync/entente/agent/binding/builtin"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
	"github.com/entente-sync/entente/proto/problem"
)

// draft is the text of a binding. It need not compile, so it is described from its YAML.
type draft struct {
	yamlfile.Editor
	site      crdt.Site
	system    System
	pact      *pact.Pact // the view for the record type
	file      *bindingfile.File
	schema    *connectors.Schema // nil if it is unknown
	schemaErr error
	// offered has the fields of schema. Those that no rule could write are read-only.
	offered []connectors.FieldSchema
	ready   *draft // the connector's ready binding, which may be empty

	parsed string // the source of root
	root   yamlfile.Node
}

// draftOf returns a draft that has only a text.
func draftOf(text string) *draft { return &draft{Editor: yamlfile.Editor{Text: text}} }

var errCustom = errors.New("this rule can be changed only in the YAML")

func (d *draft) useSchema(c cachedSchema) {
	d.schema, d.schemaErr, d.ready = c.schema, c.err, draftOf(c.ready)
	if c.schema == nil {
		return
	}
	// A set that cannot be updated safely can only be sent. A sync of tables is exempt, because it carries a set as a list.
	d.offered = slices.Clone(c.schema.Fields)
	caps, isExact := d.system.Capabilities(), slices.ContainsFunc(d.pact.Fields, func(f pact.Field) bool { return f.Exact })
	for i, f := range d.offered {
		if (f.Kind == connectors.FieldSet || f.Kind == connectors.FieldRefs) && !isExact && !binding.KeepsConcurrentEdits(caps, f.Name) {
			d.offered[i].ReadOnly = true
		}
	}
}

// useTerms makes the draft one for an encoded version of its pact, unless document is empty.
func (d *draft) useTerms(document []byte) error {
	if len(document) == 0 {
		return nil
	}
	terms, err := pact.Decode(document)
	if err != nil || terms.Name != d.pact.Name {
		return adminrpc.Invalidf("the terms are not a version of sync %s", d.pact.Name)
	}
	d.system.Pact = terms
	if d.pact = d.system.view(); d.pact == nil {
		return adminrpc.Invalidf("the terms lack the record type of system %s", d.system.Header.System())
	}
	return nil
}

// node returns the node under the keys of path. It is absent if the draft is malformed.
func (d *draft) node(path ...string) yamlfile.Node {
	if d.parsed != d.Text {
		d.parsed, d.root = d.Text, bindingfile.Node(d.Text)
	}
	return d.root.Child(path...)
}

func (d *draft) has(path ...string) bool { return d.node(path...).Shape() != yamlfile.Absent }

// text returns the scalar under the keys of path, or "".
func (d *draft) text(path ...string) string { return scalarText(d.node(path...)) }

// scopeList returns a list of the scope, which may also be written as one text with commas.
func (d *draft) scopeList(key string) []string {
	n := d.node("system", "scope", key)
	return append(lists.Map(n.Items(), scalarText), strings.FieldsFunc(scalarText(n), func(r rune) bool { return r == ',' })...)
}

// set sets a value, or removes it if value is "". Like all edits of the text, it reports a failure in d.Err.
func (d *draft) set(value string, path ...string) {
	if value != "" && !d.has(path[0]) { // keep match and on_create above the long list of fields
		d.Update(yamlfile.SetAfter(d.Text, "system", value, path...))
	} else {
		d.Set(value, path...)
	}
}

// setMatch sets the binding's match. A ready binding may have on_out_of_scope: keep for its own match. That key goes together with
// that match, because the form does not show it, and records would stay shared unnoticed. A key that the user has set stays.
func (d *draft) setMatch(expression string) {
	old := d.text("match")
	if strings.TrimSpace(expression) != strings.TrimSpace(old) && d.text("on_out_of_scope") == "keep" && builtin.IsReadyMatch(d.pact, d.system.Connector, old) {
		d.set("", "on_out_of_scope")
	}
	d.set(formatExpression(expression), "match")
}

// useWaiting gives the draft the changes that wait for a version of its pact, if there are any.
func (d *draft) useWaiting(changes bindingfile.Log, terms []byte) error {
	contents, err := changes.Waiting(terms)
	if err != nil {
		return err
	}
	path, _ := filepath.Abs(d.file.Path)
	if contents[path] == nil {
		return nil
	}
	if file, err := bindingfile.Parse(path, contents[path], d.system.Header.System()); err == nil { // or else the change removes the system
		d.Text = file.Source()
	}
	return nil
}

// setInRule is like set for a key of a field's rule, which may have the short form.
func (d *draft) setInRule(field, value string, path ...string) {
	if value == "" {
		d.set("", append([]string{"fields", field}, path...)...)
	} else {
		d.Update(bindingfile.SetInRule(d.Text, field, value, path...))
	}
}

// fileDiffers reports whether the file has changes that the agent has not loaded.
func (d *draft) fileDiffers() bool {
	h, _ := d.file.Header()
	return h == nil || h.Revision() != d.system.Header.Revision()
}

// fields returns the pact fields, by rank and name.
func (d *draft) fields() []pact.Field {
	all := slices.Clone(d.pact.Fields)
	slices.SortStableFunc(all, func(a, b pact.Field) int { return cmp.Compare(d.rank(a.Name), d.rank(b.Name)) })
	return all
}

// rank orders the pact's fields as a ticket's page does: required ones, texts, enums, others, collections.
func (d *draft) rank(name crdt.Field) int {
	f, _ := d.pact.Field(name)
	return slices.Index([]bool{f.Required || slices.Contains(d.pact.Key, name), f.Type == pact.TypeRichText, f.Type == pact.TypeEnum, !f.Type.IsCollection(), true}, true)
}

func (d *draft) local(name string) *connectors.FieldSchema {
	return localIn(connectors.Schema{Fields: d.offered}, name)
}

// localIn returns a field of a system. An unknown one has only its name.
func localIn(schema connectors.Schema, name string) *connectors.FieldSchema {
	if f, ok := schema.Field(name); ok {
		return &f
	}
	if f, ok := schema.Path(name); ok {
		return &f
	}
	return &connectors.FieldSchema{Name: name}
}

// locals returns the local fields of a rule.
func (d *draft) locals(field string) (names []string) {
	if local := d.numbered(field); local != "" {
		return []string{local}
	}
	nodes := append(d.node("fields", field, "fields").Items(), d.node("fields", field), d.node("fields", field, "field"))
	if !d.has("fields", field, "field") {
		for _, part := range d.node("fields", field, "parts").Entries() {
			nodes = append(nodes, part.Value, part.Value.Child("field"))
		}
	}
	for _, n := range nodes {
		if name, ok := n.Text(); ok {
			names = append(names, name)
		}
	}
	return names
}

// isCustom reports whether a field has a rule that edits cannot change.
func (d *draft) isCustom(field string) bool {
	return d.has("fields", field) && d.numbered(field) == "" && (len(d.locals(field)) != 1 ||
		slices.ContainsFunc([]string{"fields", "parts", "items"}, func(key string) bool { return d.has("fields", field, key) }))
}

// suggestions returns matches of the unmapped pact fields with the unused local fields.
func (d *draft) suggestions() []scaffold.Match {
	var used []string
	unmapped := slices.DeleteFunc(d.fields(), func(f pact.Field) bool {
		used = append(used, d.locals(string(f.Name))...)
		return d.has("fields", string(f.Name))
	})
	free := lists.Without(d.offered, func(f connectors.FieldSchema) bool { return slices.Contains(used, f.Name) })
	all := scaffold.Suggest(&scaffold.System{Schema: connectors.Schema{Fields: free}, Capabilities: d.system.Object.Capabilities()}, unmapped)
	// Two uncertain matches may want the same local field, and a read-only one cannot receive.
	return slices.DeleteFunc(all, func(m scaffold.Match) bool {
		f, _ := d.pact.Field(m.Field)
		unfit := slices.Contains(used, m.Local) || !f.Type.IsCollection() && !d.isCompatible(f, d.local(m.Local))
		if !unfit {
			used = append(used, m.Local)
		}
		return unfit
	})
}

// isCompatible reports whether a rule without expressions can bind f to local.
func (d *draft) isCompatible(f *pact.Field, local *connectors.FieldSchema) bool {
	tabular := len(scaffold.ValuesOf(f)) > 0 &&
		slices.Contains([]connectors.FieldKind{connectors.FieldEnum, connectors.FieldText, connectors.FieldNumber, connectors.FieldBool}, local.Kind)
	named := f.Type == pact.TypePerson && local.Kind == connectors.FieldText || joinsNames(f, local)
	day := f.Type == pact.TypeDate && local.Kind == connectors.FieldTime
	return (tabular || named || day || binding.Compatible(f.Type, local.Kind) || binding.FitsExact(f, local) || f.Type == pact.TypeMoney && local.Kind == connectors.FieldNumber) &&
		(!local.ReadOnly || d.directions(f)[0] == string(mapping.Send) || len(f.Writers) > 0 && slices.Contains(d.directions(f), string(mapping.Send)))
}

// joinsNames reports whether the text f would list a local set of organizations or the like.
func joinsNames(f *pact.Field, local *connectors.FieldSchema) bool {
	return f.Type == pact.TypeText && local.Kind == connectors.FieldSet && local.Lookup != nil
}

// directions returns the directions that f may have. The first is the default.
func (d *draft) directions(f *pact.Field) []string {
	both, send, receive := string(mapping.Both), string(mapping.Send), string(mapping.Receive)
	switch {
	case d.isOn("write_only"), !f.MayWrite(d.site):
		return []string{receive}
	case d.isOn("read_only"):
		return []string{send}
	case d.text("direction") == send:
		return []string{send, both, receive}
	case d.text("direction") == receive:
		return []string{receive, both, send}
	case len(f.Writers) == 0 && f.Type == pact.TypeConsent:
		return []string{both}
	}
	return []string{both, send, receive}
}

// pathOf returns the path of the YAML that an edit changes.
func pathOf(e *adminv1.DraftEdit) string {
	switch e.Kind {
	case adminv1.DraftEdit_KIND_CONDITIONS, adminv1.DraftEdit_KIND_MATCH:
		return "/match"
	case adminv1.DraftEdit_KIND_CREATE_VALUE:
		return "/on_create"
	case adminv1.DraftEdit_KIND_ACCEPT:
		return "/accept"
	case adminv1.DraftEdit_KIND_SWITCH:
		return "/" + e.Key
	case adminv1.DraftEdit_KIND_BRAKE:
		return "/brakes"
	case adminv1.DraftEdit_KIND_CASCADE:
		return "/system/scope/cascades"
	case adminv1.DraftEdit_KIND_ROUTES:
		return "/routes"
	case adminv1.DraftEdit_KIND_NOTES:
		return "/on_change"
	}
	return yamlfile.Join("/fields", e.Field)
}

// applyAll makes the edits that it can, and returns why it has left out the others.
func (d *draft) applyAll(ctx context.Context, edits []*adminv1.DraftEdit) (rejected []*adminv1.Problem, err error) {
	edited := 0
	for i, edit := range edits {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if edited+len(d.Text)*(len(edits)-i) > maxEditedBytes {
			return nil, adminrpc.Invalidf("%d edits at once are too many for rules of %d KiB; make fewer, or edit the YAML", len(edits), len(d.Text)>>10)
		}
		edited += len(d.Text)
		before := d.Editor
		err := d.apply(edit)
		if err = cmp.Or(d.Err, err); err != nil {
			d.Editor = before
			rejected = append(rejected, &adminv1.Problem{Code: codeEdit, Severity: problem.Critical, Path: pathOf(edit), Message: err.Error()})
		}
	}
	return rejected, nil
}

// apply makes one edit. After an error, which may also be in d.Err, the text is undefined.
func (d *draft) apply(e *adminv1.DraftEdit) error {
	switch e.Kind {
	case adminv1.DraftEdit_KIND_CONDITIONS:
		expression, err := formatTrigger(e.Trigger, d.local)
		if err != nil {
			return err
		}
		d.setMatch(expression)
		return nil
	case adminv1.DraftEdit_KIND_MATCH:
		d.setMatch(e.Value)
		return nil
	case adminv1.DraftEdit_KIND_CREATE_VALUE:
		d.set(formatLocal(d.local(e.Key), e.Value), "on_create", e.Key)
		return nil
	case adminv1.DraftEdit_KIND_ACCEPT:
		return d.setAccept(e.Trigger)
	case adminv1.DraftEdit_KIND_SWITCH:
		return d.setSwitch(e.Key, e.Value == "true")
	case adminv1.DraftEdit_KIND_BRAKE:
		d.set(e.Value, "brakes", e.Key)
		return nil
	case adminv1.DraftEdit_KIND_CASCADE:
		d.set(scaffold.FormatList(lists.Add(d.scopeList("cascades"), e.Value)), "system", "scope", "cascades")
		return nil
	case adminv1.DraftEdit_KIND_ROUTES:
		return d.setRoutes(e.Routes)
	case adminv1.DraftEdit_KIND_NOTES:
		return d.setNotes(e.Notes)
	case adminv1.DraftEdit_KIND_ACCEPT_SUGGESTION:
		for _, m := range d.suggestions() {
			if e.Field != "" && e.Field != string(m.Field) {
				continue
			}
			d.set(m.Rule(d.site), "fields", string(m.Field))
		}
		return nil
	}
	f, ok := d.pact.Field(crdt.Field(e.Field))
	switch {
	case !ok:
		return fmt.Errorf("the sync has no field %q", e.Field)
	case e.Kind == adminv1.DraftEdit_KIND_RULE_KEY && e.Key == keyDirection && d.has("fields", e.Field):
		return d.setDirection(f, e.Value)
	case e.Kind == adminv1.DraftEdit_KIND_ADD_SENT, e.Kind == adminv1.DraftEdit_KIND_ADD_RECEIVED:
		return d.addValue(e)
	case d.isCustom(e.Field) && (e.Kind != adminv1.DraftEdit_KIND_LOCAL_FIELD || e.Value != ""):
		return errCustom
	case e.Kind == adminv1.DraftEdit_KIND_LOCAL_FIELD:
		return d.chooseLocal(f, e.Value)
	case !d.has("fields", e.Field):
		return errors.New("this field does not sync here yet; first choose the field to use for it")
	case e.Kind == adminv1.DraftEdit_KIND_RULE_KEY:
		return d.setKey(f, e.Key, e.Value)
	case e.Kind == adminv1.DraftEdit_KIND_CONSTANT:
		return d.setConstant(e.Field, e.When, e.Key, e.Value)
	case e.Kind == adminv1.DraftEdit_KIND_SEND_VALUE, e.Kind == adminv1.DraftEdit_KIND_RECEIVE_VALUE:
		return d.mapValue(f, e.Kind == adminv1.DraftEdit_KIND_SEND_VALUE, e.Key, e.Value)
	}
	return errors.New("unknown kind of edit")
}

var numberOrBool = regexp.MustCompile(`^(true|false|-?(0|[1-9]\d{0,17})(\.\d+)?)$`)

// formatScalar returns text as YAML, or "" if it is empty. typed allows a number or boolean.
func formatScalar(text string, typed bool) string {
	if text == "" || typed && numberOrBool.MatchString(text) {
		return text
	}
	return yamlfile.FormatText(text)
}

// formatLocal returns a value of f from a form as YAML. Commas separate the elements of a set.
func formatLocal(f *connectors.FieldSchema, text string) string {
	if f.Kind == connectors.FieldRef {
		text = strings.TrimPrefix(strings.TrimSpace(text), "#")
	}
	if f.Kind == connectors.FieldSet && text != "" {
		return scaffold.FormatList(SplitList(text))
	}
	return formatScalar(text, f.Kind == connectors.FieldNumber || f.Kind == connectors.FieldBool)
}

// SplitList returns the elements of a list that a user has typed with commas, or nil if it has none.
func SplitList(text string) (elements []string) {
	for element := range strings.SplitSeq(text, ",") {
		if element = strings.TrimSpace(element); element != "" {
			elements = append(elements, element)
		}
	}
	return elements
}

// formatExpression returns an expression as YAML on one line, or "" if it is blank.
func formatExpression(source string) string {
	source = strings.TrimSpace(strings.ReplaceAll(source, "\r\n", "\n"))
	switch {
	case source == "":
		return ""
	case strings.ContainsFunc(source, func(r rune) bool { return !strconv.IsPrint(r) }):
		return strconv.Quote(source)
	}
	return "'" + strings.ReplaceAll(source, "'", "''") + "'"
}

// scalarText returns a scalar as text, or "" for other shapes.
func scalarText(n yamlfile.Node) string {
	if v, ok := n.Scalar(); ok {
		return fmt.Sprint(v)
	}
	return ""
}

// describe sets the parts of resp that follow from the draft's text and the system's fields.
func (d *draft) describe(resp *adminv1.EditDraftResponse) {
	resp.Malformed = d.node().Shape() != yamlfile.Mapping
	if d.schemaErr != nil {
		resp.SchemaError = strings.ToValidUTF8(d.schemaErr.Error(), "?")
	}
	if resp.Malformed {
		return
	}
	extras := d.extras()
	for _, f := range d.offered {
		local := describeField(&f)
		local.Extra = extras[f.Name]
		resp.LocalFields = append(resp.LocalFields, local)
	}
	resp.CreateValues, _ = scalars(d.node("on_create"))
	resp.Trigger = parseTrigger(d.text("match"), d.local)
	d.describeSettings(resp)
	suggestions := d.suggestions()
	for _, f := range d.fields() {
		rule := d.describeRule(&f)
		suggested := lists.Find(suggestions, func(m scaffold.Match) bool { return m.Field == f.Name })
		rule.Suggestion, rule.SuggestionReason = suggested.Local, suggested.Reason
		resp.Rules = append(resp.Rules, rule)
	}
}

func describeField(f *connectors.FieldSchema) *adminv1.LocalField {
	return &adminv1.LocalField{
		Name: f.Name, Label: cmp.Or(f.Label, f.Name), Kind: string(f.Kind), Options: choices(f, optionsOf(f)), ReadOnly: f.ReadOnly, Required: f.Required,
		Named: f.Lookup != nil, Paths: f.Paths, Foreign: f.Target != "",
	}
}

func (d *draft) describeRule(f *pact.Field) *adminv1.FieldRule {
	field := string(f.Name)
	rule := &adminv1.FieldRule{
		Field: field, Type: string(f.Type), Required: f.Required || slices.Contains(d.pact.Key, f.Name), Collection: f.Type.IsCollection(),
		PactValues: d.pactValues(f), Directions: d.directions(f),
		Source: yamlfile.Extract(d.Text, "fields", field), Custom: d.isCustom(field), LocalFields: d.locals(field),
	}
	t := d.table(f)
	d.describeKeys(rule, f, t != nil)
	if caps := d.system.Object.Capabilities(); rule.Collection && caps.Has(binding.CollectionOf(f.Type)) {
		rule.CompatibleFields = []string{string(binding.CollectionOf(f.Type))}
	}
	for _, local := range d.offered {
		if !rule.Collection && d.isCompatible(f, &local) {
			rule.CompatibleFields = append(rule.CompatibleFields, local.Name)
		}
	}
	if t != nil {
		rule.Send, rule.Receive = t.describe(rule.PactValues)
	}
	return rule
}

// optionsOf returns the values that a local field allows, or nil if it allows any.
func optionsOf(f *connectors.FieldSchema) []string {
	if f.Kind == connectors.FieldBool {
		return []string{"true", "false"}
	}
	return f.Values
}

// choices returns values with their labels in f, which may be nil.
func choices(f *connectors.FieldSchema, values []string) (all []*adminv1.ValueChoice) {
	for _, v := range values {
		choice := &adminv1.ValueChoice{Value: v, Label: v}
		if f != nil {
			choice.Label, choice.Category = cmp.Or(f.ValueLabels[v], v), string(f.CategoryOf(v))
		}
		all = append(all, choice)
	}
	return all
}
