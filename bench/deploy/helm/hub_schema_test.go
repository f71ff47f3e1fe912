package helm

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/hub/config"
)

const hubChart = "entente-hub"

// The chart's value "config" has the schema of those sections of hub.yaml that the chart does not set.
func TestHubChartSchema(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	text, err := json.Marshal(config.HubSchema())
	must(err)
	var file struct{ Properties map[string]any }
	must(json.Unmarshal(text, &file))
	sections := map[string]any{}
	for _, key := range []string{"limits", "timing", "storage", "websocket_tls", "console"} {
		sections[key] = file.Properties[key]
	}

	path := filepath.Join(deploytest.Chart(t, hubChart), "values.schema.json")
	have, err := os.ReadFile(path)
	must(err)
	var values map[string]any
	must(json.Unmarshal(have, &values))
	values["properties"].(map[string]any)["config"].(map[string]any)["properties"] = sections
	want, err := json.MarshalIndent(values, "", "  ")
	must(err)
	if want = append(want, '\n'); *update {
		must(os.WriteFile(path, want, 0o644))
	} else if !bytes.Equal(have, want) {
		t.Errorf("%s is out of date; run make generate", path)
	}
}
