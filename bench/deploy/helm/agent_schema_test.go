package helm

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/bench/deploy/deploytest"
	"github.com/entente-sync/entente/connectors/all"
)

const agentChart = "entente-agent"

// The chart's value "config" has the schema of agent.yaml, with references in place of paths.
func TestAgentChartSchema(t *testing.T) {
	specs, err := all.Specs()
	agentMust(t, err)
	text, err := json.Marshal(config.AgentSchema(specs))
	agentMust(t, err)
	var file, values map[string]any
	agentMust(t, json.Unmarshal(text, &file))
	keys := file["properties"].(map[string]any)
	for _, key := range strings.Fields("apiVersion kind metadata dir credentials admin metrics bindings webhooks") {
		delete(keys, key) // the chart sets them
	}
	furtherHub := keys["hubs"].(map[string]any)["additionalProperties"].(map[string]any)
	delete(furtherHub["properties"].(map[string]any), "credentials")
	// For these, templates/validate.yaml has errors with a remedy.
	delete(file, "required")
	delete(keys["hub"].(map[string]any), "required")
	delete(file, "$schema")
	useReferences(file)

	path := filepath.Join(deploytest.Chart(t, agentChart), "values.schema.json")
	have, err := os.ReadFile(path)
	agentMust(t, err)
	agentMust(t, json.Unmarshal(have, &values))
	values["definitions"].(map[string]any)["config"] = file
	want, err := json.MarshalIndent(values, "", "  ")
	agentMust(t, err)
	if want = append(want, '\n'); *update {
		agentMust(t, os.WriteFile(path, want, 0o644))
	} else if !bytes.Equal(have, want) {
		t.Errorf("%s is out of date; run make generate", path)
	}
}

// useReferences changes the keys that name a file to references. It removes the descriptions, which
// speak of files.
func useReferences(node any) {
	switch node := node.(type) {
	case []any:
		for _, item := range node {
			useReferences(item)
		}
	case map[string]any:
		for key, value := range node {
			switch _, isText := value.(string); {
			case isText && (key == "description" || key == "title"):
				delete(node, key)
			case strings.HasSuffix(key, "_file") || key == "client_key" || key == "key" && node["cert"] != nil:
				node[key] = map[string]string{"$ref": "#/definitions/secretFile"}
			case key == "ca" || key == "websocket_ca" || key == "client_cert" || key == "cert":
				node[key] = map[string]string{"$ref": "#/definitions/certificateFile"}
			default:
				useReferences(value)
			}
		}
	}
}

func agentMust(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
