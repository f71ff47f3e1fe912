package scaffold

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/pactfile"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file proposes a pact for the tables of an SQL database. It starts at NewTablesPact. Each table becomes a record type, and
// each column a field. The rows of a child table, such as order_lines, become the items of one field of the parent. The pact
// also describes the tables, so that the other site can create them.
//
// In the methods of generator, parent is a child table's column that refers to its record, such as order_id. It is nil for any
// other table.

// TablesOptions changes what NewTablesPact shares.
type TablesOptions struct {
	// Renumber lets each database generate its own ids. The pact then shares neither generated keys nor deletes. Foreign keys
	// become references, and a unique index becomes the natural key.
	Renumber bool
	// Plain gives the fields ordinary types, for a partner that is not a database. The pact then describes no tables. Plain
	// needs Renumber.
	Plain bool
	// Previous is the pact that the new pact replaces, or nil. Columns keep the partner_ids that they have in Previous, because
	// the sequences may already have moved into the ranges that follow from these numbers.
	Previous *pact.Pact
}

const copyPactHeader = `# Proposed pact between %s and %s. Remove the fields that you do not want to share.
# Rows keep their primary keys. The keys table and column let the other site create or find its tables.
apiVersion: entente/v1
kind: Pact
metadata: {name: %s, version: 1}
members: [%[1]s, %[2]s]
delete: {grant: [%[1]s, %[2]s]}   # the sites whose deletes are synced
`

// NewTablesPact proposes a pact with one record type for each table in all, and sets each table's Record. By default it shares
// every column, and makes each table's key the primary key. It adds a remark to notes about the columns and rows that it leaves
// out.
func NewTablesPact(name crdt.Pact, s *sqlschema.Schema, all []Table, site, partner crdt.Site, opts TablesOptions, notes *tables.Notes) []byte {
	g := &generator{TablesOptions: opts, schema: s, tables: all, site: site, notes: notes, names: map[*sqlkit.Column]string{}}
	nameRecords(all)
	for i := range all {
		g.nameFields(&all[i], nil)
	}
	header := copyPactHeader
	if opts.Renumber {
		header = fieldsPactHeader
	}
	text := fmt.Appendf(nil, header, site, partner, name, "")
	for i := range all {
		t := &all[i]
		text = append(text, formatRecordType(i, t.Record, g.structure(t, nil))...)
	}
	return text
}

// formatRecordType returns the part of a pact's file for its i-th record type, whose keys are lines.
func formatRecordType(i int, name crdt.Type, lines []string) string {
	if i == 0 {
		lines = slices.Insert(lines, 0, "record: "+quote(string(name)))
	} else {
		lines = indent(slices.Insert(indent(lines), 0, quote(string(name))+":"))
	}
	if i == 1 {
		lines = slices.Insert(lines, 0, "related:")
	}
	return strings.Join(lines, "\n") + "\n"
}

func indent(lines []string) []string {
	for i := range lines {
		lines[i] = "  " + lines[i]
	}
	return lines
}

// nameRecords gives each table a distinct record type, which is usually its name in the singular. If two tables have the same
// singular, each gets its full name.
func nameRecords(all []Table) {
	count, taken := map[crdt.Type]int{}, map[string]bool{}
	for i := range all {
		count[cmp.Or(all[i].Record, all[i].DefaultRecord())]++
		taken[string(all[i].Record)] = true
	}
	for i := range all {
		t := &all[i]
		switch name := t.Definition.Name; {
		case t.Record != "":
		case count[t.DefaultRecord()] == 1 && tableIdentifier(name) != "":
			t.Record = crdt.Type(uniqueName(string(t.DefaultRecord()), "table", name, taken))
		default:
			t.Record = crdt.Type(uniqueName(FieldName(name), "table", name, taken))
		}
	}
}

// uniqueName returns name and adds it to taken. If name is already taken, it gets a digest of original as a suffix. An empty
// name is replaced by fallback with that suffix.
func uniqueName(name, fallback, original string, taken map[string]bool) string {
	if name == "" || taken[name] {
		name = fmt.Sprintf("%.*s_%.6s", crdt.NameBytesMax-7, cmp.Or(name, fallback), sqlkit.Digest(original))
	}
	taken[name] = true
	return name
}

