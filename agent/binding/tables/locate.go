// Package tables relates the record types of a pact to the tables of a database. [Locate] finds or names
// the tables, [Prepare] plans what the database lacks, [Collisions] checks its sequences, [FindDrift] finds
// later changes, and a [Revision] follows them.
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

// Place is where a database keeps the records of one type, or the items of one field.
type Place struct {
	// View has the type's fields.
	View *pact.Pact
	// Table has only a name if New is set.
	Table *sqlschema.Table
	New   bool
	// Columns names the column of each field that needs one. The table may lack it.
	Columns map[crdt.Field]string
	// Children has the places of the items that are the rows of another table. Parent is the column of such a
	// table that refers to the record.
	Children map[crdt.Field]*Place
	Parent   string
	// Direction is that of the record type's binding, or "" for both.
	Direction mapping.Direction
	// Site replaces Role.Site for this table, unless it is "".
	Site crdt.Site
	// Before is the earlier view under which the table syncs already, or nil. Its sequences then stay as they are.
	Before *pact.Pact
	// ForeignID is the field with the id that each record has in another system, or "". A new table gets a unique index for it.
	ForeignID crdt.Field

	// scope and bound are the scope and the columns of an existing binding, or nil.
	scope map[string]string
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

// Family returns p and the places of its child tables, which have the Direction and the Site of p.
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
	// Other is the schema of the pact's only other database, or nil if that is unknown, as a partner's is.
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

// ChoiceOf returns the table, the columns and the direction of a binding. A field with several columns gets the first.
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

// Locate returns a place for each record type in choices, in the pact's order. Unless the user has chosen
// otherwise, a table or column has the name that the pact describes, or differs only in case and separators.
// A record type without a description is in the table of its name, in the singular or plural.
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
	// others are the names by which it is found too.
	others []string
	// chosen means that the name is final.
	chosen bool
}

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

// assign returns a distinct name for each wish: an existing one if it can, and else one that can be created.
// All equal names are assigned before any similar one.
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

// ordered returns the fields in the order of their columns. Those without a description come last, after the key.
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
		if f.Type != pact.TypeItems || p.Column(f.Name) != nil || len(p.Table.Key()) > 1 || p.New && p.View.PrimaryKey && len(p.View.Key) > 1 {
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

// findChild returns the table, such as order_lines for the lines of an order, and its column that refers to p.
func (p *Place) findChild(s *sqlschema.Schema, field crdt.Field) (table, parent string) {
	for _, t := range s.Tables {
		if parent := ParentColumn(t, p.Table.Name); parent != "" && t != p.Table && IsChildName(t.Name, field) {
			return t.Name, parent
		}
	}
	record := sqlName(p.View.Record)
	return s.LegalName(record + "_" + sqlName(field)), s.LegalName(record + "_id")
}

// findDescribedChild is findChild for the view of items whose table the pact describes. That is found as any table is.
func (p *Place) findDescribedChild(s *sqlschema.Schema, items *pact.Pact) (table, parent string) {
	table = assign(s, []wish{tableWish(s, items, Choice{})}, lists.Map(s.Tables, func(t *sqlschema.Table) string { return t.Name }))[0]
	if t := s.Table(table); t != nil {
		parent = ParentColumn(t, p.Table.Name)
	}
	return table, cmp.Or(parent, s.LegalName(items.Table.ParentColumn.Name))
}

// ParentColumn returns the column of child that refers to the table parent, or "" unless there is exactly one.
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
