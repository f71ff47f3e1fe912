package journal

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
)

// Erase deletes the lines of a record.
func Erase(tx store.Tx, pact crdt.Pact, record crdt.RecordID) error {
	numbers, err := findPages(tx, pact, record)
	if err != nil {
		return err
	}
	for _, number := range numbers {
		row := pageRow(pact, number)
		p, ok, err := row.Get(tx)
		if err != nil {
			return err
		}
		if !ok {
			continue // pruned
		}
		var rest pageBuilder // it also lacks the templates that only the record has used
		err = p.scan(func(id crdt.RecordID) bool { return id != record }, func(id crdt.RecordID, l Line) error {
			rest.add(id, &l)
			return nil
		})
		if err != nil {
			return err
		}
		if p, err = rest.finish(p.atMillis); err != nil {
			return err
		}
		if err := row.Put(tx, p); err != nil {
			return err
		}
	}
	return nil
}
