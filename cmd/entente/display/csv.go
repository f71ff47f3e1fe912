package display

import (
	"strings"
	"unicode"
)

// InertCell returns text that no spreadsheet evaluates. Spreadsheets in many locales split at
// semicolons or tabs and then ignore the quotes, so each such part is treated as a cell.
func InertCell(text string) string {
	var out strings.Builder
	atStart := true
	for _, r := range text {
		if atStart && strings.ContainsRune("=+-@＝＋－＠", r) {
			out.WriteByte('\'')
		}
		out.WriteRune(r)
		atStart = strings.ContainsRune(";\t\r\n", r) || atStart && (r == '"' || unicode.IsSpace(r))
	}
	return out.String()
}
