package mapping

import (
	"cmp"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/setup/fieldtable"
	"github.com/entente-sync/entente/cmd/entente/console/web"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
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
	Disabled         bool
	Errors, Warnings []*adminv1.Problem
}

// ID returns the control's name in a form that any selector accepts.
func (c control) ID() string { return "c" + hex.EncodeToString([]byte(c.Name)) }

// newControl returns a text field, or a list if there are options. The list always includes value.
func (e *editor) newControl(name, label, value string, options ...web.Option) control {
	return control{Name: name, Label: label, Value: value, Options: withValue(options, value), Disabled: e.ReadOnly}
}

// withValue adds value to the options of a list that lacks it.
func withValue(options []web.Option, value string) []web.Option {
	if len(options) > 0 && !web.HasOption(options, value) {
		options = append([]web.Option{{Value: value, Label: cmp.Or(value, "Choose…")}}, options...)
	}
	return options
}

// findings is the findings of one part of the page.
type findings struct{ Errors, Warnings []*adminv1.Problem }

func (e *editor) findings(match func(path string) bool) findings {
	other := func(f *adminv1.Problem) bool { return !match(f.Path) }
	return findings{slices.DeleteFunc(slices.Concat(e.RejectedEdits, e.Errors), other), lists.Without(e.Warnings, other)}
}

// FindingsAt returns the findings at a path of the YAML and below it.
func (e *editor) FindingsAt(parent string) findings {
	return e.findings(func(path string) bool { return fieldtable.IsUnder(path, parent) })
}

// The tabs besides the first, which is "", and that for the YAML.
const (
	tabReceive = "receive"
	tabRoutes  = "routes"
	tabNotes   = "notes"
)

// tabPaths has the parts of the YAML whose findings each tab shows in their place.
var tabPaths = map[string][]string{"": {"/match"}, tabReceive: {"/accept", "/on_create"}, tabRoutes: {"/routes"}, tabNotes: {"/on_change"}}

// Tabs returns the tabs that fit the system.
func (e *editor) Tabs() []web.Option {
	tabs := web.Options("=Share", tabReceive+"=Receive")
	if len(e.RouteKeys)+len(e.Routes)+len(e.settable(nil)) > 0 {
		tabs = append(tabs, web.Option{Value: tabRoutes, Label: "Routes"})
	}
	if e.TakesNotes || len(e.Notes) > 0 {
		tabs = append(tabs, web.Option{Value: tabNotes, Label: "Notes"})
	}
	return append(tabs, web.Option{Value: "yaml", Label: "YAML"})
}

// OtherFindings returns the errors that belong to no part of the tab.
func (e *editor) OtherFindings() findings {
	found := e.findings(func(path string) bool {
		return !slices.ContainsFunc(tabPaths[e.Tab], func(parent string) bool { return fieldtable.IsUnder(path, parent) })
	})
	return findings{Errors: found.Errors}
}

// LocalLabel returns the label of a local field.
func (e *editor) LocalLabel(name string) string { return fieldtable.Label(e.LocalFields, name) }

// MatchControl returns the control for the trigger as an expression.
func (e *editor) MatchControl() control {
	c := e.newControl(editName(adminv1.DraftEdit_KIND_MATCH, ""), "Trigger expression", e.Trigger.Expression)
	found := e.FindingsAt("/match")
	c.Code, c.Help, c.Errors, c.Warnings = true, `For example: "todev" in it.labels. Leave it empty to share all records.`, found.Errors, found.Warnings
	return c
}

// switchTexts has the label and the help of each switch.
var switchTexts = map[string][2]string{
	"manual":         {"Share a record only on request", "Staff then write /escalate or /link in an internal note, if commands are on. An administrator can also share it under Records."},
	"share_children": {"Also share the children of a shared ticket", "For example, the stories and tasks of a labeled epic. A restricted child stays here."},
	"notes/commands": {"Run commands in internal notes", "/escalate shares a ticket, /link OPS-12 lets it follow another, and /unlink and /sync do as they say."},
	"notes/links":    {"Show the other side's number", "As a link, or else in an internal note."},
	"notes/edits":    {"Tell users about edits that did not sync", "An internal note explains a lost conflict or a stopped change."},
	"notes/public":   {"Post these notes as public comments", "This system has no internal comments."},
}

