package record

import (
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
)

// Transition changes the state of a link by applying trigger, an event such as "left scope", to its shadow. The shadow is saved
// with the step. If the record has become restricted or has left the scope, it also calls [MarkUnshared], which tells the other
// sites to create no further copies.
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
