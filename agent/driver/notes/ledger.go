package notes

import (
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// The states of a task.
const (
	pending     = agentv1.NoteOutcome_NOTE_OUTCOME_UNSPECIFIED
	shown       = agentv1.NoteOutcome_NOTE_OUTCOME_SHOWN
	unsupported = agentv1.NoteOutcome_NOTE_OUTCOME_UNSUPPORTED
	refused     = agentv1.NoteOutcome_NOTE_OUTCOME_REFUSED
	skipped     = agentv1.NoteOutcome_NOTE_OUTCOME_SKIPPED
)

// ledgerRow returns the row for the latest task with t's subject.
func (w *Writer) ledgerRow(t *task) table.Row[*agentv1.NoteTask] {
	if t.command != "" {
		return links.TaskRow(w.config.System, t.key, t.command)
	}
	return table.NoteTasks.At(w.config.System, table.ID(t.record), t.subject)
}

// loadRow sets t.row. A row with another digest is about an earlier task and is ignored.
func (w *Writer) loadRow(tx store.Tx, t *task) (err error) {
	if t.row, err = w.ledgerRow(t).Load(tx); t.row.Digest != t.digest {
		t.row = &agentv1.NoteTask{Digest: t.digest}
	}
	return err
}

// saveRows stores the rows of tasks in one transaction.
func (w *Writer) saveRows(tasks ...*task) error {
	if len(tasks) == 0 {
		return nil
	}
	return w.config.Store.Update(func(tx store.Tx) error {
		for _, t := range tasks {
			if t.row.Outcome != pending {
				t.row.Answer = ""
			}
			if err := w.ledgerRow(t).Put(tx, t.row); err != nil {
				return err
			}
		}
		return nil
	})
}

// Refresh shows the links of a record again, and retries its notes that the system refused.
func (w *Writer) Refresh(record crdt.RecordID) error {
	if w == nil {
		return nil
	}
	err := w.config.Store.Update(func(tx store.Tx) error {
		return table.NoteTasks.Range(w.config.System, table.ID(record)).Scan(tx, func(key table.Key, r *agentv1.NoteTask) error {
			if r.Outcome == pending { // the wait after an ambiguous write must stay
				return nil
			}
			return tx.Delete(key)
		})
	})
	if err != nil {
		return err
	}
	w.enqueueRecord(record, kindLinks, kindChanges)
	return w.config.Store.View(func(tx store.Tx) error { return w.scanEdits(tx, record) })
}
