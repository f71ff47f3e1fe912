package webtest

import (
	_ "embed"
	"regexp"
	"strings"
	"sync"

	"golang.org/x/net/html"
)

//go:embed jargon.txt
var jargonText string

var jargonPatterns = sync.OnceValues(func() (banned, allowed *regexp.Regexp) {
	lines := map[bool][]string{}
	for line := range strings.Lines(jargonText) {
		if pattern, isAllowed := strings.CutPrefix(strings.TrimSpace(line), "!"); pattern != "" && pattern[0] != '#' {
			lines[isAllowed] = append(lines[isAllowed], pattern)
		}
	}
	return regexp.MustCompile("(?i).{0,30}(" + strings.Join(lines[false], "|") + ").{0,30}"), regexp.MustCompile("(?i)" + strings.Join(lines[true], "|"))
})

// Jargon returns the passages of a page or a text that have something from jargon.txt.
func Jargon(page string) []string {
	root, err := html.ParseWithOptions(strings.NewReader(page), html.ParseOptionEnableScripting(false))
	if err != nil {
		return []string{err.Error()}
	}
	banned, allowed := jargonPatterns()
	return banned.FindAllString(allowed.ReplaceAllString(prose(root), ""), -1)
}

// prose returns the text that a user reads or hears, without what is quoted verbatim.
func prose(n *html.Node) string {
	if n.Type == html.TextNode {
		return n.Data
	}
	if n.Data == "pre" || n.Data == "textarea" || attribute(n, "translate") == "no" {
		return ""
	}
	parts := []string{attribute(n, "aria-label"), attribute(n, "data-label"), attribute(n, "data-confirm"), attribute(n, "placeholder")}
	for child := range n.ChildNodes() {
		parts = append(parts, prose(child))
	}
	return strings.TrimSpace(strings.Join(parts, "\n"))
}
