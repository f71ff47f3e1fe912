package markup

import (
	"strings"

	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/tree"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// invisible normalizes the characters that editors insert and readers cannot see.
var invisible = strings.NewReplacer("\u00a0", " ", "\u00ad", "", "\u200b", "", "\u200e", "", "\u200f", "", "\u2060", "", "\ufeff", "")

// VisibleText returns the words that a reader of text sees, for filters. Each paragraph, heading, list
// item and table cell starts a line, without a bullet or other marker. Lines are trimmed, and empty
// ones are dropped. A link is followed by its URL in parentheses, unless it shows the URL. The errors
// are those of [Read].
func VisibleText(f Format, text string) (_ string, err error) {
	defer recoverAsError(&err)
	if f != Plain && text != "" {
		blocks, err := parse(f, text)
		if err != nil {
			return "", err
		}
		text = strings.Join(lists.Map(tree.AppendLeaves(nil, blocks), tree.PlainBlock), "\n")
	}
	var lines []string
	for line := range strings.Lines(invisible.Replace(scan.LineEndings.Replace(text))) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "\n"), nil
}
