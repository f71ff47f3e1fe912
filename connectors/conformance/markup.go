package conformance

import (
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
)

// needsEncoding reports whether arbitrary text may be invalid in the format.
func needsEncoding(f connectors.TextFormat) bool {
	return f == connectors.FormatADF || f == connectors.FormatHTML || f == connectors.FormatWiki
}

// encode converts Markdown to the format if it needs encoding. Other formats get
// the text unchanged.
func encode(f connectors.TextFormat, markdown string) string {
	if !needsEncoding(f) {
		return markdown
	}
	text, err := markup.Write(markup.Format(f), markdown, "")
	if err != nil {
		panic(err) // the format is known, and the suite's texts are below markup.MaxBytes
	}
	return text
}

// decode is the inverse of encode. It drops the white space around the text.
func (c *check) decode(f connectors.TextFormat, text string) string {
	if needsEncoding(f) && text != "" {
		var err error
		text, err = markup.Read(markup.Format(f), text)
		c.must("parsing a text as "+string(f), err)
	}
	return strings.TrimSpace(text)
}

// unchanged reports whether a text was read as it was written. ADF is compared
// by content, because JSON has many spellings.
func (c *check) unchanged(f connectors.TextFormat, written, read string) bool {
	return written == read || f == connectors.FormatADF && c.decode(f, written) == c.decode(f, read)
}
