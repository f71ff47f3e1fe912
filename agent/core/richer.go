package core

import (
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// mergeLossyEdit returns the pact value of an edit in a system that cannot represent the whole
// value. It applies the edit to the shadow's version if that is still current. Otherwise it returns
// val, the value mapped from the local fields alone.
func mergeLossyEdit(rc *recordCtx, f crdt.Field, sh shadow.Field, observed tuple, val value.Value, want *crdt.Register) (value.Value, *Problem) {
	m, ok := rc.sys.Binding.(Merger)
	if !ok || rc.hasUnmappedPerson(f, observed) || sh.Observed == nil || want.Op.ID() != sh.Version.ID {
		return val, nil
	}
	had, ok := readableValue(rc.pact, want)
	if !ok {
		return val, nil
	}
	return m.Merge(f, had, sh.Observed, observed)
}
