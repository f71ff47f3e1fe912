package setup

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// keyChange sets one key of the agent's file. Its value is a scalar, a []string, or nil to remove the key.
type keyChange struct {
	path  []string
	value any
}

// setKeys applies changes to a YAML file in order, and keeps all other bytes.
func setKeys(src []byte, changes ...keyChange) (_ []byte, err error) {
	src = yamlfile.UTF8(src)
	text := strings.ReplaceAll(string(src), "\r\n", "\n")
	crlf := len(text) < len(src)
	for _, c := range mergeSystems(text, changes) {
		if c.value == nil {
			text, err = yamlfile.Remove(text, c.path...)
		} else {
			text, err = yamlfile.Set(text, formatValue(c.value), c.path...)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", strings.Join(c.path, "."), err)
		}
	}
	if crlf {
		text = strings.ReplaceAll(text, "\n", "\r\n")
	}
	return []byte(text), nil
}

// block is a value that is YAML already.
type block string

// mergeSystems replaces the changes below the key systems by one, because a database has an entry for each table, and
// each change parses the file. A section with comments is left to single changes, which keep them.
func mergeSystems(text string, changes []keyChange) (merged []keyChange) {
	doc, _ := yamlfile.Parse("", []byte(text))
	if doc == nil || strings.Contains(yamlfile.Extract(text, "systems"), "#") {
		return changes
	}
	settings := map[string]map[string]string{} // by system and key
	set := func(system, key, value string) {
		if settings[system] == nil {
			settings[system] = map[string]string{}
		}
		settings[system][key] = key + ": " + value
	}
	for _, system := range doc.Node("/systems").Entries() {
		for _, e := range system.Value.Entries() {
			set(system.Key, e.Key, e.Value.Raw())
		}
	}
	for _, c := range changes {
		switch {
		case c.path[0] != "systems":
			merged = append(merged, c)
		case len(c.path) == 2:
			delete(settings, c.path[1])
		case c.value == nil:
			delete(settings[c.path[1]], c.path[2])
		default:
			set(c.path[1], c.path[2], formatValue(c.value))
		}
	}
	if len(changes)-len(merged) <= fewChanges {
		return changes
	}
	var out strings.Builder
	for _, system := range lists.SortedKeys(settings) {
		fmt.Fprintf(&out, "\n%s: {%s}", yamlfile.FormatText(system), strings.Join(slices.Sorted(maps.Values(settings[system])), ", "))
	}
	return append(merged, keyChange{path: []string{"systems"}, value: block(cmp.Or(out.String(), "{}"))})
}

// fewChanges is the number of changes that are not worth merging.
const fewChanges = 8

func formatValue(value any) string {
	switch v := value.(type) {
	case string:
		return yamlfile.FormatText(v)
	case []string:
		return scaffold.FormatList(v)
	}
	return fmt.Sprint(value)
}
