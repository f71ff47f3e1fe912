package metricsdoc

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/template"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	dto "github.com/prometheus/client_model/go"

	"github.com/entente-sync/entente/agent/health/metrics"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/hubtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

var update = flag.Bool("update", false, "rewrite docs/reference/metrics.md")

const page = "../../../docs/reference/metrics.md"

type metric struct {
	kind   dto.MetricType
	labels []string
	help   string
}

// A prometheus.Desc shows its parts only as text.
var (
	descText  = regexp.MustCompile(`^Desc\{fqName: "(\w+)", help: (".*"), unit: "\w*", constLabels: \{([^}]*)\}, variableLabels: \{([^}]*)\}`)
	labelText = regexp.MustCompile(`(\w+)(?:="[^"]*")?`)
)

// describe lints and returns the metrics of a registry, by name. A Desc has no type, so that of a
// metric without series follows from its name; every histogram has a series from the start.
func describe(t *testing.T, registry *prometheus.Registry) map[string]metric {
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	descs := make(chan *prometheus.Desc, 1000)
	registry.Describe(descs)
	close(descs)
	all := map[string]metric{}
	for d := range descs {
		parts := descText.FindStringSubmatch(d.String())
		if parts == nil {
			t.Fatalf("cannot parse %s", d)
		}
		name, m := parts[1], metric{kind: dto.MetricType_GAUGE}
		if m.help, err = strconv.Unquote(parts[2]); err != nil {
			t.Fatal(err)
		}
		series := &dto.Metric{}
		for _, label := range labelText.FindAllStringSubmatch(parts[3]+","+parts[4], -1) {
			m.labels, series.Label = append(m.labels, label[1]), append(series.Label, &dto.LabelPair{Name: &label[1]})
		}
		if i := slices.IndexFunc(families, func(f *dto.MetricFamily) bool { return f.GetName() == name }); i >= 0 {
			m.kind = families[i].GetType()
		} else {
			if strings.HasSuffix(name, "_total") {
				m.kind = dto.MetricType_COUNTER
			}
			families = append(families, &dto.MetricFamily{Name: &name, Help: &m.help, Type: &m.kind, Metric: []*dto.Metric{series}})
		}
		all[name] = m
	}
	if problems, err := promlint.NewWithMetricFamilies(families).Lint(); err != nil || len(problems) > 0 {
		t.Errorf("lint: %v, %v", problems, err)
	}
	return all
}

func table(metrics map[string]metric) string {
	rows := []string{"| metric | type | labels | meaning |", "|---|---|---|---|"}
	for _, name := range slices.Sorted(maps.Keys(metrics)) {
		m := metrics[name]
		rows = append(rows, fmt.Sprintf("| `%s` | %s | %s | %s |", name, strings.ToLower(m.kind.String()), strings.Join(m.labels, ", "), m.help))
	}
	return strings.Join(rows, "\n")
}

func collectAll(t *testing.T) map[string]map[string]metric {
	agent, connector, node := prometheus.NewRegistry(), prometheus.NewRegistry(), prometheus.NewRegistry()
	collector := metrics.NewMetrics(func() metrics.Process { return metrics.Process{} }, func() []*adminv1.Problem { return nil })
	collector.Attach(nil, metrics.Scope{Systems: map[string]crdt.Pact{"desk": "tickets"}})
	agent.MustRegister(collector)
	env := connectors.Env{Name: "desk", URL: "https://desk.example", Metrics: connector}
	if _, err := httpx.New(httpx.Config{Env: env}); err != nil {
		t.Fatal(err)
	}
	hubtest.StartStable(t, 1, nil, func(c *hub.Config) { c.Metrics = node })
	return map[string]map[string]metric{"Agent": describe(t, agent), "Connectors": describe(t, connector), "Hub": describe(t, node)}
}

func TestMetricsPageIsCurrent(t *testing.T) {
	all := collectAll(t)
	for part, prefix := range map[string]string{"Agent": "entente_agent_", "Connectors": "entente_connector_", "Hub": "entente_hub_"} {
		for name := range all[part] {
			if !strings.HasPrefix(name, prefix) && name != "entente_build_info" && name != "entente_problem" {
				t.Errorf("%s lacks the prefix %s", name, prefix)
			}
		}
	}
	var want strings.Builder
	layout := template.Must(template.New("page.md.tmpl").Funcs(template.FuncMap{"table": table}).ParseFiles("page.md.tmpl"))
	if err := layout.Execute(&want, all); err != nil {
		t.Fatal(err)
	}
	if *update {
		if err := os.WriteFile(page, []byte(want.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(page); err != nil || string(got) != want.String() {
		t.Errorf("docs/reference/metrics.md is out of date (%v); run make generate", err)
	}
}
