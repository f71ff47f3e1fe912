package mapping

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/cmd/entente/internal/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// control is a form control whose change is an edit. Unlike a web.Field, it always shows the draft's
// value, and is accompanied by that value in a hidden field.
type control struct {
	Name, Label, Value, Help string
	Options                  []web.Option
	// Code selects a text area for an expression.
	Code bool
	// Check selects a check box, whose value is "true" or "".
	Check bool
	// OnChange means that a text is not an edit until it is complete.
	OnChange         bool
	Disabled, Focus  bool
	Errors, Warnings []*adminv1.ConfigFinding
}

// ID returns the control's name in a form that any selector accepts.
func (c control) ID() string { return "c" + hex.EncodeToString([]byte(c.Name)) }

// newControl returns a text field, or a list if there are options. The list always includes value.
func (e *editor) newControl(name, label, value string, options ...web.Option) control {
	if len(options) > 0 && !slices.ContainsFunc(options, func(o web.Option) bool { return o.Value == value }) {
		options = append([]web.Option{{Value: value, Label: cmp.Or(value, "Choose…")}}, options...)
	}
	return control{Name: name, Label: label, Value: value, Options: options, Disabled: e.ReadOnly}
}

// findings is the findings of one part of the page.
type findings struct{ Errors, Warnings []*adminv1.ConfigFinding }

func (e *editor) findings(match func(path string) bool) findings {
	other := func(f *adminv1.ConfigFinding) bool { return !match(f.Path) }
	return findings{slices.DeleteFunc(slices.Concat(e.RejectedEdits, e.Errors), other), slices.DeleteFunc(slices.Clone(e.Warnings), other)}
}

func isUnder(path, parent string) bool { return strings.HasPrefix(path+"/", parent+"/") }

// FindingsAt returns the findings at a path of the YAML and below it.
func (e *editor) FindingsAt(parent string) findings {
	return e.findings(func(path string) bool { return isUnder(path, parent) })
}

// OtherFindings returns the findings that belong to no part of the form.
func (e *editor) OtherFindings() findings {
	return e.findings(func(path string) bool {
		return !isUnder(path, "/match") && !(isUnder(path, "/on_create") && len(e.CreateControls()) > 0) &&
			!slices.ContainsFunc(e.Rules, func(r *adminv1.FieldRule) bool { return isUnder(path, "/fields/"+r.Field) })
	})
}

// local returns a local field. An unknown one has only its name.
func (e *editor) local(name string) *adminv1.LocalField {
	if i := slices.IndexFunc(e.LocalFields, func(f *adminv1.LocalField) bool { return f.Name == name }); i >= 0 {
		return e.LocalFields[i]
	}
	return &adminv1.LocalField{Name: name, Label: name}
}

// LocalLabel returns the label of a local field, with its name if another field has the same label.
func (e *editor) LocalLabel(name string) string {
	f := e.local(name)
	switch {
	case slices.ContainsFunc(e.LocalFields, func(other *adminv1.LocalField) bool { return other != f && other.Label == f.Label }):
		return f.Label + " (" + name + ")"
	case f.Label == name:
		return words(name)
	}
	return f.Label
}

func (e *editor) fieldOptions(none string, names []string) (options []web.Option) {
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		options = append(options, web.Option{Value: name, Label: e.LocalLabel(name)})
	}
	slices.SortStableFunc(options, func(a, b web.Option) int { return cmp.Compare(strings.ToLower(a.Label), strings.ToLower(b.Label)) })
	if none == "" {
		return options
	}
	return append([]web.Option{{Label: none}}, options...)
}

// localOptions returns the options of a local field, after an empty one unless none is "". It returns
// nil for free text.
func localOptions(none string, f *adminv1.LocalField) (options []web.Option) {
	if none != "" && len(f.Options) > 0 {
		options = []web.Option{{Label: none}}
	}
	for _, o := range f.Options {
		options = append(options, web.Option{Value: o.Value, Label: o.Label})
	}
	return options
}

func pactOptions(none string, values []string) (options []web.Option) {
	if none != "" {
		options = []web.Option{{Label: none}}
	}
	for _, v := range values {
		options = append(options, web.Option{Value: v, Label: words(v)})
	}
	return options
}

// condition is a row of the trigger. The last row has only Field, with which the user adds one.
type condition struct {
	Field           control
	Operator, Value *control
}

