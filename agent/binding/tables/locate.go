// Package tables relates the record types of a pact to the tables of an SQL database.
//
// A pact that was generated from a database describes its tables: their names, column types and constraints. That database is
// called the source. The other sites use the description to find or create matching tables.
//
// [Locate] finds or names the tables. [Prepare] plans the statements for everything that the database lacks. [Collisions] checks
// that two databases cannot generate the same id. [FindDrift] finds later changes of the tables, and a [Revision] builds the
// version of the pact that follows these changes.
//
// Within agent, it may import binding and mapping.
package tables

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file finds the table and the columns in which a database keeps each record type of a pact. It starts at Locate. A table
// or column that does not exist yet gets the name under which it will be created. A pact describes a table if it was generated
// from that table, and so records its name and its columns.

// Place is the table in which a database keeps the records of one type, or the items of one field, such as the lines of orders.
type Place struct {
	// View is the view of the pact that has only this type's fields.
	View *pact.Pact
	// Table is the database's table. If New is true, it has only a name until Prepare completes it.
	Table *sqlschema.Table
	// New is true if the database does not have the table.
	New bool
	// Columns names the column of each field that needs a column. The table may lack that column.
	Columns map[crdt.Field]string
	// Children has a place for each field whose items are the rows of a child table, such as order_lines.
	Children map[crdt.Field]*Place
	// Parent is set in the place of a child table. It names the column that refers to the record, such as order_id.
	Parent string
	// Direction is the direction of the record type's binding. "" means both directions.
	Direction mapping.Direction
	// Site replaces Role.Site for this table, unless it is "".
	Site crdt.Site
	// Before is the view of the earlier pact version under which the table already syncs, or nil. If it is set, the table's
	// sequences stay as they are.
	Before *pact.Pact
	// ForeignID is the field with the id that each record has in another system, or "". A new table gets a unique index for it.
	ForeignID crdt.Field

	// scope is the scope of the table's existing binding, or nil.
	scope map[string]string
	// bound has the columns that the existing binding maps, by field. It is nil if there is no binding yet.
	bound map[crdt.Field]string
}

// Qualify returns TABLE.COLUMN.
func (p *Place) Qualify(column string) string { return p.Table.Name + "." + column }

// HasStableKeys reports whether a primary key names the same row even after the table was truncated. A key from a
// sequence does not, because the sequence may start again.
func (p *Place) HasStableKeys() bool {
	return p.View.PrimaryKey && !slices.ContainsFunc(p.View.Key, func(f crdt.Field) bool {
		c := p.Column(f)
		return c != nil && c.Generate == sqlschema.GenerateSequence
	})
}

// SendsOnly reports whether the agent only reads the table. Its rows, sequences and triggers then stay as they are.
func (p *Place) SendsOnly() bool { return p.Direction == mapping.Send }

// Family returns p and the places of its child tables. It also updates the children's Direction, Site and Before from p.
func (p *Place) Family() []*Place {
	all := []*Place{p}
	for _, field := range lists.SortedKeys(p.Children) {
		child := p.Children[field]
		if child.Direction, child.Site = p.Direction, p.Site; p.Before != nil {
			if old, existed := p.Before.Field(field); existed {
				child.Before = p.Before.ItemsView(old)
			}
		}
		all = append(all, child)
	}
	return all
}

// families returns the [Place.Family] of each place.
func families(places []*Place) (all []*Place) {
	for _, place := range places {
		all = append(all, place.Family()...)
	}
	return all
}

// Role is the part that a database takes in a pact.
type Role struct {
	Site crdt.Site
	// Other is the schema of the pact's only other database. It is nil if that schema is unknown, as for a partner's database.
	Other *sqlschema.Schema
}

// Column returns the existing column of a field, or nil.
func (p *Place) Column(f crdt.Field) *sqlschema.Column { return p.Table.Column(p.Columns[f]) }

// Choice is what the user has decided about a record type. All its fields are optional.
type Choice struct {
	// Scope is the scope of a binding.
	Scope     map[string]string
	Columns   map[crdt.Field]string
	Direction mapping.Direction
}

