package localfeed

import (
	"bytes"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// naturalKeys has the first record of each natural key. Most have only one, and a row is much cheaper to read than a range.
var naturalKeys = table.NaturalKeys.Buffered()

// IndexNaturalKey records that a record has a natural key, given as its natural ID (crdt.IDKey.NaturalID). Index
// entries are never removed, so callers must check the record's current key.
func IndexNaturalKey(tx store.Tx, pact crdt.Pact, natural, record crdt.RecordID) error {
	row := naturalKeys.At(string(pact), table.ID(natural))
	switch first, ok, err := row.Get(tx); {
	case err != nil || first == record:
		return err
	case !ok:
		return row.Put(tx, record)
	}
	return table.SharedKeys.At(string(pact), table.ID(natural), table.ID(record)).Put(tx, nil)
}

// ByNaturalKey returns the records that have or once had a natural key, ordered by ID. It may
// leave out the record whose ID is natural.
func ByNaturalKey(tx store.Tx, pact crdt.Pact, natural crdt.RecordID) ([]crdt.RecordID, error) {
	ids, err := table.SharedKeys.Range(string(pact), table.ID(natural)).IDs(tx)
	if err != nil {
		return nil, err
	}
	first, ok, err := naturalKeys.At(string(pact), table.ID(natural)).Get(tx)
	if i, found := slices.BinarySearchFunc(ids, first, func(a, b crdt.RecordID) int { return bytes.Compare(a[:], b[:]) }); ok && !found {
		ids = slices.Insert(ids, i, first)
	}
	return ids, err
}

// SetKeyFields stores the fields of a pact's natural key and reports whether they changed. If so,
// the caller must read the feed again to rebuild the index.
func SetKeyFields(tx store.Tx, pact crdt.Pact, fields []crdt.Field) (changed bool, err error) {
	row := table.KeyFields.At(string(pact))
	old, err := row.Load(tx)
	if err != nil {
		return false, err
	}
	names := lists.Strings(fields)
	if slices.Equal(old.Fields, names) {
		return false, nil
	}
	return true, row.Put(tx, &agentv1.KeyFields{Fields: names})
}

// NaturalKeyFields returns the fields of a record type's natural key, from what [SetKeyFields] has stored. It returns nil for a
// primary key. A related type without a key gets the fields of the pact's first type.
func NaturalKeyFields(tx store.Tx, pact crdt.Pact, record crdt.Type) ([]crdt.Field, error) {
	row, err := table.KeyFields.At(string(pact)).Load(tx)
	if err != nil || slices.Contains(row.Fields, "~"+string(record)) {
		return nil, err
	}
	var first, related []crdt.Field
	for _, name := range row.Fields {
		if field, ok := strings.CutPrefix(name, string(record)+"."); ok {
			related = append(related, crdt.Field(field))
		} else if !strings.ContainsAny(name, ".~") {
			first = append(first, crdt.Field(name))
		}
	}
	if related != nil {
		return related, nil
	}
	return first, nil
}
