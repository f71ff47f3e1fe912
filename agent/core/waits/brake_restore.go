package waits

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// A table goes back in time when its database is restored from a backup, or fails over to a replica that was behind. The table
// has then missed changes that were already synced. The check of such a table begins with [StartRestoreCheck], and has two
// parts.
//
// First, all rows are compared with their shadows, and each missed change gets a quiet hold. Second, one decision is made for
// all restored tables of the sync, so that an operator gets at most one question. Either the holds begin to alert, or the missed
// changes are written again.
//
// A table that was truncated or replaced gets the same check, without marks. Every row that is missing or changed then counts as a
// missed change, and the operator is always asked.
//
// A sync here means all systems of this agent in one pact. The marks in a connectors.Rollback say which changes the database has
// missed: those after Kept, up to Lost. To settle a hold is to apply the decision to it.

const (
	// A table has missed a mass change if more than maxMissedRows rows are affected. It has also missed a mass change if at
	// least minMassRows rows have old values, and these are at least massPercent of all its rows.
	maxMissedRows = 1000
	minMassRows   = 100
	massPercent   = 80

	// maxSettledPerStep limits the holds that one step looks at.
	maxSettledPerStep = 250
)

// StartRestoreCheck starts the check of a table that has gone back in time, or starts it again.
func StartRestoreCheck(t *txn.Txn, system string, r connectors.Rollback) error {
	st, err := LoadSystemState(t.Tx, system)
	if err != nil {
		return err
	}
	linked, inactive, err := shadow.Count(t.Tx, system)
	if err != nil {
		return err
	}
	switch old := st.Restore; {
	case !r.Replaced:
	// The restore of the whole database has reached this table. The table has also lost what was synced while the dump was loading.
	case old != nil && !old.Replaced:
		r = connectors.Rollback{Kept: old.KeptMark, FirstLost: old.FirstLostMark, Lost: max(old.LostMark, r.Lost), Failover: old.Failover}
	case !t.Config.GuardsReloads(system), linked == inactive:
		return nil
	}
	// The guard tells the inbox that the question is about a replaced table, which an operator may allow for good.
	if r.Replaced {
		err = brakeRow(system, model.BrakeRestored).Put(t.Tx, &agentv1.Brake{SinceMillis: t.Now, Guard: &agentv1.Guard{}})
	} else {
		err = ResetBrake(t, system, model.BrakeRestored)
	}
	if err != nil {
		return err
	}
	return UpdateSystemState(t, system, func(st *SystemState) {
		next := &agentv1.RestoreCheck{
			SinceMillis: t.Now, IntactMillis: st.ListedMillis, KeptMark: r.Kept, FirstLostMark: r.FirstLost, LostMark: r.Lost, Failover: r.Failover,
			Replaced: r.Replaced,
		}
		if old := st.Restore; old != nil { // some rows may not have been compared after the earlier restore
			// Keep the earlier start of the missed changes, so that the check covers both restores.
			if old.KeptMark != 0 && old.KeptMark < r.Kept {
				next.KeptMark, next.FirstLostMark = old.KeptMark, old.FirstLostMark
			}
			// The two count as a failover only if both were failovers. A question for the operator stays due.
			next.Failover, next.Ask = r.Failover && old.Failover, old.Ask
		}
		st.Restore = next
	})
}

// RestoreCheckStart returns when the comparison of a restored table began, in Unix milliseconds, or 0 if none is running.
func RestoreCheckStart(tx store.Tx, system string) (int64, error) {
	st, err := LoadSystemState(tx, system)
	if st.GetRestore().GetCompared() {
		return 0, err
	}
	return st.GetRestore().GetSinceMillis(), err
}

// IsCheckingRestore reports whether a system is a table whose rows are being compared after a restore.
func IsCheckingRestore(t *txn.Txn, system string) (bool, error) {
	if !t.Config.Systems[system].Capabilities.Table {
		return false, nil
	}
	since, err := RestoreCheckStart(t.Tx, system)
	return since != 0, err
}

// EndComparison notes that all rows of a restored table have been compared. If the table has missed a mass change, it also notes
// that an operator must be asked.
func EndComparison(t *txn.Txn, system string) error {
	st, err := LoadSystemState(t.Tx, system)
	if err != nil {
		return err
	}
	ask := st.Restore.Ask
	if st.Restore.Replaced { // rows that were missing may be back by now
		ask, err = hasMissedChange(t, system)
	} else if !ask {
		ask, err = hasMissedMassChange(t, system)
	}
	if err != nil {
		return err
	}
	return UpdateSystemState(t, system, func(st *SystemState) { st.Restore.Compared, st.Restore.Ask = true, ask })
}

// hasMissedChange reports whether a linked row of a table is held as missing or changed.
func hasMissedChange(t *txn.Txn, system string) (found bool, err error) {
	err = EachHold(t.Tx, system, nil, func(h model.Hold) error {
		if h.Code != model.BrakeRestored.Code() {
			return nil
		}
		sh, err := t.LoadShadow(system, h.Record)
		if found = sh != nil; found {
			return store.ErrStop
		}
		return err
	})
	return found, err
}

