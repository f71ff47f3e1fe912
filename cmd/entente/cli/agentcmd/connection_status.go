package agentcmd

import (
	"fmt"
	"io"
	"time"

	"github.com/entente-sync/entente/agent/admin"
)

// writeConnection prints the authentication pause, quota and webhooks of a
// connection, one line each. agent is SITE/NAME.
func writeConnection(w io.Writer, agent string, c admin.ConnectionStatus) {
	line := func(format string, args ...any) {
		fmt.Fprintf(w, "%s: connection %s: %s\n", agent, c.Connection, fmt.Sprintf(format, args...))
	}
	if c.Paused != nil {
		line("paused since %s: %s", c.Paused.At.Format(time.RFC3339), c.Paused.Message)
	}
	if c.Quota != nil {
		line("API quota: %s", describeQuota(c.Quota))
	}
	hooks := c.Webhooks
	if hooks == nil {
		return
	}
	if hooks.URL != "" {
		line("webhook URL: %s", hooks.URL)
	}
	if r := hooks.Relay; r != nil {
		line("webhook relay: %d of %d hub nodes connected%s", r.Connected, r.Nodes, withColon(r.Problem))
	}
	line("webhook deliveries: %s", describeDeliveries(hooks))
	for _, r := range hooks.Registrations {
		line("webhook of %s: %s", r.System, describeRegistration(r))
	}
}

func withColon(text string) string {
	if text == "" {
		return ""
	}
	return ": " + text
}

func describeQuota(q *admin.Quota) string {
	text := fmt.Sprintf("%d of %d left", q.Remaining, q.Limit)
	if q.ResetUnix != 0 {
		text += ", resets at " + time.Unix(q.ResetUnix, 0).UTC().Format(time.RFC3339)
	}
	return text
}

func describeDeliveries(s *admin.WebhookStatus) string {
	var rejected uint64
	for _, n := range s.Rejected {
		rejected += n
	}
	text := fmt.Sprintf("%d accepted, %d rejected", s.Accepted, rejected)
	if f := s.LastRejection; f != nil {
		text += fmt.Sprintf("; last rejected at %s: %s", f.At.Format(time.RFC3339), f.Message)
	}
	return text
}

func describeRegistration(r admin.WebhookRegistration) string {
	switch {
	case r.Failure != nil:
		return "registration failed and will be retried; polling continues: " + r.Failure.Message
	case r.Expires != nil:
		return "registered until " + r.Expires.Format(time.RFC3339)
	case r.State == admin.RegistrationPending:
		return "not registered yet"
	}
	return string(r.State)
}

// writeLastFailure prints the last failed call of a system that has work waiting. Polls may
// succeed while reads or writes fail, and then the agent still counts as ready.
func writeLastFailure(w io.Writer, agent string, s admin.SystemStatus) {
	if f := s.Failure; f != nil && s.Reads+s.Intents > 0 {
		fmt.Fprintf(w, "%s: system %s: last failed call at %s: %s: %s\n", agent, s.System, f.At.Format(time.RFC3339), f.Code, f.Message)
	}
}
