package txn

import (
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// A store that is larger than the page cache would make a step wait for the disk several times for each
// record. These functions let it load the rows of all records at once. They change no result.

// PrefetchListed prepares the store for syncing the items of a listing.
func PrefetchListed(t *Txn, system string, items []connectors.Item) error {
	keys := make([]connectors.Key, len(items))
	for i := range items {
		keys[i] = items[i].Key
	}
	ids, err := shadow.LinkedRecords(t.Tx, system, keys)
	if err != nil {
		return err
	}
	p := t.PactOf(system)
	prefetchRecords(t, p.Name, p.Record, ids)
	return nil
}

// PrefetchReceived prepares the store for receiving registers of one pact.
func PrefetchReceived(t *Txn, registers []crdt.Register) {
	ids := make([]crdt.RecordID, 0, len(registers))
	for i := range registers {
		key, isLast := &registers[i].Op.Key, i == len(registers)-1
		if len(ids) == 0 || ids[len(ids)-1] != key.Record {
			ids = append(ids, key.Record)
		}
		if isLast || registers[i+1].Op.Key.Type != key.Type {
			prefetchRecords(t, key.Pact, key.Type, ids)
			ids = ids[:0]
		}
	}
}

func prefetchRecords(t *Txn, name crdt.Pact, typ crdt.Type, ids []crdt.RecordID) {
	for _, system := range t.SystemsFor(name, typ) {
		shadow.Prefetch(t.Tx, system, ids)
	}
	inbox.Prefetch(t.Tx, name, typ, ids)
}
