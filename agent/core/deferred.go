package core

import (
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// Many systems create records only in some statuses. If a create is rejected because of an
// enum, the record is created without it, and an update sets it after the comments and files.
// The elements of a rejected set are deferred in the same way.

// codeDeferred is the code of the quiet hold that keeps such a field out of the create.
const codeDeferred = "create.deferred"

// canDeferField reports whether a rejected write is a create that can be repeated without f.
func (t *step) canDeferField(system string, in *intent, f crdt.Field) bool {
	field, ok := t.pactOf(system).Field(f)
	return ok && field.Type == pact.TypeEnum && in.Kind == connectors.WriteCreate && len(in.Fields) > 1
}

// deferFields repeats a rejected create without the given fields.
func (t *step) deferFields(e Written, in *intent, fields ...crdt.Field) error {
	for _, f := range fields {
		if err := t.openHold(Hold{
			System: e.System, Record: in.Record, Field: f, Code: codeDeferred, Quiet: true, Version: in.Fields[f].Version.ID,
			Message: "the field is set after the create, because the system rejected it there: " + e.Fault.Message,
		}); err != nil {
			return err
		}
	}
	return t.enqueueNow(e.System, t.itemOfIntent(in))
}

// isFieldDeferred reports whether f is left out of the create of a record.
func (t *step) isFieldDeferred(system string, id crdt.RecordID, f crdt.Field) (bool, error) {
	h, _, err := t.loadHold(system, id, f)
	return h.Code == codeDeferred, err
}
