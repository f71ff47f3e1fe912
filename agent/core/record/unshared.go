package record

import (
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// MarkUnshared publishes that a system no longer shares a linked record, as when a ticket leaves the scope. It does nothing
// unless the record came from that system. Existing copies stay, but no further copy is created; see [txn.SharingEnd].
func MarkUnshared(t *txn.Txn, system string, id crdt.RecordID) error {
	p := t.PactOf(system)
	if p == nil {
		return nil
	}
	key := plan.RegisterKey(p, id, crdt.FieldLifecycle)
	origin, err := isOrigin(t, system, key)
	if err != nil {
		return err
	}
	if !origin {
		return nil
	}
	return SetUnshared(t, system, key, true)
}

// isOrigin reports whether the record with the given lifecycle register came from a system. That system is called its origin
// here, which is not the origin of a version. Usually the record ID shows the origin, because it is derived from the original's
// local key. It does not if it is derived from a natural key, or if the local key has changed. Every system of the site that
// shared or undeleted the record then counts as the origin.
func isOrigin(t *txn.Txn, system string, lifecycle crdt.Key) (bool, error) {
	for _, name := range t.SystemsForKey(lifecycle) {
		sh, err := t.LoadShadow(name, lifecycle.Record)
		if err != nil {
			return false, err
		}
		if sh != nil && t.RecordID(name, sh.Key) == sh.ID {
			return name == system, nil
		}
	}
	life, err := txn.DesiredID(t, lifecycle)
	return life.Author.Site == t.Config.Site, err
}

// SetUnshared sets or clears a system's [crdt.UnsharedField] in key's record or entry. That register is true while the system
// no longer shares the record or entry.
func SetUnshared(t *txn.Txn, system string, key crdt.Key, unshared bool) error {
	key.Field = crdt.UnsharedField(t.Config.Site, system)
	r, err := t.DesiredRegister(key)
	if err != nil {
		return err
	}
	if v, _ := txn.ReadableValue(t, t.PactOf(system), &r); v.AsBool() == unshared {
		return nil
	}
	t.SpendRow()
	return Overwrite(t, system, &r, plan.PolledOp(key, value.Bool(unshared)))
}
