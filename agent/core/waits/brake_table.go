package waits

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Applications change any number of rows an hour, so the brakes of a table have no hourly limits by default. They act as guards
// instead, against an accident such as a DELETE or UPDATE without WHERE. The driver compares a random sample of rows with their
// shadows, and passes the result to [HandleSampled].
//
// A guard engages when a sample shows that most rows were edited, or when the table has lost over half of its rows; see
// brake_loss.go. The guard is then reading: it holds the statement's rows as the agent reads them. It disengages once all those
// rows have been read. Their holds stay until an operator decides, or until the rows are as before.
//
// A guard's SettledMillis is the time since which the samples have shown no unread rows of its statement, or 0 while they still do.

const (
	// mostRowsPercent is the share of a sample that counts as most rows.
	mostRowsPercent = 80
	// minRowsForChange is the smallest table in which an edit of most rows engages a guard.
	minRowsForChange = 1000
	// noisePercent is the share of a sample that may differ only because a busy application has just changed those rows.
	noisePercent = 5
)

var guardKinds = [...]model.BrakeKind{model.BrakeDeleteOut, model.BrakeChangeOut}

// isMostRows reports whether n rows are most of the sample s.
func isMostRows(s *model.Sample, n int) bool { return n > 0 && 100*n >= mostRowsPercent*s.Size }

// massEdited returns the fields of an edit that has changed most rows of a table, or nil if there is no such edit.
// rows is the number of synced rows.
func massEdited(s *model.Sample, rows int) (fields []string) {
	if rows < minRowsForChange || !isMostRows(s, s.Changed) {
		return nil
	}
	for _, f := range lists.SortedKeys(s.Edited) {
		// A field that differs in a single row is not taken for a part of the statement.
		if s.Edited[f] > 1 {
			fields = append(fields, string(f))
		}
	}
	return fields
}

// HandleSampled engages a guard if most rows of a table are gone or were edited, so that none of those changes is sent.
// If the binding sets an hourly limit, that limit applies in place of the guard. HandleSampled also disengages a guard whose
// rows have been read.
func HandleSampled(t *txn.Txn, e event.Sampled) error {
	if t.PactOf(e.System) == nil {
		return nil
	}
	if err := engageGuards(t, e.System, &e.Sample); err != nil {
		return err
	}
	for _, kind := range guardKinds {
		if err := advanceGuard(t, e.System, kind, &e.Sample); err != nil {
			return err
		}
	}
	return nil
}

// engageGuards engages the guard against mass edits, the guard against mass deletes, or both, if the sample s calls for it.
func engageGuards(t *txn.Txn, system string, s *model.Sample) error {
	linked, inactive, err := shadow.Count(t.Tx, system)
	if err != nil {
		return err
	}
	rows := linked - inactive
	if fields := massEdited(s, rows); fields != nil && t.Config.GuardsEdits(system) {
		if err := engageGuard(t, system, model.BrakeChangeOut, s, fields); err != nil {
			return err
		}
	}
	return askIfMostAreAbsent(t, system, int64(s.Absent))
}

// EngageOutgoing engages a brake of a table as a guard. It does nothing for BrakeDeleteOut if the system does not send deletes
// anyway.
func EngageOutgoing(t *txn.Txn, system string, kind model.BrakeKind) error {
	if kind == model.BrakeDeleteOut && !t.Config.SendsDeletes(system) {
		return nil
	}
	return engageGuard(t, system, kind, nil, nil)
}

// engageGuard engages a guard for one statement. For an edit, fields lists the fields that the statement has changed in the
// sample s. For a delete, s and fields are nil. engageGuard does nothing if the guard is still reading the same statement, which
// an operator may have approved already. A statement counts as new if the samples had stopped showing the earlier statement, or
// if it has changed a further field in most rows.
func engageGuard(t *txn.Txn, system string, kind model.BrakeKind, s *model.Sample, fields []string) error {
	st, err := brakeRow(system, kind).Load(t.Tx)
	if err != nil {
		return err
	}
	if old := st.Guard; old.GetReading() {
		isOther := func(f string) bool { return !slices.Contains(old.Fields, f) && isMostRows(s, s.Edited[crdt.Field(f)]) }
		if old.SettledMillis == 0 && !slices.ContainsFunc(fields, isOther) {
			return nil
		}
		fields = lists.SortedSet(slices.Concat(old.Fields, fields))
		st.Engaged = false // an approval of the earlier statement must not cover this one
	}
	return engage(t, system, kind, st, &agentv1.Guard{Reading: true, Fields: fields})
}

