// Package migration keeps a migration of one database from reaching another database that has yet to run it. If prices become
// cents in both databases, and the first sent its new values at once, the second would multiply them again.
//
// Within agent, it may import store/..., effect, feed, model, plan, txn and waits.
//
// The package moves a table through the phases of a [model.Migration], which is part of the system's state. What a phase means
// for one row is decided in plan/migration.go.
//
// # A migration of a column
//
// [NoteColumns] begins one when the type of a synced column changes. Other columns keep syncing in all phases.
//
//   - Checking: the column's changes wait quietly until the table has been listed again. That is a round. If few values have
//     changed, they are ordinary edits, and sync. Further rounds follow for about a minute, for an UPDATE after the ALTER.
//   - Waiting: the values were rewritten. Nothing of the column is sent or written. The system takes a turn, which the other
//     systems see: those of the agent in its store, and partners in its lease.
//   - Sending: all systems are waiting, and this system has the last turn. It sends its values, and then reports that it has
//     answered their turns.
//   - Comparing: another system has sent its values. Equal values are adopted. A different value is never overwritten, but asks.
//
// An operator can end Waiting with Releasing or Reverting. Waiting also ends once all rewritten values equal the shared values, as
// when a partner has sent its own without taking a turn.
//
// # A migration of rows
//
// [BeginRows] begins one at the end of a pause for a migration. It has the same phases, but covers every edit, insert and delete
// in the table. The sender syncs as usual. What the other systems have not done too stays held in the phase Reviewing, until an
// operator releases it.
package migration

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	// After a change of its type, a column is checked for watchTime, and for watchTimePerRow more for each row. An UPDATE of a
	// large table takes that long to commit.
	watchTime       = time.Minute
	watchTimePerRow = 100 * time.Microsecond
)

// update changes the schema in a system's state.
func update(t *txn.Txn, system string, change func(*agentv1.TableSchema)) error {
	return waits.UpdateSystemState(t, system, func(st *waits.SystemState) {
		if st.Schema == nil {
			st.Schema = &agentv1.TableSchema{}
		}
		change(st.Schema)
	})
}

// KnowsColumns reports whether [NoteColumns] has nothing to do. Until then, no row may be read or written.
func KnowsColumns(t *txn.Txn, system string) (bool, error) {
	columns := t.Config.Systems[system].Columns
	if columns == nil {
		return true, nil
	}
	st, err := waits.LoadSystemState(t.Tx, system)
	return st.GetSchema().GetDigest() == columns.Digest && st.GetSchema().GetBinding() == t.BindingOf(system).Revision(), err
}

// NoteColumns stores the types of a table's synced columns, and begins a migration for each column that has a new type.
//
// If no types are stored, as in a store of 0.3, a column counts as changed if it lacks the type that the pact describes.
func NoteColumns(t *txn.Txn, system string) error {
	if known, err := KnowsColumns(t, system); err != nil || known {
		return err
	}
	rows, _, err := shadow.Count(t.Tx, system)
	if err != nil {
		return err
	}
	sys, key := t.Config.Systems[system], t.PactOf(system).Key
	until := t.Now + (watchTime + time.Duration(rows)*watchTimePerRow).Milliseconds()
	return update(t, system, func(s *agentv1.TableSchema) {
		var known []*agentv1.KnownColumn
		for _, f := range sys.Binding.Fields() {
			if slices.Contains(key, f) { // a row with another key is another row
				continue
			}
			old := lists.FindBy(s.Columns, (*agentv1.KnownColumn).GetField, string(f))
			now, exists := model.ColumnOf(sys.Columns, sys.Binding, f)
			switch {
			case !exists && old == nil:
				continue
			case !exists:
				now.Type, now.Class = old.Type, old.Class
			case old == nil:
				if s.Digest == "" && rows > 0 && slices.Contains(sys.Retyped, f) {
					begin(s, &model.Migration{Field: now.Field, Class: now.Class, RoundMillis: t.Now, UntilMillis: until})
				}
			// A column that was gone and has its name again is another column, even if it has the same type.
			case old.Type != now.Type, slices.Contains(sys.Binding.Locals(f), old.Missing):
				begin(s, retyped(old, now, t.Now, until))
			}
			known = append(known, now)
		}
		s.Digest, s.Binding, s.Columns = sys.Columns.Digest, sys.Binding.Revision(), known
	})
}

