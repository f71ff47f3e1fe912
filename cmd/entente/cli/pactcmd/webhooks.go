package pactcmd

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/retry"
)

// webhookWait is how long a command waits for the deletion of a pact's webhooks, because the
// operator may stop the agent next.
const webhookWait = 15 * time.Second

// usesWebhooks reports whether a connection of a running pact has webhooks.
func (s *session) usesWebhooks(pact string) bool {
	status, _ := s.Status(s.Ctx) // webhookNote reports a failure
	return slices.ContainsFunc(status.GetSystems(), func(system *adminv1.SystemStatus) bool {
		return system.Pact == pact && slices.ContainsFunc(status.Connections, func(c *adminv1.ConnectionStatus) bool {
			return c.Connection == system.Connection && c.Webhooks != nil
		})
	})
}

// webhookNote waits until the agent has tried to delete the webhooks of a pact that has ended. It returns
// the outcome as lines that each start with a newline. used is the earlier result of usesWebhooks.
func (s *session) webhookNote(pact string, used bool) string {
	const unknown = "\nrun entente status to see whether a webhook of the sync is left"
	for deadline := time.Now().Add(webhookWait); ; {
		status, err := s.Status(s.Ctx)
		if err != nil {
			return unknown
		}
		note := ""
		pending := used && lists.ContainsBy(status.Pacts, (*adminv1.PactStatus).GetPact, pact)
		for _, n := range status.Problems {
			if deleting := n.Code == admin.CodeWebhookDeleting; deleting || n.Code == admin.CodeWebhookLeft {
				note, pending = note+"\n"+render.OneLine(n.Code+": "+n.Message), pending || deleting
			}
		}
		switch {
		case !pending && used && note == "":
			return "\nthe registered webhooks that no other sync needs are deleted; delete any that you created by hand for this sync"
		case !pending:
			return note
		case time.Now().After(deadline) || !retry.Sleep(s.Ctx, 100*time.Millisecond):
			return note + unknown
		}
	}
}
