package githubsim

import (
	"bytes"
	"regexp"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"

	"github.com/entente-sync/entente/connectors/sim/simkit"
)

var (
	markdown = goldmark.New(goldmark.WithExtensions(extension.GFM))
	// hiddenSuffix matches an HTML comment that is the last paragraph.
	hiddenSuffix = regexp.MustCompile(`(?:^|\n\n)<!--[^>]*-->$`)
)

// visibleText returns the words that a reader of the rendered Markdown sees.
func visibleText(source string) string {
	var b bytes.Buffer
	if err := markdown.Convert([]byte(source), &b); err != nil {
		return source
	}
	// The renderer omits raw HTML, and escapes each angle bracket that is not part of a tag.
	return strings.TrimSpace(simkit.StripTags(b.String(), ""))
}
