// Package operator carries out the commands of an operator: resolving holds and brakes, linking and
// merging records, pausing systems, and undoing edits. Each handler validates its command and then
// calls the packages that own the state. A refusal is an [effect.CommandResult], not an error. The
// package itself stores nothing in the agent's database.
//
// Within agent, it may import store/..., effect, entries, erasure, event, feed, fields, intents, lifecycle, links,
// migration, model, pipeline, plan, record, refs, scan, txn and waits.
package operator

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/erasure"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/lifecycle"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/migration"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/pipeline"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/scan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/table"
)

// This file handles an operator's three answers to an item of the console's inbox. To acknowledge a hold is to stop its alert. To
// skip a hold is to go without the held change. To release a hold is to retry the change. A few holds ask a question, and the
// operator answers with a choice.
//
// An outgoing hold stops a local change from being sent, and any other hold stops a received change. Likewise, BrakeDeleteOut
// stops local deletions, and BrakeDeleteIn stops received deletions. BrakeRestored stops records that have reverted to an older
// state, as after a restore from a backup. Withdrawn text is text that its author has redacted or removed.

const fieldBusyMessage = "the hub has not confirmed the current value of the field yet; try again shortly"

// HandleResolveHold acknowledges or skips a hold, or applies the operator's choice if the hold asks a question. Skipping a
// conflict gives up the local edit that lost.
func HandleResolveHold(t *txn.Txn, e event.ResolveHoldCommand) error {
	h, ok, err := waits.LoadHold(t, e.System, e.Record, e.Field)
	switch {
	case err != nil:
		return err
	case !ok:
		t.AddEffect(effect.Refuse(effect.RefusedNoHold, "there is no such inbox item; it may have been closed already"))
		return nil
	}
	if e.Choice != "" {
		result, err := choose(t, &h, e)
		t.AddEffect(result)
		return err
	}
	if skipped, err := waits.IsSkipped(t.Tx, &h); err != nil {
		return err
	} else if skipped && !e.Skip { // acknowledging does not undo a skip
		t.AddEffect(effect.CommandResult{AlreadyDone: true})
		return nil
	}
	if e.Skip && h.IsOfMigration() {
		t.AddEffect(effect.Refuse(effect.RefusedWholeRecord, "a change that waits for a migration cannot be skipped; choose one of the item's answers"))
		return nil
	}
	if e.Skip && !h.IsSkippable() {
		t.AddEffect(effect.Refuse(effect.RefusedWholeRecord, "a whole record cannot be skipped; fix the cause and retry it, or acknowledge it"))
		return nil
	}
	if e.Skip && h.IsConflict() {
		var busy bool
		err := pipeline.Run(t, h.System, h.Record, func(p *plan.FieldPlanner) { busy = p.Shadow != nil && plan.Concede(p, h.Field, h.Version) })
		result := effect.CommandResult{}
		if busy {
			result = effect.RefuseForNow(effect.RefusedBusy, fieldBusyMessage)
		}
		t.AddEffect(result)
		return err
	}
	t.AddEffect(effect.CommandResult{})
	return resolveHold(t, &h, e)
}

// choose applies the operator's answer to the question of a hold. The answer either picks the side that wins for one record, or
// says what to do with a system's existing records.
func choose(t *txn.Txn, h *model.Hold, e event.ResolveHoldCommand) (r effect.CommandResult, err error) {
	switch {
	case t.PactOf(h.System) == nil:
		return effect.RefuseUnknownSystem(), nil
	case h.IsOfMigration():
		refusal, err := migration.Answer(t, h, e.Choice, e.By)
		if refusal != "" {
			r = effect.Refuse(effect.RefusedNoHold, refusal)
		}
		return r, err
	case !h.Offers(e.Choice):
		return effect.Refuse(effect.RefusedNoHold, "the inbox item offers no such choice"), nil
	case e.Choice.IsSide():
		return r, approve(t, h, e, model.KeyItem(h.Key))
	}
	refusal, err := links.ChooseForExisting(t, h.System, e.Choice, e.LinkBy)
	if refusal != "" {
		r = effect.Refuse(effect.RefusedNoHold, refusal)
	}
	return r, err
}

