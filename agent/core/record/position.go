package record

import (
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/table"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

var recoveries = table.TableRecoveries.Buffered()

// LoadRecovery returns the progress of a table whose links are being recovered after a lost or stale store. It returns nil
// until the table's position has been loaded from its database in the store's current generation.
func LoadRecovery(t *txn.Txn, system string) (*agentv1.TableRecovery, error) {
	r, err := recoveries.At(system).Load(t.Tx)
	if err != nil || r.Generation != t.Self.Generation {
		return nil, err
	}
	return r, nil
}

// SaveRecovery stores the progress of a table's recovery, for [LoadRecovery].
func SaveRecovery(t *txn.Txn, system string, r *agentv1.TableRecovery) error {
	return recoveries.At(system).Put(t.Tx, r)
}
