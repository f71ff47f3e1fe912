// Package fieldtable shows the fields of a sync as one table, and derives what a change of that table means for the
// pact and for each binding. It does no I/O.
//
// A table has a column for each of the site's systems. With a partner, whose mapping is private, its last column is
// what the pact agrees. The pact between two systems of one site is not shown: a [Pair] of cells hides it.
//
// Within agent, it may import binding/... and core/....
package fieldtable

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Table has the fields of one record type.
type Table struct {
	Sync *Agreement
	// Terms is the view for the record type.
	Terms   *pact.Pact
	Columns []*Column
}

// Column is one of the site's systems, or the agreement, which has only a title.
type Column struct {
	Title, System string
	Draft         *adminv1.EditDraftResponse
}

// Own returns the columns of the site's systems.
func (t *Table) Own() []*Column {
	return lists.Without(t.Columns, func(c *Column) bool { return c.Draft == nil })
}

func (t *Table) showsAgreement() bool { return len(t.Own()) < len(t.Columns) }

// ReadOnly returns why the table cannot be changed, or "".
func (t *Table) ReadOnly() string {
	for _, c := range t.Own() {
		if reason := c.Draft.Mapping.GetReadOnly(); reason != "" {
			return reason
		}
	}
	return ""
}

// Words returns a name from a pact, such as "in_progress", as users read it.
func Words(name string) string {
	_, size := utf8.DecodeRuneInString(name)
	return strings.ReplaceAll(strings.ToUpper(name[:size])+name[size:], "_", " ")
}

// Find returns the field with a name. An unknown one has only its name.
func Find(fields []*adminv1.LocalField, name string) *adminv1.LocalField {
	return cmp.Or(lists.FindBy(fields, (*adminv1.LocalField).GetName, name), &adminv1.LocalField{Name: name, Label: name})
}

// Label returns the label of one of fields, with its name if another field has the same label and the name says more.
func Label(fields []*adminv1.LocalField, name string) string {
	f := Find(fields, name)
	switch root, rest, isPath := strings.Cut(name, "."); {
	case isPath && Find(fields, root).Paths:
		return Label(fields, root) + " › " + rest
	case !strings.EqualFold(f.Label, name) && slices.ContainsFunc(fields, func(other *adminv1.LocalField) bool { return other != f && other.Label == f.Label }):
		return f.Label + " (" + name + ")"
	case f.Label == name:
		return Words(name)
	}
	return f.Label
}

// Agreed returns values of a pact with their labels.
func Agreed(values []string) (all []*adminv1.ValueChoice) {
	for _, v := range values {
		all = append(all, &adminv1.ValueChoice{Value: v, Label: Words(v)})
	}
	return all
}

// IsUnder reports whether a path in a binding's YAML is parent or below it.
func IsUnder(path, parent string) bool { return strings.HasPrefix(path+"/", parent+"/") }

// OtherErrors returns the errors of the column's binding that are not about a rule.
func (c *Column) OtherErrors() []*adminv1.Problem {
	return lists.Without(c.Draft.GetErrors(), func(f *adminv1.Problem) bool {
		return slices.ContainsFunc(c.Draft.Rules, func(r *adminv1.FieldRule) bool { return IsUnder(f.Path, "/fields/"+r.Field) })
	})
}

// Row is one field.
type Row struct {
	Field *pact.Field
	Cells []Cell
	// Waiting means that the field is only proposed.
	Waiting bool
}

// Cell is a field in one column.
type Cell struct {
	*Column
	Field *pact.Field
	// Rule is nil in the column of the agreement.
	Rule *adminv1.FieldRule
	// Label names the column's field. It is "" if the system does not sync the field.
	Label           string
	Sends, Receives bool
}

// Rows returns a row for each field of the sync.
func (t *Table) Rows() (rows []Row) {
	var names []string
	for _, c := range t.Own() {
		for _, rule := range c.Draft.Rules {
			names = lists.Add(names, rule.Field)
		}
	}
	for _, f := range t.Terms.Fields {
		names = lists.Add(names, string(f.Name))
	}
	for _, name := range names {
		if row, ok := t.Row(name); ok {
			rows = append(rows, row)
		}
	}
	return rows
}

// Row returns the row of a field of the pact.
func (t *Table) Row(name string) (Row, bool) {
	f, ok := t.Terms.Field(crdt.Field(name))
	if !ok {
		return Row{}, false
	}
	row := Row{Field: f}
	for _, c := range t.Columns {
		row.Cells = append(row.Cells, t.cell(c, f))
	}
	return row, true
}

