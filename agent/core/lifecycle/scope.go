package lifecycle

import (
	"errors"

	"github.com/entente-sync/entente/agent/core/brakes"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// UpdateScope suspends or resumes the syncing of a local record that still exists, and reports
// whether it is suspended. A record is suspended while it is outside the binding's match, and after
// the delete policy was applied to it. in is the open write, or nil.
func UpdateScope(t *txn.Txn, rc *record.Context, in *intents.Intent) (bool, error) {
	matches, problem := rc.Sys.Binding.InScope(rc.Rec.Fields)
	switch rc.Shadow.Scope {
	case shadow.DeletedElsewhere:
		life, err := t.DesiredRegister(rc.Key(crdt.FieldLifecycle))
		if err != nil {
			return true, err
		}
		if l, err := crdt.DecodeLifecycle(life.Op.Value); err != nil || l.Deleted {
			return true, record.SaveRevisionOnly(t, rc)
		}
		return false, resumeRecordSync(t, rc)
	case shadow.OutOfScope:
		if problem != nil || !matches {
			return true, record.SaveRevisionOnly(t, rc)
		}
		rc.Reentered = true
		return false, errors.Join(resumeRecordSync(t, rc), links.Emit(t, rc.System, rc.Shadow.ID, rc.Rec.Key))
	}
	if err := recoverWasInScope(t, rc); err != nil {
		return true, err
	}
	switch {
	case problem != nil || matches == rc.Shadow.Matched:
		return false, nil
	case matches || rc.Sys.KeepOutOfScope:
		rc.Shadow.Matched = matches
		t.MarkShadowDirty(rc.System, rc.Shadow)
		return false, nil
	case in != nil:
		return true, nil // confirm the open write first, and emit nothing meanwhile
	}
	rc.Shadow.Matched = false
	return true, errors.Join(suspendRecordSync(t, rc, shadow.OutOfScope, nil), links.EmitNullLink(t, rc))
}

// recoverWasInScope restores the Matched flag in the shadow of a rebuilt store. A record that a
// user created here and that this agent shared must have been in scope once.
func recoverWasInScope(t *txn.Txn, rc *record.Context) error {
	if rc.Shadow.Generation != 0 || rc.Rec.CreatedBy.Self {
		return nil
	}
	life, err := t.DesiredRegister(rc.Key(crdt.FieldLifecycle))
	rc.Shadow.Matched = rc.Shadow.Matched || t.IsOwnAuthor(life.Op.Author)
	return err
}

// suspendRecordSync stops syncing a record. The shadow is kept, so that edits on both sides can be
// detected when syncing resumes. written holds the local fields that the agent has just set; they
// must not count as edits.
func suspendRecordSync(t *txn.Txn, rc *record.Context, reason shadow.Scope, written model.Tuple) error {
	rc.Shadow.Scope, rc.Shadow.Revision = reason, record.ReliableRevision(t, rc)
	for _, f := range rc.Sys.Binding.Fields() {
		for _, name := range rc.Sys.Binding.Locals(f) {
			if _, wrote := written[name]; !wrote {
				continue
			}
			if observed, complete := model.TupleOf(rc.Rec.Fields, rc.Sys.Binding.Locals(f)); complete {
				rc.Shadow.Fields[f] = shadow.Field{Observed: observed} // no version: resuming writes the pact's value
			}
		}
	}
	t.MarkShadowDirty(rc.System, rc.Shadow)
	kind := journal.LeftScope
	if reason == shadow.DeletedElsewhere {
		kind = journal.DeletedElsewhere
	}
	rc.JournalField(t, "", kind, crdt.OpID{}, "")
	return closeHoldsOfSuspended(t, rc)
}

// closeHoldsOfSuspended closes the holds of a suspended record. They are opened again on resuming
// if they still apply. The hold of an ambiguous counter cannot be rediscovered, and stays while the
// record is out of scope: the difference would be taken for a delta.
func closeHoldsOfSuspended(t *txn.Txn, rc *record.Context) error {
	err := record.ForEachRecordHold(t, rc, func(h *holds.Hold) error {
		if h.Code == holds.CodeCounterAmbiguous {
			if rc.Shadow.Scope == shadow.OutOfScope {
				return nil
			}
			delete(rc.Shadow.Fields, h.Field) // forces an initial sync if the record is undeleted
		}
		return holds.Close(t, h.System, h.Record, h.Field)
	})
	return errors.Join(err, brakes.DropPass(t, rc.System, rc.Shadow.ID, ""), links.StopSyncing(t, rc.System, rc.Shadow.ID))
}

// resumeRecordSync resumes syncing as if the record had merely not been read for a while.
func resumeRecordSync(t *txn.Txn, rc *record.Context) error {
	rc.Shadow.Scope, rc.Shadow.Matched = shadow.InScope, true
	t.MarkShadowDirty(rc.System, rc.Shadow)
	rc.JournalField(t, "", journal.ReenteredScope, crdt.OpID{}, "")
	return links.OpenAbsenceHolds(t, rc.System, rc.Shadow.ID)
}
