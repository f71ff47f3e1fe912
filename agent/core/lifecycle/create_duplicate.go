package lifecycle

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/entries"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file handles duplicates. A create times out, the agent creates the ticket again, and then the first create takes effect
// after all. The system now has two copies. The unlinked copy is the duplicate. It is never shared, and the agent deletes it
// unless that could destroy a user's work.
//
// Throughout, p.Rec is the local record that was read, and p.LocalID() is the ID under which it has its holds and its delete. Self
// is true for an actor that is the agent's account.

// HandleKnownDuplicate handles an unlinked record that an earlier read has marked as the duplicate d. It reports whether the
// record still is that duplicate. The result is false if d is nil, or if a newer record has reused the duplicate's key.
func HandleKnownDuplicate(p *plan.FieldPlanner, d *plan.Duplicate) bool {
	switch {
	case d == nil:
		return false
	case p.Rec.Deleted:
		p.CloseHold(p.LocalID(), "")
	case d.CreatedMillis != model.Millis(p.Rec.Created):
		p.Do(plan.SetDuplicate{})
		return false
	default:
		removeDuplicate(p, d)
	}
	return true
}

// removeDuplicate deletes a duplicate record, or opens a hold if that is impossible or could
// destroy a user's work.
func removeDuplicate(p *plan.FieldPlanner, d *plan.Duplicate) {
	id := p.LocalID()
	if _, held := p.Hold(id, ""); held || p.Record(id).Write != nil {
		return
	}
	sh := p.Record(d.Create.Record).Shadow
	reason := ""
	switch {
	case !p.Sys.Capabilities.Deletes:
		reason = "Entente cannot delete records"
	case d.Deleted:
		reason = "it is still there after Entente deleted it"
	// The shared record has no linked copy, its copy is deleted, or this record may be that very copy after a move to another key.
	case sh == nil || sh.State().IsDetached() || sh.Created == d.CreatedMillis && mayHaveMoved(p.Rec):
		reason = "it may be the only copy here"
	case editedByUser(p, d.Create):
		reason = "a user has worked on it"
	}
	if reason != "" {
		p.OpenHold(entries.DuplicateHold(id, p.Rec.Key, "record", reason))
		return
	}
	p.Start(p.ConditionalWrite(&plan.Intent{Kind: connectors.WriteDelete, Record: id}, connectors.Write{}))
}

// mayHaveMoved reports whether rec may have had another key before. A move keeps a record's time of creation, but counts as an
// update.
func mayHaveMoved(rec *connectors.Record) bool {
	return rec.Created.IsZero() || !rec.Updated.Equal(rec.Created)
}

// editedByUser reports whether a user may have worked on the record that create has made. The entries and changes of the agent
// and of automations do not count. If the system has no complete history, the function judges by the time of the last update and
// by the values.
func editedByUser(p *plan.FieldPlanner, create *plan.Intent) bool {
	user := func(a connectors.Actor) bool { return !a.Self && !a.Automation }
	for _, entries := range p.Rec.Children {
		if slices.ContainsFunc(entries, func(e connectors.Entry) bool { return user(e.Author) }) {
			return true
		}
	}
	if slices.ContainsFunc(p.Rec.History, func(c connectors.Change) bool { return user(c.Actor) }) {
		return true
	}
	// The system's history covers all fields, and shows no user.
	if c := &p.Sys.Capabilities; c.History && c.HistoryFields == nil {
		return false
	}
	return p.Rec.Updated.After(p.Rec.Created) && (mismatches(p, create) > 0 || len(p.Rec.History) == 0)
}

// HoldPossibleDuplicate keeps a new record of the agent's account from being shared if one of the agent's creates may have made it.
// It reports whether the record is held. id is the record's ID for holds. The argument own lists the creates that may have made the
// record: the open creates, and the late creates, which were given up but may still take effect until they expire.
func HoldPossibleDuplicate(p *plan.Planner, id crdt.RecordID, own plan.OwnCreates) (held bool) {
	if !p.Rec.CreatedBy.Self {
		return false
	}
	suspect := slices.ContainsFunc(own.Late, func(in *plan.Intent) bool { return !plan.IsExpired(p, in) })
	if !p.Sys.Capabilities.Correlation {
		suspect = suspect || slices.ContainsFunc(own.Open, (*plan.Intent).Ambiguous)
	} else if named, ok := p.CorrelatedID(p.Pact, p.Rec.Correlation); ok {
		// The correlation key names a shared record. If that is linked to another local record, this record is a second copy.
		sh := p.Record(named).Shadow
		suspect = sh != nil && sh.Created != model.Millis(p.Rec.Created) // with the same time, it is the linked record after a move
	}
	return p.HoldUnrecognized(p.LocalHold(id, "",
		"Entente's account created this record, and it may duplicate one that is synced already; it is not shared"), suspect)
}
