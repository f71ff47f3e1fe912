package connectors

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// JoinKey returns the key of a row of a table from the texts of its key columns. They are
// separated by commas, and quoted as in Go if they are empty or contain a comma,
// a double quote, a carriage return or invalid UTF-8: 42, or eu,"Smith, J.".
func JoinKey(parts []string) Key {
	quoted := make([]string, 0, 4)
	for _, p := range parts {
		if p == "" || strings.ContainsAny(p, ",\"\r") || !utf8.ValidString(p) {
			p = strconv.Quote(p)
		}
		quoted = append(quoted, p)
	}
	return Key(strings.Join(quoted, ","))
}
