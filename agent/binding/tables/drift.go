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

// The scope settings that list what is left out on purpose. AllTables stands for every table that the pact lacks.
const (
	UnsharedColumns = "unshared_columns"
	UnsharedTables  = "unshared_tables"
	AllTables       = "*"
)

// Unshared returns the elements of one of those settings.
func Unshared(h *binding.Header, setting string) []string {
	return strings.FieldsFunc(h.Scope()[setting], func(r rune) bool { return r == ',' })
}

// Drift is how a database has moved away from a pact that describes tables, or the pact from the bindings.
type Drift struct {
	Pact *pact.Pact
	// Bound has an element for each binding of a described record type. Its New is set if the table is gone.
	Bound []*TableDrift
	// Added lists the tables that no binding has, and Unusable those of them that cannot be synced.
	Added, Unusable []string
	// LeftOut lists the tables that are unshared on purpose, or belong to another pact.
	LeftOut []string
	// Unbound has the described record types that no binding has. Their tables may be missing.
	Unbound []*Place

	schema   *sqlschema.Schema
	unshared []string // the tables that the bindings list
}

// TableDrift is the drift of one bound table.
type TableDrift struct {
	*Place
	Binding *binding.Binding
	// Added lists the columns that the pact lacks, and Relabeled those whose enum values differ from the pact's.
	Added, Relabeled []string
	// Lost lists the fields that have a rule but no column, and Unbound those without a rule.
	Lost, Unbound []crdt.Field
}

// Names returns the columns that have drifted.
func (d *TableDrift) Names() []string {
	return slices.Sorted(slices.Values(slices.Concat(d.Added, d.Relabeled, d.names(d.Lost), d.names(d.Unbound))))
}

// FindDrift compares a database with p. bindings are those of p on the database's connection, and must not be
// empty. all has the headers of all the agent's bindings, including those that do not run.
func FindDrift(p *pact.Pact, s *sqlschema.Schema, bindings []*binding.Binding, all []*binding.Header, site crdt.Site) *Drift {
	out, choices := &Drift{Pact: p, schema: s}, All(p)
	var unshared []string
	taken := map[string]crdt.Pact{} // by table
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
	places, _ := Locate(p, s, choices) // config prepare explains a name that cannot be used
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

func (p *Place) drift(b *binding.Binding, site crdt.Site) *TableDrift {
	d, unshared := &TableDrift{Place: p, Binding: b}, Unshared(&b.Header, UnsharedColumns)
	known := slices.Clone(unshared)
	if !p.View.PrimaryKey { // each database has its own ids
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

// missingLabels returns the values of a field that its column, if it is an enum, lacks.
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

// Unshared returns the tables and columns that are left out on purpose, and the columns that child tables have gained, which a
// sync cannot follow.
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

// gainedColumns returns the stored columns of a described child table that the pact lacks, other than its own ids.
func (p *Place) gainedColumns() (names []string) {
	known := slices.AppendSeq(slices.Clone(p.Table.Key()), maps.Values(p.Columns))
	for _, c := range p.Table.Columns {
		if p.View.Table != nil && !slices.Contains(known, c.Name) && c.Generate != sqlschema.GenerateComputed {
			names = append(names, p.Qualify(c.Name))
		}
	}
	return names
}

// widen plans the enum values that the existing columns of a place lack, and the changes of their types since Place.Before.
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
