//go:build deploy

package monitoring

import (
	"errors"
	"fmt"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors/sim/jirasim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
)

// TestDashboardQueriesReturnData uses every feature that the dashboards show, and then sends their
// queries to two Prometheus servers: one with the label namespace, and one without.
func TestDashboardQueriesReturnData(t *testing.T) {
	t.Parallel()
	rig.Tool(t, "prometheus")
	binary := rig.Binary(t)
	hub := rig.StartHub(t, binary, "backup: {every: 1m, to: backups, recipients: ["+backupRecipient(t)+"]}")
	pair := rig.NewPair(t, binary, hub.Token)
	acme, globex := pair.Acme, pair.Globex
	addJira(t, acme.Agent)
	pair.Start()
	plain := startPrometheus(t, "", hub, acme.Agent, globex.Agent)
	labeled := startPrometheus(t, "sync", hub, acme.Agent, globex.Agent)

	load := rig.StartLoad(t, acme.System, globex.System, 500*time.Millisecond)
	load.AwaitProgress(8)
	load.Verify()
	acme.Agent.Entente("sync", "load", "tracker", "--wait")
	plain.checkQuiet()

	ours := acme.System.Create("Disputed")
	var theirs string
	rig.Eventually(t, "the copy", func() error {
		copies := globex.System.Tickets()["Disputed"]
		if len(copies) == 0 {
			return errors.New("it is missing")
		}
		theirs = string(copies[0].Key)
		return nil
	})
	for _, site := range []rig.Site{acme, globex} {
		site.Agent.Entente("sync", "pause", "--all", "--notice", "test")
	}
	acme.System.Edit(ours, "title", "Ours")
	globex.System.Edit(theirs, "title", "Theirs")
	acme.System.Edit(ours, "priority", "Highest") // not mapped
	for _, site := range []rig.Site{acme, globex} {
		site.Agent.Entente("sync", "resume", "--all")
	}
	for _, expr := range []string{
		"entente_agent_holds > 0", "entente_agent_conflicts_open > 0", "entente_agent_conflicts_total > 0",
		`entente_agent_backfill_records{state="done"} > 0`, "entente_agent_sync_lag_seconds_sum > 0",
	} {
		plain.await(expr, expr)
	}

	for _, role := range roles {
		d := readDashboard(t, role)
		rig.Eventually(t, "data on the "+role+"'s dashboard", func() error {
			return errors.Join(plain.show(d, "namespace"), labeled.show(d, ""))
		})
	}
}

func backupRecipient(t *testing.T) string {
	t.Helper()
	identity, err := age.GenerateX25519Identity()
	must(t, err)
	return identity.Recipient().String()
}

// addJira gives an agent a second system, a simulator of Jira Cloud, because that of the pair reports no quota.
// Its low rate makes requests wait.
func addJira(t *testing.T, agent *rig.Server) {
	t.Helper()
	definition := jirasim.Cloud()
	simulator := simkit.New(definition, simkit.Config{Quota: 1_000_000})
	t.Cleanup(simulator.Close)
	server := httptest.NewServer(simulator)
	t.Cleanup(server.Close)
	rig.WriteFile(t, filepath.Join(agent.Dir, "jira.token"), definition.SyncAuth.Secret.Reveal())
	// The file ends with the section connections.
	agent.AppendConfig(fmt.Sprintf(`  jira: {connector: jira, url: %q, rate: 10, auth: {method: basic, username: %s, secret_file: jira.token}, options: {deployment: cloud}}`,
		server.URL, definition.SyncAuth.Username))
	rig.WriteFile(t, filepath.Join(agent.Dir, "bindings", "jira.yaml"), cloudBinding)
}

const cloudBinding = `apiVersion: entente/v1
kind: Binding
metadata: {name: jira}
pact: tickets@1
system: {name: jira, connector: jira, scope: {project: ` + jirasim.Project + `}}
fields:
  title: summary
  description: description
  status: {field: status, via: transition, map: {new: To Do, resolved: Done}, unmapped: hold}
  priority: {field: priority, map: {high: High, normal: Medium, low: Low}, unmapped: hold}
  comments: comments
`

var labelValues = regexp.MustCompile(`^label_values\((.+), (\w+)\)$`)

// show sends a dashboard's queries as Grafana does when it opens the dashboard, and returns an
// error for each that has no data. Only the variable named optional may have no values.
func (p *prometheus) show(d dashboard, optional string) error {
	values := map[string]string{"__rate_interval": "1m"}
	expand := func(query string) string {
		return variableUse.ReplaceAllStringFunc(query, func(use string) string { return values[strings.Trim(use, "${}")] })
	}
	for _, v := range d.Templating.List[1:] { // the first is the data source
		call := labelValues.FindStringSubmatch(expand(v.Query))
		if call == nil {
			return fmt.Errorf("variable %s: unknown query %s", v.Name, v.Query)
		}
		var options []string
		if err := p.get("label/"+call[2]+"/values", url.Values{"match[]": {call[1]}}, &options); err != nil {
			return fmt.Errorf("variable %s: %w", v.Name, err)
		}
		switch {
		case len(options) == 0 && v.Name != optional:
			return fmt.Errorf("variable %s: no values for %s", v.Name, call[0])
		case !v.IncludeAll:
			values[v.Name] = options[0]
		case v.AllValue != "":
			values[v.Name] = v.AllValue
		default:
			values[v.Name] = "(" + strings.Join(options, "|") + ")"
		}
	}
	var errs []error
	for _, panel := range d.Panels {
		for _, q := range panel.Targets {
			if err := p.hasData(expand(q.Expr), panel.Type == "timeseries"); err != nil {
				errs = append(errs, fmt.Errorf("panel %q: %w", panel.Title, err))
			}
		}
	}
	return errors.Join(errs...)
}
