package core

import (
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// personWasDropped reports whether a write set a person field, but the field is now empty or
// unchanged. Some systems do that instead of rejecting an unknown account.
func (rc *recordCtx) personWasDropped(f crdt.Field, w intentField, observed, want tuple) bool {
	field, ok := rc.pact.FieldForRegister(f)
	if !ok || field.Type != pact.TypePerson || equalTuple(observed, want) {
		return false
	}
	written, _ := rc.sys.Binding.Get(f, want)
	val, problem := rc.sys.Binding.Get(f, observed)
	return !written.IsNull() && !val.Equal(written) && (problem == nil && val.IsNull() || equalTuple(observed, w.Before))
}

// holdDroppedPerson holds such a write as if the system had rejected it. Captured as an edit, it
// would remove the person at every site. A person that a create dropped is first retried as an
// update.
func (t *step) holdDroppedPerson(rc *recordCtx, in *intent, f crdt.Field, observed tuple) error {
	t.setShadowField(rc, f, observed, rc.versionBefore(f, in.Fields[f]))
	if in.Kind == connectors.WriteCreate {
		return nil
	}
	return t.openHold(Hold{
		System: rc.system, Record: rc.shadow.ID, Field: f, Key: rc.shadow.Key, Code: "system.invalid", Version: in.Fields[f].Version.ID,
		Message: "the system took the write and does not show this person: it may have no such account",
	})
}
