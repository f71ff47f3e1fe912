package yamlfile

import (
	"bytes"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
)

// Revise returns the YAML text src saying what a JSON text says. What both say stays as it
// was written, in its order and with its comments; what goes takes its own along.
func Revise(src, text []byte) ([]byte, error) {
	var was, is yaml.Node
	if err := yaml.Unmarshal(src, &was); err != nil {
		return nil, fmt.Errorf("revise: %w", err)
	}
	if err := yaml.Unmarshal(text, &is); err != nil { // JSON is YAML
		return nil, fmt.Errorf("revise: %w", err)
	}
	if plain(&is); len(was.Content) == 0 || len(is.Content) == 0 {
		return yaml.Marshal(&is)
	}
	if !revise(was.Content[0], is.Content[0]) {
		return src, nil
	}
	var out bytes.Buffer
	e := yaml.NewEncoder(&out)
	e.SetIndent(2)
	if err := e.Encode(&was); err != nil {
		return nil, fmt.Errorf("revise: %w", err)
	}
	return out.Bytes(), e.Close()
}

// revise makes was say what is says, and reports whether it did not.
func revise(was, is *yaml.Node) (changed bool) {
	switch {
	case was.Kind != is.Kind, len(was.Content) == 0 && len(is.Content) > 0, was.Kind == yaml.ScalarNode && was.Value != is.Value:
		was.Kind, was.Tag, was.Style, was.Value, was.Content = is.Kind, is.Tag, is.Style, is.Value, is.Content
		return true
	case was.Kind == yaml.SequenceNode:
		if slices.EqualFunc(was.Content, is.Content, equal) {
			return false
		}
		for i, one := range is.Content {
			if at := slices.IndexFunc(was.Content, func(n *yaml.Node) bool { return equal(n, one) }); at >= 0 {
				is.Content[i] = was.Content[at]
			}
		}
		was.Content = is.Content
		return true
	case was.Kind != yaml.MappingNode:
		return false
	}
	var kept []*yaml.Node
	for i := 0; i+1 < len(was.Content); i += 2 {
		key, value := was.Content[i], was.Content[i+1]
		next := valueOf(is, key.Value)
		if next == nil {
			changed = true
			continue
		}
		changed = revise(value, next) || changed
		kept = append(kept, key, value)
	}
	for i := 0; i+1 < len(is.Content); i += 2 {
		if valueOf(was, is.Content[i].Value) == nil {
			kept, changed = append(kept, is.Content[i], is.Content[i+1]), true
		}
	}
	was.Content = kept
	return changed
}
