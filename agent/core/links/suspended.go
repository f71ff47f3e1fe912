package links

import (
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file suspends a link: it ends the link, but keeps the shadow and the open intent for later. That serves a merge of two
// shared records, which may be undone, and a link that passes from a missing local record to its replacement ([InheritLink]).

// suspendLink removes a link, but keeps its shadow and intent for resumeLink. No write of the record
// may be in flight.
func suspendLink(t *txn.Txn, system string, sh *shadow.Record) error {
	in, err := intents.Load(t, system, sh.ID)
	if err == nil && in != nil {
		err = intents.Suspend(t, system, in)
	}
	if err != nil {
		return err
	}
	for f, field := range sh.Fields.All() {
		h, _, err := waits.LoadHold(t, system, sh.ID, f)
		if err != nil {
			return err
		}
		if err := waits.CloseHold(t, system, sh.ID, f); err != nil {
			return err
		}
		// A read would open every other hold again, but not the hold of an ambiguous counter, which means that the agent does
		// not know which changes the local number includes. So the counter's value is dropped from the shadow, which tells
		// resumeLink to open the hold.
		if h.Code == model.CodeCounterAmbiguous {
			sh.Fields.Set(f, shadow.Field{Version: field.Version})
		}
	}
	if err := localfeed.DeleteShadow(t.Tx, system, sh.ID); err != nil {
		return err
	}
	if err := shadow.Suspend(t.Tx, system, sh); err != nil {
		return err
	}
	return waits.CloseHold(t, system, sh.ID, "")
}

// resumeLink links a record to a local key, and restores its suspended shadow and intent, if any.
func resumeLink(t *txn.Txn, system string, id crdt.RecordID, key connectors.Key) (*shadow.Record, error) {
	fresh, err := Link(t, system, id, key, t.Self.Generation)
	if err != nil {
		return nil, err
	}
	sh, ok, err := shadow.PopSuspended(t.Tx, system, id)
	if err != nil || !ok {
		return fresh, err
	}
	// The revision is the system's version of the local record, and the key may name another local record now.
	sh.Key, sh.Revision = key, ""
	t.MarkShadowDirty(system, sh)
	for f, field := range sh.Fields.All() {
		if model.IsCounter(t.PactOf(system), f) && field.Observed == "" {
			h := model.Hold{System: system, Record: id, Field: f, Key: key, Code: model.CodeCounterAmbiguous, Message: plan.AmbiguousCounter, Outgoing: true}
			if err := waits.OpenHold(t, h); err != nil {
				return nil, err
			}
		}
	}
	return sh, intents.Resume(t, system, sh)
}

// unknownMark is a history mark that matches no history entry, so that the history cannot confirm the write. An intent's
// history mark (Intent.Mark) is the ID of the record's newest history entry before the write.
const unknownMark = "\x00"

// InheritLink moves a link from a missing local record, whose shadow is old, to the local record in rc, which has the same
// natural key. It sets rc.Shadow. recreated is true if the record in rc is a new record, and false if the old record has only
// moved.
func InheritLink(t *txn.Txn, rc *plan.Context, old *shadow.Record, recreated bool) (err error) {
	if err := suspendLink(t, rc.System, old); err != nil {
		return err
	}
	if rc.Shadow, err = resumeLink(t, rc.System, old.ID, rc.Rec.Key); err != nil {
		return err
	}
	if err := record.Transition(t, rc.System, rc.Shadow, shadow.OnInherited); err != nil {
		return err
	}
	// The record in rc has been admitted to the sync for its own values (see plan.Admit), so it needs no exemption from the
	// binding's match.
	rc.Shadow.Exempt = false
	// A record that has only moved keeps its history, so the rest of the shadow and the intent are still valid.
	if !recreated {
		return nil
	}
	rc.Shadow.HistoryID, rc.Shadow.Updated, rc.Shadow.Created = "", 0, 0
	in, err := intents.Load(t, rc.System, old.ID)
	if err != nil || in == nil {
		return err
	}
	in.Mark = unknownMark
	switch {
	// The delete was meant for the previous local record.
	case in.AppliesDelete():
		return intents.Delete(t, rc.System, in)
	case in.IsEntryWrite():
		// The entry was written to the previous local record, so the new record may lack it.
		in.State = plan.IntentInDoubt
	}
	return intents.Save(t, rc.System, in)
}
