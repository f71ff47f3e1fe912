package shadow

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
)

// Unlink forgets which local record r is, with the keys of the entries of its logs there.
// What was said of them, and shown, stays known: nothing is made again.
func Unlink(tx store.Tx, system string, r *Record) error {
	if err := tx.Scan(pack.Key(tableEntry, system, string(r.ID[:])), nil, func(key, _ []byte) error {
		return tx.Delete(key)
	}); err != nil {
		return err
	}
	if err := retally(tx, system, r.Key, tally{}); err != nil {
		return err
	}
	if err := tx.Delete(pack.Key(tableKey, system, string(r.Key))); err != nil {
		return err
	}
	return tx.Delete(pack.Key(tableRecord, system, string(r.ID[:])))
}
