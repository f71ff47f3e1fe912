package core

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// LargeValue is the current version of a register whose content is too large for an op.
type LargeValue struct {
	Value value.Value // of value.KindLarge
	// Copies lists the linked local records from which the agent may be able to read the content.
	Copies []LocalRecord
}

// LocalRecord is a record in a system.
type LocalRecord struct {
	System string
	Key    connectors.Key
}

// LocateLargeValue handles a request of site for the content of a large value, such as a very long text. The op of such a value
// has only a hash of the content. ok is false if the register's value is not large, or if this agent must not give the content to
// site.
//
// A version that this site has written is served to every member of the pact. A partner's version is served only if this agent
// would send that field of that record anyway, because a partner can put any hash into its own ops.
func LocateLargeValue(tx store.Tx, cfg *model.Config, key crdt.Key, site crdt.Site) (large LargeValue, ok bool, err error) {
	t := txn.New(tx, cfg, 0)
	p := cfg.View(key.Pact, key.Type)
	if p == nil || !p.IsMember(site) {
		return large, false, nil
	}
	if _, known := p.FieldForKey(key); !known {
		return large, false, nil
	}
	r, err := t.DesiredRegister(key)
	if err != nil || r.IsZero() {
		return large, false, err
	}
	if large.Value, _ = txn.ReadableValue(t, p, &r); large.Value.Kind() != value.KindLarge {
		return large, false, nil
	}
	// This site's own version is always served. A partner's version needs a linked record that syncs and sends the field.
	ok = r.Op.Author.Site == cfg.Site
	for _, system := range t.SystemsForKey(key) {
		sh, linked, err := localfeed.Shadow(tx, system, key.Record)
		if err != nil {
			return large, false, err
		}
		if linked && sh.State() == shadow.Synced && cfg.Systems[system].Binding.Sends(key.Field) {
			ok, large.Copies = true, append(large.Copies, LocalRecord{system, sh.Key})
		}
	}
	return large, ok, nil
}
