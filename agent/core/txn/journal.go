package txn

import (
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/crdt"
)

// JournalPruneMax limits the journal rows that one Woken deletes.
const JournalPruneMax = 2048

// recordLines holds the journal lines of one record, in order.
type recordLines struct {
	pact   crdt.Pact
	Record crdt.RecordID
	Lines  []journal.Line
}

// AddJournalLine buffers a journal line until FlushJournal. A failed step or a dry run stores no
// lines.
func (t *Txn) AddJournalLine(name crdt.Pact, record crdt.RecordID, l journal.Line) {
	if name == "" || record.IsZero() {
		return
	}
	for i := range t.Lines {
		if at := &t.Lines[i]; at.Record == record && at.pact == name {
			at.Lines = append(at.Lines, l)
			return
		}
	}
	t.Lines = append(t.Lines, recordLines{name, record, []journal.Line{l}})
}

// FlushJournal stores the lines of this step.
func (t *Txn) FlushJournal() error {
	for i := range t.Lines {
		at := &t.Lines[i]
		if err := journal.Add(t.Tx, at.pact, at.Record, t.Now, at.Lines); err != nil {
			return err
		}
	}
	return nil
}
