package entries

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file applies the hourly limits for changes to comments, worklogs and files. A new or changed entry counts toward the limit
// like an edit of a field. The entries that a record already had when it was linked do not count, so a newly shared ticket with
// 200 old comments does not engage the brake.
//
// The file also moves the holds of entries when their record gets a new local key.
//
// A merge here is a user's merge of two tickets, which moves the entries of one ticket to the other.

// isAfterLink reports whether atMillis, on the agent's clock, is after the record was linked. The time of the link is the stamp of
// its link register. Stamps follow the hub's clock, and subtracting AheadMillis converts to that clock.
func isAfterLink(p *Planner, atMillis int64) bool {
	return atMillis-p.Self.AheadMillis > p.LinkRegister(p.Shadow.ID).Op.Stamp.Millis()
}

// brakeNewEntry applies the brake to the local entry c, which is not shared yet, and reports whether the entry is held. child is
// the ID that the entry will have. An entry that is held stays held even if its record is linked again, which makes the entry
// older than the link. An entry that a merge has brought from an unshared record is held until an operator approves it.
func brakeNewEntry(p *Planner, rule model.CollectionRule, c *connectors.Entry, child crdt.RecordID) bool {
	h, _ := p.Hold(child, rule.Field())
	// Only a person knows whether the merged ticket was a duplicate of this partner's ticket, or belonged to another customer.
	if isFromUnsharedRecord(p, c) {
		return p.HoldUnlessApproved(outgoingHold(p, rule, child, model.CodeEntryFromUnshared,
			"entry "+c.Key+" is not sent, because it came with the merge of "+string(c.MergedFrom)+", which is not shared in this sync"))
	}
	// The system may forget a merge, as when the merged ticket leaves the recycle bin. The entry still needs its approval.
	if c.MergedFrom == "" && h.Code == model.CodeEntryFromUnshared {
		return p.HoldUnlessApproved(h)
	}
	if isAfterLink(p, agentMillis(p, c.At)) {
		return brakeOutgoingEntry(p, rule, child)
	}
	return h.Code == model.BrakeChangeOut.Code()
}

// brakeOutgoingEntry applies the brake to a new or changed local entry, and reports whether the
// entry is held.
func brakeOutgoingEntry(p *Planner, rule model.CollectionRule, child crdt.RecordID) bool {
	if h, _ := p.Hold(child, rule.Field()); h.Code == model.BrakeChangeOut.Code() {
		// The entry is held already. Returning here uses none of the step's budget, so the step reaches the later entries.
		return true
	}
	return p.ApplyBrake(model.BrakeChangeOut, outgoingHold(p, rule, child, "", "the entry is not sent, because local changes exceeded the hourly limit"))
}

// brakeIncomingEntry applies the brake to a write of the copy of e, and reports whether the write is held. The removal of a deleted
// entry does not count. Neither does the first copy of an entry that is older than the record's link. A correction, which is a
// further comment with an edited text, is not a first copy, and so counts.
func brakeIncomingEntry(p *Planner, e *entry, kind connectors.WriteKind) bool {
	if e.deleted || kind == connectors.WriteAddEntry && !e.correction && !isAfterLink(p, e.atMillis) {
		return false
	}
	return p.ApplyBrake(model.BrakeChangeIn, model.Hold{
		Record: e.child, Key: p.Shadow.Key, Version: e.version,
		Message: "the entry is not written, because incoming changes exceeded the hourly limit",
	})
}

// moveEntryHolds moves the holds of a record's entries from the record's old key (p.Shadow.Key) to its new key (p.Rec.Key). It
// stops when the step's budget is exhausted.
func moveEntryHolds(p *Planner) {
	children := p.Children[p.Shadow.ID]
	// An entry's hold is stored under the field "" if it concerns a write of the copy, and otherwise under the collection's field.
	fields := []crdt.Field{""}
	for _, rule := range p.Sys.Binding.Collections() {
		fields = append(fields, rule.Field())
		moveUnsentEntryHolds(p, rule)
	}
	for _, child := range children {
		for _, f := range fields {
			moveHold(p, f, child, child)
		}
	}
}

// moveUnsentEntryHolds moves the holds of unshared entries, whose IDs depend on the record's key.
func moveUnsentEntryHolds(p *Planner, rule model.CollectionRule) {
	entryLinks := p.Links.In(rule.Collection())
	// If the record was created anew, the same entry keys now identify different entries.
	if plan.IsReplacedRecord(p.Context) {
		return
	}
	l := newCollection(rule, p.Rec.Children[rule.Collection()], entryLinks)
	for i := range l.observed {
		if c := &l.observed[i]; l.isUnlinked(c) {
			_, reused := entryLinks[c.Key]
			moveHold(p, rule.Field(), childIDOf(p, l, c), LocalEntryID(p, p.Rec.Key, rule.Collection(), c, reused))
		}
	}
}

// moveHold moves the hold on the field f of the entry from, if there is such a hold, to the entry to and the record's new key. An
// operator's decision on the hold moves along.
func moveHold(p *Planner, f crdt.Field, from, to crdt.RecordID) {
	h, held := p.Hold(from, f)
	if !held || h.Key == p.Rec.Key || p.BudgetExhausted() {
		return
	}
	if decision := p.Decision(from, f); from != to {
		if p.CloseHold(from, f); decision.Resolves(&h) {
			p.Decide(to, decision)
		}
	}
	h.Record, h.Key = to, p.Rec.Key
	p.OpenHold(h)
}