// Conditions returns the rows of the trigger.
func (e *editor) Conditions() (rows []condition) {
	var names []string
	for _, f := range e.LocalFields {
		if slices.Contains([]string{"text", "richtext", "enum", "number", "bool", "person", "set", "list", "ref", "refs"}, f.Kind) {
			names = append(names, f.Name)
		}
	}
	for i, c := range e.Trigger.Conditions {
		local, title := e.local(c.Field), fmt.Sprintf("Condition %d: ", i+1)
		operators := web.Options("OPERATOR_IS=is", "OPERATOR_IS_NOT=is not", "OPERATOR_EMPTY=is empty", "OPERATOR_NOT_EMPTY=is not empty", "OPERATOR_CONTAINS=contains")
		options := localOptions("", local)
		switch local.Kind {
		case "number", "bool":
			operators = operators[:len(operators)-1]
		case "set", "list", "refs":
			operators[0].Label, operators[1].Label, operators[4].Label = "include", "do not include", "have one containing"
		}
		if c.Operator == adminv1.TriggerCondition_OPERATOR_CONTAINS {
			options = nil
		}
		row := condition{
			Field:    e.newControl(fmt.Sprint("field.", i), title+"field", c.Field, e.fieldOptions("", append(names, c.Field))...),
			Operator: new(e.newControl(fmt.Sprint("operator.", i), title+"comparison", c.Operator.String(), operators...)),
		}
		if c.Operator != adminv1.TriggerCondition_OPERATOR_EMPTY && c.Operator != adminv1.TriggerCondition_OPERATOR_NOT_EMPTY {
			row.Value = new(e.newControl(fmt.Sprint("value.", i), title+"value", c.Value, options...))
		}
		rows = append(rows, row)
	}
	if e.ReadOnly || len(names) == 0 {
		return rows
	}
	return append(rows, condition{Field: e.newControl(fmt.Sprint("field.", len(rows)), "Add a condition", "", e.fieldOptions("Add a condition…", names)...)})
}

// AnyControl returns the choice between all conditions and any.
func (e *editor) AnyControl() control {
	return e.newControl("any", "Conditions to meet", fmt.Sprint(e.Trigger.Any), web.Options("false=all conditions", "true=any condition")...)
}

// MatchControl returns the control for the trigger as an expression.
func (e *editor) MatchControl() control {
	c := e.newControl(editName(adminv1.DraftEdit_KIND_MATCH, "", ""), "Trigger expression", e.Trigger.Expression)
	found := e.FindingsAt("/match")
	c.Code, c.Help, c.Errors, c.Warnings = true, `For example: "todev" in it.labels. Leave it empty to share all records.`, found.Errors, found.Warnings
	return c
}

// CreateControls returns a control for each value that new records get, or need.
func (e *editor) CreateControls() (all []control) {
	for _, f := range e.LocalFields {
		value, set := e.CreateValues[f.Name]
		written := slices.ContainsFunc(e.Rules, func(r *adminv1.FieldRule) bool {
			return slices.Contains(r.LocalFields, f.Name) && r.Keys["direction"] != "send"
		})
		if set || f.Required && !f.ReadOnly && !written && len(e.FindingsAt("/on_create").Errors) > 0 {
			c := e.newControl(editName(adminv1.DraftEdit_KIND_CREATE_VALUE, "", f.Name), e.LocalLabel(f.Name), value, localOptions("Not set", f)...)
			c.OnChange = true
			all = append(all, c)
		}
	}
	return all
}

// Suggestions returns the number of unmapped fields that have a suggestion.
func (e *editor) Suggestions() (n int) {
	for _, r := range e.Rules {
		if r.Suggestion != "" {
			n++
		}
	}
	return n
}

// row is a pact field on the page.
type row struct {
	*adminv1.FieldRule
	findings
	Local, Direction control
	// Gaps is the number of values without a mapping.
	Gaps int
	// Unfit is why a local field is missing from the choices of an unmapped field, or "".
	Unfit string

	// The details of the open row.
	IsOpen        bool
	Send, Receive []valueRow
	// NewValue is the local value to offer for a new row of Send. AddTo is nil if there can be none.
	NewValue              string
	AddTo                 []web.Option
	Settings, Expressions []control
}

type valueRow struct {
	From   string
	To     control
	Marked bool
}

