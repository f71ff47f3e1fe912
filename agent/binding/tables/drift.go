package tables

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file notices that a synced database has changed: somebody has added or dropped a table or a column, or changed the values
// of an enum. Such a difference between the database and the pact is called drift. FindDrift finds it, and Drift.Warning tells
// the user how to follow it. It applies only to a pact that describes tables, because it was generated from them.

// The scope settings that list what is left out on purpose. AllTables stands for every table that the pact lacks.
const (
	UnsharedColumns = "unshared_columns"
	UnsharedTables  = "unshared_tables"
	AllTables       = "*"
)

// Unshared returns the names that the scope of h lists under setting, which is UnsharedColumns or UnsharedTables.
func Unshared(h *binding.Header, setting string) []string {
	return strings.FieldsFunc(h.Scope()[setting], func(r rune) bool { return r == ',' })
}

// Drift lists the differences between a database, a pact that describes its tables, and the bindings that connect the two.
type Drift struct {
	Pact *pact.Pact
	// Bound has an element for each binding of a described record type. The element's New is true if the table is gone.
	Bound []*TableDrift
	// Added lists the tables that no binding has, and that could be synced.
	// Unusable lists the tables that no binding has, and that cannot be synced, for example because they have no key.
	Added, Unusable []string
	// LeftOut lists the tables that are unshared on purpose, belong to another pact, or belong to a migration tool.
	LeftOut []string
	// Unbound has the described record types that no binding has. Their tables may be missing.
	Unbound []*Place

	schema *sqlschema.Schema
	// unshared has the tables that the bindings list under unshared_tables.
	unshared []string
}

// TableDrift is the drift of one bound table.
type TableDrift struct {
	*Place
	Binding *binding.Binding
	// Added lists the columns that the pact lacks.
	// Relabeled lists the enum columns whose values differ from the pact's values.
	Added, Relabeled []string
	// Lost lists the fields that have a rule in the binding, but no column.
	// Unbound lists the fields of the pact that have no rule in the binding.
	Lost, Unbound []crdt.Field
}

// Names returns the columns that have drifted.
func (d *TableDrift) Names() []string {
	return slices.Sorted(slices.Values(slices.Concat(d.Added, d.Relabeled, d.names(d.Lost), d.names(d.Unbound))))
}

// FindDrift compares the database s with p. bindings has the bindings of p on the database's connection, and must not be empty.
// all has the headers of all the agent's bindings, including the bindings that are not running.
func FindDrift(p *pact.Pact, s *sqlschema.Schema, bindings []*binding.Binding, all []*binding.Header, site crdt.Site) *Drift {
	out, choices := &Drift{Pact: p, schema: s}, All(p)
	var unshared []string
	// taken has the pact that syncs each table. If several pacts sync a table, p takes precedence.
	taken := map[string]crdt.Pact{}
	for _, h := range all {
		if h.Connection() != bindings[0].Connection() {
			continue
		}
		if h.Pact() == p.Name {
			delete(choices, h.RecordIn(p))
		}
		for key, table := range h.Scope() {
			if key == "table" || strings.HasSuffix(key, "/table") {
				if name := Name(s, table); taken[name] != p.Name {
					taken[name] = h.Pact()
				}
			}
		}
		unshared = append(unshared, Unshared(h, UnsharedTables)...)
	}
	out.unshared = unshared
	for _, b := range bindings {
		places, _ := Locate(p, s, map[crdt.Type]Choice{b.Record(): ChoiceOf(b)})
		if len(places) == 1 && places[0].View.Table != nil && (!places[0].New || !slices.Contains(s.Unlisted, places[0].Table.Name)) {
			out.Bound = append(out.Bound, places[0].drift(b, site))
		}
	}
	if len(out.Bound) == 0 {
		return out
	}
	// The error is ignored here. The command "config prepare" explains a name that cannot be used.
	places, _ := Locate(p, s, choices)
	for _, place := range places {
		if place.View.Table != nil && taken[place.Table.Name] != p.Name && !slices.Contains(unshared, place.Table.Name) {
			out.Unbound, taken[place.Table.Name] = append(out.Unbound, place), p.Name
		}
	}
	for _, t := range s.Tables {
		switch {
		case taken[t.Name] == p.Name:
		case taken[t.Name] != "" || slices.Contains(unshared, AllTables) || slices.Contains(unshared, t.Name) || TracksMigrations(t):
			out.LeftOut = append(out.LeftOut, t.Name)
		case Unusable(s, t) != "":
			out.Unusable = append(out.Unusable, t.Name)
		default:
			out.Added = append(out.Added, t.Name)
		}
	}
	return out
}

