package tables

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
)

// Rename is a bound table or column that is missing, and a new one that may be the same.
type Rename struct {
	Of *TableDrift
	// Field is "" for a table.
	Field    crdt.Field
	Old, New string
	// Certain means that the user has stated it, or that the new one cannot be another. A wrong guess would share data
	// that nobody has selected, so a similar definition is not enough.
	Certain bool
}

// Names returns Old and New as TABLE or TABLE.COLUMN.
func (r Rename) Names() (before, after string) {
	if r.Field == "" {
		return r.Old, r.New
	}
	return r.Of.Qualify(r.Old), r.Of.Qualify(r.New)
}

// Renames returns the possible renames. stated has new names by the old ones, as Rename.Names returns them. A new name
// may lack its table.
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

func (d *Drift) tableRenames(t *TableDrift, stated string) (all []Rename) {
	agreed := tableWish(d.schema, t.View, Choice{}).name // another database may have been renamed first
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
