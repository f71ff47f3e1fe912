package agentcmd

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func newUnapplied() *cobra.Command {
	req := &adminv1.ListUnappliedRequest{}
	c := newQuery("unapplied", "List your changes that a partner has not applied",
		`List your changes that a partner has not applied, oldest first, with a coarse reason. The partner's operator
can see the details. A change appears after about a minute, or after three if the partner's agent is connected
but silent. Changes that the hub does not have yet are counted in entente status, under OUTBOX.`,
		func(agents *selector, _ []string) error {
			responses, err := queryOne(agents, withRequest((*admin.API).ListUnapplied, req))
			if err != nil {
				return err
			}
			found := func(l *adminv1.ListUnappliedResponse) bool { return len(l.Changes) > 0 }
			return showList(agents.cmd, responses.items, "no agents", found, func(w *render.Text) {
				if !slices.ContainsFunc(responses.items, found) {
					fmt.Fprintln(w, "no change is known to be unapplied")
					return
				}
				writeUnappliedTable(w, responses.items)
			})
		})
	render.AddExitCodeFlag(c, "there is such a change")
	addPactFlag(c, &req.Pact)
	return c
}

func writeUnappliedTable(w *render.Text, responses []*adminv1.ListUnappliedResponse) {
	w.Row("SITE", "PACT", "SYSTEM", "RECORD", "FIELD", "PARTNER", "SINCE", "REASON")
	for _, l := range responses {
		for _, c := range l.Changes {
			w.Row(l.Site, c.Pact, render.OrDash(c.System), cmp.Or(c.Number, c.Record), admin.ChangeText(c), c.Partner, dateTime(c.Since), admin.ReasonText(c.Reason))
		}
	}
	if slices.ContainsFunc(responses, (*adminv1.ListUnappliedResponse).GetMore) {
		fmt.Fprintln(w, "there are more changes than are listed")
	}
}

// writeUnapplied prints a line for each of a record's changes that a partner has not applied.
func writeUnapplied(w io.Writer, changes []*adminv1.UnappliedChange) {
	for _, c := range changes {
		fmt.Fprintf(w, "  not applied by %s since %s UTC: %s: %s\n", c.Partner, dateTime(c.Since), admin.ChangeText(c), admin.ReasonText(c.Reason))
	}
}

// writePartnerChecks prints the latest check of each partner, unless a problem has shown it.
func writePartnerChecks(w io.Writer, s *adminv1.AgentStatus, now time.Time) {
	for _, p := range s.Pacts {
		for _, partner := range p.PartnerSummaries {
			if !slices.ContainsFunc(s.Problems, func(shown *adminv1.Problem) bool {
				return shown.Code == admin.CodePartnerDiffers && shown.Subject == p.Pact && shown.Instance == partner.Partner
			}) {
				fmt.Fprintf(w, "%s/%s: pact %s: %s: %s\n", s.Site, s.Agent, p.Pact, partner.Partner, admin.CheckText(partner, now))
			}
		}
	}
}
