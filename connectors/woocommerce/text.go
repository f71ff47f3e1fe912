package woocommerce

import (
	"html"
	"regexp"
	"slices"
	"strings"
)

// escapeName converts a text to the name of a product, which is HTML. The API would remove what looks
// like a tag and any backslash, and escape an ampersand; see wp_filter_post_kses. Quotes stay as a person
// enters them.
var escapeName = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `\`, backslash).Replace

const backslash = "&#092;"

var entityPattern = regexp.MustCompile(`&(#\d+|#[xX][[:xdigit:]]+|\w+);`)

// unescape decodes the entities that WordPress stores in names and other plain texts. Unlike a browser, it
// leaves "R&D" and "&copy" alone.
func unescape(text string) string {
	return entityPattern.ReplaceAllStringFunc(text, func(entity string) string {
		if decoded := html.UnescapeString(entity); entity == "&semi;" || !strings.HasSuffix(decoded, ";") {
			return decoded
		}
		return entity
	})
}

var (
	// blockPattern matches the tags between which WordPress forms paragraphs, and the elements whose content
	// it leaves alone.
	blockPattern = regexp.MustCompile(`(?is)<pre\b.*?</pre>|<script\b.*?</script>|<style\b.*?</style>|</?(?:address|article|aside|blockquote|` +
		`caption|col|colgroup|dd|details|div|dl|dt|fieldset|figcaption|figure|footer|form|h[1-6]|header|hr|legend|li|menu|nav|ol|p|section|` +
		`summary|table|tbody|td|tfoot|th|thead|tr|ul)\b[^>]*>`)
	blankLinePattern = regexp.MustCompile(`\n\s*\n`)
	// lineBreakPattern also matches tags and comments, whose line breaks are not shown.
	lineBreakPattern = regexp.MustCompile(`(?is)<br\s*/?>\s*|<!--.*?-->|<svg\b.*?</svg>|<[a-z/][^>]*>|[ \t]*\n`)
	paragraphPattern = regexp.MustCompile(`(?i)^<p[\s>]`)
	elementPattern   = regexp.MustCompile(`(?i)<([a-z][a-z0-9-]*)`)
)

// withParagraphs returns a description as the store shows it. The classic editor stores a paragraph as a
// blank line, and a line break as a newline. A text of the block editor has its own tags.
// https://developer.wordpress.org/reference/functions/wpautop/
func withParagraphs(text string) string {
	if strings.Contains(text, "<!-- wp:") {
		return text
	}
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)
	var out strings.Builder
	start, previous := 0, ""
	for _, tag := range append(blockPattern.FindAllStringIndex(text, -1), []int{len(text), len(text)}) {
		out.WriteString(renderRun(text[start:tag[0]], paragraphPattern.MatchString(previous)))
		start, previous = tag[1], text[tag[0]:tag[1]]
		out.WriteString(previous)
	}
	return out.String()
}

// renderRun converts the text between two block tags.
func renderRun(run string, inParagraph bool) string {
	if !strings.Contains(strings.TrimSpace(run), "\n") {
		return run
	}
	paragraphs := blankLinePattern.Split(strings.TrimSpace(run), -1)
	for i, p := range paragraphs {
		paragraphs[i] = lineBreakPattern.ReplaceAllStringFunc(strings.TrimSpace(p), func(match string) string {
			if match[0] == '<' {
				return match
			}
			return "<br />\n"
		})
	}
	joined := strings.Join(paragraphs, "</p>\n<p>")
	if inParagraph || len(paragraphs) == 1 {
		return joined
	}
	return "<p>" + joined + "</p>"
}

// keptElements are those that the API keeps in a description, whatever the user's role.
// https://developer.wordpress.org/reference/functions/wp_kses_allowed_html/
var keptElements = strings.Fields(`a abbr acronym address area article aside audio b bdo big blockquote br button caption cite code col
	colgroup dd del details dfn div dl dt em fieldset figcaption figure font footer h1 h2 h3 h4 h5 h6 header hgroup hr i img ins kbd label
	legend li main map mark menu nav p pre q rb rp rt rtc ruby s samp section small span strike strong sub summary sup table tbody td
	textarea tfoot th thead title tr track tt u ul ol var video time wbr`)

var commentPattern = regexp.MustCompile(`(?s)<!--.*?-->`)

// strippedElement returns the name of the first element that the API would remove from a description, or "".
func strippedElement(text string) string {
	for _, m := range elementPattern.FindAllStringSubmatch(commentPattern.ReplaceAllString(text, ""), -1) {
		if name := strings.ToLower(m[1]); !slices.Contains(keptElements, name) {
			return name
		}
	}
	return ""
}
