package rest

import "regexp"

// A marker is an HTML comment with a correlation key at the end of a text. Anybody can write one, so
// it counts only in a text by the connection's account. Only the last one counts, so that a partner
// cannot plant one in a text that the agent writes.
var markerSyntax = regexp.MustCompile(`(?:\r?\n\r?\n)?<!-- entente:([0-9a-f]{32})? -->`)

const markerLength = len("\n\n<!-- entente: -->") + 32

// withMarker appends a marker. An empty one is needed only to override text that looks like a marker.
func withMarker(text, correlation string) string {
	if correlation == "" && !markerSyntax.MatchString(text) {
		return text
	}
	if text != "" {
		text += "\n\n"
	}
	return text + "<!-- entente:" + correlation + " -->"
}

func cutMarker(text string) (rest, correlation string) {
	all := markerSyntax.FindAllStringSubmatchIndex(text, -1)
	if all == nil {
		return text, ""
	}
	last := all[len(all)-1]
	if last[2] >= 0 {
		correlation = text[last[2]:last[3]]
	}
	return text[:last[0]] + text[last[1]:], correlation
}
