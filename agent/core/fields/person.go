package fields

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/history"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
)

// codeUnidentified marks, in the journal, an edit that sends a person as empty.
const codeUnidentified = "person.unidentified"

// personWasDropped reports whether a write set a person field, but the field is now empty or
// unchanged. Some systems do that instead of rejecting an unknown account.
func personWasDropped(rc *record.Context, f crdt.Field, w intents.Field, observed, want model.Tuple) bool {
	field, ok := rc.Pact.FieldForRegister(f)
	if !ok || field.Type != pact.TypePerson {
		return false
	}
	written, _ := rc.Sys.Binding.Get(f, want)
	val, problem := rc.Sys.Binding.Get(f, observed)
	return !written.IsNull() && !val.Equal(written) && (problem == nil && val.IsNull() || model.EqualTuple(observed, w.Before))
}

// holdDroppedPerson holds such a write as if the system had rejected it. Captured as an edit, it
// would remove the person at every site. A person that a create dropped is first retried as an
// update.
func holdDroppedPerson(t *txn.Txn, rc *record.Context, in *intents.Intent, f crdt.Field, observed model.Tuple) error {
	record.SetShadowField(t, rc, f, observed, versionBefore(rc, f, in.Fields.Get(f)))
	if in.Kind == connectors.WriteCreate {
		return nil
	}
	return holds.Open(t, holds.Hold{
		System: rc.System, Record: rc.Shadow.ID, Field: f, Key: rc.Shadow.Key, Code: holds.CodeInvalid, Version: in.Fields.Get(f).Version.ID,
		Message: "the system accepted the write but did not store the person; check that the account exists",
	})
}

// hasUnmappedPerson reports whether a person field is set, but is sent as empty.
func hasUnmappedPerson(rc *record.Context, f crdt.Field, local model.Tuple) bool {
	if field, ok := rc.Pact.Field(f); !ok || field.Type != pact.TypePerson {
		return false
	}
	val, problem := outgoingValue(rc, f, local)
	return problem == nil && val.IsNull() && slices.ContainsFunc(rc.Sys.Binding.Locals(f), func(name string) bool {
		return !model.TrimTextValue(local[name]).IsNull()
	})
}

// addressHidden reports whether f still has the same person, whose e-mail address the
// system has stopped showing: the value differs, but the history has no new change.
func addressHidden(t *txn.Txn, rc *record.Context, f crdt.Field, observed model.Tuple) (bool, error) {
	sh, locals := rc.Shadow.Fields.Get(f), rc.Sys.Binding.Locals(f)
	if sh.Observed == "" || sh.Debounce != nil || rc.Released || !history.Covers(&rc.Sys.Capabilities, locals) || !hasUnmappedPerson(rc, f, observed) {
		return false, nil
	}
	marked := rc.Shadow.HistoryID == ""
	for _, c := range slices.Backward(rc.Rec.History) {
		if c.ID == rc.Shadow.HistoryID && c.ID != "" {
			marked = true
			break
		}
		if slices.Contains(locals, c.Field) {
			return false, nil
		}
	}
	// A history may leave out changes to hidden users, so the previous person must be absent too.
	if last, ok := history.LastChange(rc.Rec.History, locals); !marked || ok && !last.New.Equal(observed[last.Field]) {
		return false, nil
	}
	_, held, err := holds.Load(t, rc.System, rc.Shadow.ID, f) // a held edit also differs without a new change
	return !held, err
}
