package pipeline

import (
	"cmp"
	"maps"

	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// CanWriteFromShadow reports whether a system rejects every update that was planned from an outdated
// shadow.
func CanWriteFromShadow(c *connectors.Capabilities) bool { return c.Conditional && c.UniqueRevisions }

// WriteFromShadow starts the update of a linked record without reading it, and reports whether it did.
// If not, the caller must queue a read. The record must have no other work pending.
//
// The update is planned as if a read had returned the shadow, and is conditional on the shadow's
// revision, so it fails if the record has an edit that is not captured. Whatever its result, a read
// follows and goes through all stages.
func WriteFromShadow(t *txn.Txn, system string, id crdt.RecordID, key connectors.Key) (started bool, err error) {
	rc := record.NewContext(t, system)
	if rc.Shadow, err = t.LoadShadow(system, id); err != nil || rc.Shadow == nil || rc.Shadow.Key != key {
		return false, err
	}
	if settled, err := isSettled(t, rc); err != nil || !settled {
		return false, err
	}
	planned, err := fields.UpdateFromShadow(t, rc)
	if err != nil || planned.Len() == 0 {
		return false, err
	}
	sh := rc.Shadow
	in := &plan.Intent{Kind: connectors.WriteUpdate, Record: id, Key: key, Revision: sh.Revision, Mark: sh.HistoryID, Fields: planned}
	update := connectors.Write{Kind: connectors.WriteUpdate, Key: key, IfRevision: sh.Revision, Fields: model.Tuple{}}
	for _, w := range planned.All() {
		maps.Copy(update.Fields, w.Writes)
	}
	return true, intents.StartWrite(t, system, 0, in, update)
}

// isSettled reports whether the last read of a record left nothing open, so that another read of the
// same revision would only apply newer registers.
func isSettled(t *txn.Txn, rc *record.Context) (bool, error) {
	sh := rc.Shadow
	if !CanWriteFromShadow(&rc.Sys.Capabilities) || sh.Revision == "" || sh.State() != shadow.Synced || sh.SplitWrites || sh.Partial ||
		sh.Generation != t.Self.Generation || sh.Binding != rc.Sys.Binding.Revision() {
		return false, nil
	}
	life, err := t.DesiredRegister(rc.Key(crdt.FieldLifecycle))
	if err != nil || life.IsZero() || lifecycle.IsDeleted(&life) {
		return false, err
	}
	if open, err := intents.Load(t, rc.System, sh.ID); err != nil || open != nil {
		return false, err
	}
	if late, err := intents.UnconfirmedWrites(t, rc.System, sh.ID); err != nil || len(late) > 0 {
		return false, err
	}
	if held, err := waits.HoldsOfRecord(t.Tx, rc.System, sh.ID); err != nil || len(held) > 0 {
		return false, err
	}
	if cmp.Or(rc.Sys.OnInitialSync, model.InitialSyncNewest) == model.InitialSyncNewest {
		return true, nil
	}
	conflicts, err := inbox.ConflictsOf(t.Tx, life.Op.Key) // that policy may restore the local value of any field
	return len(conflicts) == 0, err
}
