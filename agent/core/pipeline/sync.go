package pipeline

import (
	"errors"
	"maps"

	"github.com/entente-sync/entente/agent/core/children"
	"github.com/entente-sync/entente/agent/core/conflicts"
	"github.com/entente-sync/entente/agent/core/creates"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/fields/counters"
	"github.com/entente-sync/entente/agent/core/fields/sets"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/ops"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// reconcileRecord brings a local record in line with its registers. It adopts the versions that the
// record already has, and starts at most one write for the rest.
func reconcileRecord(t *txn.Txn, rc *record.Context) error {
	life, err := t.DesiredRegister(rc.Key(crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	if life.IsZero() { // only partly shared before the outbox was lost
		_, _, err := ops.Emit(t, ops.Spec{
			Key: rc.Key(crdt.FieldLifecycle), Value: crdt.Lifecycle{}.Value(), System: rc.System, Ahead: rc.ClockAhead,
			When: model.EditTime{At: rc.Rec.Created, Class: crdt.EvidenceHistory},
		})
		return errors.Join(err, queue.EnqueueNow(t, rc.System, queue.KeyItem(rc.Rec.Key)))
	}
	if l, err := crdt.DecodeLifecycle(life.Op.Value); err == nil && l.Deleted {
		if rc.Pact.CheckFeedOp(&life.Op) != "" || len(rc.Debounced) > 0 { // debounced edits are emitted first
			return nil
		}
		return lifecycle.ApplyRemoteDelete(t, rc, &life, &l)
	}
	if rc.Restored {
		rc.Shadow.Detached = false
		t.MarkShadowDirty(rc.System, rc.Shadow)
	}
	if h, ok, err := holds.Load(t, rc.System, rc.Shadow.ID, ""); err != nil {
		return err
	} else if ok && h.Code == holds.CodeDeletedElsewhere { // undeleted
		if err := holds.Close(t, rc.System, rc.Shadow.ID, ""); err != nil {
			return err
		}
	}
	if err := conflicts.ApplyPolicies(t, rc); err != nil {
		return err
	}
	if opened, err := children.WriteEntriesFirst(t, rc); err != nil || opened {
		return err
	}
	in := &intents.Intent{
		Kind: connectors.WriteUpdate, Record: rc.Shadow.ID, Key: rc.Rec.Key,
		Revision: rc.Rec.Revision, Mark: model.LastMark(rc.Rec.History), Fields: map[crdt.Field]intents.Field{},
	}
	writes := model.Tuple{}
	for _, f := range rc.Sys.Binding.Fields() {
		w, ok, err := fields.KindOf(rc.Pact, f).Plan(t, rc, f)
		if err != nil {
			return err
		}
		if !ok || rc.Shadow.SplitWrites && len(in.Fields) > 0 {
			continue
		}
		in.Fields[f] = w
		maps.Copy(writes, w.Writes)
	}
	if len(in.Fields) == 0 {
		if rc.Shadow.SplitWrites {
			rc.Shadow.SplitWrites = false
			t.MarkShadowDirty(rc.System, rc.Shadow)
		}
		return children.Reconcile(t, rc)
	}
	w := connectors.Write{Kind: connectors.WriteUpdate, Key: rc.Rec.Key, Fields: writes}
	if rc.Sys.Capabilities.Conditional {
		w.IfRevision = rc.Rec.Revision
	}
	wholeSet, wholeNumber := sets.Collapse(rc, &w), counters.ConvertToDeltas(rc, &w)
	if (wholeSet || wholeNumber) && w.IfRevision == "" { // without a revision, replacing a set or counter could lose an edit
		return queue.RetryLater(t, rc.System, queue.KeyItem(rc.Rec.Key), t.Attempts, 0)
	}
	return intents.StartUnguardedWrite(t, rc.System, in, w, fields.UnguardedFields(rc, &w))
}

// syncRecord confirms a linked record's pending write, captures local edits, then applies remote
// changes. Capture comes first so that no edit is overwritten.
func syncRecord(t *txn.Txn, rc *record.Context) error {
	if left, err := shadow.DropLeftoverEntries(t.Tx, rc.System, rc.Shadow.ID); err != nil || left {
		return errors.Join(err, queue.EnqueueNow(t, rc.System, queue.KeyItem(rc.Rec.Key)))
	}
	record.SaveNumber(t, rc)
	if paused, err := lifecycle.ApplyRestriction(t, rc); err != nil || paused {
		return err
	}
	if err := sets.Expand(t, rc, rc.Shadow.ID); err != nil {
		return err
	}
	if held, err := lifecycle.HoldReusedKey(t, rc); err != nil || held {
		return err
	}
	if err := fields.ForgetRecreatedFields(t, rc); err != nil {
		return err
	}
	if rc.Shadow.Scope == shadow.InScope {
		if restored, err := lifecycle.DetectRestore(t, rc); err != nil || restored {
			return err
		}
	}
	if rc.Rec.Deleted {
		return lifecycle.CaptureDelete(t, rc)
	}
	if err := lifecycle.MarkPresent(t, rc); err != nil || rc.Shadow.Detached && !rc.Restored {
		return err
	}
	if err := discardStaleShadow(t, rc); err != nil {
		return err
	}
	if err := refs.WakeReferrers(t, rc); err != nil {
		return err
	}
	in, err := intents.Load(t, rc.System, rc.Shadow.ID)
	if err != nil {
		return err
	}
	before, wroteEntry := maps.Clone(rc.Shadow.Fields), needsCheckpoint(rc, in)
	if rc.Unconfirmed, err = intents.UnconfirmedWrites(t, rc.System, rc.Shadow.ID); err != nil {
		return err
	}
	if err := fields.DetectLateUpdates(t, rc, in); err != nil {
		return err
	}
	if err := fields.ReplayForgottenWrites(t, rc, in); err != nil {
		return err
	}
	if in != nil && !in.AwaitsDriver() {
		if in, err = confirmWrite(t, rc, in); err != nil {
			return err
		}
	}
	if outOfScope, err := lifecycle.UpdateScope(t, rc, in); err != nil || outOfScope {
		return err
	}
	if err := fields.Rebind(t, rc, in); err != nil {
		return err
	}
	if err := publishNumber(t, rc); err != nil {
		return err
	}
	if err := fields.Capture(t, rc, in); err != nil {
		return err
	}
	if err := fields.DiscardSkippedEdits(t, rc, in); err != nil {
		return err
	}
	if err := children.Capture(t, rc, in); err != nil {
		return err
	}
	if err := record.ExpireUnconfirmed(t, rc); err != nil {
		return err
	}
	rc.Shadow.Revision, rc.Shadow.Updated = record.ReliableRevision(t, rc), model.Millis(rc.Rec.Updated)
	rc.Shadow.HistoryID, rc.Shadow.Generation, rc.Shadow.Created = model.LastMark(rc.Rec.History), t.Self.Generation, model.Millis(rc.Rec.Created)
	t.MarkShadowDirty(rc.System, rc.Shadow)
	if in == nil { // one write at a time
		deleting, err := children.RemoveDuplicateEntry(t, rc)
		if err == nil && !deleting {
			err = reconcileRecord(t, rc)
		}
		if err != nil {
			return err
		}
	}
	if err := publishHolds(t, rc); err != nil {
		return err
	}
	return saveCheckpoint(t, rc, before, wroteEntry && in == nil)
}

// confirmWrite determines the outcome of a write from the record's current state. It returns the
// intent if that stays open.
func confirmWrite(t *txn.Txn, rc *record.Context, in *intents.Intent) (*intents.Intent, error) {
	if in.IsEntryWrite() {
		return children.ConfirmWrite(t, rc, in)
	}
	if in.AppliesDelete() {
		return lifecycle.ConfirmDeleteWrite(t, rc, in)
	}
	if in.MayExist {
		return nil, intents.Delete(t, rc.System, in)
	}
	if in.Kind == connectors.WriteCreate {
		if err := creates.SwapLateCreate(t, rc, in); err != nil {
			return nil, err
		}
	}
	for _, f := range intents.SortedFields(in.Fields) {
		if err := fields.KindOf(rc.Pact, f).Confirm(t, rc, f, in); err != nil {
			return nil, err
		}
	}
	if in.Kind == connectors.WriteCreate {
		if err := fields.ConfirmUnsetFields(t, rc, in); err != nil {
			return nil, err
		}
		t.AddEffect(effect.Notice{Kind: effect.NoticeCreated, System: rc.System, Pact: rc.Pact.Name, Record: rc.Shadow.ID})
		rc.JournalField(t, "", journal.Created, crdt.OpID{}, "")
	} else {
		t.AddEffect(effect.Notice{Kind: effect.NoticeUpdated, System: rc.System, Pact: rc.Pact.Name, Record: rc.Shadow.ID})
	}
	return nil, intents.Delete(t, rc.System, in)
}
