package scenario

import (
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Profile is a kind of system: the local names of its fields, and the values that users choose
// from.
type Profile struct {
	file                                      string
	Title, Description, Status, Priority, Due string
	Unbound                                   string // a local field that the binding does not map
	Statuses                                  []value.Value
	Priorities                                []value.Value
	Labels, Stock, Parent                     string
	HasLocalLabel                             bool                     // the binding does not share the label "vip"
	UnmappedPriority                          value.Value              // a priority that the binding does not map
	extra                                     []connectors.FieldSchema // fields that only this kind has
}

// KeyField is the natural key in runs with RecordMove.
const KeyField = "reference"

// AudienceField is the local field that decides whether a record is in the scope of its binding.
const AudienceField = "audience"

// AssigneeField is the name of the person field in the pact and in every system.
const AssigneeField = "assignee"

// Accounts returns all user accounts. Systems with profile i lack account i; all systems have the
// last one.
func Accounts() []value.Value {
	return texts("ann@example.com", "bob@example.com", "cho@example.com", "dee@example.com")
}

// Profiles returns the three kinds of system, in the order of Config.Bindings.
func Profiles() []*Profile {
	return []*Profile{
		{
			file: "tracker.yaml", Title: "title", Description: "description", Status: "status", Priority: "priority",
			Due: "due", Unbound: "notes", Labels: "labels", Stock: "stock", Parent: "parent", Statuses: texts("new", "open", "waiting", "done"),
			Priorities: texts("low", "normal", "high"), UnmappedPriority: value.Text("urgent"),
		},
		{
			file: "desk.yaml", Title: "subject", Description: "details", Status: "state", Priority: "level",
			Due: "deadline", Unbound: "memo", Labels: "tags", Stock: "quantity", Parent: "belongs_to", HasLocalLabel: true,
			Statuses:   texts("Open", "Pending", "On hold", "Solved"),
			Priorities: []value.Value{value.Int(1), value.Int(2), value.Int(3), value.Int(4)}, UnmappedPriority: value.Int(9),
		},
		{
			file: "board.yaml", Title: "name", Description: "text", Status: "column", Priority: "flag",
			Due: "until", Unbound: "scratch", Labels: "marks", Stock: "amount", Parent: "within",
			Statuses:   texts("Inbox", "Triage", "Doing", "Parked", "Done"),
			Priorities: texts("red", "none", "blue"), UnmappedPriority: value.Text("pink"),
			extra: []connectors.FieldSchema{field("lane", connectors.FieldText)},
		},
	}
}

// Schema returns the fields of a system.
func (p *Profile) Schema() []connectors.FieldSchema {
	priority := field(p.Priority, connectors.FieldNumber)
	if p.UnmappedPriority.Kind() == value.KindText {
		priority = enum(p.Priority, append(slices.Clip(p.Priorities), p.UnmappedPriority))
	}
	return append([]connectors.FieldSchema{
		{Name: p.Title, Kind: connectors.FieldText, Required: true},
		field(p.Description, connectors.FieldRichText), enum(p.Status, p.Statuses), priority,
		field(p.Due, connectors.FieldDate), field(p.Unbound, connectors.FieldText),
		field(KeyField, connectors.FieldText), field(AssigneeField, connectors.FieldPerson),
		field(p.Labels, connectors.FieldSet), field(p.Stock, connectors.FieldNumber),
		field(p.Parent, connectors.FieldRef), field(AudienceField, connectors.FieldText),
	}, p.extra...)
}

func texts(all ...string) []value.Value { return lists.Map(all, value.Text) }

func enum(name string, values []value.Value) connectors.FieldSchema {
	return connectors.FieldSchema{Name: name, Kind: connectors.FieldEnum, Values: lists.Map(values, value.Value.AsText)}
}

func field(name string, kind connectors.FieldKind) connectors.FieldSchema {
	return connectors.FieldSchema{Name: name, Kind: kind}
}
