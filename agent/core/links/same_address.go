package links

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// SyncsConsent reports whether the binding of a system has a consent.
func SyncsConsent(t *txn.Txn, system string) bool {
	p := t.PactOf(system)
	return p != nil && len(plan.ConsentFields(&plan.Context{Pact: p, View: plan.View{Sys: t.Config.Systems[system]}})) > 0
}

// EnqueueSameAddress queues a read of the local records that exchange only unsubscribes with a shared record; see
// [plan.ExchangeUnsubscribes]. They are the unlinked records with its natural key, its own record if that is paused, and the records
// that a user has merged into its own record.
func EnqueueSameAddress(t *txn.Txn, system string, id crdt.RecordID) error {
	p := t.PactOf(system)
	if !SyncsConsent(t, system) {
		return nil
	}
	sh, err := t.LoadShadow(system, id)
	if err != nil || sh == nil { // without a link, the create finds the records with the natural key
		return err
	}
	linked, err := MergedInto(t, system, id)
	if err != nil {
		return err
	}
	if sh.State().IsPaused() && !sh.State().IsDetached() {
		linked = append(linked, id)
	}
	for _, id := range linked {
		if err := waits.EnqueueIfLinked(t, system, id); err != nil {
			return err
		}
	}
	if p.PrimaryKey || !shadow.MayHaveUnlinked(t.Tx) {
		return nil
	}
	natural, ok, err := sharedNaturalKey(t, p, id)
	if err != nil || !ok {
		return err
	}
	unlinked, err := shadow.ListUnlinked(t.Tx, system, natural)
	for i := 0; err == nil && i < len(unlinked); i++ {
		err = waits.EnqueueKey(t, system, unlinked[i].Key)
	}
	return err
}
