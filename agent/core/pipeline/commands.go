package pipeline

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/stages"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/connectors"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file stores the commands that staff write in a ticket's internal notes, such as /link OPS-12. Each command becomes a task
// in the table Commands, and package agent/driver/notes runs and answers it. Notes from before commands were turned on do not
// count.
//
// A task without an Outcome is pending. The agent answers a command with a note of its own.

// UpdateCommandStart stores the time since which a system's notes count as commands, or 0 if commands are turned off. Call it
// before each page of changes.
func UpdateCommandStart(t *txn.Txn, system string) error {
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil {
		return err
	}
	start := min(cmp.Or(st.CommandsMillis, t.Now), t.Now) // the clock may have been set back
	switch {
	case !t.Config.Systems[system].Commands:
		start = 0
	// No start is stored, and no poll has ended yet, so the system is new to the store.
	case st.CommandsMillis == 0 && st.ListedMillis == 0:
		if start, err = firstCommandStart(t, system); err != nil {
			return err
		}
	}
	if start == st.CommandsMillis {
		return nil
	}
	return waits.UpdateSystemState(t, system, func(st *waits.SystemState) { st.CommandsMillis = start })
}

// firstCommandStart returns the time since which notes count as commands, for a system that is new to the store. Usually that is
// when the system was connected, however long its first poll takes. If the system continues a removed sync or a lost store, staff
// have gone on writing commands meanwhile. The time then lies [stages.MaxCommandAge] in the past.
func firstCommandStart(t *txn.Txn, system string) (millis int64, err error) {
	times, err := intents.LoadBackfillTimes(t, system)
	if err != nil {
		return 0, err
	}
	// A store that replaces a lost store does not know when the system was connected. The system's lineage, which is not the hub's,
	// is the name under which removed syncs between the same sides have left their links. It is alone if the sync has no other side
	// yet.
	continues := times.ConnectedMillis == 0
	if l := t.Config.Systems[system].Lineage; !continues && l != "" && !l.IsAlone() {
		continues, err = l.HasLinks(t.Tx)
	}
	if continues {
		return t.Now - stages.MaxCommandAge.Milliseconds(), err
	}
	const slack = time.Second + plan.MinClockCorrection // many systems report whole seconds
	return times.ConnectedMillis - slack.Milliseconds(), err
}

// IsRecentCommand reports whether a note from the time at may count as a command in a system; see [stages.IsRecentCommand].
func IsRecentCommand(t *txn.Txn, system string, at time.Time, ahead time.Duration) (bool, error) {
	if !t.Config.Systems[system].Commands {
		return false, nil
	}
	st, err := waits.LoadSystemState(t.Tx, system)
	return err == nil && stages.IsRecentCommand(t.Now, st, at, ahead), err
}

// addCommand stores the command in the note c, unless the command is known already. If several syncs read the ticket, the first
// sync that sees the command takes it. position is the note's place among the ticket's notes and comments.
//
// A command that staff have not written is stored as skipped. It then does not run even if staff make the comment internal later.
func addCommand(t *txn.Txn, rc *plan.Context, c *connectors.Entry, position int) error {
	// The neighbors are the systems that sync the same local records in other pacts.
	for _, system := range slices.Concat([]string{rc.System}, rc.Sys.NeighborNames()) {
		if known, err := links.TaskRow(system, rc.Rec.Key, c.Key).Exists(t.Tx); err != nil || known {
			return err
		}
	}
	// Commands run in the order of their Digest. It is no hash here, but sorts by time, and then by position.
	task := &agentv1.NoteTask{Digest: fmt.Sprintf("%016x%08x", model.Millis(c.At), position)}
	if notemark.IsByStaff(c) {
		t.AddEffect(effect.Notice{Kind: effect.NoticeCommand, System: rc.System})
	} else {
		task.Outcome = agentv1.NoteOutcome_NOTE_OUTCOME_SKIPPED
	}
	return links.TaskRow(rc.System, rc.Rec.Key, c.Key).Put(t.Tx, task)
}
