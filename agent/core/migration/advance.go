package migration

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file moves a table from one phase of a migration to the next. A phase ends only when the table is idle, so that every row
// has passed the rules of that phase.

const (
	// roundTime is the least duration of a round. It lets the next statement of a migration commit.
	roundTime = 2 * time.Second
	// deletesTime takes its place in a migration of rows if the table has no log. The driver then needs that long to find deletes.
	deletesTime = 10 * time.Second

	// A column counts as rewritten if over half of its values have changed in one round, or at least minRewritten values that
	// are over a third. Blank values are left out. One changed value is an edit, unless the type has another class.
	minRewritten = 10

	// maxRequeuedPerStep limits the holds that one step looks at.
	maxRequeuedPerStep = 250
)

// Advance does the next part of the work on a table's migrations.
func Advance(t *txn.Txn, system string) error {
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil {
		return err
	}
	if st.Schema.GetRequeuing() {
		return requeueNext(t, system, st.Schema)
	}
	if !model.IsMigrating(st.Schema) {
		return nil
	}
	if idle, err := waits.IsIdle(t, system); err != nil || !idle {
		return err
	}
	for _, m := range st.Schema.Migrations {
		// After a change of one migration's phase, the table is no longer idle.
		if m.Phase == agentv1.Migration_PHASE_DONE || st.Schema.Requeuing {
			continue
		}
		if err := advance(t, system, st, m); err != nil {
			return err
		}
	}
	return nil
}

func advance(t *txn.Txn, system string, st *waits.SystemState, m *model.Migration) error {
	switch {
	case !isBound(t, system, m):
	case m.Phase == agentv1.Migration_PHASE_CHECKING && m.RoundMillis != 0:
		return advanceRound(t, system, st, m)
	case m.Phase == agentv1.Migration_PHASE_CHECKING && st.ListedMillis < m.UntilMillis:
		return nil
	case m.Phase == agentv1.Migration_PHASE_WAITING:
		return advanceWaiting(t, system, m)
	case m.Field == "" && (m.Phase == agentv1.Migration_PHASE_COMPARING || m.Phase == agentv1.Migration_PHASE_REVIEWING):
		differs, err := hasHold(t, system, func(h *model.Hold) bool { return h.Code == model.CodeMigrationReview })
		if err != nil || differs && m.Phase == agentv1.Migration_PHASE_REVIEWING {
			return err
		}
		if differs {
			return update(t, system, func(*agentv1.TableSchema) { m.Phase = agentv1.Migration_PHASE_REVIEWING })
		}
	case m.Phase == agentv1.Migration_PHASE_SENDING:
		others, err := listOthers(t, system, m)
		if err != nil {
			return err
		}
		m.Answered = others.lastTurn(m)
	}
	return enter(t, system, m, agentv1.Migration_PHASE_DONE)
}

// enter begins a phase of m, which is part of the system's state. It has all waiting rows decided again, and tells the other
// systems.
func enter(t *txn.Txn, system string, m *model.Migration, phase agentv1.Migration_Phase) error {
	err := update(t, system, func(s *agentv1.TableSchema) {
		if phase != agentv1.Migration_PHASE_WAITING && phase != agentv1.Migration_PHASE_SENDING {
			m.Turn, m.Answered = 0, max(m.Answered, m.Turn)
		}
		replaced := replacesValues(m)
		m.Phase, m.RoundMillis, m.Polled, m.Rewritten = phase, 0, false, 0
		if replaced || replacesValues(m) { // an undo must not go back beyond this
			s.Migrated = slices.DeleteFunc(s.Migrated, func(earlier *agentv1.Migrated) bool { return earlier.Field == m.Field })
			s.Migrated = append(s.Migrated, &agentv1.Migrated{Field: m.Field, AtMillis: t.Now})
		}
		s.Requeuing, s.After = true, nil
	})
	if err != nil {
		return err
	}
	t.WakeAt(t.Now) // for the next step of this system, and for the agent's other systems
	return feed.AnnouncePauses(t, system)
}

