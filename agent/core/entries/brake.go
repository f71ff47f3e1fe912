package entries

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// A new or changed child entry counts toward the change brakes, like a field. Entries that a record
// had when it was linked are part of its create and do not count.

// isAfterLink reports whether atMillis, on the agent's clock, is after the record was linked.
func isAfterLink(p *Planner, atMillis int64) bool {
	return atMillis-p.Self.AheadMillis > p.LinkRegister(p.Shadow.ID).Op.Stamp.Millis()
}

// brakeNewEntry applies the brake to a local entry that is not shared yet, and reports whether the
// entry is held. A held entry stays held when the record is linked again.
func brakeNewEntry(p *Planner, rule model.CollectionRule, c *connectors.Entry, child crdt.RecordID) bool {
	if isFromUnsharedRecord(p, c) {
		// Only a person knows whether that record was the partner's duplicate or another customer's.
		return p.HoldUnlessApproved(outgoingHold(p, rule, child, model.CodeEntryFromUnshared,
			"entry "+c.Key+" is not sent, because it came with the merge of "+string(c.MergedFrom)+", which is not shared in this sync"))
	}
	if isAfterLink(p, agentMillis(p, c.At)) {
		return brakeOutgoingEntry(p, rule, child)
	}
	h, _ := p.Hold(child, rule.Field())
	return h.Code == model.BrakeChangeOut.Code()
}

// brakeOutgoingEntry applies the brake to a new or changed local entry, and reports whether the
// entry is held.
func brakeOutgoingEntry(p *Planner, rule model.CollectionRule, child crdt.RecordID) bool {
	if h, _ := p.Hold(child, rule.Field()); h.Code == model.BrakeChangeOut.Code() {
		return true // already held; use no budget, so that later entries are reached
	}
	return p.ApplyBrake(model.BrakeChangeOut, outgoingHold(p, rule, child, "", "the entry is not sent, because local changes exceeded the hourly limit"))
}

// brakeIncomingEntry applies the brake to the write of a remote entry, and reports whether the
// write is held.
func brakeIncomingEntry(p *Planner, e *entry, kind connectors.WriteKind) bool {
	if e.deleted || kind == connectors.WriteAddEntry && !e.correction && !isAfterLink(p, e.atMillis) {
		return false
	}
	return p.ApplyBrake(model.BrakeChangeIn, model.Hold{
		Record: e.child, Key: p.Shadow.Key, Version: e.version,
		Message: "the entry is not written, because incoming changes exceeded the hourly limit",
	})
}

// moveEntryHolds moves the holds of a record's entries to its new key, until the step's budget is
// exhausted.
func moveEntryHolds(p *Planner) {
	children := p.Children[p.Shadow.ID]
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
	if plan.IsReplacedRecord(p.Context) { // a recreated record's entry keys identify other entries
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

// moveHold moves one hold, if it exists, together with its resolution.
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
