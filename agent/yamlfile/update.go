package yamlfile

import (
	"bytes"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
)

// Update returns the YAML document src, changed to have the values of the JSON document text.
// Unchanged values keep their notation, order and comments. The comments of a removed key are
// removed too.
func Update(src, text []byte) ([]byte, error) {
	var old, want yaml.Node
	if err := yaml.Unmarshal(src, &old); err != nil {
		return nil, fmt.Errorf("update YAML: %w", err)
	}
	if err := yaml.Unmarshal(text, &want); err != nil { // JSON is YAML
		return nil, fmt.Errorf("update YAML: %w", err)
	}
	if clearStyle(&want); len(old.Content) == 0 || len(want.Content) == 0 {
		return yaml.Marshal(&want)
	}
	if !updateNode(old.Content[0], want.Content[0]) {
		return src, nil
	}
	var out bytes.Buffer
	e := yaml.NewEncoder(&out)
	e.SetIndent(2)
	if err := e.Encode(&old); err != nil {
		return nil, fmt.Errorf("update YAML: %w", err)
	}
	return out.Bytes(), e.Close()
}

// updateNode gives old the value of want, and reports whether that changed it.
func updateNode(old, want *yaml.Node) (changed bool) {
	switch {
	case old.Kind != want.Kind, len(old.Content) == 0 && len(want.Content) > 0, old.Kind == yaml.ScalarNode && old.Value != want.Value:
		old.Kind, old.Tag, old.Style, old.Value, old.Content = want.Kind, want.Tag, want.Style, want.Value, want.Content
		return true
	case old.Kind == yaml.SequenceNode:
		if slices.EqualFunc(old.Content, want.Content, equal) {
			return false
		}
		for i, one := range want.Content {
			if at := slices.IndexFunc(old.Content, func(n *yaml.Node) bool { return equal(n, one) }); at >= 0 {
				want.Content[i] = old.Content[at]
			}
		}
		old.Content = want.Content
		return true
	case old.Kind != yaml.MappingNode:
		return false
	}
	var kept []*yaml.Node
	for i := 0; i+1 < len(old.Content); i += 2 {
		key, value := old.Content[i], old.Content[i+1]
		next := valueOf(want, key.Value)
		if next == nil {
			changed = true
			continue
		}
		changed = updateNode(value, next) || changed
		kept = append(kept, key, value)
	}
	for i := 0; i+1 < len(want.Content); i += 2 {
		if valueOf(old, want.Content[i].Value) == nil {
			kept, changed = append(kept, want.Content[i], want.Content[i+1]), true
		}
	}
	old.Content = kept
	return changed
}

// equal reports whether two nodes have the same value, ignoring the order of keys.
func equal(a, b *yaml.Node) bool {
	if a.Kind != b.Kind || len(a.Content) != len(b.Content) || a.Kind == yaml.ScalarNode && (a.Value != b.Value || a.ShortTag() != b.ShortTag()) {
		return false
	}
	if a.Kind != yaml.MappingNode {
		return slices.EqualFunc(a.Content, b.Content, equal)
	}
	other := map[string]*yaml.Node{}
	for i := 0; i+1 < len(b.Content); i += 2 {
		other[b.Content[i].Value] = b.Content[i+1]
	}
	for i := 0; i+1 < len(a.Content); i += 2 {
		if same := other[a.Content[i].Value]; same == nil || !equal(a.Content[i+1], same) {
			return false
		}
	}
	return true
}