// drift compares the columns of p's table with the pact and with the binding b. A computed column counts only at the site that
// the pact was generated from.
func (p *Place) drift(b *binding.Binding, site crdt.Site) *TableDrift {
	d, unshared := &TableDrift{Place: p, Binding: b}, Unshared(&b.Header, UnsharedColumns)
	known := slices.Clone(unshared)
	// The pact does not share the table's key, because each database generates its own ids. The key is therefore not a new
	// column.
	if !p.View.PrimaryKey {
		known = append(known, p.Table.Key()...)
	}
	for _, f := range ordered(p.View) {
		name, c, bound := p.Columns[f.Name], p.Column(f.Name), slices.Contains(b.Fields(), f.Name)
		if known = append(known, name); bound {
			known = append(known, b.Locals(f.Name)...)
		}
		switch {
		case p.New || f.Column == nil:
		case bound && c == nil:
			d.Lost = append(d.Lost, f.Name)
		case slices.Contains(unshared, name):
		case !bound && (c == nil || c.Generate != sqlschema.GenerateComputed || p.View.Table.Site == site):
			d.Unbound = append(d.Unbound, f.Name)
		case len(f.Column.Labels) > 0 && len(missingLabels(c, f))+len(without(c.Labels, f.Column.Labels)) > 0:
			d.Relabeled = append(d.Relabeled, name)
		}
	}
	for _, c := range p.Table.Columns {
		if !slices.Contains(known, c.Name) && (c.Generate != sqlschema.GenerateComputed || p.View.Table.Site == site) {
			d.Added = append(d.Added, c.Name)
		}
	}
	return d
}

// missingLabels returns the enum values that the pact describes for f and that the column c lacks. It returns nil if c is not an
// enum.
func missingLabels(c *sqlschema.Column, f *pact.Field) []string {
	if f.Column == nil || len(c.Labels) == 0 {
		return nil
	}
	return without(f.Column.Labels, c.Labels)
}

func without(all, others []string) []string {
	return lists.Without(all, func(s string) bool { return slices.Contains(others, s) })
}

// FollowAdvice separates the description of a drift from the arguments of the command that ends it.
const FollowAdvice = "; to follow that, run: entente "

// Warning describes the drift and the command that ends it, or is "" if there is none.
func (d *Drift) Warning() string {
	var parts []string
	add := func(table, reason string, names ...string) {
		for _, name := range names {
			parts = append(parts, table+name+" ("+reason+")")
		}
	}
	for _, t := range d.Bound {
		if t.New {
			add("", "gone", t.Table.Name)
		}
		add(t.Qualify(""), "gone", t.names(t.Lost)...)
		add(t.Qualify(""), "new", t.Added...)
		add(t.Qualify(""), "not synced here", t.names(t.Unbound)...)
		add(t.Qualify(""), "other allowed values", t.Relabeled...)
	}
	add("", "new", d.Added...)
	add("", "no key, or not supported", d.Unusable...)
	for _, place := range d.Unbound {
		add("", "not synced here", place.Table.Name)
	}
	if len(parts) == 0 {
		return ""
	}
	if namedMax := 20; len(parts) > namedMax {
		parts = append(parts[:namedMax], fmt.Sprintf("and %d more", len(parts)-namedMax))
	}
	return fmt.Sprintf("%s differs from the sync in %s%ssync edit %s --follow", d.Bound[0].Binding.Connection(), strings.Join(parts, ", "), FollowAdvice, d.Pact.Name)
}

// Unshared returns the tables and columns that are left out on purpose. It also returns the new columns of child tables, because
// a sync cannot follow such a change.
func (d *Drift) Unshared() []string {
	names := slices.Clone(d.LeftOut)
	for _, t := range d.Bound {
		for _, name := range without(Unshared(&t.Binding.Header, UnsharedColumns), t.names(t.Binding.Fields())) {
			if t.Table.Column(name) != nil {
				names = append(names, t.Qualify(name))
			}
		}
		for _, field := range lists.SortedKeys(t.Children) {
			names = append(names, t.Children[field].gainedColumns()...)
		}
	}
	return names
}

// gainedColumns returns the columns of a described child table that the pact lacks. It omits the table's key and computed
// columns.
func (p *Place) gainedColumns() (names []string) {
	known := slices.AppendSeq(slices.Clone(p.Table.Key()), maps.Values(p.Columns))
	for _, c := range p.Table.Columns {
		if p.View.Table != nil && !slices.Contains(known, c.Name) && c.Generate != sqlschema.GenerateComputed {
			names = append(names, p.Qualify(c.Name))
		}
	}
	return names
}

// widen plans the changes that let the existing columns of a place hold all values of the pact. It adds missing enum values. If
// the pact has widened a type or allowed NULL since Place.Before, it alters the column in the same way.
func (p *planner) widen(place *Place) {
	for _, f := range ordered(place.View) {
		c := place.Column(f.Name)
		if c == nil || f.Column == nil || place.SendsOnly() {
			continue
		}
		if len(missingLabels(c, f)) > 0 {
			if p.AddLabels(place.Table, c, f.Column.Labels); p.Dialect == sqlkit.Postgres {
				p.types[p.TypeName(c)] = f.Column.Labels // so that a new column can have the type too
			}
			continue
		}
		old, existed := cmp.Or(place.Before, place.View).Field(f.Name)
		if !existed || old.Column == nil {
			continue
		}
		source, _ := SourceType(place.View, f)
		next, wider := *c, source.In(p.Dialect, isIndexed(place.View, f))
		if old.Column.Type != f.Column.Type && wider.IsWiderThan(sqlkit.ColumnType{Dialect: p.Dialect, Name: c.Type, Labels: c.Labels}) {
			next.Type = wider.Name
		}
		next.NotNull = c.NotNull && (f.Column.NotNull || !old.Column.NotNull)
		if (next.Type != c.Type || next.NotNull != c.NotNull) && !p.AlterColumn(place.Table, c, &next) {
			p.notes.Add("widen this column too; until then, the values that do not fit wait in the inbox", place.Qualify(c.Name))
		}
	}
}
