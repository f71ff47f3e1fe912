package agentcmd

import (
	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	"github.com/entente-sync/entente/cmd/entente/display"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// printExisting says what the start of a sync would do with the records that both sides have, and shows the first overwrites.
func printExisting(c *Session, s *display.Sync, plan *adminv1.ExistingPlan) {
	const maxRows, maxRunes = 20, 80
	if plan.GetMatched()+plan.GetSampled() == 0 {
		return
	}
	c.PrintErrln(render.Printable("Once the existing records sync: " + display.DescribeExisting(s, plan)))
	for _, o := range plan.Overwrites[:min(len(plan.Overwrites), maxRows)] {
		c.PrintErrf("  %s: %s, %s: %q becomes %q\n", render.Printable(s.Names.Side(o.System).Title), render.Printable(o.Record), render.Printable(o.Field),
			inboxtext.Excerpt(o.OldValue, maxRunes), inboxtext.Excerpt(o.NewValue, maxRunes))
	}
	if len(plan.Overwrites) > maxRows {
		c.PrintErrln("  Before the start, the console's preview of this sync has a file with all of them.")
	}
}
