package helm

import (
	"bytes"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/bench/rig"
)

var update = flag.Bool("update", false, "rewrite the charts' copies of the rules and dashboards, and the agent chart's schema")

// A chart can read only its own files, and a Go module cannot contain symbolic links.
func TestChartCopies(t *testing.T) {
	charts, err := filepath.Glob(deploytest.Chart(t, "entente-*"))
	if err != nil || len(charts) == 0 {
		t.Fatal("no charts:", err)
	}
	for _, chart := range charts {
		name := filepath.Base(chart)
		for file, source := range map[string]string{
			"rules.yaml":     rig.Root(t, "deploy", "prometheus", name+".rules.yaml"),
			"dashboard.json": rig.Root(t, "deploy", "grafana", strings.TrimPrefix(name, "entente-")+".json"),
		} {
			want, err := os.ReadFile(source)
			if err != nil {
				t.Fatal(err)
			}
			path := filepath.Join(chart, "files", file)
			if *update {
				rig.WriteFile(t, path, string(want))
			}
			if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s differs from %s (read error: %v); run make generate", path, source, err)
			}
		}
	}
}
