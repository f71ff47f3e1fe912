package inbox

import (
	"fmt"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/crdt"
)

// Tables for looking up records by natural key.
const (
	tableNatural   = 'N' // pact, natural id, record -> nothing
	tableKeyFields = 'M' // pact -> the key fields that tableNatural was built from
)

// IndexNaturalKey records that a record has the natural key whose ID is natural. Index entries are
// never removed, so callers must check the record's current key.
func IndexNaturalKey(tx store.Tx, pact crdt.Pact, natural, record crdt.RecordID) error {
	return tx.Set(pack.Key(tableNatural, string(pact), string(natural[:]), string(record[:])), []byte{version})
}

// ByNaturalKey returns the records that have or once had a natural key, ordered by ID.
func ByNaturalKey(tx store.Tx, pact crdt.Pact, natural crdt.RecordID) (out []crdt.RecordID, err error) {
	return out, tx.Scan(pack.Key(tableNatural, string(pact), string(natural[:])), nil, func(key, _ []byte) error {
		parts, err := pack.Parts(key, 3)
		if err != nil {
			return err
		}
		if len(parts[2]) != len(crdt.RecordID{}) {
			return fmt.Errorf("natural key: %w", pack.ErrCorrupt)
		}
		out = append(out, crdt.RecordID([]byte(parts[2])))
		return nil
	})
}

// SetKeyFields stores the fields of a pact's natural key and reports whether they changed. If so,
// the caller must read the feed again to rebuild the index.
func SetKeyFields(tx store.Tx, pact crdt.Pact, fields []crdt.Field) (changed bool, err error) {
	w := pack.NewWriter(version)
	w.Uint(uint64(len(fields)))
	for _, f := range fields {
		w.String(string(f))
	}
	key := pack.Key(tableKeyFields, string(pact))
	old, ok, err := tx.Get(key)
	if err != nil || ok && string(old) == string(w.Bytes()) || !ok && len(fields) == 0 {
		return false, err
	}
	return true, tx.Set(key, w.Bytes())
}
