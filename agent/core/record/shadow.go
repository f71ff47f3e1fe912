package record

import (
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
)

// Transition applies a lifecycle trigger to a shadow and marks the shadow for saving.
func Transition(t *txn.Txn, system string, sh *shadow.Record, trigger shadow.Trigger) error {
	t.MarkShadowDirty(system, sh)
	if err := sh.Apply(trigger); err != nil {
		return err
	}
	if trigger == shadow.OnRestricted || trigger == shadow.OnLeftScope {
		return MarkUnshared(t, system, sh.ID)
	}
	return nil
}
