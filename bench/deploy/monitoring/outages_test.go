//go:build deploy

package monitoring

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/bench/rig"
)

// startIdle starts a hub, two paired agents in which nobody edits, and Prometheus.
func startIdle(t *testing.T) (*rig.Server, *rig.Pair, *prometheus) {
	t.Helper()
	rig.Tool(t, "prometheus")
	binary := rig.Binary(t)
	hub := rig.StartHub(t, binary)
	pair := rig.NewPair(t, binary, hub.Token)
	pair.Start()
	p := startPrometheus(t, "", hub, pair.Acme.Agent, pair.Globex.Agent)
	p.await("both partners", "sum(entente_agent_partner_syncing) == 2")
	p.checkQuiet()
	return hub, pair, p
}

func TestAlertWhenASystemIsDown(t *testing.T) {
	t.Parallel()
	_, pair, p := startIdle(t)
	pair.Acme.System.Stop()
	p.awaitAlerts("system.unavailable "+pair.Acme.Agent.Metrics, "partner.not_syncing "+pair.Globex.Agent.Metrics)
	pair.Acme.System.Start()
	p.awaitAlerts()
}

func TestAlertWhenEveryWriteFails(t *testing.T) {
	t.Parallel()
	for status, code := range map[int]string{http.StatusInternalServerError: "system.ambiguous", http.StatusForbidden: "system.denied"} {
		t.Run(http.StatusText(status), func(t *testing.T) {
			t.Parallel()
			_, pair, p := startIdle(t)
			pair.Acme.System.Fail(0, status)
			for _, title := range []string{"printer", "scanner", "monitor"} {
				pair.Globex.System.Create(title)
			}
			p.awaitFiring(code+" "+pair.Acme.Agent.Metrics, "partner.not_syncing "+pair.Globex.Agent.Metrics)
			pair.Acme.System.Fail(0, 0)
			pair.Globex.System.Create("keyboard")
			p.await("the recovery", `absent(entente_problem{severity="critical"})`)
		})
	}
}

func TestAlertWhenEveryRequestIsThrottled(t *testing.T) {
	t.Parallel()
	_, pair, p := startIdle(t)
	pair.Acme.System.Fail(http.StatusTooManyRequests, http.StatusTooManyRequests)
	p.awaitFiring("system.throttled " + pair.Acme.Agent.Metrics)
}

func TestAlertWhenABindingIsRemoved(t *testing.T) {
	t.Parallel()
	_, pair, p := startIdle(t)
	path := filepath.Join(pair.Acme.Agent.Dir, "bindings", "tracker.yaml")
	must(t, os.Remove(path))
	p.awaitAlerts("binding.none "+pair.Acme.Agent.Metrics, "partner.not_syncing "+pair.Globex.Agent.Metrics)
	rig.WriteFile(t, path, rig.PairBinding)
	p.awaitAlerts()
}

func TestAlertWhenProcessesKeepRestarting(t *testing.T) {
	t.Parallel()
	hub, pair, p := startIdle(t)
	for restarts := 1; restarts <= 4; restarts++ {
		for _, server := range []*rig.Server{hub, pair.Acme.Agent} {
			must(t, server.Kill())
			server.Start()
		}
		p.await("the new processes", fmt.Sprintf("count(changes(process_start_time_seconds[1h]) >= %d) == 2", restarts))
	}
	p.awaitFiring("EntenteAgentRestartLoop "+pair.Acme.Agent.Metrics, "EntenteHubRestartLoop "+hub.Metrics)
}

func TestAlertWhenAPartnerIsDown(t *testing.T) {
	t.Parallel()
	_, pair, p := startIdle(t)
	must(t, pair.Globex.Agent.Kill())
	p.awaitAlerts("partner.offline "+pair.Acme.Agent.Metrics, "EntenteAgentNotScraped", "EntenteHubWarning")
	pair.Globex.Agent.Start()
	p.awaitAlerts()
}

// One agent loses its connection, and the other starts without one.
func TestAlertWhenTheHubIsDown(t *testing.T) {
	t.Parallel()
	hub, pair, p := startIdle(t)
	must(t, pair.Globex.Agent.Kill())
	must(t, hub.Kill())
	pair.Globex.Agent.Start()
	p.awaitAlerts("agent.hub_unreachable "+pair.Acme.Agent.Metrics, "agent.hub_unreachable "+pair.Globex.Agent.Metrics, "EntenteHubNotScraped")
	hub.Start()
	p.awaitAlerts()
}
