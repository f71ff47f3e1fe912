package mapping

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file handles a value of an SQL column that is too large for an op, such as a big BLOB. Rule.Get returns a short
// placeholder of value.KindLarge for it, and Rule.Put passes the placeholder on unchanged. The functions in this file convert
// the content that the placeholder stands for.

// GetWhole returns the whole pact value for which r.Get returns a placeholder. It returns null if r cannot convert the local
// value.
func GetWhole(r *Rule, local map[string]value.Value) value.Value {
	if !isExact(r) {
		return value.Null()
	}
	r, stored := r.forValue(local[r.Locals[0]])
	v, _ := exactRule{r}.decode(stored)
	return v
}

// PutWhole returns the local value for the content of a large value.
func PutWhole(r *Rule, v value.Value) (value.Value, *model.Problem) { return exactRule{r}.encode(v) }

// SharesUnchanged reports whether a large value of the local field is shared without any conversion. The connector may then
// return the placeholder itself, and keep the content out of memory.
func SharesUnchanged(r *Rule, local connectors.FieldSchema) bool {
	if !isExact(r) || local.Column == nil {
		return false
	}
	bothText := r.Field.Type == pact.TypeText && local.Kind == connectors.FieldText
	bothRaw := r.Field.Type == pact.TypeJSON && (local.Kind == connectors.FieldBytes || local.Kind == connectors.FieldJSON)
	return bothText || bothRaw
}