// Rows returns a row for each pact field.
func (e *editor) Rows() (rows []row) {
	directions := map[string]string{"both": "Both ways", "send": "Send only", "receive": "Receive only"}
	for _, rule := range e.Rules {
		r := row{FieldRule: rule, findings: e.FindingsAt("/fields/" + rule.Field), IsOpen: rule.Field == e.Open && rule.Source != ""}
		local, title := strings.Join(rule.LocalFields, ", "), words(rule.Field)
		options := e.fieldOptions("Not synced", slices.Concat(rule.CompatibleFields, rule.LocalFields))
		if len(e.LocalFields) == 0 && !rule.Collection { // the system's fields are unknown
			options = nil
		}
		r.Local = e.newControl(editName(adminv1.DraftEdit_KIND_LOCAL_FIELD, rule.Field, ""), "Your field for "+title, local, options...)
		r.Local.OnChange, r.Unfit = true, e.explainUnfit(rule)
		options = nil
		for _, d := range rule.Directions {
			options = append(options, web.Option{Value: d, Label: directions[d]})
		}
		r.Direction = e.keyControl(rule, "direction", "Direction of "+title, rule.Directions[0], options...)
		if r.Direction.Value != "receive" {
			r.Gaps += countGaps(rule.Send)
		}
		if r.Direction.Value != "send" {
			r.Gaps += countGaps(rule.Receive)
		}
		if r.IsOpen && !rule.Custom {
			e.addTable(&r)
			e.addSettings(&r)
		}
		rows = append(rows, r)
	}
	return rows
}

// explainUnfit returns why an unmapped field has no choices, or lacks the local field of the same name.
func (e *editor) explainUnfit(rule *adminv1.FieldRule) string {
	if rule.Source != "" || len(e.LocalFields) == 0 {
		return ""
	}
	i := slices.IndexFunc(e.LocalFields, func(f *adminv1.LocalField) bool { return strings.EqualFold(words(f.Name), words(rule.Field)) })
	switch {
	case rule.Collection && len(rule.CompatibleFields) == 0:
		return fmt.Sprintf("Your system has no %s.", rule.Type)
	case !rule.Collection && i >= 0 && !slices.Contains(rule.CompatibleFields, e.LocalFields[i].Name):
		local := e.LocalFields[i]
		text := fmt.Sprintf("Your field %s cannot be chosen: its type is %s, and the pact needs %s.", e.LocalLabel(local.Name), local.Kind, rule.Type)
		if local.ReadOnly {
			return fmt.Sprintf("Your field %s cannot be chosen: it is read-only, or does not fit the pact's type, %s.", e.LocalLabel(local.Name), rule.Type)
		} else if local.Kind == "text" {
			text += " The columns of a CSV file get their types in the Scope step of the setup."
		}
		return text
	case len(rule.CompatibleFields) == 0:
		return fmt.Sprintf("None of your fields fits the pact's type, %s.", rule.Type)
	}
	return ""
}

func countGaps(rows []*adminv1.ValueRow) int {
	return len(slices.DeleteFunc(slices.Clone(rows), func(r *adminv1.ValueRow) bool { return r.To != "" }))
}

func (e *editor) keyControl(rule *adminv1.FieldRule, key, label, fallback string, options ...web.Option) control {
	return e.newControl(editName(adminv1.DraftEdit_KIND_RULE_KEY, rule.Field, key), label, cmp.Or(rule.Keys[key], fallback), options...)
}

// addTable adds the value table of an open row.
func (e *editor) addTable(r *row) {
	local, marked := e.local(r.LocalFields[0]), false
	add := func(rows *[]valueRow, kind adminv1.DraftEdit_Kind, v *adminv1.ValueRow, from, label string, options []web.Option) {
		c := e.newControl(editName(kind, r.Field, v.From.Value), fmt.Sprintf(label, from), v.To, options...)
		c.OnChange, c.Focus = true, !marked && e.Value != "" && v.From.Value == e.Value
		*rows, marked = append(*rows, valueRow{from, c, c.Focus}), marked || c.Focus
	}
	if r.Direction.Value != "receive" {
		for _, v := range r.FieldRule.Send {
			add(&r.Send, adminv1.DraftEdit_KIND_SEND_VALUE, v, v.From.Label, "Send %s as", pactOptions("Not mapped", r.PactValues))
		}
	}
	if r.Direction.Value != "send" {
		for _, v := range r.FieldRule.Receive {
			add(&r.Receive, adminv1.DraftEdit_KIND_RECEIVE_VALUE, v, words(v.From.Value), "Receive %s as", localOptions("Not mapped", local))
		}
	}
	if !marked {
		r.NewValue = e.Value
	}
	if len(r.FieldRule.Receive) > 0 && r.Direction.Value != "receive" && !e.ReadOnly && (len(local.Options) == 0 || r.NewValue != "") {
		r.AddTo = pactOptions("", r.PactValues)
	}
}

