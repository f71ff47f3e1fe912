package markup

import (
	"strings"

	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/textile"
	"github.com/entente-sync/entente/connectors/markup/tree"
)

// InertPlain makes the macros, mentions and links in a plain text inert, for a Redmine without text
// formatting, which still interprets them. Those that are live in current, the system's current
// text, stay live. StripInert returns the original text.
func InertPlain(text, current string) string {
	previous := &tree.SourceInfo{Parsed: []tree.Node{tree.Text(scan.LineEndings.Replace(current))}}
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = textile.References.Neutralize(lines[i], previous)
	}
	return strings.Join(lines, "\n")
}

// StripInert removes the invisible characters that InertPlain inserts.
func StripInert(text string) string { return strings.ReplaceAll(text, scan.JoinerText, "") }

// readPlain treats every line as literal text, even if it looks like markup.
func readPlain(source string, _ *tree.SourceInfo) ([]tree.Node, error) {
	lines := strings.Split(strings.ReplaceAll(source, "\t", "    "), "\n")
	for i, line := range lines {
		rest := strings.TrimLeft(line, " ")
		if rest != "" && rest != "\r" { // non-breaking spaces are kept
			lines[i] = strings.Repeat("\u00a0", len(line)-len(rest)) + rest
		}
	}
	return []tree.Node{tree.Paragraph(tree.Text(strings.Join(lines, "\n")))}, nil
}

func writePlain(blocks []tree.Node, _ *tree.SourceInfo) string {
	return tree.PlainText(tree.LocalizeAttachments(tree.ImageAsLabel, blocks))
}
