package tables

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file builds the next version of a pact after the synced tables have changed. The caller starts with NewRevision, applies
// each added, dropped or renamed table or column, and takes the result from Revision.Pact.

// Revision is the next version of a pact, which follows the changes of one or more databases. Several databases may have made
// the same change, so its methods ignore a change that the revision already has.
type Revision struct {
	// Changes describes each change in one line, except for renames.
	Changes []string

	next    *pact.Pact
	types   []*pact.RecordType
	earlier []*pact.Pact
}

// NewRevision begins the version after p. earlier has the versions before p.
func NewRevision(p *pact.Pact, earlier []*pact.Pact) (*Revision, error) {
	next, err := pact.Decode(p.Encode())
	if err != nil {
		return nil, err
	}
	r := &Revision{next: next, earlier: append(earlier, p)}
	for _, t := range next.RecordTypes() {
		r.types = append(r.types, &t)
	}
	return r, nil
}

// Pact returns the revised pact so far, which the caller must validate. It returns nil if no record type is left.
func (r *Revision) Pact() *pact.Pact {
	if len(r.types) == 0 {
		return nil
	}
	p, first := *r.next, r.types[0]
	p.Record, p.Key, p.PrimaryKey, p.Fields, p.Table, p.Related = first.Name, first.Key, first.PrimaryKey, slices.Clone(first.Fields), first.Table, nil
	for _, t := range r.types[1:] {
		related := *t
		related.Fields = slices.Clone(t.Fields) // later changes to the revision must not reorder the returned fields
		p.Related = append(p.Related, related)
	}
	slices.SortFunc(p.Related, func(a, b pact.RecordType) int { return cmp.Compare(a.Name, b.Name) })
	return &p
}

func (r *Revision) changed(format string, args ...any) {
	r.Changes = append(r.Changes, fmt.Sprintf(format, args...))
}

// recordType returns the revision's record type with the given name. If there is no such type, it returns an empty type.
func (r *Revision) recordType(name crdt.Type) *pact.RecordType {
	return cmp.Or(lists.Find(r.types, func(t *pact.RecordType) bool { return t.Name == name }), &pact.RecordType{})
}

// unusedName returns name, with a suffix if any version of the pact has used it. has reports whether a version uses a name.
// Without the suffix, a table or column that is created again would get the values of its dropped predecessor.
func (r *Revision) unusedName(name string, has func(p *pact.Pact, name string) bool) string {
	for slices.ContainsFunc(append(r.earlier, r.Pact()), func(p *pact.Pact) bool { return has(p, name) }) {
		name = fmt.Sprintf("%.*s_%.6s", crdt.NameBytesMax-7, name, sqlkit.Digest(name))
	}
	return name
}

// NameRecord returns the name for a new record type, which is neither in a version of the pact nor among taken.
func (r *Revision) NameRecord(wish crdt.Type, taken []crdt.Type) crdt.Type {
	return crdt.Type(r.unusedName(string(wish), func(p *pact.Pact, name string) bool {
		_, has := p.RecordType(crdt.Type(name))
		return has || slices.Contains(taken, crdt.Type(name))
	}))
}

// Rename changes the name of a table or column in the pact's description. The record type or field keeps its own name, and
// therefore its values.
func (r *Revision) Rename(rename Rename) {
	t := r.recordType(rename.Of.View.Record)
	if f, ok := t.Field(rename.Field); ok && f.Column != nil && f.Column.Name == rename.Old {
		f.Column.Name = rename.New
	} else if !ok && t.Table.Name == rename.Old {
		t.Table.Name = rename.New
	}
}

// CopyNames takes over the names of tables and columns from a proposed version of the pact.
func (r *Revision) CopyNames(proposed *pact.Pact) {
	for _, t := range r.types {
		next, _ := proposed.RecordType(t.Name)
		if t.Table != nil && next.Table != nil {
			t.Table.Name = next.Table.Name
		}
		for _, f := range t.Fields {
			if renamed, ok := next.Field(f.Name); ok && f.Column != nil && renamed.Column != nil {
				f.Column.Name = renamed.Column.Name
			}
		}
	}
}