// retyped returns the migration of a column whose type has changed from old to now.
func retyped(old, now *agentv1.KnownColumn, nowMillis, untilMillis int64) *model.Migration {
	from, to := connectors.ColumnClass(old.Class), connectors.ColumnClass(now.Class)
	return &model.Migration{
		Field: now.Field, Class: now.Class, RoundMillis: nowMillis, UntilMillis: untilMillis,
		Converted:  from != to && (from != connectors.ColumnInteger || to != connectors.ColumnFraction),
		LostPlaces: from == connectors.ColumnFraction && to == connectors.ColumnInteger,
	}
}

// begin puts m in place of the last migration of its field. If that is unfinished, m is a further step of it, and what the earlier
// steps have shown stays.
func begin(s *agentv1.TableSchema, m *model.Migration) {
	m.Phase = agentv1.Migration_PHASE_CHECKING
	i := slices.IndexFunc(s.Migrations, func(old *model.Migration) bool { return old.Field == m.Field })
	if i < 0 {
		s.Migrations = append(s.Migrations, m)
		return
	}
	old := s.Migrations[i]
	s.Migrations[i], m.Answered = m, old.Answered
	switch old.Phase {
	case agentv1.Migration_PHASE_CHECKING:
		m.Rewritten, m.Irreversible = old.Rewritten, old.Irreversible
		if old.ClearedMillis == 0 {
			m.Converted, m.LostPlaces = m.Converted || old.Converted, m.LostPlaces || old.LostPlaces
		}
	case agentv1.Migration_PHASE_WAITING:
		if m.Field != "" {
			m.Phase, m.Turn, m.RoundMillis, m.Agreed = old.Phase, old.Turn, 0, old.Agreed
			m.Irreversible = m.Converted && connectors.ColumnClass(m.Class) != connectors.ColumnFraction
		}
	default:
	}
}

// BeginRows begins the migration of a table's rows. It does nothing for a system that is no table of a database.
func BeginRows(t *txn.Txn, system string) error {
	if st, err := waits.LoadSystemState(t.Tx, system); err != nil || st.Schema == nil {
		return err
	}
	return update(t, system, func(s *agentv1.TableSchema) { begin(s, &model.Migration{RoundMillis: t.Now}) })
}

// Answer applies an operator's choice for the hold h of a migration. The choice is for the whole migration while that awaits an
// answer, and otherwise for the row. refusal says why the choice is not possible, or is "".
func Answer(t *txn.Txn, h *model.Hold, choice model.Choice, by string) (refusal string, err error) {
	st, err := waits.LoadSystemState(t.Tx, h.System)
	if err != nil {
		return "", err
	}
	switch m := model.MigrationOf(st.Schema, h); {
	case !choice.IsSide(), h.Code == model.CodeMigrationChecking:
		return "the inbox item offers no such choice", nil
	case m != nil && choice == model.ChooseMine:
		return "", enter(t, h.System, m, agentv1.Migration_PHASE_RELEASING)
	case m != nil && (m.Irreversible || m.Field == ""):
		return "the old values cannot be put back; undo the migration in the database", nil
	case m != nil:
		return "", enter(t, h.System, m, agentv1.Migration_PHASE_REVERTING)
	case h.Field == "" && h.Outgoing != (choice == model.ChooseMine):
		return "only one side has the row; correct it there, or choose that side", nil
	}
	answer := model.Decision{Field: h.Field, Kind: model.Approved, Code: h.Code, Version: h.Version, AtMillis: t.Now, Choice: choice, By: by}
	if err := waits.Decide(t, h.System, h.Record, answer); err != nil {
		return "", err
	}
	return "", Requeue(t, h)
}

// Requeue queues the row of a hold, so that the rules decide on it again.
func Requeue(t *txn.Txn, h *model.Hold) error {
	if h.Key == "" {
		return waits.EnqueueRecord(t, h.System, h.Record)
	}
	return waits.EnqueueKey(t, h.System, h.Key)
}

// IsChecking reports whether a table is in a step of a migration that ends by itself.
func IsChecking(s *agentv1.TableSchema) bool {
	return s.GetRequeuing() || slices.ContainsFunc(s.GetMigrations(), func(m *model.Migration) bool {
		switch m.Phase {
		case agentv1.Migration_PHASE_DONE, agentv1.Migration_PHASE_REVIEWING:
			return false
		case agentv1.Migration_PHASE_CHECKING:
			return m.RoundMillis != 0
		case agentv1.Migration_PHASE_WAITING:
			return m.Paired
		default:
			return true
		}
	})
}

// isBound reports whether the binding of a system still has the field of m.
func isBound(t *txn.Txn, system string, m *model.Migration) bool {
	return m.Field == "" || slices.Contains(t.BindingOf(system).Fields(), crdt.Field(m.Field))
}
