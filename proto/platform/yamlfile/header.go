package yamlfile

import (
	"bytes"
	"cmp"
	"unicode"

	"go.yaml.in/yaml/v3"
)

// Header has the keys that say what a document is. Each is empty if the document lacks it.
type Header struct {
	APIVersion, Kind string
	// Malformed means that the document is not valid YAML.
	Malformed bool
}

// ReadHeader returns the header of the first document in src. Unlike [Parse], it accepts any program's YAML. In a malformed
// document it parses each unindented line by itself, so that a typing error elsewhere does not hide what the document is.
func ReadHeader(src []byte) (h Header) {
	src = UTF8(src)
	if src = src[:min(len(src), MaxBytes)]; h.add(src) {
		return h
	}
	h.Malformed = true
	for line := range bytes.Lines(src) {
		if !unicode.IsSpace(rune(line[0])) {
			h.add(line)
		}
	}
	return h
}

// add sets the keys that h lacks from a mapping, and reports whether src is valid YAML.
func (h *Header) add(src []byte) bool {
	var doc yaml.Node
	if yaml.Unmarshal(src, &doc) != nil {
		return false
	}
	for _, root := range doc.Content {
		for key, text := range map[string]*string{"apiVersion": &h.APIVersion, "kind": &h.Kind} {
			if i := keyIndex(root, key); i >= 0 {
				*text = cmp.Or(*text, root.Content[i+1].Value)
			}
		}
	}
	return true
}