// IsNamedAfter reports whether name is a name that NewTablesPact could have derived from the table or column original.
func IsNamedAfter(name, original string) bool {
	for _, base := range []string{FieldName(original), strings.TrimSuffix(FieldName(original), "_id"), string(singular(original))} {
		for _, fallback := range []string{"table", "column"} {
			if name == base || name == uniqueName(base, fallback, original, map[string]bool{base: true}) {
				return true
			}
		}
	}
	return false
}

// generator holds the state of NewTablesPact.
type generator struct {
	TablesOptions
	schema *sqlschema.Schema
	tables []Table
	site   crdt.Site
	notes  *tables.Notes
	// names has the field of each column that is shared.
	names map[*sqlkit.Column]string
}

// table returns the table with a name from a foreign key, or nil if it is not shared.
func (g *generator) table(name string) *Table {
	for i := range g.tables {
		if t := &g.tables[i]; name != "" && t.Definition.Name == tables.Name(g.schema, name) {
			return t
		}
	}
	return nil
}

// isRef reports whether the column's field is a reference.
func (g *generator) isRef(c *sqlkit.Column) bool { return g.Renumber && c.References != "" }

// isLocal reports whether each database chooses the value of the column c by itself, so that c is not shared. The parent column
// of a child table is never local.
func (g *generator) isLocal(l *sqlkit.Layout, c, parent *sqlkit.Column) bool {
	if c == parent {
		return false
	}
	isComputedLocally := c.ReadOnly && (g.Plain || parent != nil)
	isGeneratedKey := g.Renumber && c.HasDefault && len(l.Key) == 1 && l.Key[0] == c
	return isComputedLocally || isGeneratedKey
}

// nameFields names the fields for the shared columns of t and of its child tables. The parent column of a child table is not a
// field, but gets a name too, because the table's constraints refer to it.
func (g *generator) nameFields(t *Table, parent *sqlkit.Column) {
	l, taken := t.Layout, map[string]bool{}
	for _, child := range l.Children {
		taken[child.Field] = true
		g.nameFields(t.Child(g.schema, child), child.Parent)
	}
	// The columns whose names are already valid field names go first, so that they keep their names.
	for _, exact := range []bool{true, false} {
		for _, c := range l.Columns {
			name := FieldName(c.Name)
			if g.isRef(c) {
				name = strings.TrimSuffix(name, "_id")
			}
			switch {
			case (name == c.Name) != exact || g.isLocal(l, c, parent) || g.isRef(c) && g.table(c.References) == nil:
			case !pact.IsSQLText(c.Name):
				g.notes.Add("not shared, because the name has control characters; rename the column", t.Definition.Name+"."+quote(c.Name))
			case parent == nil || c == parent || slices.Contains(pact.PartTypes(), typeIn(g.definition(c))):
				g.names[c] = uniqueName(name, "column", c.Name, taken)
			}
		}
	}
}

// typeIn returns the type in a field's definition.
func typeIn(definition string) pact.FieldType {
	t, _, _ := strings.Cut(strings.TrimPrefix(definition, "type: "), ",")
	return pact.FieldType(t)
}

// structure returns the YAML lines that define the record type of t. For a child table, the lines define the items.
func (g *generator) structure(t *Table, parent *sqlkit.Column) (lines []string) {
	l := t.Layout
	key, primary := g.key(l, parent)
	if len(key) > 0 && primary {
		lines = append(lines, "primary_key: "+FormatList(g.fieldsOf(key)))
	} else if len(key) > 0 {
		lines = append(lines, "key: "+FormatList(g.fieldsOf(key)))
	}
	switch {
	case g.Plain:
	case parent == nil:
		lines = append(lines, "table: "+pactfile.FormatTable(g.describeTable(t, key)))
	default:
		lines = append(lines, "table: "+pactfile.FormatTable(g.describeChild(t, parent)))
	}
	var fields []string
	for i, c := range l.Columns {
		name, shared := g.names[c]
		switch {
		case c == parent || g.isLocal(l, c, parent):
			continue
		case shared:
		case g.isRef(c) && g.table(c.References) == nil:
			fields = append(fields, fmt.Sprintf("# %s refers to %s, which is not shared", quote(c.Name), quote(c.References)))
			continue
		default:
			fields = append(fields, fmt.Sprintf("# %s needs a field that you write by hand", quote(c.Name)))
			continue
		}
		definition := g.definition(c)
		insertMustSet := !g.Plain && !c.HasDefault && !c.ReadOnly
		needsValue := c.NotNull && (g.isRef(c) || insertMustSet)
		if parent == nil && (slices.Contains(key, c) || needsValue) {
			definition += ", required: true"
		}
		if c.ReadOnly && !slices.Contains(key, c) {
			definition += ", writer: " + quote(string(g.site))
		}
		if !g.Plain {
			definition += ", column: " + pactfile.FormatColumn(&pact.Field{Name: crdt.Field(name), Column: g.describeColumn(t, c, i+1)})
		}
		fields = append(fields, quote(name)+": {"+definition+"}")
	}
	for _, c := range l.Children {
		fields = append(fields, quote(c.Field)+":")
		fields = append(fields, indent(append([]string{"type: items"}, g.structure(t.Child(g.schema, c), c.Parent)...))...)
	}
	return slices.Concat(lines, []string{"fields:"}, indent(fields))
}