func (t *Table) cell(c *Column, f *pact.Field) Cell {
	cell := Cell{Column: c, Field: f}
	if c.Draft == nil {
		partnerWrites := len(f.Writers) != 1 || f.Writers[0] != t.Sync.Site
		cell.Label, cell.Sends, cell.Receives = Words(string(f.Name)), partnerWrites, true
		return cell
	}
	cell.Rule = cmp.Or(lists.FindBy(c.Draft.Rules, (*adminv1.FieldRule).GetField, string(f.Name)), &adminv1.FieldRule{Field: string(f.Name)})
	if cell.Rule.Source == "" {
		return cell
	}
	var labels []string
	for _, name := range cell.Rule.LocalFields {
		labels = append(labels, Label(c.Draft.LocalFields, name))
	}
	cell.Label = cmp.Or(strings.Join(labels, ", "), "Custom rule")
	cell.Sends, cell.Receives = cell.direction() != receive, cell.direction() != send
	return cell
}

// Syncs reports whether the field reaches another side, as a value or as a note.
func (r Row) Syncs() bool {
	return len(lists.Filter(r.Cells, func(c Cell) bool { return c.Label != "" || c.GetsNotes() })) > 1
}

// GetsNotes reports whether the cell's system gets a note when the other side changes the field.
func (c Cell) GetsNotes() bool {
	return lists.ContainsBy(c.Draft.GetNotes(), (*adminv1.DraftNote).GetField, string(c.Field.Name))
}

// IsStatusNote reports whether the row only stands for the notes that quote the other side's status. Users take it for the status.
func (r Row) IsStatusNote() bool {
	return r.Field.Name == model.StatusName && slices.ContainsFunc(r.Cells, func(c Cell) bool { return c.Label == "" && c.GetsNotes() })
}

// Name returns the name by which users know the field.
func (r Row) Name() string {
	if last := r.Cells[len(r.Cells)-1]; last.Rule == nil {
		return last.Label
	}
	return cmp.Or(r.Cells[0].Label, Words(string(r.Field.Name)))
}

// Local returns the system's field. It has only a name if that is unknown, and none if the field is not mapped.
func (c Cell) Local() *adminv1.LocalField {
	return Find(c.Draft.GetLocalFields(), strings.Join(c.Rule.GetLocalFields(), ", "))
}

// Errors returns the errors of the cell's rule.
func (c Cell) Errors() []*adminv1.Problem { return c.about(c.Draft.GetErrors()) }

// Warnings returns the warnings about the cell's rule.
func (c Cell) Warnings() []*adminv1.Problem { return c.about(c.Draft.GetWarnings()) }

// about returns each finding about the cell's rule once, although several of its lines may have caused it.
func (c Cell) about(all []*adminv1.Problem) (found []*adminv1.Problem) {
	for _, f := range all {
		if !IsUnder(f.Path, "/fields/"+string(c.Field.Name)) {
			continue
		}
		if value := c.unknownValue(f); value != "" {
			f = proto.CloneOf(f)
			f.Message = c.Title + " has no value " + strconv.Quote(value) + " for " + c.Label
		}
		if !lists.ContainsBy(found, (*adminv1.Problem).GetMessage, f.Message) {
			found = append(found, f)
		}
	}
	return found
}

// unknownValue returns the value in the cell's table of values that a finding points at, if the system lacks it, or else "".
func (c Cell) unknownValue(f *adminv1.Problem) string {
	options := c.Local().Options
	if f.Code != "binding.local_field" || len(options) == 0 || !IsUnder(f.Path, "/fields/"+string(c.Field.Name)+"/map") {
		return ""
	}
	doc, _ := yamlfile.Parse("", []byte(c.Draft.Source)) // the finding is from this text
	if doc == nil {
		return ""
	}
	n := doc.Node(f.Path)
	if items := n.Items(); len(items) == 1 {
		n = items[0]
	}
	if value, _ := n.Text(); !lists.ContainsBy(options, (*adminv1.ValueChoice).GetValue, value) {
		return value
	}
	return ""
}

// FittingFields returns the names of the local fields that the cell can have.
func (c Cell) FittingFields() []string {
	return append(lists.Without(c.Rule.CompatibleFields, c.isUsed), c.Rule.LocalFields...)
}
