package agentcmd

import (
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/admin"
)

func TestStatusShowsConnections(t *testing.T) {
	at := time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC)
	status := admin.Status{Site: "acme", Agent: "main", Connections: []admin.ConnectionStatus{
		{Connection: "quiet"},
		{
			Connection: "github", Paused: &admin.Failure{At: at, Message: "authentication failed (HTTP 401)"},
			Quota:    &admin.Quota{Limit: 5000, Remaining: 12, ResetUnix: at.Unix()},
			Webhooks: &admin.WebhookStatus{Relay: &admin.RelayStatus{Connected: 2, Nodes: 3, Problem: "n3:443: down"}},
		},
		{Connection: "jira", Webhooks: &admin.WebhookStatus{
			URL: "https://agent.example/webhooks/jira", Accepted: 7, Rejected: map[string]uint64{"signature": 2, "oversized": 1},
			LastRejection: &admin.Failure{At: at, Message: "wrong signature"},
			Registrations: []admin.WebhookRegistration{
				{System: "a", State: admin.RegistrationActive},
				{System: "b", State: admin.RegistrationActive, Expires: &at},
				{System: "c", State: admin.RegistrationPending},
				{System: "d", State: admin.RegistrationFailed, Failure: &admin.Failure{Message: "denied"}},
			},
		}},
	}}
	const want = `acme/main: connection github: paused since 2026-01-31T12:00:00Z: authentication failed (HTTP 401)
acme/main: connection github: API quota: 12 of 5000 left, resets at 2026-01-31T12:00:00Z
acme/main: connection github: webhook relay: 2 of 3 hub nodes connected: n3:443: down
acme/main: connection github: webhook deliveries: 0 accepted, 0 rejected
acme/main: connection jira: webhook URL: https://agent.example/webhooks/jira
acme/main: connection jira: webhook deliveries: 7 accepted, 3 rejected; last rejected at 2026-01-31T12:00:00Z: wrong signature
acme/main: connection jira: webhook of a: registered
acme/main: connection jira: webhook of b: registered until 2026-01-31T12:00:00Z
acme/main: connection jira: webhook of c: not registered yet
acme/main: connection jira: webhook of d: registration failed and will be retried; polling continues: denied
`
	var out strings.Builder
	if err := writeStatus(&out, []admin.Status{status}, false, &socketsFlag{}); err != nil {
		t.Fatal(err)
	}
	if _, got, _ := strings.Cut(out.String(), "\n"); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

func TestStatusNamesTheFailureWhileWorkWaits(t *testing.T) {
	for waiting, want := range []bool{false, true} {
		system := admin.SystemStatus{System: "jira", Reads: waiting, Failure: &admin.Failure{Code: "system.malformed", Message: "bad JSON"}}
		var out strings.Builder
		if err := writeStatus(&out, []admin.Status{{Ready: true, Systems: []admin.SystemStatus{system}}}, false, &socketsFlag{}); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(out.String(), "system.malformed: bad JSON") != want {
			t.Errorf("with %d waiting reads:\n%s", waiting, &out)
		}
	}
}
