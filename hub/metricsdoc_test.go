package hub_test

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/hubtest"
)

var updateMetrics = flag.Bool("update-metrics", false, "rewrite docs/metrics.md")

// metricRows returns the row in docs/metrics.md for each metric of a node, by metric name.
func metricRows(t *testing.T) map[string]string {
	t.Helper()
	rows := map[string]string{}
	c := hubtest.Start(t, 1, tickets(), nil)
	for _, collector := range hub.Collectors(c.Leader().Hub()) {
		describe(rows, collector)
	}
	return rows
}

var descText = regexp.MustCompile(`^Desc\{fqName: "([^"]+)", help: "([^"]*)", unit: "[^"]*", constLabels: \{([^}]*)\}, variableLabels: \{([^}]*)\}`)

func describe(rows map[string]string, c prometheus.Collector) {
	descs := make(chan *prometheus.Desc)
	go func() { defer close(descs); c.Describe(descs) }()
	for d := range descs {
		m := descText.FindStringSubmatch(d.String())
		labels := regexp.MustCompile(`="[^"]*"`).ReplaceAllString(m[3], "")
		if labels != "" && m[4] != "" {
			labels += ","
		}
		rows[m[1]] = fmt.Sprintf("| `%s` | %s | %s |", m[1], strings.ReplaceAll(labels+m[4], ",", ", "), m[2])
	}
}

const metricsPageFooter = `
## What a hub cannot measure

Lag and progress end where a node hands ops to an agent's connection. Agents do not tell the hub what they have written to their systems, nor what they have yet to send.
Their own metrics say that: outbox, holds, how far the cursor is behind, when a system was last listed and the hub last heard.

There is no entente_roundtrip_seconds. A probe that proves something passes through two members' systems, and the hub is no member and writes to no pact.
Agents send no such probe yet either. While nobody edits, a silent stop shows in a member's last progress here, and in the last listing at its agent.

## Connector metrics of an agent

An agent serves these for each HTTP connection. The label system is the connection's name. See [quota and priorities](authentication.md#quota-and-priorities).

| metric | labels | meaning |
|---|---|---|
| entente_connector_requests_total | system, verb, class | Requests by verb (read, write) and outcome (ok or the error class). |
| entente_connector_request_seconds | system, verb | Time from sending a request to having read its response. |
| entente_connector_not_modified_total | system | Conditional requests that were answered with 304. |
| entente_connector_quota_limit | system, bucket | Size of the API quota, as last reported by the system. |
| entente_connector_quota_remaining | system, bucket | Unused part of the API quota, as last reported by the system. |
| entente_connector_quota_reset_timestamp_seconds | system, bucket | When the API quota is refilled; 0 if unknown. |
| entente_ratelimit_wait_seconds_total | system | Time that requests waited for the rate limit, the quota or a Retry-After. |
| entente_ratelimit_deferred_total | system, priority | Requests that were postponed because the wait would have been too long. |
| entente_clock_offset_seconds | system | How far the system's clock is ahead of the agent's. |

## Connection and webhook metrics of an agent

See [authentication](authentication.md) and [webhooks](webhooks.md).

| metric | labels | meaning |
|---|---|---|
| entente_agent_connection_auth_paused | connection | 1 while the connection is paused because its credentials are rejected. |
| entente_agent_webhook_deliveries_total | connection, result | Deliveries by result: accepted, signature, oversized, incomplete, malformed, rate_limited or unavailable. |
| entente_agent_webhook_registered | system | 1 if the last attempt to register the webhook succeeded. Only with register: true. |
`

// docs/metrics.md matches the code, the alert rules use only existing metrics, and every alert has
// a runbook.
func TestMetricsPage(t *testing.T) {
	rows := metricRows(t)
	var b strings.Builder
	b.WriteString("# Metrics of a hub node\n\nGenerated from the code (`go test ./hub -run TestMetricsPage -update-metrics`); a test compares. Labels come from bounded sets.\n\n| metric | labels | what it says |\n|---|---|---|\n")
	for _, name := range slices.Sorted(maps.Keys(rows)) {
		b.WriteString(rows[name] + "\n")
	}
	b.WriteString(metricsPageFooter)
	page := filepath.Join("..", "docs", "metrics.md")
	if *updateMetrics {
		if err := os.WriteFile(page, []byte(b.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(page)
	if err != nil || string(got) != b.String() {
		t.Errorf("docs/metrics.md is not what the code says (%v): run the command in its first line", err)
	}
	rules, err := os.ReadFile(filepath.Join("..", "deploy", "prometheus", "entente-hub.rules.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range regexp.MustCompile(`entente_[a-z_]+`).FindAllString(string(rules), -1) {
		if base := regexp.MustCompile(`_(bucket|count|sum)$`).ReplaceAllString(name, ""); rows[base] == "" {
			t.Errorf("a rule uses %s, which no node serves", name)
		}
	}
	runbooks, err := os.ReadFile(filepath.Join("..", "docs", "runbooks-hub.md"))
	if err != nil {
		t.Fatal(err)
	}
	alerts := regexp.MustCompile(`- alert: (\w+)`).FindAllStringSubmatch(string(rules), -1)
	for _, a := range alerts {
		if !strings.Contains(string(runbooks), "\n## "+a[1]+"\n") {
			t.Errorf("alert %s has no runbook", a[1])
		}
		if !strings.Contains(string(rules), "runbooks-hub.md#"+strings.ToLower(a[1])) {
			t.Errorf("alert %s does not name its runbook", a[1])
		}
	}
	if n := strings.Count(string(rules), "next: "); n != len(alerts) || n == 0 {
		t.Errorf("%d alerts, %d next steps", len(alerts), n)
	}
}
