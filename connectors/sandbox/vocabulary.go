package sandbox

import (
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// textFormat is the markup of descriptions, comments and worklogs.
const textFormat = connectors.FormatMarkdown

// Vocabulary defines the fields of a sandbox. Two sandboxes with different
// vocabularies need bindings, as real systems do.
type Vocabulary struct {
	Name   string // "tracker"
	Fields []connectors.FieldSchema
	// Title names the field that the list of tickets shows.
	Title string
	// Defaults holds the values of the fields that a create leaves out.
	Defaults map[string]value.Value
}

// Tracker returns the vocabulary of a development team's issue tracker.
func Tracker() Vocabulary {
	return Vocabulary{
		Name: "tracker", Title: "title",
		Fields: []connectors.FieldSchema{
			{Name: "assignee", Label: "Assignee (e-mail)", Kind: connectors.FieldPerson},
			{Name: "description", Label: "Description", Kind: connectors.FieldRichText, Format: textFormat},
			{Name: "labels", Label: "Labels (comma separated)", Kind: connectors.FieldSet},
			{Name: "parent", Label: "Parent ticket (the number in its URL)", Kind: connectors.FieldRef},
			{Name: "priority", Label: "Priority", Kind: connectors.FieldEnum, Values: []string{"Low", "Normal", "High", "Urgent"}},
			{Name: "status", Label: "Status", Kind: connectors.FieldEnum, Values: []string{"New", "In Progress", "On Hold", "Resolved", "Closed"}},
			{Name: "title", Label: "Title", Kind: connectors.FieldText, Required: true},
		},
		Defaults: map[string]value.Value{"priority": value.Text("Normal"), "status": value.Text("New")},
	}
}

// Desk returns the vocabulary of a service desk. Priority 1 is the highest.
func Desk() Vocabulary {
	return Vocabulary{
		Name: "desk", Title: "subject",
		Fields: []connectors.FieldSchema{
			{Name: "details", Label: "Details", Kind: connectors.FieldRichText, Format: textFormat},
			{Name: "owner", Label: "Owner (e-mail)", Kind: connectors.FieldPerson},
			{Name: "part_of", Label: "Parent ticket (the number in its URL)", Kind: connectors.FieldRef},
			{Name: "priority", Label: "Priority", Kind: connectors.FieldEnum, Values: []string{"1", "2", "3", "4"}},
			{Name: "status", Label: "Status", Kind: connectors.FieldEnum, Values: []string{"open", "pending", "on-hold", "solved", "closed"}},
			{Name: "subject", Label: "Subject", Kind: connectors.FieldText, Required: true},
			{Name: "tags", Label: "Tags (comma separated)", Kind: connectors.FieldSet},
		},
		Defaults: map[string]value.Value{"priority": value.Text("3"), "status": value.Text("open")},
	}
}
