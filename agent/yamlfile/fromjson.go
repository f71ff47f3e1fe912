package yamlfile

import (
	"fmt"

	"go.yaml.in/yaml/v3"
)

// FromJSON returns a JSON text as YAML, keys in the same order.
func FromJSON(text []byte) ([]byte, error) {
	var doc yaml.Node
	if err := yaml.Unmarshal(text, &doc); err != nil { // JSON is YAML
		return nil, fmt.Errorf("yaml of JSON: %w", err)
	}
	clearStyle(&doc)
	return yaml.Marshal(&doc)
}

// clearStyle leaves it to the encoder which texts need quotes.
func clearStyle(n *yaml.Node) {
	n.Style = 0
	for _, c := range n.Content {
		clearStyle(c)
	}
}
