package agentcmd

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// NewAudit returns "entente audit".
func NewAudit() *cobra.Command {
	req := &adminv1.ListAuditEventsRequest{}
	c := NewCommand("audit", "Show who accepted, changed, paused, released or revoked what",
		`Show the agent's audit log, oldest first. It has the actions of this site's operators, the partners' changes to
pacts, revocations and key rotations. It contains no field values. To export it, use -o jsonl, or copy the
file audit.jsonl from the agent's data directory.`,
		func(c *Session, _ []string) error {
			events, err := c.AuditEvents(c.Ctx, req)
			if err != nil {
				return err
			}
			return showList(c.Command, events, "no events", always, func(w *render.Text) {
				w.Row("TIME", "BY", "ACTION", "DETAILS", "REASON")
				for _, e := range events {
					var details []string
					for _, key := range lists.SortedKeys(e.Details) {
						details = append(details, key+"="+render.Quote(e.Details[key]))
					}
					w.Row(dateTime(e.Time), e.By, e.Action, strings.Join(details, " "), e.Reason)
				}
			})
		})
	flags := c.Flags()
	flags.Var(pastTime(&req.Since), "since", "only events at or after a date (2026-01-31), a time (RFC 3339) or a duration ago (30d)")
	flags.Var(pastTime(&req.Until), "until", "only events up to a date, a time or a duration ago")
	flags.StringVar(&req.Pact, "sync", "", "only events about this sync")
	return c
}
