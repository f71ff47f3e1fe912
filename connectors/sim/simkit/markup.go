package simkit

import (
	"html"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/connectors/markup"
)

// ConvertMarkup converts a text from one format to another.
func ConvertMarkup(text string, from, to markup.Format) (string, error) {
	markdown, err := markup.Read(from, text)
	if err != nil {
		return "", err
	}
	return markup.Write(to, markdown, "")
}

// PlainText returns the words of a text, or its source if it is too complex to convert.
func PlainText(format markup.Format, source string) string {
	plain, err := ConvertMarkup(source, format, markup.Plain)
	if err != nil {
		return source
	}
	return strings.TrimSpace(plain)
}

var htmlTag = regexp.MustCompile(`<[^>]*>`)

// StripTags replaces each tag of an HTML text with gap, and decodes the entities.
func StripTags(source, gap string) string {
	return html.UnescapeString(htmlTag.ReplaceAllString(source, gap))
}