// SwitchControls returns a check box for each of the keys that fits the system.
func (e *editor) SwitchControls(keys ...string) (all []control) {
	for _, key := range keys {
		if on, fits := e.Switches[key]; fits {
			all = append(all, e.checkBox(editName(adminv1.DraftEdit_KIND_SWITCH, key), switchTexts[key][0], switchTexts[key][1], on))
		}
	}
	return all
}

func (e *editor) checkBox(name, label, help string, on bool) control {
	c := control{Name: name, Label: label, Help: help, Check: true, Disabled: e.ReadOnly}
	if on {
		c.Value = "true"
	}
	return c
}

// TakesConstant reports whether a form can set a local field to a constant.
func TakesConstant(f *adminv1.LocalField) bool {
	return !f.ReadOnly && slices.Contains([]string{"text", "richtext", "enum", "number", "bool", "person", "set", "ref"}, f.Kind)
}

// constantChoices returns the options for a constant in a local field, or else how to enter it.
func constantChoices(f *adminv1.LocalField, none string) (options []web.Option, help string) {
	switch f.Kind {
	case "set":
		examples := lists.Map(f.Options[:min(len(f.Options), 5)], (*adminv1.ValueChoice).GetValue)
		return nil, "One or several, with commas, such as: " + cmp.Or(strings.Join(examples, ", "), "support, customer")
	case "ref":
		return nil, "The ID of a record in this system. In Jira, enter its key, such as OPS-7."
	}
	return ValueOptions(none, f.Options), ""
}

// isWritten reports whether a rule writes a local field.
func (e *editor) isWritten(local string) bool {
	return slices.ContainsFunc(e.Rules, func(r *adminv1.FieldRule) bool {
		return slices.Contains(r.LocalFields, local) && cmp.Or(r.Keys["direction"], r.Directions[0]) != "send"
	})
}

// settable returns the names of the local fields that new records can get a constant in, except those of set.
func (e *editor) settable(set map[string]string) (names []string) {
	for _, f := range e.LocalFields {
		if _, isSet := set[f.Name]; !isSet && TakesConstant(f) && !e.isWritten(f.Name) {
			names = append(names, f.Name)
		}
	}
	return names
}

// CreateControls returns a control for each value that new records get or need, and a list that adds one.
func (e *editor) CreateControls() (all []control) {
	for _, f := range e.LocalFields {
		value, set := e.CreateValues[f.Name]
		if set || f.Name == e.NewValue || f.Required && !f.ReadOnly && !e.isWritten(f.Name) && len(e.FindingsAt("/on_create").Errors) > 0 {
			options, help := constantChoices(f, "Not set")
			c := e.newControl(editName(adminv1.DraftEdit_KIND_CREATE_VALUE, f.Name), e.LocalLabel(f.Name), value, options...)
			c.OnChange, c.Help = true, help
			all = append(all, c)
		}
	}
	if names := e.settable(e.CreateValues); len(names) > 0 && !e.ReadOnly {
		chosen := e.NewValue
		if !slices.Contains(names, chosen) {
			chosen = ""
		}
		all = append(all, e.newControl("new-value", "Set a further field", chosen, FieldOptions(e.LocalFields, "Choose…", names)...))
	}
	return all
}

// RecordName returns the preview's record as users call it, such as "Ticket #3".
func (e *editor) RecordName() string {
	return fieldtable.Words(e.Mapping.RecordType) + " " + recordNumber(e.Preview.Record)
}

// recordNumber marks a number that would look like a count.
func recordNumber(number string) string {
	if strings.Trim(number, "0123456789") == "" {
		return "#" + number
	}
	return number
}

// Incoming returns a control with which the preview tries each value of an enum, or nil for other fields.
func (e *editor) Incoming(f *adminv1.FieldPreview) *control {
	rule := lists.Find(e.Rules, func(r *adminv1.FieldRule) bool { return r.Field == f.Field && r.Type == "enum" })
	if rule == nil {
		return nil
	}
	c := e.newControl("received."+f.Field, "Incoming "+fieldtable.Words(f.Field), f.Received, ValueOptions("", fieldtable.Agreed(rule.PactValues))...)
	c.Disabled = false
	return &c
}

// Unidentified reports whether the preview has a person who cannot be sent.
func (e *editor) Unidentified(f *adminv1.FieldPreview) bool {
	return strings.TrimSpace(f.Local) != "" && f.Sent == "" &&
		slices.ContainsFunc(e.Rules, func(r *adminv1.FieldRule) bool { return r.Field == f.Field && r.Type == "person" })
}
