//go:build deploy

package monitoring

import (
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/bench/rig"
)

// realTime makes the tests use the shipped rules and intervals, which takes about 17 minutes.
// Otherwise each rule's "for" is divided by speedup, and Prometheus scrapes and evaluates every 4 s.
// That is also the scrape timeout, so a shorter interval would fail on a busy machine.
var realTime = os.Getenv("TEST_ALERTS_REAL_TIME") != ""

const speedup = 20

// TestMain runs all tests at once by default, because they mostly wait.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "8"); err != nil {
		log.Fatal(err)
	}
	deploytest.RunWithReleases(m)
}

// prometheus is a running Prometheus server.
type prometheus struct {
	t       *testing.T
	address string
	started time.Time
}

// startPrometheus runs Prometheus with the files in deploy/prometheus, and waits until it has scraped
// the hub and the agents. If namespace is set, the targets get it as a label, as in Kubernetes.
func startPrometheus(t *testing.T, namespace string, hub *rig.Server, agents ...*rig.Server) *prometheus {
	t.Helper()
	labels := fmt.Sprintf("\n        labels: {namespace: %q}", namespace)
	var targets []string
	for _, agent := range agents {
		targets = append(targets, strconv.Quote(agent.Metrics))
	}
	config, _, _ := strings.Cut(read(t, "deploy/prometheus/prometheus.yaml"), "scrape_configs:")
	const job = "\n  - job_name: %s\n    static_configs:\n      - targets: [%s]%s"
	config += "scrape_configs:" + fmt.Sprintf(job, "entente-hub", strconv.Quote(hub.Metrics), labels) +
		fmt.Sprintf(job, "entente-agent", strings.Join(targets, ", "), labels)
	if !realTime {
		config = strings.ReplaceAll(config, "_interval: 15s", "_interval: 4s")
	}
	return runPrometheus(t, config, 1+len(agents))
}

// runPrometheus runs Prometheus beside the shipped rule files, and waits until it has scraped all targets.
func runPrometheus(t *testing.T, config string, targets int) *prometheus {
	t.Helper()
	dir := rig.Dir(t)
	rig.WriteFile(t, filepath.Join(dir, "prometheus.yaml"), config)
	for _, role := range roles {
		name := "entente-" + role + ".rules.yaml"
		rules := read(t, "deploy/prometheus/"+name)
		if !realTime {
			rules = shorten(t, rules)
		}
		rig.WriteFile(t, filepath.Join(dir, name), rules)
	}
	p := &prometheus{t: t, address: rig.FreeAddress(t), started: time.Now()}
	rig.StartProcess(t, dir, "prometheus", rig.Tool(t, "prometheus"),
		"--config.file=prometheus.yaml", "--storage.tsdb.path=data", "--web.listen-address="+p.address)
	p.await("all targets", fmt.Sprintf("sum(up) == %d", targets))
	return p
}

func shorten(t *testing.T, rules string) string {
	t.Helper()
	return regexp.MustCompile(`(?m)^ +for: \w+$`).ReplaceAllStringFunc(rules, func(line string) string {
		key, value, _ := strings.Cut(line, ": ")
		d, err := time.ParseDuration(value)
		must(t, err)
		return fmt.Sprintf("%s: %dms", key, (d / speedup).Milliseconds())
	})
}

// get calls Prometheus's HTTP API, and decodes the field data of the response.
func (p *prometheus) get(path string, query url.Values, data any) error {
	body, err := rig.Get("http://" + p.address + "/api/v1/" + path + "?" + query.Encode())
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(body), &struct{ Data any }{data})
}

