package inbox

import (
	"fmt"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/crdt"
)

// Tables by which a record is found whose natural key is known.
const (
	tableNatural = 'N' // pact, natural id, record -> nothing
	tableKeyed   = 'M' // pact -> the key fields that tableNatural is of
)

// IndexNaturalKey notes that a record has the natural key that natural stands for.
// Nothing takes that back: who asks compares what the record has now.
func IndexNaturalKey(tx store.Tx, pact crdt.Pact, natural, record crdt.RecordID) error {
	return tx.Set(pack.Key(tableNatural, string(pact), string(natural[:]), string(record[:])), []byte{version})
}

// ByNaturalKey returns the records that have a natural key, or had it once, in order of
// their ids.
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

// SetKeyFields notes which fields are a pact's natural key, and reports whether they were
// others before: then the feed is to be read again, to find the records by them.
func SetKeyFields(tx store.Tx, pact crdt.Pact, fields []crdt.Field) (changed bool, err error) {
	w := pack.NewWriter(version)
	w.Uint(uint64(len(fields)))
	for _, f := range fields {
		w.String(string(f))
	}
	key := pack.Key(tableKeyed, string(pact))
	was, ok, err := tx.Get(key)
	if err != nil || ok && string(was) == string(w.Bytes()) || !ok && len(fields) == 0 {
		return false, err
	}
	return true, tx.Set(key, w.Bytes())
}
