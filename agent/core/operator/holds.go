package operator

import (
	"errors"

	"github.com/entente-sync/entente/agent/core/brakes"
	"github.com/entente-sync/entente/agent/core/conflicts"
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/loops"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/txn"
)

func HandleResolveHold(t *txn.Txn, e event.ResolveHoldCommand) error {
	h, ok, err := holds.Load(t, e.System, e.Record, e.Field)
	switch {
	case err != nil:
		return err
	case !ok:
		t.AddEffect(effect.CommandResult{Refusal: effect.Refusal{Code: effect.RefusedNoHold, Message: "nothing is held there; it may have been mended"}})
		return nil
	}
	if skipped, err := holds.IsSkipped(t.Tx, &h); err != nil {
		return err
	} else if skipped && !e.Skip { // acknowledging does not undo a skip
		t.AddEffect(effect.CommandResult{AlreadyDone: true})
		return nil
	}
	if _, braked := holds.BrakeKindOf(&h); e.Skip && h.Field == "" && !braked && h.Code != holds.CodeDeletedElsewhere {
		t.AddEffect(effect.CommandResult{Refusal: effect.Refusal{Code: effect.RefusedWholeRecord, Message: "a whole record is held, which cannot be skipped"}})
		return nil
	}
	if e.Skip && holds.IsConflict(&h) {
		busy, err := conflicts.Concede(t, &h)
		result := effect.CommandResult{}
		if busy {
			result.Refusal = effect.Refusal{Code: effect.RefusedBusy, Message: "what stands in the field is still on its way between this agent and the hub", Temporary: true}
		}
		t.AddEffect(result)
		return err
	}
	t.AddEffect(effect.CommandResult{})
	return resolveHold(t, &h, e)
}

// resolveHold skips or acknowledges a hold, depending on e.Skip.
func resolveHold(t *txn.Txn, h *holds.Hold, e event.ResolveHoldCommand) error {
	kind, _ := holds.BrakeKindOf(h)
	ofEntry := h.Field != "" && (kind == model.BrakeDeleteOut || kind == model.BrakeRestored) // only the hold keeps the deletion of an entry from being sent
	switch {
	case e.Skip && kind == model.BrakeDeleteOut && !ofEntry:
		return lifecycle.SkipLocalDelete(t, h)
	case e.Skip && (kind == model.BrakeDeleteIn || h.Code == holds.CodeDeletedElsewhere):
		return lifecycle.KeepLocalRecord(t, h)
	}
	if !e.Skip || !h.Outgoing || h.Version.IsZero() || ofEntry {
		w := holds.Resolution{Skip: e.Skip, AtMillis: t.Now, By: e.By, Reason: e.Reason, Code: h.Code, Version: h.Version}
		if err := holds.Resolve(t, h.System, h.Record, h.Field, w); err != nil {
			return err
		}
	} else if err := holds.Close(t, h.System, h.Record, h.Field); err != nil { // the shadow already has the value that the hub refused
		return err
	}
	if !e.Skip || !h.Outgoing {
		return nil
	}
	sh, err := t.LoadShadow(h.System, h.Record)
	if err != nil || sh == nil {
		return err
	}
	return queue.EnqueueNow(t, h.System, queue.KeyItem(sh.Key))
}

// resetBackoffOfHold resets the backoff of everything that a hold may be waiting for:
// the read or the create of its record, and the transfer of its file.
func resetBackoffOfHold(t *txn.Txn, h *holds.Hold) error {
	if err := queue.ResetBackoff(t, h.System, queue.RecordItem(h.Record)); err != nil {
		return err
	}
	key := h.Key
	sh, err := t.LoadShadow(h.System, h.Record)
	if err != nil {
		return err
	}
	if sh != nil {
		key = sh.Key
	}
	parent, _, err := t.RecordByKey(h.System, key)
	if err != nil {
		return err
	}
	return errors.Join(queue.ResetBackoff(t, h.System, queue.KeyItem(key)), queue.ResetBackoff(t, queue.TransferQueue(h.System), queue.FetchFileItem(parent, h.Record)))
}

// HandleReleaseHold closes a hold and retries the held change.
func HandleReleaseHold(t *txn.Txn, e event.ReleaseHoldCommand) error {
	h, ok, err := holds.Load(t, e.System, e.Record, e.Field)
	if err != nil || !ok {
		return err
	}
	if links.IsAbsence(h.Field) { // only the other site can end it
		return links.UpdateAbsenceHold(t, e.System, e.Record, e.Field)
	}
	if err := holds.Close(t, e.System, e.Record, e.Field); err != nil {
		return err
	}
	if err := resetBackoffOfHold(t, &h); err != nil {
		return err
	}
	kind, braked := holds.BrakeKindOf(&h)
	if (h.Code == holds.CodeLinkUnreadable || h.Code == holds.CodeUnrecognized) && h.Outgoing {
		kind, braked = brakes.PassKindLink, true
	}
	if kind == model.BrakeSyncLoop {
		return loops.Reset(t, e.System, e.Record, e.Field, h.Key)
	}
	if braked {
		if err := brakes.GrantPass(t, kind, &h); err != nil {
			return err
		}
	}
	sh, err := t.LoadShadow(e.System, e.Record)
	if err != nil {
		return err
	}
	switch {
	case holds.IsConflict(&h): // the edit was already emitted, and lost
		return queue.EnqueueAt(t, e.System, queue.KeyItem(h.Key), t.Now)
	case sh == nil && h.Key != "":
		return queue.EnqueueAt(t, e.System, queue.KeyItem(h.Key), t.Now)
	case sh == nil:
		return queue.EnqueueAt(t, e.System, queue.RecordItem(e.Record), t.Now)
	}
	if h.Code == holds.CodeKeyReused {
		sh.KeySpace = ""
		t.MarkShadowDirty(e.System, sh)
	}
	if f, ok := sh.Fields[e.Field]; ok && h.Outgoing {
		f.Observed = nil // capture the current value as an edit again
		sh.Fields[e.Field] = f
		t.MarkShadowDirty(e.System, sh)
	}
	return queue.EnqueueAt(t, e.System, queue.KeyItem(sh.Key), t.Now)
}
