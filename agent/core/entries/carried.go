package entries

import (
	"github.com/entente-sync/entente/connectors"
)

// isFromUnsharedRecord reports whether a merge has moved c here from a record that this binding does not share.
func isFromUnsharedRecord(p *Planner, c *connectors.Entry) bool {
	sh := p.Carried[c.MergedFrom].Shadow
	return c.MergedFrom != "" && (sh == nil || sh.IsFollower() || sh.State().IsOutOfScope() || sh.State().IsRestricted())
}
