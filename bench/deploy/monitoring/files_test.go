package monitoring

import (
	"encoding/json"
	"os"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/entente-sync/entente/bench/rig"
)

// roles are the kinds of process. Each has a rule file, a file of rule tests, and a dashboard.
var roles = []string{"hub", "agent"}

type rule struct {
	Alert, Expr, For    string
	Labels, Annotations map[string]string
}

type dashboard struct {
	UID        string
	Panels     []panel
	Templating struct{ List []variable }
}

type variable struct {
	Name, Type, Query, AllValue string
	IncludeAll                  bool
}

type panel struct {
	ID                       int
	Type, Title, Description string
	GridPos                  struct{ X, Y, W, H int }
	Datasource               struct{ UID string }
	FieldConfig              struct{ Defaults struct{ Unit string } }
	Targets                  []struct{ RefID, Expr, LegendFormat string }
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(rig.Root(t, path))
	must(t, err)
	return string(text)
}

func readRules(t *testing.T, role string) (rules []rule) {
	t.Helper()
	var file struct{ Groups []struct{ Rules []rule } }
	must(t, yaml.Unmarshal([]byte(read(t, "deploy/prometheus/entente-"+role+".rules.yaml")), &file))
	for _, g := range file.Groups {
		rules = append(rules, g.Rules...)
	}
	if len(rules) == 0 {
		t.Fatalf("the %s has no rules", role)
	}
	return rules
}

func readDashboard(t *testing.T, role string) (d dashboard) {
	t.Helper()
	must(t, json.Unmarshal([]byte(read(t, "deploy/grafana/"+role+".json")), &d))
	if len(d.Panels) == 0 {
		t.Fatalf("the %s's dashboard has no panels", role)
	}
	return d
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