// hasData returns an error unless expr has a value other than NaN: now, or if overRange is set, at
// any time since the start.
func (p *prometheus) hasData(expr string, overRange bool) error {
	path, query := "query", url.Values{"query": {expr}}
	if overRange {
		path = "query_range"
		query.Set("start", p.started.Format(time.RFC3339))
		query.Set("end", time.Now().Format(time.RFC3339))
		query.Set("step", "1s")
	}
	var data struct {
		Result []struct {
			Value  [2]any // time and value
			Values [][2]any
		}
	}
	if err := p.get(path, query, &data); err != nil {
		return err
	}
	for _, series := range data.Result {
		if slices.ContainsFunc(append(series.Values, series.Value), func(v [2]any) bool { return v[1] != nil && v[1] != "NaN" }) {
			return nil
		}
	}
	return fmt.Errorf("no data for %s", expr)
}

func (p *prometheus) await(what, expr string) {
	p.t.Helper()
	rig.Eventually(p.t, what, func() error { return p.hasData(expr, false) })
}

// alerts returns the alerts that are pending or firing, as "STATE NAME INSTANCE", sorted. The name of an agent's
// problem is its code. It fails until every rule was evaluated
// without an error.
func (p *prometheus) alerts() (alerts []string, err error) {
	var data struct {
		Groups []struct {
			Rules []struct {
				Name, Health, LastError string
				Alerts                  []struct {
					State               string
					Labels, Annotations map[string]string
				}
			}
		}
	}
	if err := p.get("rules", nil, &data); err != nil {
		return nil, err
	}
	for _, group := range data.Groups {
		for _, r := range group.Rules {
			if r.Health != "ok" {
				return nil, fmt.Errorf("%s: health %s %s", r.Name, r.Health, r.LastError)
			}
			for _, a := range r.Alerts {
				if text := a.Annotations["description"]; strings.Contains(text, "<") || strings.Contains(text, "  ") {
					return nil, fmt.Errorf("%s: a value is missing in %q", r.Name, text)
				}
				name := r.Name
				if name == "EntenteAgentProblem" {
					name = a.Labels["code"]
				}
				alerts = append(alerts, strings.TrimSpace(a.State+" "+name+" "+a.Labels["instance"]))
			}
		}
	}
	slices.Sort(alerts)
	return alerts, nil
}

// awaitAlerts waits until exactly the given alerts, each "NAME INSTANCE" or "NAME", fire and no
// other is pending. It logs how long that took.
func (p *prometheus) awaitAlerts(names ...string) {
	p.t.Helper()
	p.awaitMatch(names, true)
}

// awaitFiring is like awaitAlerts, but allows other alerts.
func (p *prometheus) awaitFiring(names ...string) {
	p.t.Helper()
	p.awaitMatch(names, false)
}

func (p *prometheus) awaitMatch(names []string, exact bool) {
	p.t.Helper()
	var want []string
	for _, name := range slices.Sorted(slices.Values(names)) {
		want = append(want, "firing "+name)
	}
	timeout := rig.Timeout + 2*time.Minute // an agent waits up to that long before it warns
	if realTime {
		timeout += 15 * time.Minute
	}
	seen := map[string]bool{}
	for start := time.Now(); ; time.Sleep(500 * time.Millisecond) {
		got, err := p.alerts()
		for _, alert := range got {
			if !seen[alert] && slices.Contains(want, alert) {
				seen[alert] = true
				p.t.Logf("after %s (real time: %t): %s", time.Since(start).Round(time.Second), realTime, alert)
			}
		}
		if err == nil && (slices.Equal(got, want) || !exact && len(seen) == len(want)) {
			return
		}
		if time.Since(start) > timeout {
			p.t.Fatalf("the alerts are %q (error: %v), want %q", got, err, want)
		}
	}
}

// checkQuiet waits until no alert is even pending, and checks that none has fired since the start.
func (p *prometheus) checkQuiet() {
	p.t.Helper()
	p.awaitAlerts()
	var data struct {
		Result []struct{ Metric map[string]string }
	}
	const fired = `max_over_time(ALERTS{alertstate="firing"}[1h])`
	must(p.t, p.get("query", url.Values{"query": {fired}}, &data))
	if len(data.Result) > 0 {
		p.t.Fatalf("alerts fired in a healthy setup: %v", data.Result)
	}
}
