package record

import (
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// NoteRejected adds the lines that an undo needs for a row which has just been shared as deleted, because an operator has rejected it.
// Its one lifecycle op stands for two changes: the insert at foundMillis, and the delete now. So an undo of the rejection brings the
// row back, and an undo to a time before the insert does not.
func NoteRejected(t *txn.Txn, p *pact.Pact, id crdt.RecordID, foundMillis int64) error {
	life, err := t.Life(p, id)
	if err != nil || life.IsZero() {
		return err
	}
	l := journal.Line{Kind: journal.Replaced, Type: p.Record, Field: crdt.FieldLifecycle, Op: life.Op.ID(), Binding: life.Op.Binding}
	l.Code, l.Stamp = journal.WasCreated, crdt.StampOf(foundMillis, 0)
	t.AddJournalLine(p.Name, id, l)
	l.Code, l.Stamp, l.Base = journal.WasDeleted, crdt.StampOf(t.Now, 0), l.Op
	t.AddJournalLine(p.Name, id, l)
	return nil
}
