package localfeed

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
)

// IndexNumber records that key's record has a number at another agent. Index entries are never
// removed, so callers must check the record's current numbers.
func IndexNumber(tx store.Tx, key crdt.Key, number string) error {
	return table.SharedNumbers.At(string(key.Pact), number, string(key.Type), table.ID(key.Record)).Put(tx, nil)
}

// ByNumber returns the records that [IndexNumber] was called for with a number.
func ByNumber(tx store.Tx, pact crdt.Pact, number string) (records []crdt.Key, err error) {
	err = table.SharedNumbers.Range(string(pact), number).Keys(tx, func(k table.Key) error {
		records = append(records, crdt.Key{Pact: pact, Type: crdt.Type(k.Text(2)), Record: k.ID(3)})
		return nil
	})
	return records, err
}