// requeueNext queues the next rows that wait for a migration. A row that asks is left alone, because no phase affects it.
func requeueNext(t *txn.Txn, system string, s *agentv1.TableSchema) error {
	if slices.ContainsFunc(s.Migrations, replacesValues) {
		if more, err := forgetSentDeletes(t, system); err != nil || more {
			return err
		}
	}
	var held []model.Hold
	if err := waits.EachHold(t.Tx, system, s.After, store.Collect(&held, maxRequeuedPerStep)); err != nil {
		return err
	}
	for i := range held {
		if h := &held[i]; h.IsOfMigration() && h.Code != model.CodeMigrationDiffers {
			if err := Requeue(t, h); err != nil {
				return err
			}
		}
	}
	t.WakeAt(t.Now)
	return update(t, system, func(s *agentv1.TableSchema) {
		if s.Requeuing, s.After = len(held) == maxRequeuedPerStep, nil; s.Requeuing {
			s.After = waits.Cursor(&held[len(held)-1])
		}
	})
}

// replacesValues reports whether m is in a phase in which the rewritten values become the shared values.
func replacesValues(m *model.Migration) bool {
	return m.Phase == agentv1.Migration_PHASE_SENDING || m.Phase == agentv1.Migration_PHASE_COMPARING || m.Phase == agentv1.Migration_PHASE_RELEASING
}

// forgetSentDeletes keeps the rejection of a later mass delete from bringing back the rows that were deleted before a migration.
// No database has migrated their values. more is true if another call must follow.
func forgetSentDeletes(t *txn.Txn, system string) (more bool, err error) {
	p := t.PactOf(system)
	for _, name := range t.SystemsFor(p.Name, p.Record) {
		ids, err := waits.TakeSentDeletes(t, name, 0, maxRequeuedPerStep, func(crdt.RecordID) (bool, error) { return true, nil })
		if err != nil {
			return false, err
		}
		if len(ids) == maxRequeuedPerStep {
			t.WakeAt(t.Now)
			return true, nil
		}
	}
	return false, nil
}

// advanceRound ends a round once a listing has ended that began long enough after the round.
func advanceRound(t *txn.Txn, system string, st *waits.SystemState, m *model.Migration) error {
	least := roundTime
	if m.Field == "" && !t.Config.Systems[system].Capabilities.DeleteEvidence {
		least = deletesTime
	}
	switch due := m.RoundMillis + least.Milliseconds(); {
	case m.RoundMillis > t.Now: // the clock was set back
		return update(t, system, func(*agentv1.TableSchema) { m.RoundMillis, m.ClearedMillis = t.Now, 0 })
	case t.Now < due:
		t.WakeAt(due)
		return nil
	case st.ListedMillis < due && m.Polled:
		return nil
	case st.ListedMillis < due:
		t.AddEffect(effect.Poll{System: system})
		return update(t, system, func(*agentv1.TableSchema) { m.Polled = true })
	}
	others, err := listOthers(t, system, m)
	if err != nil {
		return err
	}
	if waiting, err := mustWait(t, system, m, others); err != nil {
		return err
	} else if !waiting {
		return clearRound(t, system, m, st.ListedMillis-roundTime.Milliseconds())
	}
	m.Turn, m.Paired = others.lastTurn(m)+1, m.Field == "" && others.paired
	if others.letSend(m) {
		return enter(t, system, m, agentv1.Migration_PHASE_SENDING)
	}
	if m.Field == "" && !m.Paired {
		// If nothing has changed here, there is nothing to protect, and a partner need not take a turn.
		changed, err := hasHold(t, system, func(h *model.Hold) bool { return h.IsOfMigration() && h.Outgoing })
		if err != nil {
			return err
		}
		if !changed && !others.anyWaits() {
			return enter(t, system, m, agentv1.Migration_PHASE_DONE)
		}
	}
	return enter(t, system, m, agentv1.Migration_PHASE_WAITING)
}

