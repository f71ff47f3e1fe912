package yamlfile

import (
	"encoding/json"
	"fmt"

	"go.yaml.in/yaml/v3"
)

// FromJSON converts JSON to YAML and keeps the order of keys.
func FromJSON(text []byte) ([]byte, error) {
	var doc yaml.Node
	if err := yaml.Unmarshal(text, &doc); err != nil { // JSON is YAML
		return nil, fmt.Errorf("convert JSON to YAML: %w", err)
	}
	clearStyle(&doc)
	return yaml.Marshal(&doc)
}

// ToJSON converts one document of YAML to JSON. It fails if a key is not a text.
func ToJSON(text []byte) ([]byte, error) {
	var value any
	if err := yaml.Unmarshal(text, &value); err != nil {
		return nil, fmt.Errorf("convert YAML to JSON: %w", err)
	}
	return json.Marshal(value)
}

// clearStyle resets the style of n and its descendants, so that the encoder decides where quotes
// are needed.
func clearStyle(n *yaml.Node) {
	n.Style = 0
	for _, c := range n.Content {
		clearStyle(c)
	}
}