// approve stores the operator's approval for a hold, and closes the hold. It queues the given work item,
// whose next attempt will find the approval.
func approve(t *txn.Txn, h *model.Hold, e event.ResolveHoldCommand, it model.Item) error {
	approval := model.Decision{Field: h.Field, Kind: model.Approved, Code: h.Code, Version: h.Version, AtMillis: t.Now, Choice: e.Choice, By: e.By}
	if err := waits.Decide(t, h.System, h.Record, approval); err != nil {
		return err
	}
	if err := waits.CloseHold(t, h.System, h.Record, h.Field); err != nil {
		return err
	}
	return waits.EnqueueNow(t, h.System, it)
}

// resolveHold skips or acknowledges a hold, depending on e.Skip.
func resolveHold(t *txn.Txn, h *model.Hold, e event.ResolveHoldCommand) error {
	// If a sweep or a verification has counted the record as differing, the decision may change that result.
	if err := scan.RecheckHeld(t, h); err != nil {
		return err
	}
	if e.Skip {
		// If the hold asks for the local copy of an erased record to be removed, skipping it keeps that copy.
		if kept, err := erasure.Keep(t, h); err != nil || kept {
			return err
		}
	}
	kind, _ := h.Brake()
	// ofEntry is true if a brake holds the deletion of an entry, such as a comment. That hold must stay open, because only the
	// hold keeps the deletion from being sent.
	ofEntry := h.Field != "" && (kind == model.BrakeDeleteOut || kind == model.BrakeRestored)
	// holdsLocalDelete reports whether h keeps the deletion of a whole local record from being sent.
	holdsLocalDelete := func() bool {
		braked := kind == model.BrakeDeleteOut && !ofEntry
		return braked || h.Code == model.CodeDeletedHere && t.Config.Systems[h.System].KeepsDeletes
	}
	switch {
	// The local record was deleted after an earlier sync had ended, and before this sync began.
	case e.Skip && h.Code == model.CodeDeletedHere && !h.Outgoing:
		return approve(t, h, e, model.RecordItem(h.Record))
	case e.Skip && holdsLocalDelete():
		if err := undeleteParents(t, h); err != nil {
			return err
		}
		return pipeline.Run(t, h.System, h.Record, func(p *plan.FieldPlanner) { lifecycle.SkipLocalDelete(p.Planner, h) })
	case e.Skip && (kind == model.BrakeDeleteIn || h.KeepsDeletedRecord()):
		return pipeline.Run(t, h.System, h.Record, func(p *plan.FieldPlanner) { lifecycle.KeepLocalRecord(p.Planner) })
	}
	// Skipping an edit that the hub has refused just closes its hold. No decision need be stored, because the shadow already has
	// the refused value, so the edit is not captured again.
	skipsRefusedOp := e.Skip && h.Outgoing && !h.Version.IsZero() && !ofEntry
	if !skipsRefusedOp {
		d := model.Decision{Field: h.Field, Kind: model.Acknowledged, AtMillis: t.Now, By: e.By, Reason: e.Reason, Code: h.Code, Version: h.Version}
		if e.Skip {
			d.Kind = model.Skipped
		}
		if err := waits.Decide(t, h.System, h.Record, d); err != nil {
			return err
		}
	} else if err := waits.CloseHold(t, h.System, h.Record, h.Field); err != nil {
		return err
	}
	record := h.Record
	// If the system has refused a comment, later comments of the same ticket may be waiting for it, so the ticket is queued.
	if h.IsRefusal() {
		record = h.Refusal.Parent
	}
	// Only two skips need another read: the skip of a local change, and the skip of a refused entry of another record.
	if !e.Skip || !h.Outgoing && record == h.Record {
		return nil
	}
	if ofEntry { // the read of the entry's record notes the decision in the pact
		return waits.EnqueueKey(t, h.System, h.Key)
	}
	if kind == model.BrakeRestored && h.Field == "" {
		if err := undeleteParents(t, h); err != nil {
			return err
		}
		return waits.EnqueueKey(t, h.System, h.Key) // the new row of a replaced table has no link
	}
	return waits.EnqueueIfLinked(t, h.System, record)
}

