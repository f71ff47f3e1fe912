package scaffold

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// Table is a table of an SQL database, with its child tables.
type Table struct {
	// Record is the record type that the user chose, or "" for DefaultRecord.
	Record crdt.Type
	Scope  map[string]string
	// Layout has the columns' types, the key and the child tables, and Definition the defaults and constraints.
	Layout     *sqlkit.Layout
	Definition *sqlschema.Table
	// PartnerIDs has the pact.Column.PartnerIDs of the columns with a sequence, including those of the child tables.
	PartnerIDs map[*sqlschema.Column]int64
}

// Child returns one of the child tables in t.Layout. Its Definition has only a name if s does not list the table.
func (t *Table) Child(s *sqlschema.Schema, c *sqlkit.Child) *Table {
	name := tables.Name(s, c.Layout.Table)
	return &Table{Layout: c.Layout, Definition: cmp.Or(s.Table(name), &sqlschema.Table{Name: name}), PartnerIDs: t.PartnerIDs}
}

// Is reports whether name, the target of a foreign key, is the table.
func (t *Table) Is(name string) bool {
	return name != "" && strings.TrimPrefix(name, "public.") == strings.TrimPrefix(t.Scope["table"], "public.")
}

// DefaultRecord returns the table's name in the singular, if it has a regular English plural.
func (t *Table) DefaultRecord() crdt.Type { return singular(t.Scope["table"]) }

func singular(table string) crdt.Type {
	name := tableIdentifier(table)
	for _, rule := range [][2]string{{"ies", "y"}, {"sses", "ss"}, {"xes", "x"}, {"ches", "ch"}, {"shes", "sh"}, {"statuses", "status"}, {"ss", "ss"}, {"us", "us"}, {"s", ""}} {
		if stem, ok := strings.CutSuffix(name, rule[0]); ok && stem+rule[1] != "" {
			return crdt.Type(stem + rule[1])
		}
	}
	return crdt.Type(cmp.Or(name, "row"))
}

// ChildField returns a name for the field of a child table, such as lines for order_lines in orders.
func (t *Table) ChildField(child string) string {
	return cmp.Or(strings.TrimPrefix(tableIdentifier(child), string(t.DefaultRecord())+"_"), "items")
}

// tableIdentifier converts a table's name, without its schema, to a name for a pact.
func tableIdentifier(name string) string {
	return FieldName(name[strings.LastIndex(name, ".")+1:])
}

// FieldName returns the name of the pact field for a local field, or "" if it has no valid characters.
func FieldName(local string) string {
	return identifier(strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) { // an accent
			return -1
		}
		return r
	}, norm.NFD.String(strings.ReplaceAll(normalize(local), "ß", "ss"))))
}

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
			definition, keyNames = definition+", required: true", append(keyNames, field)
		}
		fields, taken = append(fields, "  "+quote(field)+": {"+definition+"}\n"), append(taken, field)
	}
	record := singular(source)
	deleters := ""
	if s.Deletes {
		deleters = fmt.Sprintf("%s, %s", s.Site, partner)
	}
	text := fmt.Sprintf(fieldsPactHeader, s.Site, partner, name, deleters) + "record: " + quote(string(record)) + "\n"
	if len(key) > 0 && len(keyNames) == len(key) && len(key) <= pact.KeyFieldsMax {
		text += "key: " + FormatList(keyNames) + "\n"
	}
	return []byte(text + "fields:\n" + strings.Join(fields, ""))
}

// fieldsPactHeader takes both sites, the name, and the list of the sites that may delete.
const fieldsPactHeader = `# Proposed pact between %s and %s. Remove the fields that you do not want to share.
# Rows that have the same key at both sites are linked instead of copied.
apiVersion: entente/v1
kind: Pact
metadata: {name: %s, version: 1}
members: [%[1]s, %[2]s]
delete: {grant: [%[4]s]}   # the sites whose deletes are synced
`
