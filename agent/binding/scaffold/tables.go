package scaffold

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// Table is a table of an SQL database, with its child tables.
type Table struct {
	// Record is the record type that the user chose, or "" for DefaultRecord.
	Record       crdt.Type
	Scope        map[string]string
	Layout       *sqlkit.Layout
	Capabilities connectors.Capabilities
}

// Is reports whether name, the target of a foreign key, is the table.
func (t *Table) Is(name string) bool {
	return name != "" && strings.TrimPrefix(name, "public.") == strings.TrimPrefix(t.Scope["table"], "public.")
}

// DefaultRecord returns the table's name in the singular, if it has a regular English plural.
func (t *Table) DefaultRecord() crdt.Type {
	name := tableIdentifier(t.Scope["table"])
	for _, rule := range [][2]string{{"ies", "y"}, {"sses", "ss"}, {"xes", "x"}, {"ches", "ch"}, {"ss", "ss"}, {"us", "us"}, {"s", ""}} {
		if stem, ok := strings.CutSuffix(name, rule[0]); ok && stem != "" {
			return crdt.Type(stem + rule[1])
		}
	}
	return crdt.Type(cmp.Or(name, "row"))
}

// ChildField returns a name for the field of a child table, such as lines for order_lines in orders.
func (t *Table) ChildField(child string) string {
	return cmp.Or(strings.TrimPrefix(tableIdentifier(child), string(t.DefaultRecord())+"_"), "items")
}

func (t *Table) record() crdt.Type { return cmp.Or(t.Record, t.DefaultRecord()) }

// tableIdentifier converts a table's name, without its schema, to a name for a pact.
func tableIdentifier(name string) string {
	return identifier(normalize(name[strings.LastIndex(name, ".")+1:]))
}

// FieldName returns the name of the pact field for a local field, or "" if it has no valid characters.
func FieldName(local string) string { return identifier(normalize(local)) }

// NewFieldsPact proposes a pact that shares all fields of s under their own names. source is the name
// of the file or project, after which the record type is named. The local fields in key become the
// natural key, if their types allow that.
func NewFieldsPact(name crdt.Pact, s *System, source string, key []string, partner crdt.Site) []byte {
	var fields, taken, keyNames []string
	for i := range s.Schema.Fields {
		f := s.Schema.Fields[i]
		field := FieldName(f.Name)
		if field == "" || slices.Contains(taken, field) {
			continue
		}
		f.Required = false
		definition := typeOf(&f)
		if strings.HasPrefix(s.Scope["types/"+f.Name], "decimal") {
			definition = "type: decimal"
		}
		if slices.Contains(key, f.Name) && (definition == "type: text" || definition == "type: number") {
			definition, keyNames = definition+", required: true", append(keyNames, quote(field))
		}
		fields, taken = append(fields, "  "+quote(field)+": {"+definition+"}\n"), append(taken, field)
	}
	record := (&Table{Scope: map[string]string{"table": source}}).DefaultRecord()
	text := fmt.Sprintf(tablesPactHeader, s.Site, partner, name) + "record: " + quote(string(record)) + "\n"
	if len(key) > 0 && len(keyNames) == len(key) && len(key) <= maxKeyFields {
		text += "key: [" + strings.Join(keyNames, ", ") + "]\n"
	}
	return []byte(text + "fields:\n" + strings.Join(fields, ""))
}

const tablesPactHeader = `# Proposed pact between %s and %s. Remove the fields that you do not want to share.
# Rows that have the same key at both sites are linked instead of copied.
apiVersion: entente/v1
kind: Pact
metadata: {name: %s, version: 1}
members: [%[1]s, %[2]s]
delete: {grant: []}   # the sites whose deletes are synced
`

// maxKeyFields is the most fields that a natural key may have.
const maxKeyFields = 4

