package markup

import (
	"strings"

	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/crdt/value/align"
)

// edit replaces the range from..to with text.
type edit struct {
	from, to int
	text     string
}

// mapOffset maps an offset in the old text to the new text. For an insertion at that
// offset, behind selects the position after it.
func mapOffset(at int, edits []edit, behind bool) int {
	shift := 0
	for _, e := range edits {
		if e.to < at || e.to == at && (behind || e.from < e.to) {
			shift += len(e.text) - (e.to - e.from)
		}
	}
	return at + shift
}

// diffWords returns the word-level edits that turn a into b, in order.
func diffWords(a, b string) []edit {
	x, y := scan.Tokens(a), scan.Tokens(b)
	var out []edit
	at, from, inY := 0, 0, 0 // offsets in a and y after the last match
	gap := func(to int) {
		if text := strings.Join(y[inY:to], ""); from < at || text != "" {
			out = append(out, edit{from, at, text})
		}
	}
	for i, j := range align.Match(x, y) {
		if j >= 0 {
			gap(j)
			from, inY = at+len(x[i]), j+1
		}
		at += len(x[i])
	}
	gap(len(y))
	return out
}