// decideRestore decides for all restored tables of a system's sync whether an operator is asked. The operator is asked about all
// tables if any table calls for the question. decideRestore does nothing while a table that is not paused is still being
// compared.
func decideRestore(t *txn.Txn, system string, isPaused func(*txn.Txn, string) (bool, error)) error {
	var compared []string
	ask := false
	for _, name := range t.SystemsOf(t.PactOf(system).Name) {
		st, err := LoadSystemState(t.Tx, name)
		if err != nil {
			return err
		}
		paused, err := isPaused(t, name)
		switch {
		case err != nil:
			return err
		// Skip a table that was not restored or is decided, and do not wait for a paused table.
		case st.Restore == nil, st.Restore.Decided, paused && !st.Restore.Compared:
		case !st.Restore.Compared:
			return nil
		default:
			compared, ask = append(compared, name), ask || st.Restore.Ask
		}
	}
	for _, name := range compared {
		if err := UpdateSystemState(t, name, func(st *SystemState) { st.Restore.Decided, st.Restore.Ask = true, ask }); err != nil {
			return err
		}
	}
	return nil
}

// isUndecided reports whether h is the quiet hold of a missed change, which has not been made to alert.
func isUndecided(h *model.Hold) bool { return h.Code == model.BrakeRestored.Code() && h.Quiet }

// hasMissedMassChange reports whether a table has missed so many changes that somebody may have restored it on purpose, to undo
// them.
func hasMissedMassChange(t *txn.Txn, system string) (bool, error) {
	rows, updated := 0, 0
	var last crdt.RecordID
	err := EachHold(t.Tx, system, nil, func(h model.Hold) error {
		if !isUndecided(&h) || h.Record == last {
			return nil
		}
		// Each row counts once. The hold of a field means that the row has old values.
		if rows, last = rows+1, h.Record; h.Field != "" {
			updated++
		}
		if rows > maxMissedRows {
			return store.ErrStop
		}
		return nil
	})
	if err != nil {
		return false, err
	}
	linked, inactive, err := shadow.Count(t.Tx, system)
	return rows > maxMissedRows || updated >= minMassRows && 100*updated >= massPercent*(linked-inactive), err
}

// AdvanceRestoreCheck does the next part of the work on a restored table whose rows have all been compared. It first gets the
// decision made. It then applies the decision to one batch of holds per call, and ends the check after the last batch. isPaused
// reports whether a table is paused. The decision does not wait for the comparison of a paused table.
func AdvanceRestoreCheck(t *txn.Txn, system string, isPaused func(*txn.Txn, string) (bool, error)) error {
	st, err := LoadSystemState(t.Tx, system)
	if err != nil {
		return err
	}
	if !st.Restore.GetCompared() {
		return nil
	}
	if !st.Restore.Decided {
		t.WakeAt(t.Now + model.MinRetryDelay.Milliseconds())
		return decideRestore(t, system, isPaused)
	}
	var held []model.Hold
	if err := EachHold(t.Tx, system, st.Restore.After, store.Collect(&held, maxSettledPerStep)); err != nil {
		return err
	}
	for i := range held {
		if err := settleMissed(t, held[i], st.Restore.Ask); err != nil {
			return err
		}
	}
	if len(held) == maxSettledPerStep {
		t.WakeAt(t.Now)
		return UpdateSystemState(t, system, func(st *SystemState) { st.Restore.After = Cursor(&held[len(held)-1]) })
	}
	if asks, err := IsBraking(t.Tx, system, model.BrakeRestored); err != nil {
		return err
	} else if asks {
		t.AddEffect(effect.Notice{Kind: effect.NoticeBraked, System: system, Pact: t.BindingOf(system).Pact(), Code: model.BrakeRestored.Code()})
	}
	return UpdateSystemState(t, system, func(st *SystemState) { st.Restore = nil })
}

// settleMissed applies the decision to h, if h is the quiet hold of a missed change. If ask is true, the hold begins to alert.
// Otherwise the row's old state is skipped, so that the missed change is written again. A missed delete always alerts, because a
// delete is never repeated without an operator.
func settleMissed(t *txn.Txn, h model.Hold, ask bool) error {
	if !isUndecided(&h) {
		return nil
	}
	sh, err := t.LoadShadow(h.System, h.Record)
	if err != nil {
		return err
	}
	// Without a shadow, the row is a new row of a replaced table.
	if sh == nil && !ask {
		if err := CloseHold(t, h.System, h.Record, h.Field); err != nil {
			return err
		}
		return EnqueueKey(t, h.System, h.Key)
	}
	// A detached shadow belongs to a deleted row, so the missed change is a delete.
	if ask || sh.State().IsDetached() {
		h.Quiet = false
		return OpenHold(t, h)
	}
	rejection := model.Decision{Field: h.Field, Kind: model.Skipped, AtMillis: t.Now, Code: h.Code, Reason: "a failover has lost the change"}
	if err := Decide(t, h.System, h.Record, rejection); err != nil {
		return err
	}
	return EnqueueKey(t, h.System, sh.Key)
}
