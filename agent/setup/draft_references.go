package setup

import (
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/binding/tables"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt/pact"
)

// declareReferences applies Options.References to the tables of a new pact, and returns the columns that it names.
func (d *Source) declareReferences() (declared []*sqlkit.Column, err error) {
	db := d.database
	find := func(name string) *scaffold.Table {
		if i := slices.IndexFunc(db.tables, func(t scaffold.Table) bool { return t.Definition.Name == tables.Name(db.schema, name) }); i >= 0 {
			return &db.tables[i]
		}
		return nil
	}
	for _, text := range d.opts.References {
		path, name, ok := strings.Cut(text, "=")
		dot := strings.LastIndex(path, ".")
		if !ok || dot < 0 {
			return nil, optionErrorf("reference", "%q is not of the form TABLE.COLUMN=TABLE", text)
		}
		t, target := find(path[:dot]), find(name)
		switch {
		case t == nil || t.Layout.ByName[path[dot+1:]] == nil:
			return nil, optionErrorf("reference", "no shared table has the column %s", path)
		case name != "" && (target == nil || len(target.Layout.Key) != 1):
			return nil, optionErrorf("reference", "%s is not a shared table with a primary key of one column", name)
		}
		c := t.Layout.ByName[path[dot+1:]]
		if declared = append(declared, c); name != "" {
			c.References = target.Scope["table"]
		}
	}
	return declared, nil
}

// undeclaredReferences returns the arguments of --reference for the columns that are named after a table with a
// generated key, but have no foreign key. Copied as numbers, they would name other rows once that table is renumbered.
func undeclaredReferences(all []scaffold.Table, declared []*sqlkit.Column) (arguments []string) {
	for i := range all {
		t := &all[i]
		for _, c := range t.Layout.Columns {
			if c.References != "" || !c.IsInteger() || slices.Contains(declared, c) || hasGeneratedKey(t) && t.Layout.Key[0] == c {
				continue
			}
			if j := slices.IndexFunc(all, func(target scaffold.Table) bool { return hasGeneratedKey(&target) && isNamedAfter(c.Name, &target) }); j >= 0 {
				arguments = append(arguments, fmt.Sprintf("%s.%s=%s", t.Definition.Name, c.Name, all[j].Definition.Name))
			}
		}
	}
	return arguments
}

func hasGeneratedKey(t *scaffold.Table) bool {
	return len(t.Layout.Key) == 1 && t.Layout.Key[0].HasDefault
}

// isNamedAfter reports whether a column has a name such as customer_id, CustomerId or billing_customer_id for the
// table customers.
func isNamedAfter(column string, t *scaffold.Table) bool {
	name := "_" + scaffold.FieldName(column)
	plural := scaffold.FieldName(t.Definition.Name[strings.LastIndex(t.Definition.Name, ".")+1:])
	return slices.ContainsFunc([]string{string(t.DefaultRecord()), plural}, func(stem string) bool {
		return strings.HasSuffix(name, "_"+stem+"_id") || sqlschema.Fold(column) == sqlschema.Fold(stem+"id")
	})
}

// declaredRefs returns the setting refs for the references of a place whose columns have no foreign key.
func declaredRefs(place *tables.Place, layout *sqlkit.Layout) string {
	var refs []string
	for i := range place.View.Fields {
		f := &place.View.Fields[i]
		c := layout.ByName[place.Columns[f.Name]]
		if f.Type != pact.TypeRef || c == nil || c.FieldKind() == connectors.FieldRef {
			continue
		}
		target := place.View.ViewFor(place.View.Target(f))
		name := string(target.Record)
		if target.Table != nil {
			name = target.Table.Name
		}
		refs = append(refs, c.Name+"="+name)
	}
	return strings.Join(refs, ",")
}