// Differ reports whether two versions of a pact describe different tables.
func Differ(a, b *pact.Pact) bool {
	isPlain := func(t pact.RecordType) bool { return t.Table == nil }
	return !reflect.DeepEqual(slices.DeleteFunc(a.RecordTypes(), isPlain), slices.DeleteFunc(b.RecordTypes(), isPlain))
}

// RemoveTable removes a record type, and the references to it.
func (r *Revision) RemoveTable(record crdt.Type) {
	removed := r.recordType(record)
	if removed.Table == nil {
		return
	}
	r.changed("stop syncing the dropped table %s", removed.Table.Name)
	r.types = slices.DeleteFunc(r.types, func(t *pact.RecordType) bool { return t == removed })
	r.removeForeignKeys(func(_ crdt.Type, key pact.ForeignKey) bool { return key.To == record })
	for _, t := range r.types {
		t.Fields = slices.DeleteFunc(t.Fields, func(f pact.Field) bool { return f.To == record && f.Type.IsRef() })
		for i := range t.Fields {
			f := &t.Fields[i]
			if f.To == record {
				f.To = ""
			}
			f.Parts = slices.Clone(f.Parts) // fields with equal definitions share this slice
			for j := range f.Parts {
				if part := &f.Parts[j]; part.To == record && part.IsForeignKey() {
					part.To = ""
				}
			}
		}
	}
}

// RemoveColumn removes a field, and the constraints that have it.
func (r *Revision) RemoveColumn(record crdt.Type, field crdt.Field) {
	t := r.recordType(record)
	f, ok := t.Field(field)
	if !ok {
		return
	}
	r.changed("stop syncing the dropped column %s.%s", t.Table.Name, f.Column.Name)
	has := func(fields []crdt.Field) bool { return slices.Contains(fields, field) }
	t.Fields = slices.DeleteFunc(t.Fields, func(f pact.Field) bool { return f.Name == field })
	t.Table.Unique = slices.DeleteFunc(t.Table.Unique, has)
	r.removeForeignKeys(func(of crdt.Type, key pact.ForeignKey) bool {
		return of == record && has(key.Fields) || key.To == record && has(key.Targets)
	})
}

func (r *Revision) removeForeignKeys(matches func(of crdt.Type, key pact.ForeignKey) bool) {
	for _, t := range r.types {
		if t.Table != nil {
			t.Table.ForeignKeys = slices.DeleteFunc(t.Table.ForeignKeys, func(key pact.ForeignKey) bool { return matches(t.Name, key) })
		}
		for _, f := range t.Fields {
			if f.Table != nil {
				f.Table.ForeignKeys = slices.DeleteFunc(f.Table.ForeignKeys, func(key pact.ForeignKey) bool { return matches("", key) })
			}
		}
	}
}

// AddTable adds a record type that was generated from a table.
func (r *Revision) AddTable(t pact.RecordType) {
	r.changed("share the new table %s", t.Table.Name)
	r.types = append(r.types, &t)
}

// Extend adds the selected new columns of a table to the pact, and widens the fields of the columns that already sync. now is a
// pact that was generated from the table as it is today.
func (r *Revision) Extend(d *TableDrift, now *pact.Pact, isSelected func(column string) bool) {
	t, unshared := r.recordType(d.View.Record), Unshared(&d.Binding.Header, UnsharedColumns)
	for _, f := range ordered(now) {
		if f.Column == nil {
			continue
		}
		name := f.Column.Name
		switch i := slices.IndexFunc(t.Fields, func(old pact.Field) bool {
			return old.Column != nil && cmp.Or(d.Columns[old.Name], old.Column.Name) == name
		}); {
		case i < 0 && isSelected(name):
			r.addColumn(t, now, f)
		case i >= 0 && slices.Contains(d.Binding.Fields(), t.Fields[i].Name) && !slices.Contains(unshared, name):
			r.widen(t, &t.Fields[i], now, f)
		}
	}
}

