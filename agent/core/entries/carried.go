package entries

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// isFromUnsharedRecord reports whether a merge has moved c here from a record that this binding does not share.
func isFromUnsharedRecord(p *plan.Planner, c *connectors.Entry) bool {
	sh := p.Entries.Carried[c.MergedFrom].Shadow
	return c.MergedFrom != "" && (sh == nil || sh.IsFollower() || sh.State().IsOutOfScope() || sh.State().IsRestricted())
}

// holdCarriedEntry holds an entry of an unshared record until an operator releases it, and reports whether
// it is held. Only a person knows whether that record was the partner's duplicate or another customer's.
func holdCarriedEntry(p *plan.Planner, rule model.CollectionRule, c *connectors.Entry, child crdt.RecordID) bool {
	h := model.Hold{
		Record: child, Field: rule.Field(), Key: p.Shadow.Key, Code: model.CodeEntryFromUnshared, Outgoing: true,
		Message: "entry " + c.Key + " is not sent, because it came with the merge of " + string(c.MergedFrom) + ", which is not shared in this sync",
	}
	return p.HoldUnlessApproved(h)
}
