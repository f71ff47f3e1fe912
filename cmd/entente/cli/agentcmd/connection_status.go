package agentcmd

import (
	"fmt"
	"io"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// writeConnection prints the quota and webhooks of a
// connection, one line each. agent is SITE/NAME.
func writeConnection(w io.Writer, agent string, c *adminv1.ConnectionStatus) {
	line := func(format string, args ...any) {
		render.Linef(w, "%s: connection %s: %s", agent, c.Connection, fmt.Sprintf(format, args...))
	}
	if c.Quota != nil {
		line("API quota: %s", describeQuota(c.Quota))
	}
	hooks := c.Webhooks
	if hooks == nil {
		return
	}
	if hooks.Url != "" {
		line("webhook URL: %s", hooks.Url)
	}
	if r := hooks.Relay; r != nil {
		line("webhook relay: %d of %d hub nodes connected%s", r.Connected, r.Nodes, prefixed(": ", r.Error))
		if len(hooks.Registrations) == 0 {
			line("the hub can read what a webhook sends to this URL; create it without content, as docs/manual/15-notifications-and-webhooks.md shows")
		}
	}
	line("webhook deliveries: %s", describeDeliveries(hooks))
	for _, r := range hooks.Registrations {
		line("webhook of %s: %s", r.System, describeRegistration(r))
	}
}

func describeQuota(q *adminv1.ConnectionQuota) string {
	text := fmt.Sprintf("%d of %d left", q.Remaining, q.Limit)
	if q.ResetAt != nil {
		text += ", resets at " + rfc3339(q.ResetAt)
	}
	return text
}

func describeDeliveries(s *adminv1.WebhookStatus) string {
	var rejected uint64
	for _, n := range s.Rejected {
		rejected += n
	}
	text := fmt.Sprintf("%d accepted, %d rejected", s.Accepted, rejected)
	if f := s.LastRejection; f != nil {
		text += fmt.Sprintf("; last rejected at %s: %s", rfc3339(f.At), f.Message)
	}
	return text
}

func describeRegistration(r *adminv1.WebhookRegistration) string {
	switch {
	case r.Failure != nil:
		return "registration failed and will be retried; polling continues: " + r.Failure.Message
	case r.Expires != nil:
		return "registered until " + rfc3339(r.Expires)
	case r.State == adminv1.WebhookRegistration_STATE_PENDING:
		return "not registered yet"
	}
	return enumName(r.State)
}