// addColumn adds the field f of the generated pact now to the record type t. It translates the column's type to the dialect of
// t.
func (r *Revision) addColumn(t *pact.RecordType, now *pact.Pact, f *pact.Field) {
	r.changed("share the new column %s.%s", t.Table.Name, f.Column.Name)
	name := crdt.Field(r.unusedName(string(f.Name), func(p *pact.Pact, name string) bool {
		then, _ := p.RecordType(t.Name)
		_, has := then.Field(crdt.Field(name))
		return has
	}))
	for _, key := range now.Table.ForeignKeys {
		if slices.Equal(key.Fields, []crdt.Field{f.Name}) && len(key.Targets) == 0 {
			key.Fields = []crdt.Field{name}
			t.Table.ForeignKeys = append(t.Table.ForeignKeys, key)
		}
	}
	if local, _ := SourceType(now, f); now.Table.Dialect != t.Table.Dialect && f.Column.Type != "enum" {
		if !slices.Contains([]pact.FieldType{pact.TypeNumber, pact.TypeDecimal, pact.TypeBool, pact.TypeText}, f.Type) || f.Column.Type == "set" {
			f.Column.Default = nil // the default may be written in this database's dialect, not in the pact's
		}
		f.Column.Type, f.Column.Labels = typeIn(local, t.Table), nil
	}
	for _, other := range t.Fields {
		if other.Column != nil {
			f.Column.Position = max(f.Column.Position, other.Column.Position+1)
		}
	}
	f.Name, f.Required = name, false // the existing records have no value yet
	t.Fields = append(t.Fields, *f)
	slices.SortFunc(t.Fields, func(a, b pact.Field) int { return cmp.Compare(a.Name, b.Name) })
}

// typeIn returns the pact.Column.Type for a column in the dialect of a described table.
func typeIn(local sqlkit.ColumnType, t *pact.Table) string {
	if string(local.Dialect) == t.Dialect {
		return DescribeType(local)
	}
	name, _, _ := strings.Cut(local.In(sqlkit.Dialect(t.Dialect), false).Name, " CHARACTER SET ")
	return name
}

// widen changes the pact's field old so that it allows all values of f, which was generated from the column as it is today. It
// adds enum values, widens the described SQL type, and allows NULL. The field's own type stays, because an exact field carries
// any value.
func (r *Revision) widen(t *pact.RecordType, old *pact.Field, now *pact.Pact, f *pact.Field) {
	name := t.Table.Name + "." + old.Column.Name
	agreed, _ := SourceType(&pact.Pact{Table: t.Table}, old)
	local, _ := SourceType(now, f)
	if added := without(local.Labels, agreed.Labels); len(agreed.Labels) > 0 && len(added) > 0 {
		old.Column.Labels = slices.Concat(local.Labels, without(agreed.Labels, local.Labels))
		r.changed("allow %s in %s", strings.Join(added, ", "), name)
	}
	if wider := typeIn(local, t.Table); local.IsWiderThan(agreed.In(local.Dialect, false)) && wider != old.Column.Type {
		// With another scale, the registers of a counter would stand for other amounts.
		if scale, _ := pact.ColumnScale(&pact.Column{Type: wider}); old.Type != pact.TypeCounter || scale == pact.CounterScale(old) {
			old.Column.Type = wider
			r.changed("widen %s to %s", name, local.Name)
		}
	}
	if old.Required && old.Column.NotNull && !local.NotNull && !slices.Contains(t.Key, old.Name) {
		old.Required, old.Column.NotNull = false, false
		r.changed("allow NULL in %s", name)
	}
}
