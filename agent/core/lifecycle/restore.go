package lifecycle

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
)

// This file handles a linked record whose system has gone back in time, or has given its key to another record. For example,
// after a help desk is restored from last night's backup, a ticket has yesterday's status again. Sending that status as an edit
// would undo today's work at every site. [DetectRestore] holds such a record, and an operator then decides: approving the hold
// shares the older state, and skipping it writes the pact's values again. The rules for the rows of a table are in
// restore_row.go.
//
// [HoldReusedKey] handles a key that may name another record now, as after a table was truncated.

// A RestoreResult is the outcome of [DetectRestore].
type RestoreResult uint8

// The values of RestoreResult.
const (
	RestoreNone     RestoreResult = iota // the read can be synced as usual
	RestorePending                       // the read must not be synced: the record is held, or is read again
	RestoreAccepted                      // an operator accepted the older state, which counts as an edit
)

// RestoreInput is what [DetectRestore] reads: a linked record with its fields and its entries.
type RestoreInput struct {
	*plan.Planner
	Fields  *plan.FieldPlanner
	Entries *entries.Planner
	// KeyUsedBefore is true if an earlier row had this row's primary key. It is set only in a table that has just gone back in time.
	KeyUsedBefore bool
}

// DetectRestore holds a record that is in an older state than at the last read, as after its system was restored from a backup.
// The old values are not edits, and a write would be based on state that no longer exists. The hold closes by itself if the
// record matches its shadow again, as it does after a stale read from a replica.
//
// A row is not held as a whole: only the changes that its database has missed are held. Paused records are not checked.
func DetectRestore(p *RestoreInput) RestoreResult {
	if p.Shadow.State().IsPaused() {
		return RestoreNone
	}
	if plan.IsReplacedRecord(p.Context) {
		message := "this key now belongs to a different record; nothing is sent or received"
		if advice := p.Sys.Capabilities.ReplacedAdvice; advice != "" {
			message += "; " + advice
		}
		p.OpenHold(p.OutgoingHold(model.CodeReplaced, message))
		return RestorePending
	}
	// A system with permanent keys needs no such hold, but the hold may have been opened before the keys were declared permanent.
	if p.Sys.Capabilities.PermanentKeys {
		p.CloseHoldWithCode(p.Shadow.ID, model.CodeReplaced)
	}
	if p.Sys.Capabilities.Table {
		return detectRestoredRow(p)
	}
	h, _ := p.Hold(p.Shadow.ID, "")
	held := h.Code == model.BrakeRestored.Code() || h.Code == model.CodeReplaced
	if !held && !plan.IsOlderThanShadow(p.Context) && !isRestoreApproved(p.Planner) {
		return RestoreNone
	}
	// The record's entries and fields equal its shadow, so nothing was lost, and neither a hold nor an approval is needed.
	if !entries.CollectionsDiffer(p.Entries) && !p.Rec.Deleted && !plan.DiffersFromShadow(p.Context, nil) {
		if held {
			p.CloseHold(p.ID, "")
		} else if isRestoreApproved(p.Planner) {
			p.DropApproval(p.ID, "")
		}
		return RestoreNone
	}
	// Unless an operator has skipped the hold, the record is held or approved. After a skip, the pact's values are written again.
	if !held || !p.IsSkipped(&h) {
		return applyRestoreBrake(p.Entries, held)
	}
	if discardRestoredState(p) {
		return RestorePending
	}
	return RestoreNone
}

// forgetWrites drops the open write and the suspended write of a record, because they concern a state that is gone. If a write is
// in flight, it schedules another read instead, and waiting is true.
func forgetWrites(p *plan.Planner) (waiting bool) {
	in := p.Record(p.ID).Write
	if in != nil {
		if in.AwaitsDriver() {
			p.WaitBriefly("a write of the record is in flight")
			return true
		}
		p.CloseWrite(in)
	}
	// A suspended delete would be resumed later, and make the restored row look like a new one with the same key.
	p.DropSuspended()
	return false
}

// applyRestoreBrake holds a restored record, or accepts its state if an operator has approved the hold. held is true if the
// record has the hold already.
func applyRestoreBrake(p *entries.Planner, held bool) RestoreResult {
	approval := p.Record(p.ID).Holds.Approval("")
	switch stopped := p.ApplyBrake(model.BrakeRestored, p.OutgoingHold("", "the system shows an older state of this record than before, as after a restored backup")); {
	case stopped && held:
		return RestorePending
	case stopped:
		p.WaitUntil(p.Now+max(p.Sys.Capabilities.MaxStaleness, model.MinRetryDelay).Milliseconds(), "the read that showed an older state may have been stale")
		return RestorePending
	// An operator has approved, and this call repairs a batch of entry links. If more links remain, the approval, which ApplyBrake
	// has used up, is stored again for the next read.
	case entries.RelinkEntries(p, false):
		p.Decide(p.ID, approval)
		return RestorePending
	}
	p.EditShadow().HistoryID = plan.LastMark(p.Rec.History)
	return RestoreAccepted
}

