package core

import (
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// mergeLossyEdit returns what an edit means for a field that shows less than the pact has:
// it is taken into the version that was shown, if that still stands. val is what the
// system shows by itself.
func mergeLossyEdit(v *recordCtx, f crdt.Field, sh shadow.Field, observed tuple, val value.Value, want *crdt.Register) (value.Value, *Problem) {
	m, ok := v.sys.Binding.(Merger)
	if !ok || v.hasUnmappedPerson(f, observed) || sh.Observed == nil || want.Op.ID() != sh.Version.ID {
		return val, nil
	}
	had, ok := readableValue(v.pact, want)
	if !ok {
		return val, nil
	}
	return m.Merge(f, had, sh.Observed, observed)
}
