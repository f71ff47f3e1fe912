package html

import (
	"slices"
	"strings"

	"golang.org/x/net/html"

	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/tree"
)

// element is a node of an HTML text.
//
// The tree is built here from the tokens of x/net/html, because its parser needs quadratic
// time and memory for misnested formatting tags, and does not report source positions.
// Omitted end tags are supplied as in a browser; formatting ends with its block.
// https://html.spec.whatwg.org/multipage/syntax.html#optional-tags
type element struct {
	name     string // "" for text and comments
	text     string
	attrs    []html.Attribute
	children []*element
	// The element is source[start:end], and its content starts at inner.
	start, inner, end int32
	unclosed          bool // its end tag is missing
	block             bool // it is or contains a block
}

var (
	voidTags  = scan.Set("area base br col embed hr img input link meta param source track wbr")
	blockTags = scan.Set(`address article aside blockquote body caption center dd details dialog div dl dt fieldset figcaption figure footer
		form h1 h2 h3 h4 h5 h6 header hgroup hr html legend li main menu nav ol p pre section summary table tbody td tfoot th thead tr ul xmp`)
	// hiddenTags lists the elements whose content a browser does not show.
	hiddenTags = scan.Set("head script style template title xml")
	headTags   = scan.Set("base link meta noscript script style template title xml")
	tableTags  = scan.Set("caption table tbody td tfoot th thead tr")
	cellScope  = scan.Set("table td th")
	tableScope = scan.Set("table")

	// impliedEndTags lists, by start tag, the open elements that it ends, and those at which
	// the search for them stops.
	impliedEndTags = func() map[string][2]map[string]bool {
		implied := map[string][2]map[string]bool{}
		for _, rule := range [][3]string{
			{"li", "li", "ul ol menu table"},
			{"dd dt", "dd dt", "dl table"},
			{"td th", "td th caption", "table"},
			{"tr", "tr td th caption", "table"},
			{"tbody tfoot thead", "tbody tfoot thead tr td th caption", "table"},
			{"a", "a", "table"},
			{"option", "option", "select"},
		} {
			for name := range scan.Set(rule[0]) {
				implied[name] = [2]map[string]bool{scan.Set(rule[1]), scan.Set(rule[2])}
			}
		}
		return implied
	}()
)

// treeBuilder builds elements from tokens.
type treeBuilder struct {
	open     []*element // open[0] is the root
	counts   map[string]int
	from, to int32 // of the current token
}

// parse returns the root of a document or fragment, or ErrComplex.
func parse(source string) (*element, error) {
	b := treeBuilder{open: []*element{{}}, counts: map[string]int{}}
	z := html.NewTokenizer(strings.NewReader(source))
	for left := tree.MaxNodes(len(source)); left > 0; {
		token := z.Next()
		if token != html.EndTagToken {
			left--
		}
		b.from, b.to = b.to, b.to+int32(len(z.Raw()))
		switch token {
		case html.ErrorToken: // the end; a tag that it cuts off is text
			if b.to = int32(len(source)); b.from < b.to {
				b.leaf(source[b.from:])
			}
			b.from = b.to
			b.closeFrom(1)
			return b.open[0], nil
		case html.TextToken:
			b.leaf(string(z.Text()))
		case html.StartTagToken, html.SelfClosingTagToken:
			t := z.Token()
			if token == html.SelfClosingTagToken || slices.Contains([]string{"iframe", "noembed", "noframes", "noscript", "plaintext"}, t.Data) {
				z.NextIsNotRawText()
			}
			if strings.Contains(t.Data, "@") || t.Data == "http:" || t.Data == "https:" { // an address in angle brackets
				b.leaf(source[b.from:b.to])
				break
			}
			b.start(t, token == html.SelfClosingTagToken && !blockTags[t.Data])
		case html.EndTagToken:
			name, _ := z.TagName()
			b.end(string(name))
		default:
			b.leaf("")
		}
	}
	return nil, tree.ErrTooManyNodes
}

func (b *treeBuilder) add(e element) *element {
	e.start, e.inner, e.end = b.from, b.to, b.to
	top := b.open[len(b.open)-1]
	top.children, top.block = append(top.children, &e), top.block || e.block
	return &e
}

