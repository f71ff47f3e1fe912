package pipeline

import (
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// Select marks an unlinked record as selected for sharing, by a backfill or an operator.
func Select(t *txn.Txn, system string, key connectors.Key) error {
	return table.SelectedRecords.At(system, string(key)).Put(t.Tx, nil)
}

// SelectForBackfill marks an old unlinked record as selected by a backfill. The mark outlasts the
// job, because a brake may hold the record for longer.
func SelectForBackfill(t *txn.Txn, system string, rec *connectors.Record) error {
	sys := t.Config.Systems[system]
	if _, linked, err := t.RecordByKey(system, rec.Key); err != nil || linked || !sys.PredatesBackfill(rec) || sys.Manual || rec.IsTrial() {
		return err
	}
	return Select(t, system, rec.Key)
}

// awaitsBackfill reports whether a record is old, and neither a backfill nor a reference from a record
// of another type has selected it.
func awaitsBackfill(t *txn.Txn, rc *record.Context) (bool, error) {
	if !rc.Sys.PredatesBackfill(rc.Rec) {
		return false, nil
	}
	selected, err := table.SelectedRecords.At(rc.System, string(rc.Rec.Key)).Exists(t.Tx)
	if err != nil || selected {
		return false, err
	}
	awaited, err := refs.IsAwaited(t, rc.System, rc.Rec.Key)
	return !awaited, err
}

// markBackfill emits the backfill register of a record that is being shared, unless a live edit
// caused the sharing.
func markBackfill(t *txn.Txn, rc *record.Context) error {
	times, err := intents.LoadBackfillTimes(t, rc.System)
	if err != nil {
		return err
	}
	updatedMillis := model.Millis(rc.Rec.Updated)
	if rc.ClockAhead.Abs() >= plan.MinClockCorrection {
		updatedMillis -= rc.ClockAhead.Milliseconds()
	}
	mark, needed := links.BackfillMark(t, rc)
	if !needed && (rc.Rec.Updated.IsZero() || updatedMillis >= times.BeforeMillis) {
		return nil
	}
	key := rc.Key(crdt.BackfillField(t.Config.Site, t.Config.Agent))
	r, err := t.DesiredRegister(key)
	if err != nil || !r.IsZero() {
		return err
	}
	_, _, err = record.EmitOp(t, record.OpSpec{Key: key, Value: mark, System: rc.System, When: plan.EditTime{Class: crdt.EvidencePoll}})
	return err
}

// awaitsRequest reports whether a record is shared only on request, and nobody has made one. That applies to all records
// of a manual system, and to those of a trial, which must reach only the sync that is tried.
func awaitsRequest(t *txn.Txn, rc *record.Context) (bool, error) {
	if !rc.Sys.Manual && !rc.Rec.IsTrial() {
		return false, nil
	}
	requested, err := table.SelectedRecords.At(rc.System, string(rc.Rec.Key)).Exists(t.Tx)
	return !requested, err
}
