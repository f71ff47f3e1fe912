package agentcmd

import (
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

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