func (b *treeBuilder) leaf(text string) {
	if strings.TrimSpace(text) != "" {
		b.leaveHead()
	}
	b.add(element{text: text})
}

// leaveHead ends a head element that has no end tag.
func (b *treeBuilder) leaveHead() {
	if top := len(b.open) - 1; b.open[top].name == "head" {
		b.closeFrom(top)
	}
}

func (b *treeBuilder) start(t html.Token, selfClosing bool) {
	name := t.Data
	if !headTags[name] {
		b.leaveHead()
	}
	if rule, ok := impliedEndTags[name]; ok {
		outermost := len(b.open)
		for i := len(b.open) - 1; i > 0 && !rule[1][b.open[i].name]; i-- {
			if rule[0][b.open[i].name] {
				outermost = i
			}
		}
		b.closeFrom(outermost)
	}
	if blockTags[name] {
		if i := b.find("p", cellScope); i > 0 {
			b.closeFrom(i)
		}
	}
	tooDeep := len(b.open) > tree.MaxElementDepth && (len(b.open) > tree.MaxElementDepth+1 || !hiddenTags[name])
	switch {
	case voidTags[name] || selfClosing:
		b.add(element{name: name, attrs: t.Attr, block: blockTags[name]})
	case tooDeep && blockTags[name]:
		b.add(element{name: "br"})
	case !tooDeep:
		b.open = append(b.open, b.add(element{name: name, attrs: t.Attr, block: blockTags[name]}))
		b.counts[name]++
	}
}

func (b *treeBuilder) end(name string) {
	scope := cellScope
	if tableTags[name] {
		scope = tableScope
	}
	i := b.find(name, scope)
	if i == 0 {
		if name == "br" || name == "p" {
			b.add(element{name: "br"})
		}
		return
	}
	e := b.open[i]
	b.closeFrom(i)
	e.end, e.unclosed = b.to, false
}

// find returns the index of the innermost open element with a name, or 0 if there is none
// within scope.
func (b *treeBuilder) find(name string, scope map[string]bool) int {
	for i := len(b.open) - 1; i > 0 && b.counts[name] > 0; i-- {
		if b.open[i].name == name {
			return i
		}
		if b.open[i].block && scope[b.open[i].name] {
			break
		}
	}
	return 0
}

// closeFrom ends the elements open[i:] before the current token.
func (b *treeBuilder) closeFrom(i int) {
	for top := len(b.open) - 1; top >= i; top-- {
		e := b.open[top]
		e.end, e.unclosed = b.from, true
		b.open[top-1].block = b.open[top-1].block || e.block
		b.counts[e.name]--
	}
	b.open = b.open[:i]
}

func (e *element) attr(name string) (value string, ok bool) {
	for _, a := range e.attrs {
		if a.Key == name {
			return a.Val, true
		}
	}
	return "", false
}

// get returns the value of an attribute, or "".
func (e *element) get(name string) string {
	value, _ := e.attr(name)
	return value
}

// hasStyle reports whether the style attribute has a declaration that starts with one of
// the given ones, which are in lower case and without spaces.
func (e *element) hasStyle(declarations ...string) bool {
	for d := range strings.SplitSeq(e.get("style"), ";") {
		d = strings.ToLower(strings.ReplaceAll(strings.TrimSpace(d), " ", ""))
		if slices.ContainsFunc(declarations, func(prefix string) bool { return strings.HasPrefix(d, prefix) }) {
			return true
		}
	}
	return false
}

// isHidden reports whether a browser shows nothing of an element.
func (e *element) isHidden() bool {
	_, hidden := e.attr("hidden")
	return hidden || hiddenTags[e.name] || e.hasStyle("display:none")
}

// isEmpty reports whether a node is white space, a comment or hidden.
func (e *element) isEmpty() bool {
	return e.name == "" && strings.TrimSpace(e.text) == "" || e.isHidden()
}

// missingEndTags returns the end tags that the source of an element omits at its end.
func (e *element) missingEndTags() string {
	var names []string
	for ; e.unclosed; e = e.children[len(e.children)-1] {
		if names = append(names, "</"+e.name+">"); len(e.children) == 0 {
			break
		}
	}
	slices.Reverse(names)
	return strings.Join(names, "")
}
