package binding

import (
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// LargeValues converts the values of SQL columns that are too large for an op. Get and Put see only a short placeholder of
// value.KindLarge for such a value. The methods of LargeValues convert the content.
type LargeValues struct{ *Binding }

// GetWhole is like Get, but returns the content instead of a placeholder. It returns null unless f is an exact field, which
// carries the values of an SQL column.
func (b LargeValues) GetWhole(f crdt.Field, local map[string]value.Value) value.Value {
	return mapping.GetWhole(ruleOf(b.Binding, f), local)
}

// PutWhole converts v, the content of a large value of f, to the local value that replaces the placeholder in a write.
func (b LargeValues) PutWhole(f crdt.Field, v value.Value) (value.Value, *model.Problem) {
	if r := b.fields[f]; r != nil {
		return mapping.PutWhole(r, v)
	}
	return value.Null(), notMapped()
}

// Abbreviated returns the local fields for which the connector may return placeholders itself, because their values need no
// conversion. The result is for connectors.Selection.Abbreviate.
func (b LargeValues) Abbreviated(schema connectors.Schema) (locals []string) {
	for _, name := range b.names {
		if r := b.fields[name]; r.Field.Exact && len(r.Locals) == 1 {
			if local, _ := schema.Field(r.Locals[0]); mapping.SharesUnchanged(r, local) {
				locals = append(locals, local.Name)
			}
		}
	}
	return locals
}
