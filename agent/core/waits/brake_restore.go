package waits

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// restoreCheck names the row that exists while a restored table is compared with its shadows. Rows carry no sign of
// having gone back, so every difference then engages model.BrakeRestored. No brake has this kind.
const restoreCheck model.BrakeKind = "restore_check"

// StartRestoreCheck starts the check of a restored table, or starts it again.
func StartRestoreCheck(t *txn.Txn, system string) error {
	return brakeRow(system, restoreCheck).Put(t.Tx, &agentv1.Brake{SinceMillis: t.Now})
}

// RestoreCheckStart returns when the check of a restored table began, in Unix milliseconds, or 0 if none is running.
func RestoreCheckStart(tx store.Tx, system string) (int64, error) {
	st, err := brakeRow(system, restoreCheck).Load(tx)
	return st.GetSinceMillis(), err
}

// IsCheckingRestore reports whether a system is a table whose rows are being checked after a restore.
func IsCheckingRestore(t *txn.Txn, system string) (bool, error) {
	if !t.Config.Systems[system].Capabilities.Table {
		return false, nil
	}
	since, err := RestoreCheckStart(t.Tx, system)
	return since != 0, err
}

// EndRestoreCheck ends the check of a restored table. The rows that it has held stay held.
func EndRestoreCheck(t *txn.Txn, system string) error { return ResetBrake(t, system, restoreCheck) }
