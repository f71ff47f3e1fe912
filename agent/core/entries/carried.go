package entries

import (
	"github.com/entente-sync/entente/connectors"
)

// isFromUnsharedRecord reports whether a user's merge of two tickets has moved the entry c here from a ticket that this binding
// does not share. That ticket may be unlinked, out of scope or restricted. It may also be a follower, which only receives another
// record's status and comments, and sends nothing.
func isFromUnsharedRecord(p *Planner, c *connectors.Entry) bool {
	sh := p.Carried[c.MergedFrom].Shadow
	return c.MergedFrom != "" && (sh == nil || sh.IsFollower() || sh.State().IsOutOfScope() || sh.State().IsRestricted())
}
