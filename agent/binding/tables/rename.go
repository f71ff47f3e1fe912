package tables

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
)

// This file guesses whether a table or column that has disappeared was renamed. A renamed column keeps syncing as the same
// field, with its values. Otherwise the old column counts as dropped, and the new column as added. It starts at Drift.Renames.

// Rename pairs a synced table or column that is missing with a new table or column that may be the same under another name.
type Rename struct {
	// Of is the drift of the affected table.
	Of *TableDrift
	// Field is the field of the renamed column, or "" if the table itself was renamed.
	Field    crdt.Field
	Old, New string
	// Certain is true if the user has stated the rename, or if there is no other explanation for the new name. A similar
	// definition is not enough, because a wrong guess would share data that nobody has selected.
	Certain bool
}

// Names returns Old and New as TABLE or TABLE.COLUMN.
func (r Rename) Names() (before, after string) {
	if r.Field == "" {
		return r.Old, r.New
	}
	return r.Of.Qualify(r.Old), r.Of.Qualify(r.New)
}

// Renames returns the possible renames. stated has the renames that the user has stated, from old name to new name, in the form
// of Rename.Names. The new name of a column may omit its table.
func (d *Drift) Renames(stated map[string]string) (all []Rename) {
	for _, t := range d.Bound {
		if t.New {
			all = append(all, d.tableRenames(t, stated[t.Table.Name])...)
			continue
		}
		for _, f := range t.Binding.Fields() {
			name := strings.TrimPrefix(stated[t.Qualify(t.Columns[f])], t.Qualify(""))
			if slices.Contains(t.Added, name) {
				all = append(all, Rename{t, f, t.Columns[f], name, true})
			} else if slices.Contains(t.Lost, f) {
				all = append(all, t.columnRenames(d.schema.Dialect, f)...)
			}
		}
	}
	return all
}

// tableRenames returns the tables that the missing table t may have become. stated is the new name that the user has given, or
// "". The stated name, or else the name that the pact describes, is certain. Any other table is a candidate if it has more than
// half of the synced columns.
func (d *Drift) tableRenames(t *TableDrift, stated string) (all []Rename) {
	// The pact may already have the new name, because the table was renamed in another database first.
	agreed := tableWish(d.schema, t.View, Choice{}).name
	for _, name := range slices.Concat(d.Added, d.LeftOut) {
		if name != stated && slices.Contains(d.unshared, name) {
			continue
		}
		r := Rename{Of: t, Old: t.Table.Name, New: name}
		if r.Certain = name == stated || stated == "" && name == agreed && slices.Contains(d.Added, name); r.Certain {
			return []Rename{r}
		}
		lacking := slices.DeleteFunc(t.names(t.Binding.Fields()), func(column string) bool { return d.schema.Table(name).Column(column) != nil })
		if 2*len(lacking) < len(t.Binding.Fields()) {
			all = append(all, r)
		}
	}
	return all
}

// columnRenames returns the new columns that the missing column of field may have become. A column with the name that the pact
// describes is certain. Any other new column is a candidate if it has the same kind of type, and if both columns or neither are
// in the key. The only candidate for the only missing column is certain if no column of the table was ever dropped.
func (d *TableDrift) columnRenames(dialect sqlkit.Dialect, field crdt.Field) (all []Rename) {
	f, _ := d.View.Field(field)
	source, _ := SourceType(d.View, f)
	isKey := d.View.PrimaryKey && slices.Contains(d.View.Key, field)
	for _, name := range d.Added {
		r := Rename{Of: d, Field: field, Old: d.Columns[field], New: name}
		if r.Certain = sqlschema.Fold(name) == sqlschema.Fold(f.Column.Name); r.Certain {
			return []Rename{r}
		}
		local := sqlkit.ColumnType{Dialect: dialect, Name: d.Table.Column(name).Type}
		if local.Field() == source.In(dialect, false).Field() && isKey == slices.Contains(d.Table.Key(), name) {
			all = append(all, r)
		}
	}
	if len(all) == 1 && len(d.Lost) == 1 {
		all[0].Certain = d.Table.NeverDropped
	}
	return all
}
