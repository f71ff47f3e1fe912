package refs

import (
	"github.com/entente-sync/entente/agent/core/txn"
)

// IsKeyTarget reports whether any binding maps a foreign key to the rows of a system. A foreign key is a single column that has
// the primary key of another row, so the system's key must be a primary key with one field.
func IsKeyTarget(t *txn.Txn, system string) bool {
	p := t.PactOf(system)
	return p != nil && p.PrimaryKey && len(p.Key) == 1 && t.Referenced(system).ByKey
}
