package fields

import (
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// CanDeferField reports whether a rejected write is a create that can be repeated without f.
func CanDeferField(t *txn.Txn, system string, in *intents.Intent, f crdt.Field) bool {
	field, ok := t.PactOf(system).Field(f)
	return ok && field.Type == pact.TypeEnum && in.Kind == connectors.WriteCreate && len(in.Fields) > 1
}

// DeferFields repeats a rejected create without the given fields.
func DeferFields(t *txn.Txn, e event.Written, in *intents.Intent, fields ...crdt.Field) error {
	for _, f := range fields {
		if err := holds.Open(t, holds.Hold{
			System: e.System, Record: in.Record, Field: f, Code: holds.CodeDeferred, Quiet: true, Version: in.Fields[f].Version.ID,
			Message: "the field is set after the create, because the system rejected it there: " + e.Fault.Message,
		}); err != nil {
			return err
		}
	}
	return queue.EnqueueNow(t, e.System, intents.WorkItemOf(t, in))
}

// IsFieldDeferred reports whether f is left out of the create of a record.
func IsFieldDeferred(t *txn.Txn, system string, id crdt.RecordID, f crdt.Field) (bool, error) {
	h, _, err := holds.Load(t, system, id, f)
	return h.Code == holds.CodeDeferred, err
}