// ChoiceOf returns the table, the columns and the direction of a binding. For a field with several columns, it returns the first
// column.
func ChoiceOf(b *binding.Binding) Choice {
	choice := Choice{Scope: b.Scope(), Columns: map[crdt.Field]string{}, Direction: b.Direction()}
	if b.SendsOnly() {
		choice.Direction = mapping.Send
	}
	for _, f := range b.Fields() {
		if locals := b.Locals(f); len(locals) > 0 {
			choice.Columns[f] = locals[0]
		}
	}
	return choice
}

// Name returns the sqlschema.Table.Name for a value of scope.table.
func Name(s *sqlschema.Schema, table string) string {
	if s.Dialect == sqlkit.Postgres {
		return sqlschema.JoinName(sqlschema.SplitName(table))
	}
	if t := lists.Find(s.Tables, func(t *sqlschema.Table) bool { return strings.EqualFold(t.Name, table) }); t != nil && s.Table(table) == nil {
		return t.Name
	}
	return table
}

// Locate returns a place for each record type in choices, in the pact's order.
//
// A table or column that the user has chosen is used as it is. Otherwise Locate looks for the name that the pact describes, and
// then for a name that differs only in case and separators. If the pact describes no table for a record type such as "order",
// Locate looks for the table order or orders.
func Locate(p *pact.Pact, s *sqlschema.Schema, choices map[crdt.Type]Choice) ([]*Place, error) {
	var places []*Place
	var wanted []wish
	records := lists.SortedKeys(choices)
	if i := slices.Index(records, p.Whole().Record); i > 0 {
		records = withFirst(records, records[i])
	}
	for _, record := range records {
		if view, ok := p.View(record); ok {
			choice := choices[record]
			places, wanted = append(places, &Place{View: view, Direction: choice.Direction}), append(wanted, tableWish(s, view, choice))
		}
	}
	var existing []string
	for _, t := range s.Tables {
		existing = append(existing, t.Name)
	}
	for i, name := range assign(s, wanted, existing) {
		place := places[i]
		if err := place.setTable(s, name); err != nil {
			return nil, err
		}
		choice := choices[place.View.Record]
		if place.locateColumns(s, choice.Columns); choice.Columns != nil {
			place.scope, place.bound = choice.Scope, choice.Columns
		}
	}
	for _, place := range places {
		if err := place.locateChildren(s, choices[place.View.Record]); err != nil {
			return nil, err
		}
	}
	return places, nil
}

// All returns an empty choice for each record type of p.
func All(p *pact.Pact) map[crdt.Type]Choice {
	choices := map[crdt.Type]Choice{}
	for _, t := range p.RecordTypes() {
		choices[t.Name] = Choice{}
	}
	return choices
}

// wish is the name that a table or column should have.
type wish struct {
	name string
	// others lists further names under which an existing table or column is accepted, such as the plural.
	others []string
	// chosen is true if the user has chosen the name, so that no other name will do.
	chosen bool
}

// tableWish returns the name that the table of a record type should have in the database s.
func tableWish(s *sqlschema.Schema, view *pact.Pact, choice Choice) wish {
	if table := choice.Scope["table"]; table != "" {
		return wish{name: Name(s, table), chosen: true}
	}
	if view.Table == nil {
		name := sqlName(view.Record)
		return wish{name: name, others: []string{name + "s", name + "es", strings.TrimSuffix(name, "y") + "ies"}}
	}
	namespace, name := "public", view.Table.Name
	if view.Table.Dialect == string(sqlkit.Postgres) {
		namespace, name = sqlschema.SplitName(name)
	}
	if s.Dialect == sqlkit.Postgres {
		legal := func(name string) string { return s.LegalName(strings.ReplaceAll(name, `"`, "_")) }
		return wish{name: sqlschema.JoinName(legal(namespace), legal(name))}
	}
	if namespace != "public" {
		name = namespace + "_" + name
	}
	return wish{name: s.LegalName(strings.ReplaceAll(name, "`", "_"))}
}

