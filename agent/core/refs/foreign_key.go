package refs

import (
	"github.com/entente-sync/entente/agent/core/txn"
)

// IsKeyTarget reports whether any binding maps a foreign key to the rows of a system.
func IsKeyTarget(t *txn.Txn, system string) bool {
	p := t.PactOf(system)
	return p != nil && p.PrimaryKey && len(p.Key) == 1 && t.Referenced(system).ByKey
}
