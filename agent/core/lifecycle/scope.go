package lifecycle

import (
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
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

// AdmitLinked passes a linked record through the gate. It ends the exemption of a record that matches,
// and of a user's copy that a lookup took for the result of a create. in is the open write, or nil.
func AdmitLinked(t *txn.Txn, rc *record.Context, in *plan.Intent) links.Admission {
	sh, by := rc.Shadow, rc.Rec.CreatedBy
	copied := in != nil && in.Kind == connectors.WriteCreate && in.Receipt.Key == "" && !by.Self && by != connectors.Actor{}
	a := links.Admit(rc, links.Claim{Linked: !copied && !sh.State().IsOutOfScope(), Exempt: sh.Exempt && !copied})
	if sh.Exempt && (a.Matches || copied) {
		sh.Exempt = false
		t.MarkShadowDirty(rc.System, sh)
	}
	return a
}

// UpdateScope pauses or resumes a local record that exists and is not restricted. A record is
// paused while the gate does not admit it, and from the time that the delete policy was applied to it
// until it is undeleted. a is the result of [AdmitLinked], and in is the open write, or nil.
func UpdateScope(t *txn.Txn, rc *record.Context, a links.Admission, in *plan.Intent) (ScopeResult, error) {
	wasPaused := rc.Shadow.State().IsPaused()
	if rc.Shadow.State().IsDeletedElsewhere() {
		life, err := t.DesiredRegister(rc.Key(crdt.FieldLifecycle))
		if err != nil {
			return Excluded, err
		}
		if IsDeleted(&life) {
			record.SaveRevisionOnly(t, rc)
			return Excluded, nil
		}
		if err := resume(t, rc, shadow.OnRemoteUndelete); err != nil {
			return Excluded, err
		}
	}
	admitted := a.Verdict == links.Admitted
	switch out := rc.Shadow.State().IsOutOfScope(); {
	case admitted && !out:
		return Included, nil
	case admitted:
		return Reentered, enterScope(t, rc)
	case out:
		record.SaveRevisionOnly(t, rc)
		return Excluded, ReportMatch(t, rc, rc.Shadow.ID, a)
	case in != nil:
		return Excluded, nil // confirm the open write first, and emit nothing meanwhile
	case !wasPaused:
		if unsent, err := fields.CaptureUnsubscribes(t, rc); err != nil || unsent {
			return Excluded, err // pausing would close its hold
		}
	}
	return Excluded, leaveScope(t, rc, a)
}

func enterScope(t *txn.Txn, rc *record.Context) error {
	if err := closeRecordHold(t, rc, model.CodeMatchFailed, model.CodeOtherPact); err != nil {
		return err
	}
	if err := resume(t, rc, shadow.OnEnteredScope); err != nil {
		return err
	}
	return links.Emit(t, rc.System, rc.Shadow)
}

func leaveScope(t *txn.Txn, rc *record.Context, a links.Admission) error {
	record.SaveRevisionOnly(t, rc)
	rc.JournalField(t, "", journal.LeftScope, crdt.OpID{}, "")
	if err := pause(t, rc, shadow.OnLeftScope); err != nil {
		return err
	}
	if err := ReportMatch(t, rc, rc.Shadow.ID, a); err != nil {
		return err
	}
	return links.EmitNullLink(t, rc)
}

// ReportMatch opens or closes the hold that shows why the gate refuses a record that a user may expect to be shared.
// id is the record's ID for holds.
func ReportMatch(t *txn.Txn, rc *record.Context, id crdt.RecordID, a links.Admission) error {
	h := model.Hold{System: rc.System, Record: id, Key: rc.Rec.Key, Number: rc.Rec.Number, Outgoing: true}
	switch a.Verdict {
	case links.MatchFailed:
		h.Code, h.Message = model.CodeMatchFailed, a.Problem.Message+"; the record is not synced until the expression gives true"
	case links.OtherPact:
		h.Code, h.Message = model.CodeOtherPact, "the record is not shared in "+string(rc.Pact.Name)+", because it belongs to "+string(rc.Claimant())
	default:
		old, _, err := waits.LoadHold(t, rc.System, id, "")
		if err != nil || old.Code != model.CodeMatchFailed && old.Code != model.CodeOtherPact {
			return err
		}
		return waits.CloseHold(t, rc.System, id, "")
	}
	return waits.OpenHold(t, h)
}

// pause applies OnLeftScope or OnRemoteDelete, and closes the record's holds. They are opened again
// on resuming if they still apply. The hold of an ambiguous counter cannot be rediscovered, and stays
// while the record is out of scope: the difference would be taken for a delta.
func pause(t *txn.Txn, rc *record.Context, trigger shadow.Trigger) error {
	if err := record.Transition(t, rc.System, rc.Shadow, trigger); err != nil {
		return err
	}
	err := record.ForEachRecordHold(t, rc, func(h *model.Hold) error {
		if h.Code == model.CodeCounterAmbiguous {
			if trigger == shadow.OnLeftScope {
				return nil
			}
			rc.Shadow.Fields.Delete(h.Field) // forces an initial sync if the record is undeleted
		}
		return waits.CloseHold(t, h.System, h.Record, h.Field)
	})
	if err != nil {
		return err
	}
	if err := waits.DropPass(t, rc.System, rc.Shadow.ID, ""); err != nil {
		return err
	}
	if trigger == shadow.OnRemoteDelete { // nothing else shows a rebuilt store that the row was kept
		if err := links.EmitIfMissing(t, rc.System, rc.Shadow); err != nil {
			return err
		}
	}
	return links.StopSyncing(t, rc.System, rc.Shadow.ID)
}

// resume ends a pause. Syncing continues as if the record had merely not been read for a while.
func resume(t *txn.Txn, rc *record.Context, trigger shadow.Trigger) error {
	if err := record.Transition(t, rc.System, rc.Shadow, trigger); err != nil {
		return err
	}
	rc.JournalField(t, "", journal.ReenteredScope, crdt.OpID{}, "")
	return links.OpenAbsenceHolds(t, rc.System, rc.Shadow.ID)
}