// advanceGuard disengages a guard once all rows of its statement have been read. Three conditions must be met. Two samples in a
// row show no unread rows of the statement. A listing that began after the first of these samples has reached its end. The
// listed rows have been read.
func advanceGuard(t *txn.Txn, system string, kind model.BrakeKind, s *model.Sample) error {
	st, err := brakeRow(system, kind).Load(t.Tx)
	if err != nil || !st.Guard.GetReading() {
		return err
	}
	state, err := LoadSystemState(t.Tx, system)
	if err != nil {
		return err
	}
	next := &agentv1.Guard{Reading: true, Fields: st.Guard.Fields}
	switch settled := st.Guard.SettledMillis; {
	case 100*countUnread(s, st.Guard) > noisePercent*s.Size: // the statement still shows, so SettledMillis is reset
	// This is the first sample without the statement, or the clock was set back.
	case settled == 0 || settled > t.Now:
		next.SettledMillis = t.Now
	// No listing has been completed since that sample.
	case state.ListedMillis < settled:
		return nil
	default:
		if unread, err := HasUnreadLinked(t, system); err != nil || unread {
			return err
		}
		if pending, err := hasPendingDelete(t, system); err != nil || pending && kind == model.BrakeDeleteOut {
			return err
		}
		st.Engaged, next = false, &agentv1.Guard{}
	}
	st.Guard = next
	return brakeRow(system, kind).Put(t.Tx, st)
}

// hasPendingDelete reports whether a linked row was deleted, and that delete has not reached the brake yet. The row's read may
// have failed, or the agent may be waiting for the row to appear under another key.
func hasPendingDelete(t *txn.Txn, system string) (bool, error) {
	return hasKeyItem(t, system, func(key connectors.Key) (bool, error) {
		if deleted, err := HasTombstone(t, system, key); err != nil || !deleted {
			return false, err
		}
		sh, err := t.ShadowByKey(system, key)
		if err != nil || sh == nil || sh.State() != shadow.Synced {
			return false, err
		}
		h, held, err := LoadHold(t, system, sh.ID, "")
		return !held || h.Code == model.CodeMaybeMoved, err
	})
}

// countUnread returns how many rows of a sample may have been changed by a guard's statement, and have not been read yet.
func countUnread(s *model.Sample, guard *agentv1.Guard) (n int) {
	if len(guard.Fields) == 0 {
		return s.Missing
	}
	for _, f := range guard.Fields {
		n = max(n, s.Edited[crdt.Field(f)])
	}
	return n
}

// IsGuardReading reports whether a guard of a table needs further samples to find the end of its statement.
func IsGuardReading(tx store.Tx, system string) (bool, error) {
	for _, kind := range guardKinds {
		if st, err := brakeRow(system, kind).Load(tx); err != nil || st.Guard.GetReading() {
			return err == nil, err
		}
	}
	return false, nil
}

// MassEditedFields returns the fields of the mass edit that is being read in a table, or nil. The caller must not modify them.
func MassEditedFields(t *txn.Txn, system string) ([]string, error) {
	st, err := brakeRow(system, model.BrakeChangeOut).Load(t.Tx)
	return st.GetGuard().GetFields(), err
}

// ApproveStatement lets the remaining rows of a guard's statement pass. It does nothing unless the brake is a guard that is
// reading.
func ApproveStatement(t *txn.Txn, system string, kind model.BrakeKind) error {
	st, err := brakeRow(system, kind).Load(t.Tx)
	if err != nil || !st.Guard.GetReading() {
		return err
	}
	st.Engaged = false
	return brakeRow(system, kind).Put(t.Tx, st)
}

// GuardState is the state of a brake as a guard.
type GuardState uint8

// The values of GuardState.
const (
	NoGuard       GuardState = iota // the brake has not engaged, or did so at an hourly limit
	GuardStopping                   // the guard holds the rows of its statement as they are read
	GuardApproved                   // the guard lets the rest of its statement pass
	GuardRead                       // the statement's rows have been read, and may still have holds
)

// GuardStateOf returns the state of a brake as a guard.
func GuardStateOf(tx store.Tx, system string, kind model.BrakeKind) (GuardState, error) {
	st, err := brakeRow(system, kind).Load(tx)
	switch {
	case st.GetGuard() == nil:
		return NoGuard, err
	case !st.Guard.Reading:
		return GuardRead, err
	case st.Engaged:
		return GuardStopping, err
	}
	return GuardApproved, err
}