// HandleReleaseHold closes a hold and retries the held change. It undoes an acknowledgment or a skip.
func HandleReleaseHold(t *txn.Txn, e event.ReleaseHoldCommand) error {
	h, ok, err := waits.LoadHold(t, e.System, e.Record, e.Field)
	if err != nil || !ok {
		return err
	}
	// The hold only reports that the agent has dropped an op from the feed.
	if h.IsDropReport() { // there is no change to retry
		return waits.CloseHold(t, e.System, e.Record, e.Field)
	}
	// Forget the operator's earlier decision. Some holds stay open below, and then alert again even if they were acknowledged.
	if err := waits.Decide(t, e.System, e.Record, model.Decision{Field: e.Field}); err != nil {
		return err
	}
	// The hold reports that another system no longer has the record. Only that system's site can end the absence.
	if links.IsAbsence(h.Field) {
		return links.UpdateAbsenceHold(t, e.System, e.Record, e.Field)
	}
	// Only equal values or a choice end the hold of a migration.
	if h.IsOfMigration() {
		return migration.Requeue(t, &h)
	}
	// The hold asks what to do with the records that both systems had before the sync. Check whether that question still applies.
	if h.Code == model.CodeExisting {
		return links.RecheckExisting(t, e.System)
	}
	// Another system still has text that was withdrawn here. Only that system's site can end this hold.
	if h.Code == model.CodeEntryKeptElsewhere {
		return nil
	}
	// The local record still has withdrawn text, or another value than the other side. The hold ends only when a read shows otherwise.
	if h.Code == model.CodeEntryNotRemoved && h.Field != "" || h.Code == model.CodeInitialMismatch {
		return waits.EnqueueKey(t, e.System, h.Key)
	}
	if err := waits.CloseForRetry(t, &h); err != nil {
		return err
	}
	if err := resetBackoffOfHold(t, &h); err != nil {
		return err
	}
	// This brake has stopped a single field that kept changing back and forth.
	if h.Code == model.BrakeSyncLoop.Code() {
		return fields.ResetLoop(t, e.System, e.Record, e.Field, h.Key)
	}
	sh, err := t.LoadShadow(e.System, e.Record)
	if err != nil {
		return err
	}
	switch {
	// The edit behind a conflict was already emitted and has lost, so it must not be captured again.
	case h.IsConflict(),
		sh == nil && h.Key != "":
		return waits.EnqueueKey(t, e.System, h.Key)
	case sh == nil:
		return waits.EnqueueRecord(t, e.System, e.Record)
	}
	// By releasing the hold, the operator declares that the key still names the same record.
	if h.Code == model.CodeKeyReused {
		// KeySpace changes when a system may have reused its keys, as after a table was truncated. "" accepts any key space.
		sh.KeySpace = ""
		t.MarkShadowDirty(e.System, sh)
	}
	if sh.Fields.Has(e.Field) && h.Outgoing && h.Code != model.BrakeRestored.Code() {
		sh.Fields.Edit(e.Field).Observed = "" // capture the current value as an edit again
		t.MarkShadowDirty(e.System, sh)
	}
	return waits.EnqueueKey(t, e.System, sh.Key)
}

// resetBackoffOfHold resets the backoff of everything that a hold may be waiting for:
// the read or the create of its record, and the transfer of its file.
func resetBackoffOfHold(t *txn.Txn, h *model.Hold) error {
	if err := waits.ResetBackoff(t, h.System, model.RecordItem(h.Record)); err != nil {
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
	if err := waits.ResetBackoff(t, h.System, model.KeyItem(key)); err != nil {
		return err
	}
	return waits.ResetBackoff(t, table.TransferQueue(h.System), model.FetchFileItem(parent, h.Record))
}
