package yamlfile

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
)

// KeyValue is one change of [SetKeys].
type KeyValue struct {
	// Path has the keys from the top of the document.
	Path []string
	// Value is encoded as YAML. Nil removes the key, and the mappings that become empty by that,
	// except at the top level.
	Value any
}

// SetKeys returns the YAML document src with the changes applied in order. Missing mappings are added.
// Like [Update], it keeps the notation, order and comments of everything else.
func SetKeys(src []byte, changes ...KeyValue) ([]byte, error) {
	var doc yaml.Node
	if err := yaml.Unmarshal(src, &doc); err != nil {
		return nil, fmt.Errorf("update YAML: %w", err)
	}
	if len(doc.Content) == 0 || doc.Content[0].Kind != yaml.MappingNode {
		return nil, errors.New("update YAML: the document is not a mapping")
	}
	for _, c := range changes {
		if c.Value == nil {
			removeKey(doc.Content[0], c.Path, true)
			continue
		}
		var want yaml.Node
		if err := want.Encode(c.Value); err != nil {
			return nil, fmt.Errorf("update YAML: %w", err)
		}
		updateNode(addKeys(doc.Content[0], c.Path), &want)
	}
	var out bytes.Buffer
	e := yaml.NewEncoder(&out)
	e.SetIndent(2)
	if err := e.Encode(&doc); err != nil {
		return nil, fmt.Errorf("update YAML: %w", err)
	}
	return out.Bytes(), e.Close()
}

// addKeys returns the node at path. A node that it adds has no kind.
func addKeys(n *yaml.Node, path []string) *yaml.Node {
	for _, key := range path {
		if n.Kind != yaml.MappingNode || len(n.Content) == 0 {
			n.Kind, n.Tag, n.Style, n.Value, n.Content = yaml.MappingNode, "", 0, "", nil
		}
		next := valueOf(n, key)
		if next == nil {
			next = &yaml.Node{}
			n.Content = append(n.Content, &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: key}, next)
		}
		n = next
	}
	return n
}

func removeKey(n *yaml.Node, path []string, top bool) {
	for i := 0; n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value != path[0] {
			continue
		}
		value := n.Content[i+1]
		if len(path) > 1 {
			removeKey(value, path[1:], false)
		}
		if len(path) == 1 || !top && len(value.Content) == 0 {
			n.Content = slices.Delete(n.Content, i, i+2)
		}
		return
	}
}
