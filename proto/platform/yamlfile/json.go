package yamlfile

import (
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

// clearStyle resets the style of n and its descendants, so that the encoder decides where quotes
// are needed.
func clearStyle(n *yaml.Node) {
	n.Style = 0
	for _, c := range n.Content {
		clearStyle(c)
	}
}