// NewTablesPact proposes a pact with one record type for each table. It shares all columns that can be
// written, except generated keys. Foreign keys between the tables become references, and a unique index
// becomes the natural key.
func NewTablesPact(name crdt.Pact, tables []Table, site, partner crdt.Site) []byte {
	text := fmt.Sprintf(tablesPactHeader, site, partner, name)
	for i := range tables {
		t := &tables[i]
		lines := tableFields(tables, t.Layout, nil)
		if i == 1 {
			text += "related:\n"
		}
		if i == 0 {
			text += "record: " + quote(string(t.record())) + "\n"
		} else {
			lines = indent(append([]string{quote(string(t.record())) + ":"}, indent(lines)...))
		}
		text += strings.Join(lines, "\n") + "\n"
	}
	return []byte(text)
}

func indent(lines []string) []string {
	for i := range lines {
		lines[i] = "  " + lines[i]
	}
	return lines
}

// tableFields returns the keys "key" and "fields" for a table. parent is the parent column of a child
// table, or else nil.
func tableFields(tables []Table, l *sqlkit.Layout, parent *sqlkit.Column) []string {
	var fields, keyNames, taken []string
	natural := naturalKey(l, parent)
	for _, c := range l.Columns {
		if c == parent || isGenerated(l, c) {
			continue
		}
		name, definition := identifier(normalize(c.Name)), columnType(c)
		if c.References != "" {
			name = strings.TrimSuffix(name, "_id")
			i := slices.IndexFunc(tables, func(t Table) bool { return t.Is(c.References) })
			if i < 0 {
				fields = append(fields, fmt.Sprintf("# %s refers to %s, which is not shared", quote(c.Name), quote(c.References)))
				continue
			}
			definition = "type: ref, to: " + quote(string(tables[i].record()))
		}
		t, _, _ := strings.Cut(strings.TrimPrefix(definition, "type: "), ",")
		if name == "" || slices.Contains(taken, name) || parent != nil && !slices.Contains(pact.PartTypes(), pact.FieldType(t)) {
			fields = append(fields, fmt.Sprintf("# %s needs a field that you write by hand", quote(c.Name)))
			continue
		}
		if slices.Contains(natural, c) {
			keyNames = append(keyNames, quote(name))
		}
		if parent == nil && (slices.Contains(natural, c) || c.References != "" && c.NotNull) {
			definition += ", required: true"
		}
		fields, taken = append(fields, quote(name)+": {"+definition+"}"), append(taken, name)
	}
	for _, c := range l.Children {
		fields = append(fields, quote(c.Field)+":")
		fields = append(fields, indent(append([]string{"type: items"}, tableFields(tables, c.Layout, c.Parent)...))...)
	}
	lines := append([]string{"fields:"}, indent(fields)...)
	if len(natural) > 0 && len(keyNames) == len(natural) {
		lines = slices.Insert(lines, 0, "key: ["+strings.Join(keyNames, ", ")+"]")
	}
	return lines
}

// isGenerated reports whether the database chooses the column's value.
func isGenerated(l *sqlkit.Layout, c *sqlkit.Column) bool {
	return c.ReadOnly || c.HasDefault && len(l.Key) == 1 && l.Key[0] == c
}

// naturalKey returns the columns of the first unique index whose values mean the same in another
// database, without parent. It returns nil if there is none.
func naturalKey(l *sqlkit.Layout, parent *sqlkit.Column) []*sqlkit.Column {
	for _, index := range l.Unique {
		var columns []*sqlkit.Column
		for _, name := range index.Columns {
			if c := l.ByName[name]; c == nil || c != parent {
				columns = append(columns, c)
			}
		}
		unfit := slices.ContainsFunc(columns, func(c *sqlkit.Column) bool {
			return c == nil || !c.NotNull || isGenerated(l, c) ||
				c.FieldKind() != connectors.FieldText && !c.IsInteger()
		})
		if !unfit && len(columns) > 0 && len(columns) <= maxKeyFields {
			return columns
		}
	}
	return nil
}

func columnType(c *sqlkit.Column) string {
	switch kind := c.FieldKind(); {
	case kind == connectors.FieldNumber && c.Kind == sqlkit.Decimal:
		return "type: decimal"
	case kind == connectors.FieldJSON || kind == connectors.FieldBytes:
		return "type: json"
	default:
		return typeOf(&connectors.FieldSchema{Kind: kind, Values: c.Labels})
	}
}
