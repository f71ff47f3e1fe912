package yamlfile

import (
	"reflect"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Override sets the value at path before the document is decoded, and creates missing mappings on
// the way. text is parsed as type t, with commas between the elements of a slice. Findings about
// the value name origin, such as an environment variable, instead of the file.
func (d *Document) Override(path, origin string, t reflect.Type, text string) {
	value := parseOverride(t, text)
	for i := range value.Content {
		d.positions[path+"/"+strconv.Itoa(i)] = Position{}
	}
	at := d.root
	for _, part := range strings.Split(path, "/")[1:] {
		key := unescapeKey(part)
		if at.Kind != yaml.MappingNode {
			return // decoding reports the file's wrong shape
		}
		i := keyIndex(at, key)
		if i < 0 {
			i = len(at.Content)
			at.Content = append(at.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: key}, &yaml.Node{Kind: yaml.MappingNode})
		}
		at = at.Content[i+1]
	}
	*at = *value
	d.positions[path] = Position{}
	d.origins[path] = origin
}

// parseOverride converts text to a node for type t.
func parseOverride(t reflect.Type, text string) *yaml.Node {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	n := &yaml.Node{Kind: yaml.ScalarNode, Value: text}
	switch {
	case t.Kind() == reflect.String, IsParsed(t):
		n.Tag = "!!str"
	case t.Kind() == reflect.Slice:
		n = &yaml.Node{Kind: yaml.SequenceNode}
		for _, one := range strings.Split(text, ",") {
			n.Content = append(n.Content, parseOverride(t.Elem(), strings.TrimSpace(one)))
		}
	}
	return n
}

// Origin returns the source of the value at path: "file:line", or the origin passed to Override. ok
// is false if there is no such value.
func (d *Document) Origin(path string) (origin string, ok bool) {
	if origin, ok := d.overrideOrigin(path); ok {
		return origin, true
	}
	if !d.Has(path) {
		return "", false
	}
	return d.File + ":" + strconv.Itoa(d.At(path).Line), true
}

// overrideOrigin returns the origin passed to Override for path or one of its ancestors.
func (d *Document) overrideOrigin(path string) (string, bool) {
	for ; path != ""; path = path[:strings.LastIndexByte(path, '/')] {
		if origin, ok := d.origins[path]; ok {
			return origin, true
		}
	}
	return "", false
}
