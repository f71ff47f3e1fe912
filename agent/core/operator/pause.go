package operator

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/core/migration"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/txn"
)

// While a system is paused, none of its records is read or written. A pause may have a notice, which is a text for the partners.
// Its reason and its operator (By) are not published. An UntilMillis of 0 means that the pause has no end time.

// HandlePause pauses a system, or changes its pause. If the pause has a notice, or had a notice before, the change is announced
// to the other sites.
func HandlePause(t *txn.Txn, e event.PauseCommand) error {
	p, wasPaused, err := scan.GetPause(t.Tx, e.System)
	if err != nil {
		return err
	}
	expired := p.UntilMillis != 0 && p.UntilMillis <= t.Now
	pausedByOther := wasPaused && !expired && p.By != e.By
	if pausedByOther && e.KeepOthers {
		return nil
	}
	if !wasPaused {
		p.SinceMillis = t.Now
	}
	isPrivate := p.Notice == "" && e.Notice == ""
	p.UntilMillis, p.By, p.Reason, p.Notice = e.UntilMillis, e.By, e.Reason, e.Notice
	// A pause for a migration stays one until an operator ends it.
	if p.Migration = p.Migration || e.Migration; p.Migration {
		p.UntilMillis = 0
	}
	t.AddEffect(effect.CommandResult{AlreadyDone: wasPaused})
	if err := scan.PutPause(t, e.System, p); err != nil {
		return err
	}
	if isPrivate {
		return nil
	}
	return feed.AnnouncePauses(t, e.System)
}

// ApplyInitialPauses applies the pauses with which the agent starts (event.Opened.Pauses). An existing pause without an end time
// is kept.
func ApplyInitialPauses(t *txn.Txn, all []event.PauseCommand) error {
	for _, e := range all {
		p, wasPaused, err := scan.GetPause(t.Tx, e.System)
		if err == nil && (!wasPaused || p.UntilMillis != 0) {
			err = HandlePause(t, e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// HandleResume ends a system's pause and withdraws its notice. After a pause for a migration, the table is compared with the
// other databases before its changes sync.
func HandleResume(t *txn.Txn, e event.ResumeCommand) error {
	p, wasPaused, err := scan.GetPause(t.Tx, e.System)
	if err != nil {
		return err
	}
	t.AddEffect(effect.CommandResult{AlreadyDone: !wasPaused})
	if err := scan.EndPause(t, e.System); err != nil {
		return err
	}
	if p.Migration {
		if err := migration.BeginRows(t, e.System); err != nil {
			return err
		}
	}
	if wasPaused && p.Notice == "" {
		return nil
	}
	return feed.AnnouncePauses(t, e.System)
}
