package links

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file has the table Commands. Its rows are the tasks that package agent/driver/notes performs on a ticket: the commands in
// its notes, and the writes of its pair key. A task without an Outcome is pending.

// TaskRow returns the row of the command in a ticket's comment.
func TaskRow(system string, ticket connectors.Key, comment string) table.Row[*agentv1.NoteTask] {
	return table.Commands.At(system, string(ticket), comment)
}

// EachPendingTask calls visit for each pending task of a ticket. If ticket is "", it visits the tasks of all tickets.
func EachPendingTask(tx store.Tx, system string, ticket connectors.Key, visit func(ticket connectors.Key, comment string, task *agentv1.NoteTask)) error {
	rows := table.Commands.Range(system)
	if ticket != "" {
		rows = table.Commands.Range(system, string(ticket))
	}
	return rows.Scan(tx, func(key table.Key, task *agentv1.NoteTask) error {
		if task.Outcome == agentv1.NoteOutcome_NOTE_OUTCOME_UNSPECIFIED {
			visit(connectors.Key(key.Text(1)), key.Text(2), task)
		}
		return nil
	})
}