// definition returns the type of a column's field, and the record type that it points to.
func (g *generator) definition(c *sqlkit.Column) string {
	target := g.table(c.References)
	switch kind := c.FieldKind(); {
	case g.isRef(c) && target != nil:
		return "type: ref, to: " + quote(string(target.Record))
	case !g.Plain:
	case kind == connectors.FieldNumber && c.Kind == sqlkit.Decimal:
		return "type: decimal"
	case kind == connectors.FieldJSON || kind == connectors.FieldBytes:
		return "type: json"
	default:
		return typeOf(&connectors.FieldSchema{Kind: kind, Values: c.Labels})
	}
	definition := c.ColumnType().Field()
	if target != nil && len(target.Layout.Key) == 1 && typeIn(target.Layout.Key[0].ColumnType().Field()) == typeIn(definition) {
		return definition + ", to: " + quote(string(target.Record))
	}
	return definition
}

// fieldsOf returns the fields of columns, or nil unless all are shared.
func (g *generator) fieldsOf(columns []*sqlkit.Column) (names []string) {
	for _, c := range columns {
		if g.names[c] == "" {
			return nil
		}
		names = append(names, g.names[c])
	}
	return names
}

func columnsOf(l *sqlkit.Layout, names []string) (columns []*sqlkit.Column) {
	for _, name := range names {
		columns = append(columns, l.ByName[name])
	}
	return columns
}

// key returns the columns that identify a row at all sites, if there are any, and whether they are a primary key. The parent
// column of a child table is left out.
//
// These columns are usually the table's key. If the ids are renumbered, or the key is not shared, they are the first unique
// index whose values mean the same in another database: shared texts or numbers that are neither NULL nor computed.
func (g *generator) key(l *sqlkit.Layout, parent *sqlkit.Column) (columns []*sqlkit.Column, primary bool) {
	if !g.Renumber && g.fieldsOf(l.Key) != nil {
		return lists.Without(l.Key, func(c *sqlkit.Column) bool { return c == parent }), parent == nil
	}
	for _, index := range l.Unique {
		columns = slices.DeleteFunc(columnsOf(l, index.Columns), func(c *sqlkit.Column) bool { return c != nil && c == parent })
		if g.fieldsOf(columns) != nil && !slices.ContainsFunc(columns, func(c *sqlkit.Column) bool {
			t := typeIn(g.definition(c))
			return !c.NotNull || c.ReadOnly || t != pact.TypeText && t != pact.TypeNumber
		}) {
			return columns, false
		}
	}
	return nil, false
}

