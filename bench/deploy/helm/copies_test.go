package helm

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/bench/rig"
	entente "github.com/entente-sync/entente/proto/build"
)

var update = flag.Bool("update", false, "rewrite the charts' copies of the version, the rules and the dashboards, and the agent chart's schema")

// A chart can read only its own files, and a Go module cannot contain symbolic links.
func TestChartCopies(t *testing.T) {
	charts, err := filepath.Glob(deploytest.Chart(t, "entente-*"))
	if err != nil || len(charts) == 0 {
		t.Fatal("no charts:", err)
	}
	for _, chart := range charts {
		name := filepath.Base(chart)
		stamped := chartVersions.ReplaceAllString(readFile(t, filepath.Join(chart, "Chart.yaml")), "$1: "+entente.Version)
		for file, want := range map[string]string{
			"Chart.yaml":           stamped,
			"files/rules.yaml":     readFile(t, rig.Root(t, "deploy", "prometheus", name+".rules.yaml")),
			"files/dashboard.json": readFile(t, rig.Root(t, "deploy", "grafana", strings.TrimPrefix(name, "entente-")+".json")),
		} {
			path := filepath.Join(chart, file)
			if *update {
				rig.WriteFile(t, path, want)
			}
			if readFile(t, path) != want {
				t.Errorf("%s is out of date; run make generate", path)
			}
		}
	}
}

var chartVersions = regexp.MustCompile(`(?m)^(version|appVersion): .*$`)

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