// isRestoreApproved reports whether an operator has approved the older state of a restored record. The approval matters even if
// the record no longer looks restored, because a later edit may hide the signs of the restore.
func isRestoreApproved(p *plan.Planner) bool {
	return p.Record(p.ID).Holds.Approval("").Approves(&model.Hold{Code: model.BrakeRestored.Code()})
}

// discardRestoredState resets the shadow of a restored record, so that the pact's values overwrite the local values. more is true
// if this takes another read, because a write is in flight or entries.RelinkEntries needs another batch.
func discardRestoredState(p *RestoreInput) (more bool) {
	if forgetWrites(p.Planner) || entries.RelinkEntries(p.Entries, true) {
		return true
	}
	// A deleted row that is back counts as existing, so that the pact's delete is applied to it again.
	if p.Sys.Capabilities.Table && p.Shadow.State().IsDetached() {
		p.Transition(shadow.OnLocalUndelete)
	}
	plan.DiscardLocal(p.Fields)
	excuseRestoreTime(p.Planner)
	p.EditShadow().HistoryID = plan.LastMark(p.Rec.History)
	p.CloseHold(p.Shadow.ID, "")
	return false
}

// excuseRestoreTime lets the pact's delete apply to a restored row. The row has the commit time of the restore, which
// changedSinceDelete would take for a user's change.
func excuseRestoreTime(p *plan.Planner) {
	if life := p.Life(p.ID); !p.Sys.Capabilities.Table || p.Rec.Deleted || life.IsZero() || !plan.IsDeleted(&life) {
		return
	}
	for _, f := range p.Shadow.Fields.Keys() {
		p.EditShadow().Fields.Edit(f).WroteMillis = model.Millis(p.Rec.Updated)
	}
}

// HoldReusedKey handles a linked record whose connectors.Record.KeySpace has changed, which means that its key may name another
// record now. For example, a table was truncated, and its IDs start at 1 again. It reports whether the read must not be synced,
// because the record is held or loses its link.
//
// The record syncs as usual if its natural key is unchanged, if all its mapped fields are unchanged, or if most other records
// have kept their keys. It is held in any case if it has lost items, such as the lines of an order. A row whose primary key is
// shared is left to the check of a replaced table; see replaced_table.go.
func HoldReusedKey(p *plan.Planner) bool {
	held := p.HoldCode(p.Shadow.ID) == model.CodeKeyReused
	if p.Rec.Deleted {
		return held // the deleted record may be the record that has reused the key
	}
	// While a restored table is compared, DetectRestore explains a changed row.
	explained := p.Pact.PrimaryKey && !held || isComparing(p) && !isReplaced(p)
	changed := !explained && p.Shadow.KeySpace != "" && p.Rec.KeySpace != "" && p.Shadow.KeySpace != p.Rec.KeySpace
	if changed && lostItems(p) {
		p.OpenHold(p.OutgoingHold(model.CodeKeyReused, "a table was truncated or rebuilt, and this record has fewer items now; "+
			"load them again, or retry to remove them everywhere, or unlink it if it is another record"))
		return true
	}
	// KeysKept is true if most records are unchanged under their keys, as after a table was merely rebuilt.
	mayBeReused := changed && !p.Rec.KeysKept
	if mayBeReused && !sameNaturalKey(p) && plan.DiffersFromShadow(p.Context, p.State.GetSchema()) {
		p.OpenHold(p.OutgoingHold(model.CodeKeyReused, "this key may have been reused, as after a table was truncated, and it has other values now; "+
			"retry if it is the same record, or else unlink it"))
		return true
	}
	if p.Shadow.KeySpace != p.Rec.KeySpace {
		p.EditShadow().KeySpace = p.Rec.KeySpace
	}
	if held {
		p.CloseHold(p.Shadow.ID, "")
	}
	return false
}

// lostItems reports whether a field of the record has fewer items than its shadow.
func lostItems(p *plan.Planner) bool {
	return slices.ContainsFunc(p.Sys.Binding.Fields(), func(f crdt.Field) bool {
		return p.PactField(f).Type == pact.TypeItems && slices.ContainsFunc(p.Locals(f), func(local string) bool {
			items, read := p.Rec.Fields[local]
			return read && items.Len() < p.Shadow.Field(f).Observed.Get(local).Len()
		})
	})
}

// sameNaturalKey reports whether the pact has a natural key, and the record's natural key is the same as in its shadow.
func sameNaturalKey(p *plan.Planner) bool {
	return len(p.Pact.Key) > 0 && !slices.ContainsFunc(p.Pact.Key, func(f crdt.Field) bool {
		observed, complete := p.Observed(f)
		return !complete || !p.Shadow.Field(f).Observed.Equal(observed)
	})
}