// assign returns a distinct name for each wish. It works in three rounds, so that a similar name never takes the place of an
// exact match. First it assigns the chosen names and the exact matches in existing, and then the similar names in existing. Each
// remaining wish gets a name that can be created.
func assign(s *sqlschema.Schema, wishes []wish, existing []string) []string {
	names, taken := make([]string, len(wishes)), map[string]bool{}
	each := func(find func(wish) string) {
		for i, w := range wishes {
			if names[i] == "" {
				names[i] = find(w)
				taken[names[i]] = true
			}
		}
	}
	free := func(candidates []string) []string {
		return lists.Without(candidates, func(name string) bool { return taken[name] })
	}
	each(func(w wish) string {
		if w.chosen || !taken[w.name] && slices.Contains(existing, w.name) {
			return w.name
		}
		return ""
	})
	if !slices.Contains(names, "") {
		return names
	}
	folded := map[string][]string{}
	for _, name := range existing {
		folded[sqlschema.Fold(name)] = append(folded[sqlschema.Fold(name)], name)
	}
	each(func(w wish) string {
		for _, name := range slices.Concat([]string{alternative(s, w.name), w.name}, w.others) {
			if similar := free(folded[sqlschema.Fold(name)]); len(similar) == 1 {
				return similar[0]
			}
		}
		return ""
	})
	each(func(w wish) string {
		for name := range taken { // only PostgreSQL tells names apart by case
			if name == w.name || s.Dialect != sqlkit.Postgres && strings.EqualFold(name, w.name) {
				return alternative(s, w.name)
			}
		}
		return w.name
	})
	return names
}

// alternative returns the name to create if another table or column has taken the name itself.
func alternative(s *sqlschema.Schema, name string) string {
	return s.LegalName(name + "_" + sqlkit.Digest(name)[:4])
}

// sqlName returns the name of a record type or field without hyphens.
func sqlName[S ~string](name S) string { return strings.ReplaceAll(string(name), "-", "_") }

// setTable sets p.Table to the table with the given name, or marks p as new if there is no such table. It fails if the name is
// reserved or belongs to a view.
func (p *Place) setTable(s *sqlschema.Schema, name string) error {
	if p.Table = s.Table(name); p.Table != nil {
		return nil
	}
	p.Table, p.New = &sqlschema.Table{Name: name}, true
	namespace, base := sqlschema.SplitName(name)
	lower := strings.ToLower(name)
	switch {
	case slices.Contains(s.Views, name):
		return fmt.Errorf("record type %s needs a table, but %s is a view; name another table as %[1]s=TABLE", p.View.Record, name)
	case s.Dialect == sqlkit.Postgres && (strings.HasPrefix(namespace, "pg_") || slices.Contains(s.Reserved, namespace) || namespace == "" || base == ""),
		s.Dialect == sqlkit.SQLite && strings.HasPrefix(lower, "sqlite_"), lower == "entente_correlations":
		return fmt.Errorf("record type %s names the table %s, which is reserved; name another table as %[1]s=TABLE", p.View.Record, name)
	}
	return nil
}

// ordered returns the fields of view in the order of their columns. The fields whose columns the pact does not describe come
// last, beginning with the fields of the key.
func ordered(view *pact.Pact) (fields []*pact.Field) {
	for i := range view.Fields {
		fields = append(fields, &view.Fields[i])
	}
	rank := func(f *pact.Field) int {
		switch {
		case f.Column != nil:
			return f.Column.Position
		case slices.Contains(view.Key, f.Name):
			return pact.FieldsMax + 1
		}
		return pact.FieldsMax + 2
	}
	slices.SortStableFunc(fields, func(a, b *pact.Field) int { return cmp.Compare(rank(a), rank(b)) })
	return fields
}

// locateColumns sets p.Columns. chosen has the columns that the user has named, by field.
func (p *Place) locateColumns(s *sqlschema.Schema, chosen map[crdt.Field]string) {
	var fields []crdt.Field
	var wanted []wish
	for _, f := range ordered(p.View) {
		w := wish{name: sqlName(f.Name)}
		switch {
		case f.Type.IsCollection() || f.Type == pact.TypeRefSet:
			continue
		case chosen[f.Name] != "":
			w = wish{name: chosen[f.Name], chosen: true}
		case f.Column != nil:
			w.name = s.LegalName(f.Column.Name)
		case f.Type == pact.TypeRef && !strings.HasSuffix(w.name, "_id"):
			w = wish{name: s.LegalName(w.name + "_id"), others: []string{w.name}}
		}
		fields, wanted = append(fields, f.Name), append(wanted, w)
	}
	var existing []string
	for _, c := range p.Table.Columns {
		if c.Name != p.Parent {
			existing = append(existing, c.Name)
		}
	}
	p.Columns = map[crdt.Field]string{}
	for i, name := range assign(s, wanted, existing) {
		p.Columns[fields[i]] = name
	}
}

