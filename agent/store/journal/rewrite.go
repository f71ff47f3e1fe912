package journal

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
)

// RewriteLines calls edit for each line in the journal of a pact, or of all pacts if pact is empty. edit reports whether it has
// changed the line, and may see a line twice. RewriteLines returns the number of changed lines, and stores them unless dryRun is set.
// Each page has its own transaction, so syncing can continue.
func RewriteLines(db store.Store, pact crdt.Pact, dryRun bool, edit func(*Line) bool) (changed int, err error) {
	rows := pages.Range()
	if pact != "" {
		rows = pages.Range(string(pact))
	}
	var due []table.Row[*page]
	err = db.View(func(tx store.Tx) error {
		return rows.Scan(tx, func(key table.Key, p *page) error {
			before := changed
			err := p.scan(func(crdt.RecordID) bool { return true }, func(_ crdt.RecordID, l Line) error {
				if edit(&l) {
					changed++
				}
				return nil
			})
			if changed > before && !dryRun {
				due = append(due, pages.At(key.Text(0), key.Text(1)))
			}
			return err
		})
	})
	for i := 0; err == nil && i < len(due); i++ {
		err = db.Update(func(tx store.Tx) error { return rewritePage(tx, due[i], edit) })
	}
	return changed, err
}

func rewritePage(tx store.Tx, row table.Row[*page], edit func(*Line) bool) error {
	p, ok, err := row.Get(tx)
	if err != nil {
		return err
	}
	if !ok {
		return nil // pruned
	}
	var next pageBuilder
	err = p.scan(func(crdt.RecordID) bool { return true }, func(id crdt.RecordID, l Line) error {
		edit(&l)
		next.add(id, &l)
		return nil
	})
	if err != nil {
		return err
	}
	if p, err = next.finish(p.atMillis); err != nil {
		return err
	}
	return row.Put(tx, p)
}
