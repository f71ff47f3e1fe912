package tables

import (
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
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
	// Bound has an element for each binding of a described record type.
	Bound []*TableDrift
	// Added lists the tables that no binding has, and Unusable those of them that cannot be synced.
	Added, Unusable []string
	// LeftOut lists the tables that are unshared on purpose.
	LeftOut []string
	// Unbound has the described record types that no binding has. Their tables may be missing.
	Unbound []*Place
}

// TableDrift is the drift of one bound table.
type TableDrift struct {
	*Place
	Binding *binding.Binding
	// Added lists the columns that the pact lacks, and Relabeled those that have an enum value that it lacks.
	Added, Relabeled []string
	// Missing lists the columns that the table lacks, or that lack one of the pact's enum values.
	Missing []string
	// Unbound lists the fields that have a column but no rule.
	Unbound []crdt.Field
}

// Names returns the columns that have drifted.
func (d *TableDrift) Names() []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(d.Added, d.Relabeled, d.Missing, d.names(d.Unbound)))))
}

// FindDrift compares a database with p. bindings are those of p on the database's connection, and must not be
// empty. all has the headers of all the agent's bindings, including those that do not run.
func FindDrift(p *pact.Pact, s *sqlschema.Schema, bindings []*binding.Binding, all []*binding.Header, site crdt.Site) *Drift {
	out, choices := &Drift{Pact: p}, All(p)
	var taken, unshared []string
	for _, h := range all {
		if h.Pact() == p.Name {
			delete(choices, h.RecordIn(p))
		}
		for key, table := range h.Scope() {
			if h.Connection() == bindings[0].Connection() && (key == "table" || strings.HasSuffix(key, "/table")) {
				taken = append(taken, Name(s, table))
			}
		}
		if h.Connection() == bindings[0].Connection() {
			unshared = append(unshared, Unshared(h, UnsharedTables)...)
		}
	}
	for _, b := range bindings {
		// A missing table is reported by the system's own check.
		if places, _ := Locate(p, s, map[crdt.Type]Choice{b.Record(): ChoiceOf(b)}); len(places) == 1 && !places[0].New && places[0].View.Table != nil {
			out.Bound = append(out.Bound, places[0].drift(b, site))
		}
	}
	if len(out.Bound) == 0 {
		return out
	}
	places, _ := Locate(p, s, choices) // binding prepare explains a name that cannot be used
	for _, place := range places {
		if place.View.Table != nil && !slices.Contains(taken, place.Table.Name) && !slices.Contains(unshared, place.Table.Name) {
			out.Unbound, taken = append(out.Unbound, place), append(taken, place.Table.Name)
		}
	}
	for _, t := range s.Tables {
		switch {
		case slices.Contains(taken, t.Name):
		case slices.Contains(unshared, AllTables) || slices.Contains(unshared, t.Name) || TracksMigrations(t):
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
	known := slices.Concat(unshared, p.Table.Key())
	for _, f := range ordered(p.View) {
		name, c, bound := p.Columns[f.Name], p.Column(f.Name), slices.Contains(b.Fields(), f.Name)
		if known = append(known, name); bound {
			known = append(known, b.Locals(f.Name)...)
		}
		switch {
		case f.Column == nil || !f.MayRead(site) || slices.Contains(unshared, name):
			continue
		case c == nil || len(missingLabels(c, f)) > 0:
			d.Missing = append(d.Missing, name)
		case len(f.Column.Labels) > 0 && len(without(c.Labels, f.Column.Labels)) > 0:
			d.Relabeled = append(d.Relabeled, name)
		}
		if c != nil && !bound && (c.Generate != sqlschema.GenerateComputed || p.View.Table.Site == site) {
			d.Unbound = append(d.Unbound, f.Name)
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
	return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return slices.Contains(others, s) })
}

// lostFields returns the bound fields whose column the table lacks.
func (d *TableDrift) lostFields() []crdt.Field {
	return slices.DeleteFunc(slices.Clone(d.Binding.Fields()), func(f crdt.Field) bool {
		return d.Column(f) != nil || !slices.Contains(d.Missing, d.Columns[f])
	})
}

// renameRemedy says how to bind fields to the added columns. Only a person can tell a renamed column from one that
// was dropped while another was added.
func (d *TableDrift) renameRemedy(fields []crdt.Field) string {
	change := "put the new names into the rules"
	if len(fields) == 1 && len(d.Added) == 1 {
		change = fmt.Sprintf("change the column of field %s to %s", fields[0], d.Added[0])
	}
	return fmt.Sprintf("if so, %s in %s, and run only: entente agent reload", change, d.Binding.File())
}

// flags returns the flags that select the database and the pact in a command. d.Bound must not be empty.
func (d *Drift) flags() string {
	return fmt.Sprintf(" --from %s --pact %s", d.Bound[0].Binding.Connection(), d.Pact.Name)
}

// Uncompared describes the tables and columns that no verification compares, or is "" if all of them are in leftOut,
// which has those that are unshared on purpose.
func (d *Drift) Uncompared() (problem string, leftOut []string) {
	var parts []string
	add := func(table string, names []string, reason string) {
		for _, name := range names {
			parts = append(parts, table+name+" ("+reason+")")
		}
	}
	add("", d.Unusable, "no key, or not supported")
	add("", d.Added, "new")
	for _, place := range d.Unbound {
		add("", []string{place.Table.Name}, "not bound")
	}
	leftOut = slices.Clone(d.LeftOut)
	for _, t := range d.Bound {
		table := t.Table.Name + "."
		add(table, t.Added, "new")
		add(table, t.names(t.Unbound), "not bound")
		add(table, slices.DeleteFunc(slices.Clone(t.Missing), func(name string) bool { return t.Table.Column(name) != nil }), "missing")
		for _, name := range Unshared(&t.Binding.Header, UnsharedColumns) {
			if !slices.ContainsFunc(t.Binding.Fields(), func(f crdt.Field) bool { return slices.Contains(t.Binding.Locals(f), name) }) {
				leftOut = append(leftOut, table+name)
			}
		}
	}
	if len(parts) == 0 {
		return "", leftOut
	}
	return fmt.Sprintf("in %s, %s (to leave that out, run: entente binding update%s --ignore)", d.Bound[0].Binding.Connection(), strings.Join(parts, ", "), d.flags()), leftOut
}

// Warnings describes the drift and the commands that end it, by the name of the system. The first system has those
// about whole tables.
func (d *Drift) Warnings() map[string][]string {
	warnings := map[string][]string{}
	if len(d.Bound) == 0 {
		return warnings
	}
	flags := d.flags()
	update := "entente binding update" + flags
	share := fmt.Sprintf("to share that, run: %s --new-pact %s-%d.yaml; to leave it out, run: %[1]s --ignore", update, d.Pact.Name, d.Pact.Version+1)
	bind, prepare := "run: "+update, "run the SQL of: entente binding prepare"+flags+"; then run: "+update
	warn := func(t *TableDrift, names []string, problem, remedy string) {
		if system := t.Binding.System(); len(names) > 0 {
			warnings[system] = append(warnings[system], fmt.Sprintf("%s: %s; %s", problem, strings.Join(names, ", "), remedy))
		}
	}
	for _, t := range d.Bound {
		table := "table " + t.Table.Name
		if gone := t.lostFields(); len(gone) > 0 && len(t.Added) > 0 { // first, because the other remedies are wrong for it
			warn(t, t.names(gone), table+" may have a renamed column, without which new rows wait or are incomplete", t.renameRemedy(gone))
		}
		warn(t, t.Added, table+" has a new column, which is not synced", share)
		warn(t, t.Relabeled, table+" has a new enum value, which other sites may reject, in a column", share)
		warn(t, t.Missing, table+" lacks a column or an enum value of the pact", prepare)
		warn(t, t.names(t.Unbound), table+" has a column of the pact that is not bound", bind)
	}
	var missing, unbound []string
	for _, place := range d.Unbound {
		if place.New {
			missing = append(missing, place.Table.Name)
		} else {
			unbound = append(unbound, place.Table.Name)
		}
	}
	warn(d.Bound[0], d.Added, "the database has a new table, which is not synced", share)
	warn(d.Bound[0], d.Unusable, "the database has a table that cannot be synced, such as one without a key", "to leave it out, run: "+update+" --ignore")
	warn(d.Bound[0], missing, "the database lacks a table of the pact", prepare)
	warn(d.Bound[0], unbound, "the database has a table of the pact that is not bound", bind)
	return warnings
}

// NextVersion returns the version of the pact that has the added tables and columns, and the new enum values.
// current is a pact that was generated from the database as it is now, with the same names for the bound record
// types. The result must be validated.
func (d *Drift) NextVersion(current *pact.Pact) (*pact.Pact, error) {
	next, err := pact.Decode(d.Pact.Whole().Encode())
	if err != nil {
		return nil, err
	}
	next.Version++
	types := append([]pact.RecordType{{Name: next.Record, Fields: next.Fields, Table: next.Table}}, next.Related...)
	for _, t := range d.Bound {
		i := slices.IndexFunc(types, func(other pact.RecordType) bool { return other.Name == t.View.Record })
		if now, ok := current.RecordType(t.View.Record); ok {
			t.extend(&types[i], now)
		}
	}
	for _, t := range current.RecordTypes() {
		if !slices.Contains(d.Added, t.Table.Name) {
			continue
		}
		if _, taken := next.RecordType(t.Name); taken {
			return nil, fmt.Errorf("pact %s has a record type %s already; name another as TYPE=%s", next.Name, t.Name, t.Table.Name)
		}
		types = append(types, t)
	}
	next.Fields, next.Related = types[0].Fields, types[1:]
	return next, nil
}

// extend adds the drifted columns of now to t.
func (d *TableDrift) extend(t *pact.RecordType, now pact.RecordType) {
	position := 0
	for _, f := range t.Fields {
		if f.Column != nil {
			position = max(position, f.Column.Position)
		}
	}
	source := &pact.Pact{Table: now.Table, Fields: now.Fields}
	for _, f := range ordered(source) {
		switch {
		case f.Column == nil:
		case slices.Contains(d.Relabeled, f.Column.Name):
			i := slices.IndexFunc(t.Fields, func(old pact.Field) bool { return d.Columns[old.Name] == f.Column.Name })
			t.Fields[i].Column.Labels = append(slices.Clone(f.Column.Labels), without(t.Fields[i].Column.Labels, f.Column.Labels)...)
		case slices.Contains(d.Added, f.Column.Name):
			for _, key := range now.Table.ForeignKeys {
				if slices.Equal(key.Fields, []crdt.Field{f.Name}) && len(key.Targets) == 0 && !hasField(t, f.Name) {
					t.Table.ForeignKeys = append(t.Table.ForeignKeys, key)
				}
			}
			for hasField(t, f.Name) {
				f.Name = crdt.Field(fmt.Sprintf("%.*s_%.6s", crdt.NameBytesMax-7, f.Name, sqlkit.Digest(string(f.Name))))
			}
			if local, _ := SourceType(source, f); now.Table.Dialect != t.Table.Dialect && f.Column.Type != "enum" {
				described := local.In(sqlkit.Dialect(t.Table.Dialect), false)
				if !slices.Contains([]pact.FieldType{pact.TypeNumber, pact.TypeDecimal, pact.TypeBool, pact.TypeText}, f.Type) || f.Column.Type == "set" {
					f.Column.Default = nil // it may be in this dialect's format
				}
				f.Column.Type, f.Column.Labels = described.Name, nil
			}
			position++
			f.Required, f.Column.Position = false, position // the existing records have no value yet
			t.Fields = append(t.Fields, *f)
		}
	}
}

func hasField(t *pact.RecordType, name crdt.Field) bool {
	return slices.ContainsFunc(t.Fields, func(f pact.Field) bool { return f.Name == name })
}

// addLabels plans the enum values that the existing columns of a place lack.
func (p *planner) addLabels(place *Place) {
	for _, f := range ordered(place.View) {
		c := place.Column(f.Name)
		if c == nil || len(missingLabels(c, f)) == 0 {
			continue
		}
		if p.AddLabels(place.Table, c, f.Column.Labels); p.Dialect == sqlkit.Postgres {
			p.types[p.TypeName(c)] = f.Column.Labels // so that a new column can have the type too
		}
	}
}