// locateChildren finds a table for each field with items, unless a column holds them as JSON.
func (p *Place) locateChildren(s *sqlschema.Schema, choice Choice) error {
	for _, f := range ordered(p.View) {
		if f.Type != pact.TypeItems || p.Column(f.Name) != nil || p.hasCompositeKey() {
			continue
		}
		prefix := "children/" + p.Columns[f.Name]
		child := &Place{View: p.View.ItemsView(f), Parent: choice.Scope[prefix+"/parent"]}
		name := Name(s, choice.Scope[prefix+"/table"])
		switch {
		case child.Parent != "":
		case f.Table != nil:
			name, child.Parent = p.findDescribedChild(s, child.View)
		default:
			name, child.Parent = p.findChild(s, f.Name)
		}
		if err := child.setTable(s, name); err != nil {
			return err
		}
		chosen := map[crdt.Field]string{}
		if f.Table != nil {
			chosen[f.Table.Parent] = child.Parent
		}
		if child.locateColumns(s, chosen); p.bound[f.Name] != "" {
			child.bound = child.Columns
		}
		if p.Children == nil {
			p.Children = map[crdt.Field]*Place{}
		}
		p.Children[f.Name] = child
	}
	return nil
}

// hasCompositeKey reports whether the table's key has several columns, or will have several once the table is created.
func (p *Place) hasCompositeKey() bool {
	return len(p.Table.Key()) > 1 || p.New && p.View.PrimaryKey && len(p.View.Key) > 1
}

// findChild returns the child table for a field with items, such as order_lines for the lines of an order. parent is the
// child table's column that refers to p. If there is no such table, findChild returns the names to create.
func (p *Place) findChild(s *sqlschema.Schema, field crdt.Field) (table, parent string) {
	for _, t := range s.Tables {
		if parent := ParentColumn(t, p.Table.Name); parent != "" && t != p.Table && IsChildName(t.Name, field) {
			return t.Name, parent
		}
	}
	record := sqlName(p.View.Record)
	return s.LegalName(record + "_" + sqlName(field)), s.LegalName(record + "_id")
}

// findDescribedChild is like findChild for items whose table the pact describes. It finds the table by its described name, as
// Locate does for a record type.
func (p *Place) findDescribedChild(s *sqlschema.Schema, items *pact.Pact) (table, parent string) {
	table = assign(s, []wish{tableWish(s, items, Choice{})}, lists.Map(s.Tables, func(t *sqlschema.Table) string { return t.Name }))[0]
	if t := s.Table(table); t != nil {
		parent = ParentColumn(t, p.Table.Name)
	}
	return table, cmp.Or(parent, s.LegalName(items.Table.ParentColumn.Name))
}

// ParentColumn returns the column of child that refers to the table parent. It returns "" unless there is exactly one such
// column.
func ParentColumn(child *sqlschema.Table, parent string) string {
	keys := lists.Filter(child.ForeignKeys, func(key sqlschema.ForeignKey) bool { return key.Table == parent })
	if len(keys) != 1 || len(keys[0].Columns) != 1 {
		return ""
	}
	return keys[0].Columns[0]
}

// IsChildName reports whether the name of a table ends with that of a field, as order_lines does with lines.
func IsChildName(table string, field crdt.Field) bool {
	return strings.HasSuffix(sqlschema.Fold(table), sqlschema.Fold(string(field)))
}

// collate separates the type and the collation in pact.Column.Type.
const collate = " collate "

// DescribeType returns the pact.Column.Type for a column's type.
func DescribeType(t sqlkit.ColumnType) string {
	if t.Collation == "" {
		return t.Name
	}
	return t.Name + collate + t.Collation
}

// SourceType returns the type of the column from which a field was generated, if the pact describes it.
func SourceType(view *pact.Pact, f *pact.Field) (sqlkit.ColumnType, bool) {
	if view.Table == nil || f.Column == nil {
		return sqlkit.ColumnType{}, false
	}
	t := sqlkit.ColumnType{Dialect: sqlkit.Dialect(view.Table.Dialect), Labels: f.Column.Labels, NotNull: f.Column.NotNull, Zone: f.Zone}
	t.Name, t.Collation, _ = strings.Cut(f.Column.Type, collate)
	return t, true
}

// IsCopy reports whether the records of a view are the rows of a table at every site.
func IsCopy(view *pact.Pact) bool { return view.Table != nil || view.PrimaryKey }
