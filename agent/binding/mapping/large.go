package mapping

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// Get abbreviates a value of an exact field that is too large for an op, and Put passes that on. The functions
// in this file convert the content.

// GetWhole returns the value that r.Get abbreviates, or null if r cannot convert the local one.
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

// SharesUnchanged reports whether every large value of the local field is also the pact's, so that the connector
// may abbreviate it.
func SharesUnchanged(r *Rule, local connectors.FieldSchema) bool {
	if !isExact(r) || local.Column == nil {
		return false
	}
	return r.Field.Type == pact.TypeText && local.Kind == connectors.FieldText ||
		r.Field.Type == pact.TypeJSON && (local.Kind == connectors.FieldBytes || local.Kind == connectors.FieldJSON)
}
