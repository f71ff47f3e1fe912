package setup

import (
	"fmt"
	"strings"

	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// keyChange sets one key of the agent's file. Its value is a scalar, a []string, or nil to remove the key.
type keyChange struct {
	path  []string
	value any
}

// setKeys applies changes to a YAML file in order, and keeps all other bytes.
func setKeys(src []byte, changes ...keyChange) (_ []byte, err error) {
	text := strings.ReplaceAll(string(src), "\r\n", "\n")
	crlf := len(text) < len(src)
	for _, c := range changes {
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

func formatValue(value any) string {
	switch v := value.(type) {
	case string:
		return yamlfile.FormatText(v)
	case []string:
		items := make([]string, len(v))
		for i, item := range v {
			items[i] = yamlfile.FormatText(item)
		}
		return "[" + strings.Join(items, ", ") + "]"
	}
	return fmt.Sprint(value)
}
