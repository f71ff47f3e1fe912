package binding

import (
	"maps"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// localRestricted is the name under which match sees Record.Restricted.
const localRestricted = "$restricted"

// IsRestricted reports whether rec must stay at its site because it is restricted and the binding
// does not set share_restricted. That takes precedence over match and on_out_of_scope.
func (b *Binding) IsRestricted(rec *connectors.Record) bool {
	return rec.Restricted && !b.shareRestricted
}

// matchInput returns the fields that match sees. A record without $restricted, as in a test case,
// is not restricted.
func (b *Binding) matchInput(local map[string]value.Value) map[string]value.Value {
	if _, given := local[localRestricted]; given || !b.matchesRestricted {
		return local
	}
	input := map[string]value.Value{localRestricted: value.Bool(false)}
	maps.Copy(input, local)
	return input
}
