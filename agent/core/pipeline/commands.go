package pipeline

import (
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// MaxCommandAge is the age beyond which a command is ignored, because its author has stopped waiting for it.
const MaxCommandAge = 24 * time.Hour

// UpdateCommandStart records since when a system's notes count as commands. Call it for each page of changes.
func UpdateCommandStart(t *txn.Txn, system string, st *waits.SystemState) {
	switch {
	case !t.Config.Systems[system].Commands:
		st.CommandsMillis = 0
	case st.CommandsMillis == 0, st.CommandsMillis > t.Now: // the clock may have been set back
		st.CommandsMillis = t.Now
	}
}

// IsRecentCommand reports whether a note with the time at, on a clock that is ahead as given, may be a command.
func IsRecentCommand(t *txn.Txn, system string, at time.Time, ahead time.Duration) (bool, error) {
	if !t.Config.Systems[system].Commands || at.IsZero() {
		return false, nil
	}
	if ahead.Abs() >= plan.MinClockCorrection {
		at = at.Add(-ahead)
	}
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil || st.CommandsMillis == 0 {
		return false, err
	}
	return model.Millis(at) > max(st.CommandsMillis, t.Now-MaxCommandAge.Milliseconds()), nil
}

// collectCommands stores the new commands of a record that was read.
func collectCommands(t *txn.Txn, rc *record.Context) error {
	if !rc.Sys.Commands || rc.Rec.Deleted {
		return nil
	}
	for i, c := range slices.Concat(plan.Notes(rc.Rec), rc.Rec.Comments()) {
		recent, err := IsRecentCommand(t, rc.System, c.At, rc.ClockAhead)
		if err != nil {
			return err
		}
		if !recent {
			continue
		}
		if _, ok := notemark.ParseCommand(&c); ok {
			if err := add(t, rc, &c, i); err != nil {
				return err
			}
		}
	}
	return nil
}

// add stores the command in c, unless it is known. If several bindings read the record, the first takes it. One
// that may not run is stored too, so that it still does not run when staff have made it internal.
func add(t *txn.Txn, rc *record.Context, c *connectors.Entry, position int) error {
	for _, system := range slices.Concat([]string{rc.System}, rc.Sys.NeighborNames()) {
		if known, err := TaskRow(system, rc.Rec.Key, c.Key).Exists(t.Tx); err != nil || known {
			return err
		}
	}
	task := &agentv1.NoteTask{Digest: fmt.Sprintf("%016x%08x", model.Millis(c.At), position)} // the order in which they run
	if notemark.MayRun(c) {
		t.AddEffect(effect.Notice{Kind: effect.NoticeCommand, System: rc.System})
	} else {
		task.Outcome = agentv1.NoteOutcome_NOTE_OUTCOME_SKIPPED
	}
	return TaskRow(rc.System, rc.Rec.Key, c.Key).Put(t.Tx, task)
}

// TaskRow returns the row of the command in a ticket's comment.
func TaskRow(system string, ticket connectors.Key, comment string) table.Row[*agentv1.NoteTask] {
	return table.Commands.At(system, string(ticket), comment)
}

// EachPendingTask calls visit for the unanswered commands of a ticket, or of all tickets if that is "".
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
