package inbox

import (
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// IndexNaturalKey records that a record has a natural key, given as its natural ID (crdt.IDKey.NaturalID). Index
// entries are never removed, so callers must check the record's current key.
func IndexNaturalKey(tx store.Tx, pact crdt.Pact, natural, record crdt.RecordID) error {
	return table.NaturalKeys.At(string(pact), table.ID(natural), table.ID(record)).Put(tx, nil)
}

// ByNaturalKey returns the records that have or once had a natural key, ordered by ID. It may
// leave out the record whose ID is natural.
func ByNaturalKey(tx store.Tx, pact crdt.Pact, natural crdt.RecordID) ([]crdt.RecordID, error) {
	return table.NaturalKeys.Range(string(pact), table.ID(natural)).IDs(tx)
}

// SetKeyFields stores the fields of a pact's natural key and reports whether they changed. If so,
// the caller must read the feed again to rebuild the index.
func SetKeyFields(tx store.Tx, pact crdt.Pact, fields []crdt.Field) (changed bool, err error) {
	row := table.KeyFields.At(string(pact))
	old, err := row.Load(tx)
	if err != nil {
		return false, err
	}
	names := table.Map(fields, func(f crdt.Field) string { return string(f) })
	if slices.Equal(old.Fields, names) {
		return false, nil
	}
	return true, row.Put(tx, &agentv1.KeyFields{Fields: names})
}