// clearRound lets the changes sync that have waited since clearedMillis or longer. A later change may belong to a statement that
// has not been listed in full, so it counts for the next round.
func clearRound(t *txn.Txn, system string, m *model.Migration, clearedMillis int64) error {
	var later int64
	err := waits.EachHold(t.Tx, system, nil, func(h model.Hold) error {
		if h.Code == model.CodeMigrationChecking && h.Outgoing && h.Field != "" && h.PactField() == crdt.Field(m.Field) && h.SinceMillis > clearedMillis {
			later++
		}
		return nil
	})
	if err != nil {
		return err
	}
	rewritten := min(later, m.Rewritten)
	m.ClearedMillis = clearedMillis
	if err := enter(t, system, m, agentv1.Migration_PHASE_CHECKING); err != nil || later == 0 {
		return err
	}
	return update(t, system, func(*agentv1.TableSchema) { m.RoundMillis, m.Rewritten = t.Now, rewritten })
}

// mustWait reports whether the round that has just ended shows a migration that the other databases must run too.
func mustWait(t *txn.Txn, system string, m *model.Migration, others *others) (bool, error) {
	first := m.ClearedMillis == 0
	switch {
	case m.Field == "", first && m.Converted && m.Rewritten > 0:
		return true, nil
	// An earlier UPDATE may have made the values whole, and may have been sent. Or the table is still empty.
	case first && m.LostPlaces && !others.haveMigratedToInteger():
		return true, nil
	case m.Rewritten < 2:
		return false, nil
	}
	values, err := estimateValues(t, system, crdt.Field(m.Field))
	return 2*m.Rewritten > values || m.Rewritten >= minRewritten && 3*m.Rewritten > values, err
}

// estimateValues returns about how many rows have a value of f in their shadows that is not blank.
func estimateValues(t *txn.Txn, system string, f crdt.Field) (int64, error) {
	keys, err := localfeed.SampleKeys(t.Tx, system, model.SampleSize)
	if err != nil || len(keys) == 0 {
		return 0, err
	}
	set := 0
	for _, key := range keys {
		sh, err := t.ShadowByKey(system, key)
		if err != nil {
			return 0, err
		}
		if sh != nil && !plan.IsBlank(sh.Field(f).Observed.Tuple()) {
			set++
		}
	}
	linked, inactive, err := shadow.Count(t.Tx, system)
	return int64(set) * int64(linked-inactive) / int64(len(keys)), err
}

// advanceWaiting ends the wait for the other databases, if it is over.
func advanceWaiting(t *txn.Txn, system string, m *model.Migration) error {
	others, err := listOthers(t, system, m)
	switch {
	case err != nil:
		return err
	case slices.ContainsFunc(others.reports, func(r report) bool { return r.Answered >= m.Turn }):
		return enter(t, system, m, agentv1.Migration_PHASE_COMPARING)
	case others.letSend(m):
		return enter(t, system, m, agentv1.Migration_PHASE_SENDING)
	case m.Paired && !others.awaitsOwn(): // only a partner is still missing, or nobody can send
		m.Paired = false
		return enter(t, system, m, agentv1.Migration_PHASE_WAITING)
	case !m.Agreed || others.anyWaits():
		return nil
	}
	differs, err := hasHold(t, system, func(h *model.Hold) bool {
		if m.Field == "" {
			return h.Code == model.CodeMigrationReview
		}
		return h.Code == model.CodeMigrationWaiting && h.Outgoing && h.Field != "" && h.PactField() == crdt.Field(m.Field)
	})
	if err != nil || differs {
		return err
	}
	return enter(t, system, m, agentv1.Migration_PHASE_RELEASING)
}

func hasHold(t *txn.Txn, system string, match func(*model.Hold) bool) (found bool, err error) {
	err = waits.EachHold(t.Tx, system, nil, func(h model.Hold) error {
		if found = match(&h); found {
			return store.ErrStop
		}
		return nil
	})
	return found, err
}