// describeTable describes the constraints of t whose columns are shared. key is the key of its record type.
func (g *generator) describeTable(t *Table, key []*sqlkit.Column) *pact.Table {
	out := &pact.Table{Name: t.Definition.Name, Dialect: string(g.schema.Dialect), Site: g.site}
	fields := func(t *Table, names []string) (fields []crdt.Field) {
		for _, name := range g.fieldsOf(columnsOf(t.Layout, names)) {
			fields = append(fields, crdt.Field(name))
		}
		return fields
	}
	for _, names := range append([][]string{t.Definition.PrimaryKey}, t.Definition.Unique...) {
		unique := fields(t, names)
		if unique != nil && !slices.Equal(columnsOf(t.Layout, names), key) && !slices.ContainsFunc(out.Unique, func(o []crdt.Field) bool { return slices.Equal(o, unique) }) {
			out.Unique = append(out.Unique, unique)
		}
	}
	for _, k := range t.Definition.ForeignKeys {
		target, columns := g.table(k.Table), columnsOf(t.Layout, k.Columns)
		if target == nil || k.Partial || g.fieldsOf(columns) == nil {
			continue
		}
		described := pact.ForeignKey{Fields: fields(t, k.Columns), To: target.Record, OnDelete: k.OnDelete, OnUpdate: k.OnUpdate, Deferred: k.Deferred}
		switch targets := columnsOf(target.Layout, k.Targets); {
		case len(columns) == 1 && g.isRef(columns[0]), !g.Renumber && slices.Equal(targets, target.Layout.Key):
		case slices.ContainsFunc(columns, g.isRef) || g.fieldsOf(targets) == nil || slices.ContainsFunc(targets, g.isRef):
			continue
		default:
			described.Targets = fields(target, k.Targets)
		}
		out.ForeignKeys = append(out.ForeignKeys, described)
	}
	return out
}

// describeChild describes a child table. It adds notes about the rows and columns that will not be synced.
func (g *generator) describeChild(t *Table, parent *sqlkit.Column) *pact.Table {
	out := g.describeTable(t, t.Layout.Key)
	out.Parent, out.ParentColumn = crdt.Field(g.names[parent]), g.describeColumn(t, parent, 1+slices.Index(t.Layout.Columns, parent))
	for _, name := range g.fieldsOf(t.Layout.Key) {
		out.PrimaryKey = append(out.PrimaryKey, crdt.Field(name))
	}
	if !parent.NotNull {
		g.notes.Add("a row in which this column is NULL belongs to no record, and is not synced; to sync every row, list the table by itself", out.Name+"."+parent.Name)
	}
	for _, c := range t.Layout.Columns {
		if c.ReadOnly {
			g.notes.Add("not shared: each database must compute the generated columns of a child table", out.Name+"."+c.Name)
		}
	}
	return out
}

// describeColumn describes the column c of t for the pact. position is its place in the table, from 1.
func (g *generator) describeColumn(t *Table, c *sqlkit.Column, position int) *pact.Column {
	columnType, defined := c.ColumnType(), cmp.Or(t.Definition.Column(c.Name), &sqlschema.Column{})
	out := &pact.Column{
		Name: c.Name, Type: tables.DescribeType(columnType), Labels: columnType.Labels, Position: position, NotNull: c.NotNull,
		Default: defined.Default, Generate: defined.Generate,
	}
	if !pact.IsSQLText(out.Type) || slices.ContainsFunc(out.Labels, func(label string) bool { return !pact.IsSQLText(label) }) {
		out.Type, out.Labels = "text", nil
	}
	if name := strings.TrimSuffix(defined.Type, "[]"); g.schema.Dialect == sqlkit.Postgres && len(out.Labels) > 0 && pact.IsSQLText(name) {
		out.TypeName = strings.Trim(name[strings.LastIndex(name, ".")+1:], `"`)
	}
	if out.Default != nil && !pact.IsSQLText(*out.Default) {
		out.Default, out.Generate = nil, sqlschema.GenerateOther
	}
	if defined.Sequence != nil && out.Generate == sqlschema.GenerateSequence {
		out.PartnerIDs = cmp.Or(g.previousPartnerIDs(t, out), t.PartnerIDs[defined])
	}
	return out
}

// previousPartnerIDs returns the partner_ids of a column in TablesOptions.Previous. It returns 0 if the column is new or has
// another type.
func (g *generator) previousPartnerIDs(t *Table, c *pact.Column) int64 {
	if g.Previous == nil {
		return 0
	}
	views := g.Previous.Views()
	for _, view := range views {
		for i := range view.Fields {
			if f := &view.Fields[i]; f.Table != nil {
				views = append(views, view.ItemsView(f))
			}
		}
	}
	for _, old := range views {
		if old.Table == nil || old.Table.Site != g.site || old.Table.Name != t.Definition.Name {
			continue
		}
		for _, f := range old.Fields {
			if f.Column != nil && f.Column.Name == c.Name && f.Column.Type == c.Type {
				return f.Column.PartnerIDs
			}
		}
	}
	return 0
}
