//go:build deploy

package metrics

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/rig"
)

const (
	ofPact    = `{pact="tickets"}`
	ofTracker = `{pact="tickets",system="tracker"}`
	ofGlobex  = `{pact="tickets",partner="globex"}`
	lagCount  = "sync_lag_seconds_count" + ofTracker
)

// scraper waits for the values of series whose names start with prefix.
type scraper struct {
	*rig.Server
	t      *testing.T
	prefix string
}

func (s scraper) await(series, condition string, ok func(float64) bool) {
	s.t.Helper()
	rig.Eventually(s.t, series+" "+condition, func() error {
		body, err := rig.Get("http://" + s.Metrics + "/metrics")
		if err != nil {
			return err
		}
		_, rest, _ := strings.Cut(body, "\n"+s.prefix+series+" ")
		text, _, _ := strings.Cut(rest, "\n")
		if v, err := strconv.ParseFloat(text, 64); err != nil || !ok(v) {
			return fmt.Errorf("it is %q", text)
		}
		return nil
	})
}

func (s scraper) is(series string, want float64) {
	s.t.Helper()
	s.await(series, fmt.Sprint("= ", want), func(v float64) bool { return v == want })
}

func (s scraper) exceeds(series string, limit float64) {
	s.t.Helper()
	s.await(series, fmt.Sprint("> ", limit), func(v float64) bool { return v > limit })
}

// hasProblem waits for a problem of the whole agent.
func (s scraper) hasProblem(code, severity string) {
	s.t.Helper()
	s.prefix = ""
	s.is(fmt.Sprintf(`entente_problem{code=%q,role="agent",severity=%q,subject=""}`, code, severity), 1)
}

func startPair(t *testing.T) (p *rig.Pair, hub, acme, globex scraper) {
	binary := rig.Binary(t)
	node := rig.StartHub(t, binary)
	p = rig.NewPair(t, binary, node.Token)
	p.Start()
	return p, scraper{node, t, "entente_hub_"}, scraper{p.Acme.Agent, t, "entente_agent_"}, scraper{p.Globex.Agent, t, "entente_agent_"}
}

func TestAnIdleAgentSeesItsPartnerFail(t *testing.T) {
	t.Parallel()
	p, hub, acme, globex := startPair(t)
	acme.is("partner_syncing"+ofGlobex, 1)
	acme.exceeds("partner_last_seen_timestamp_seconds"+ofGlobex, 0)
	acme.is(`pacts{state="active"}`, 1)
	now := float64(time.Now().Unix())
	acme.exceeds(`certificate_expiry_timestamp_seconds{certificate="agent"}`, now)
	acme.exceeds(`certificate_expiry_timestamp_seconds{certificate="root"}`, now)
	hub.exceeds(`agent_certificate_expiry_timestamp_seconds{site="globex"}`, now)

	p.Globex.System.Stop()
	globex.is("system_up"+ofTracker, 0)
	acme.is("partner_syncing"+ofGlobex, 0)
	acme.is("partner_connected"+ofGlobex, 1)
	if out := acme.Entente("status", "--details"); !regexp.MustCompile(`globex .*partner\.not_syncing`).MatchString(out) {
		t.Errorf("the status does not mention the partner's system:\n%s", out)
	}
	p.Globex.System.Start()
	acme.is("partner_syncing"+ofGlobex, 1)

	hub.Entente("hub", "revoke", "globex/main")
	globex.hasProblem("agent.revoked", "critical")
	globex.is("hub_connected", 0)
	acme.is("partner_connected"+ofGlobex, 0)
	if out := acme.Entente("status", "--details"); !regexp.MustCompile(`globex .*\(partner\.offline, since `).MatchString(out) {
		t.Errorf("the status does not mention the partner's agent:\n%s", out)
	}
}

func TestMetricsShowHoldsPausesConflictsAndBackfills(t *testing.T) {
	t.Parallel()
	p, _, acme, globex := startPair(t)
	key := p.Globex.System.Create("printer")
	acme.is(lagCount, 1)
	p.Globex.System.Edit(key, "priority", "High")
	acme.is(lagCount, 2)
	p.Globex.System.Comment(key, "It is on fire.")
	acme.is(lagCount, 3)

	// A change that waits for a pause is no lag.
	acme.Entente("sync", "pause", "--all", "--notice", "maintenance")
	acme.is("system_paused"+ofTracker, 1)
	globex.is(`partner_paused{pact="tickets",partner="acme"}`, 1)
	p.Acme.System.Edit(string(p.Acme.System.Tickets()["printer"][0].Key), "description", "acme's edit")
	p.Globex.System.Edit(key, "description", "globex's edit")
	globex.is(`events_total{kind="edited",pact="tickets",system="tracker"}`, 2)
	time.Sleep(3 * time.Second) // lets the age grow, if it wrongly does
	acme.is("pending_oldest_age_seconds"+ofTracker, 0)
	acme.Entente("sync", "resume", "--all")
	acme.is("conflicts_total"+ofPact, 1)
	acme.is("conflicts_open"+ofPact, 1)

	p.Globex.System.Edit(key, "priority", "Highest")
	globex.is(`holds_by_code{code="value.unmapped",pact="tickets",system="tracker"}`, 1)
	globex.is("holds"+ofTracker, 1)
	globex.is("pending_oldest_age_seconds"+ofTracker, 0)

	acme.Entente("sync", "load", "tracker")
	acme.is(`backfill_records{pact="tickets",state="done",system="tracker"}`, 1)
	acme.is("backfill_running"+ofTracker, 0)

	rig.WriteFile(t, filepath.Join(acme.Dir, "secret"), "wrong")
	acme.is(`connection_auth_failed{connection="tracker"}`, 1)
	acme.is("system_up"+ofTracker, 1)
	acme.AppendConfig("unknown: key")
	acme.hasProblem("config.rejected", "warning")
}
