package githubsim

import (
	"bytes"
	"html"
	"regexp"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
)

var (
	markdown = goldmark.New(goldmark.WithExtensions(extension.GFM))
	// The renderer escapes every other angle bracket and omits raw HTML.
	htmlTag = regexp.MustCompile(`<[^>]*>`)
	// hiddenSuffix matches an HTML comment that is the last paragraph.
	hiddenSuffix = regexp.MustCompile(`(?:^|\n\n)<!--[^>]*-->$`)
)

// visibleText returns the words that a reader of the rendered Markdown sees.
func visibleText(source string) string {
	var b bytes.Buffer
	if err := markdown.Convert([]byte(source), &b); err != nil {
		return source
	}
	return strings.TrimSpace(html.UnescapeString(htmlTag.ReplaceAllString(b.String(), "")))
}