// addSettings adds the other controls of an open row. Their findings move there from the row.
func (e *editor) addSettings(r *row) {
	add := func(to *[]control, key, label, fallback, help string, options ...web.Option) {
		c, found := e.keyControl(r.FieldRule, key, label, fallback, options...), e.FindingsAt("/fields/"+r.Field+"/"+key)
		c.Help, c.Code, c.Errors = help, to == &r.Expressions, found.Errors
		r.Errors = slices.DeleteFunc(r.Errors, func(f *adminv1.ConfigFinding) bool { return slices.Contains(found.Errors, f) })
		*to = append(*to, c)
	}
	if r.Collection {
		add(&r.Settings, "send_internal", "Also send internal entries", "", "Your partners can then read what only your staff sees, including existing entries.")
		r.Settings[0].Check = true
		add(&r.Expressions, "send", "Entries to send", "", `For example: !it.body.lowerAscii().contains("#private"), or for files: it.name.endsWith(".pdf")`)
		add(&r.Expressions, "byline", "First line of a received entry", "", `For example: it.author.name + " wrote:"`)
		return
	}
	hasTable := len(r.FieldRule.Receive) > 0
	if hasTable {
		add(&r.Settings, "unmapped", "If a value is not mapped", "hold", "", web.Options("hold=Hold it in the inbox", "category=Treat it like others of its category", "keep=Leave the field as it is", "clear=Empty the field")...)
	}
	switch r.Type {
	case "person":
		add(&r.Settings, "unmapped", "If a person is not found", "keep", "People are matched by email address.", web.Options("keep=Each side keeps its own person", "clear=Empty the field", "hold=Hold it in the inbox")...)
		if r.Direction.Value != "send" {
			add(&r.Settings, "fallback", "Fallback user", "", "Optional. This user of yours is assigned if the partner's person is not found and your field is empty.")
		}
		return
	case "money":
		add(&r.Settings, "currency", "Currency", "", "Only if your field has an amount without a currency.")
		return
	case "text", "richtext", "enum", "number", "decimal", "bool", "date", "datetime":
	default:
		return
	}
	if r.Direction.Value != "receive" {
		var options []web.Option
		if hasTable {
			options = pactOptions("Nothing", r.PactValues)
		}
		add(&r.Settings, "default", "If your field is empty, send", "", "", options...)
	}
	if !hasTable {
		add(&r.Expressions, "read", "Expression for sending", "", "it.value is your value. For example: it.value.trim()")
		add(&r.Expressions, "write", "Expression for receiving", "", `it is the pact's value. For example: "[Partner] " + it`)
	}
}

// Incoming returns a control with which the preview tries each value of an enum, or nil for other fields.
func (e *editor) Incoming(f *adminv1.FieldPreview) *control {
	i := slices.IndexFunc(e.Rules, func(r *adminv1.FieldRule) bool { return r.Field == f.Field && r.Type == "enum" })
	if i < 0 {
		return nil
	}
	c := e.newControl("received."+f.Field, "Incoming "+words(f.Field), f.Received, pactOptions("", e.Rules[i].PactValues)...)
	c.Disabled = false
	return &c
}

// Unidentified reports whether the preview has a person who cannot be sent.
func (e *editor) Unidentified(f *adminv1.FieldPreview) bool {
	return strings.TrimSpace(f.Local) != "" && f.Sent == "" &&
		slices.ContainsFunc(e.Rules, func(r *adminv1.FieldRule) bool { return r.Field == f.Field && r.Type == "person" })
}

// KeepsPeople reports whether each side keeps its own person if the rule cannot match one.
func (r row) KeepsPeople() bool {
	return r.Type == "person" && r.Source != "" && !r.Required && cmp.Or(r.Keys["unmapped"], "keep") == "keep"
}

// OtherSettings describes the rule's settings that have no control.
func (r row) OtherSettings() (all []string) {
	descriptions := map[string]string{
		"via": "status changes follow the workflow step by step", "workflow": "the workflow's steps", "with": "further fields to set with a value",
		"people": "a table of people", "map": "a table of values", "debounce": "a delay before a change is sent", "max": "a size limit",
		"except": "values that are not synced", "format": "the text format", "time_zone": "a time zone",
	}
	for _, key := range r.OtherKeys {
		all = append(all, cmp.Or(descriptions[key], strings.ReplaceAll(key, "_", " ")))
	}
	return all
}

// Chosen returns the incoming values that the user has chosen for the preview, by field.
func (e *editor) Chosen() map[string]string { return e.received }
