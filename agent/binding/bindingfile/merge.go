package bindingfile

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file merges a saved change into a binding file that has been edited since. A partner may accept a change days later, and
// the edits in between must stay. The merge has three inputs: old is the file when the change was saved, next is the file as the
// change wants it, and now is the file today.

// mergeFile applies the differences between old and next to now, document by document. If both next and now have changed a key,
// next wins. A nil content means that there is no file.
func mergeFile(old, next, now []byte) ([]byte, error) {
	switch {
	case bytes.Equal(now, old), bytes.Equal(now, next), next == nil:
		return next, nil
	case now == nil:
		return nil, nil
	}
	_, before := documents(old)
	added, after := documents(next)
	names, current := documents(now)
	var merged []string
	for _, name := range names {
		if before[name] != "" && after[name] == "" {
			continue
		}
		text, err := mergeKeys(before[name], after[name], current[name])
		if err != nil {
			return nil, err
		}
		merged = append(merged, text)
	}
	for _, name := range added {
		if before[name] == "" && current[name] == "" {
			merged = append(merged, after[name])
		}
	}
	return []byte(strings.Join(merged, "---\n")), nil
}

// documents returns the documents of a file by the names of their bindings, and those names in order.
func documents(content []byte) (names []string, texts map[string]string) {
	texts = map[string]string{}
	for _, document := range yamlfile.Split(content) {
		text := strings.Trim(strings.ReplaceAll(string(document), "\r\n", "\n"), "\n") + "\n"
		name := yamlfile.Extract(text, "metadata", "name") + yamlfile.Extract(text, "system", "name")
		names, texts[name] = append(names, name), text
	}
	return names, texts
}

// mergeKeys is mergeFile for the mapping at path within one document. It returns the whole document.
func mergeKeys(old, next, now string, path ...string) (_ string, err error) {
	if old == next {
		return now, nil
	}
	for _, entry := range slices.Concat(Node(next, path...).Entries(), Node(old, path...).Entries()) {
		at := append(slices.Clone(path), entry.Key)
		switch value := Value(next, at...); {
		case value == Value(old, at...), value == Value(now, at...):
		case value == "":
			now, err = yamlfile.Remove(now, at...)
		// The user has removed this key since. It stays removed, because restoring a rule would share its field again.
		case Value(now, at...) == "" && Value(old, at...) != "":
		case len(at) == 2 && at[0] == "fields" && Value(now, at...) != Value(old, at...):
			now, err = mergeKeys(expandRule(old, at), expandRule(next, at), expandRule(now, at), at...)
		case Node(next, at...).Shape() == yamlfile.Mapping && Node(now, at...).Shape() == yamlfile.Mapping:
			now, err = mergeKeys(old, next, now, at...)
		default:
			now, err = yamlfile.Set(now, value, at...)
		}
		if err != nil {
			return "", err
		}
	}
	return now, nil
}

// SetInRule is like yamlfile.Set for a key within a field's rule. It first expands a rule in the short form, such as
// `title: summary`.
func SetInRule(text, field, value string, path ...string) (string, error) {
	rule := []string{"fields", field}
	return yamlfile.Set(expandRule(text, rule), value, append(rule, path...)...)
}

// expandRule returns text with the long form of the rule at path, so that its keys can be merged one by one.
func expandRule(text string, path []string) string {
	if local, isShort := Node(text, path...).Text(); isShort {
		if long, err := yamlfile.Set(text, "{field: "+yamlfile.FormatText(local)+"}", path...); err == nil {
			return long
		}
	}
	return text
}

// Node returns the node at path in a document. It is absent if there is none, or if the document is malformed.
func Node(text string, path ...string) (n yamlfile.Node) {
	if doc, _ := yamlfile.Parse("", []byte(text)); doc != nil {
		n = doc.Root()
	}
	return n.Child(path...)
}

// keyPrefix matches a key with its colon, and with a comment that follows it.
var keyPrefix = regexp.MustCompile(`^(?:"(?:[^"\\]|\\.)*"|'(?:[^']|'')*'|.*?):(?m: +(?:#.*)?|$)`)

// Value returns the value at path in a document, in the form that yamlfile.Set takes, or "" if there is none.
func Value(text string, path ...string) string {
	value := keyPrefix.ReplaceAllString(yamlfile.Extract(text, path...), "")
	block, isBlock := strings.CutPrefix(value, "\n")
	if !isBlock {
		return value
	}
	return strings.ReplaceAll(value, "\n"+block[:len(block)-len(strings.TrimLeft(block, " "))], "\n")
}
