package yamlfile

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	plainText = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_./-]*( [A-Za-z0-9_./-]+)*$`)
	// keyword matches the plain scalars that some YAML parsers do not read as text.
	keyword = regexp.MustCompile(`(?i)^(true|false|yes|no|on|off|y|n|null|nan|inf)$`)
)

// FormatText formats text as a YAML scalar on one line. It adds quotes only where
// they may be needed.
func FormatText(text string) string {
	if plainText.MatchString(text) && !keyword.MatchString(text) {
		return text
	}
	return strconv.Quote(text)
}

// FormatMapping formats m as a YAML mapping on one line, sorted by key.
func FormatMapping(m map[string]string) string {
	var pairs []string
	for _, key := range slices.Sorted(maps.Keys(m)) {
		pairs = append(pairs, FormatText(key)+": "+FormatText(m[key]))
	}
	return "{" + strings.Join(pairs, ", ") + "}"
}
