package lifecycle

import (
	"github.com/entente-sync/entente/agent/core/brakes"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// A ScopeResult is the outcome of [UpdateScope].
type ScopeResult uint8

// The values of ScopeResult.
const (
	Excluded  ScopeResult = iota // this read must not be synced
	Included                     // this read is synced
	Reentered                    // like Included, but the record was out of scope until this read
)

// UpdateScope pauses or resumes a local record that exists and is not restricted. A record is
// paused while it is outside the binding's match, and from the time that the delete policy was
// applied to it until it is undeleted. in is the open write, or nil.
func UpdateScope(t *txn.Txn, rc *record.Context, in *intents.Intent) (ScopeResult, error) {
	matches, problem := rc.Sys.Binding.InScope(rc.Rec.Fields)
	switch state := rc.Shadow.State(); {
	case state.IsDeletedElsewhere():
		life, err := t.DesiredRegister(rc.Key(crdt.FieldLifecycle))
		if err != nil {
			return Excluded, err
		}
		if IsDeleted(&life) {
			record.SaveRevisionOnly(t, rc)
			return Excluded, nil
		}
		return Included, resume(t, rc, shadow.OnRemoteUndelete)
	case state.IsOutOfScope():
		if problem != nil || !matches {
			record.SaveRevisionOnly(t, rc)
			return Excluded, nil
		}
		if err := resume(t, rc, shadow.OnEnteredScope); err != nil {
			return Excluded, err
		}
		return Reentered, links.Emit(t, rc.System, rc.Shadow.ID, rc.Rec.Key)
	}
	if err := recoverWasInScope(t, rc); err != nil {
		return Excluded, err
	}
	switch {
	case problem != nil || matches == rc.Shadow.Matched:
		return Included, nil
	case matches || rc.Sys.KeepOutOfScope:
		rc.Shadow.Matched = matches
		t.MarkShadowDirty(rc.System, rc.Shadow)
		return Included, nil
	case in != nil:
		return Excluded, nil // confirm the open write first, and emit nothing meanwhile
	}
	if unsent, err := fields.CaptureUnsubscribes(t, rc); err != nil || unsent {
		return Excluded, err // pausing would close its hold
	}
	rc.Shadow.Matched = false
	record.SaveRevisionOnly(t, rc)
	rc.JournalField(t, "", journal.LeftScope, crdt.OpID{}, "")
	if err := pause(t, rc, shadow.OnLeftScope); err != nil {
		return Excluded, err
	}
	return Excluded, links.EmitNullLink(t, rc)
}

// recoverWasInScope restores the Matched flag in the shadow of a rebuilt store. A record that a
// user created here and that this agent shared must have been in scope once.
func recoverWasInScope(t *txn.Txn, rc *record.Context) error {
	if !rc.IsRebuilding() || rc.Rec.CreatedBy.Self {
		return nil
	}
	life, err := t.DesiredRegister(rc.Key(crdt.FieldLifecycle))
	rc.Shadow.Matched = rc.Shadow.Matched || t.IsOwnAuthor(life.Op.Author)
	return err
}

// pause applies OnLeftScope or OnRemoteDelete, and closes the record's holds. They are opened again
// on resuming if they still apply. The hold of an ambiguous counter cannot be rediscovered, and stays
// while the record is out of scope: the difference would be taken for a delta.
func pause(t *txn.Txn, rc *record.Context, trigger shadow.Trigger) error {
	if err := record.Transition(t, rc.System, rc.Shadow, trigger); err != nil {
		return err
	}
	err := record.ForEachRecordHold(t, rc, func(h *holds.Hold) error {
		if h.Code == holds.CodeCounterAmbiguous {
			if trigger == shadow.OnLeftScope {
				return nil
			}
			rc.Shadow.Fields.Delete(h.Field) // forces an initial sync if the record is undeleted
		}
		return holds.Close(t, h.System, h.Record, h.Field)
	})
	if err != nil {
		return err
	}
	if err := brakes.DropPass(t, rc.System, rc.Shadow.ID, ""); err != nil {
		return err
	}
	return links.StopSyncing(t, rc.System, rc.Shadow.ID)
}

// resume ends a pause. Syncing continues as if the record had merely not been read for a while.
func resume(t *txn.Txn, rc *record.Context, trigger shadow.Trigger) error {
	if err := record.Transition(t, rc.System, rc.Shadow, trigger); err != nil {
		return err
	}
	rc.Shadow.Matched = true
	rc.JournalField(t, "", journal.ReenteredScope, crdt.OpID{}, "")
	return links.OpenAbsenceHolds(t, rc.System, rc.Shadow.ID)
}
