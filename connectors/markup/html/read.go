// Package html reads, writes and patches HTML, including that of mail programs.
//
// Within connectors, it may import patch, scan, tree and urls.
package html

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/markup/tree"
	"github.com/entente-sync/entente/connectors/markup/urls"
)

// Read is the [tree.ReadFunc] of HTML.
func Read(source string, info *tree.SourceInfo) ([]tree.Node, error) {
	return ReadElements(source, info, info.Root)
}

// ReadElements reads HTML, and records the origins of its blocks below parent.
func ReadElements(source string, info *tree.SourceInfo, parent *tree.Origin) ([]tree.Node, error) {
	root, err := parse(source)
	if err != nil {
		return nil, err
	}
	r := reader{source: source, info: info}
	if parent != nil {
		parent.Sealed = slices.ContainsFunc(root.children, func(e *element) bool { return e.name == "html" || e.name == "body" })
	}
	return r.blocks(nil, root.children, parent), nil
}

// reader converts elements to nodes. It drops hidden elements, and keeps the content of all
// others, including unknown ones.
type reader struct {
	source string
	info   *tree.SourceInfo
	around tree.Style // of the inline elements around the current block
}

var (
	markTags   = map[string]tree.Marks{"b": tree.MarkStrong, "strong": tree.MarkStrong, "i": tree.MarkEmph, "em": tree.MarkEmph, "s": tree.MarkStrike, "strike": tree.MarkStrike, "del": tree.MarkStrike}
	panelTypes = map[string]string{"note": "NOTE", "tip": "TIP", "important": "IMPORTANT", "warning": "WARNING", "caution": "CAUTION"}
)

func styleOf(e *element) tree.Style {
	s := tree.Style{Marks: markTags[e.name]}
	if e.name == "a" {
		s.Link = urls.Normalize(e.get("href"))
	}
	if e.get("style") == "" {
		return s
	}
	if e.hasStyle("font-weight:bold", "font-weight:700") {
		s.Marks |= tree.MarkStrong
	}
	if e.hasStyle("font-weight:normal") { // Google Docs wraps a whole text in such a <b>
		s.Marks &^= tree.MarkStrong
	}
	if e.hasStyle("font-style:italic") {
		s.Marks |= tree.MarkEmph
	}
	if e.hasStyle("text-decoration:line-through") {
		s.Marks |= tree.MarkStrike
	}
	return s
}

// sourceOf returns the source of adjacent elements, with the end tags that it omits.
func (r *reader) sourceOf(elements ...*element) string {
	last := elements[len(elements)-1]
	return r.source[elements[0].start:last.end] + last.missingEndTags()
}

// record adds the origin of an element to parent.
func (r *reader) record(parent *tree.Origin, e *element, role tree.Role, k tree.Kind) *tree.Origin {
	if parent == nil {
		return nil
	}
	return parent.Add(tree.Origin{Role: role, Kind: k, Source: r.sourceOf(e), Open: r.source[e.start:e.inner], Close: "</" + e.name + ">"})
}

// container returns the block that an element is parsed as, without its content, and records its origin.
func (r *reader) container(parent *tree.Origin, e *element, k tree.Kind) tree.Node {
	return tree.Node{Kind: k, Origin: r.record(parent, e, tree.RoleContainer, k)}
}

// blocks appends the blocks of adjacent elements. Inline elements between blocks form a
// paragraph.
func (r *reader) blocks(out []tree.Node, elements []*element, parent *tree.Origin) []tree.Node {
	for len(elements) > 0 {
		n := slices.IndexFunc(elements, func(e *element) bool { return e.block })
		if n == 0 {
			out, elements = r.block(out, elements[0], parent), elements[1:]
			continue
		}
		if n < 0 {
			n = len(elements)
		}
		var o *tree.Origin
		if parent != nil {
			o = parent.Add(tree.Origin{Source: r.sourceOf(elements[:n]...)})
		}
		out, elements = r.paragraph(out, tree.Node{Kind: tree.KindParagraph, Origin: o}, elements[:n]), elements[n:]
	}
	return out
}

// paragraph appends b with inline elements as its content, unless they are only spaces.
// Mail programs write an empty line as a paragraph with a non-breaking space.
func (r *reader) paragraph(out []tree.Node, b tree.Node, elements []*element) []tree.Node {
	children := r.inlines(make([]tree.Node, 0, len(elements)), elements)
	if !slices.ContainsFunc(children, isVisible) {
		return out
	}
	// Browsers also collapse spaces across elements.
	collapseAcross(children, true)
	b.Children = r.around.Apply(children)
	return append(out, b)
}

func isVisible(n tree.Node) bool {
	return strings.TrimSpace(n.Text) != "" || n.Target != "" || slices.ContainsFunc(n.Children, isVisible)
}

// collapseAcross removes a space that follows a space, in place. It reports whether the
// nodes end in one.
func collapseAcross(children []tree.Node, space bool) bool {
	for i := range children {
		switch k := &children[i]; {
		case k.Kind == tree.KindText && k.Level == keptSpace:
			k.Level, space = 0, false
		case k.Kind == tree.KindText:
			if space {
				k.Text = strings.TrimPrefix(k.Text, " ")
			}
			space = space && k.Text == "" || strings.HasSuffix(k.Text, " ")
		case len(k.Children) > 0:
			space = collapseAcross(k.Children, space)
		default:
			space = false
		}
	}
	return space
}

// keptSpace is the level of a text node with a space that does not collapse. See protectSpaces.
const keptSpace = 1

func (r *reader) block(out []tree.Node, e *element, parent *tree.Origin) []tree.Node {
	if e.isHidden() {
		r.record(parent, e, tree.RoleOpaque, 0)
		return out
	}
	switch e.name {
	case "p":
		return r.paragraph(out, r.container(parent, e, tree.KindParagraph), e.children)
	case "h1", "h2", "h3", "h4", "h5", "h6":
		return r.paragraph(out, tree.Node{Kind: tree.KindHeading, Level: int(e.name[1] - '0'), Origin: r.record(parent, e, tree.RoleContainer, tree.KindHeading)}, e.children)
	case "blockquote":
		b := tree.Node{Kind: tree.KindQuote}
		if panel, ok := panelTypes[e.get("data-panel")]; ok {
			b = tree.Node{Kind: tree.KindPanel, Text: panel}
		}
		b.Origin = r.record(parent, e, tree.RoleContainer, b.Kind)
		b.Children = r.blocks(nil, e.children, b.Origin)
		return append(out, b)
	case "hr":
		return append(out, tree.Node{Kind: tree.KindRule, Origin: r.record(parent, e, tree.RoleOpaque, 0)})
	case "pre", "xmp":
		return append(out, tree.Node{Kind: tree.KindCodeBlock, Text: textContent(e), Target: codeLanguage(e), Origin: r.record(parent, e, tree.RoleOpaque, 0)})
	case "ul", "ol":
		return append(out, r.list(e, parent))
	case "table":
		if isDataTable(e) {
			return r.table(out, e, parent)
		}
	}
	s, outer := styleOf(e), r.around
	if blockTags[e.name] {
		s = tree.Style{}
	}
	o := r.record(parent, e, tree.RoleWrapper, 0)
	if o != nil {
		o.Sealed = e.name == "html" || tableTags[e.name] && e.name != "td" && e.name != "th" && e.name != "caption"
		if s != (tree.Style{}) { // new content must not inherit it
			o.Role = tree.RoleOpaque
		}
	}
	r.around = tree.Style{Marks: outer.Marks | s.Marks, Link: cmp.Or(outer.Link, s.Link)}
	out = r.blocks(out, e.children, o)
	r.around = outer
	return out
}

func (r *reader) list(e *element, parent *tree.Origin) tree.Node {
	out := tree.Node{Kind: tree.KindBulletList, Children: make([]tree.Node, 0, len(e.children))}
	if e.name == "ol" {
		first, err := strconv.Atoi(e.get("start"))
		if err != nil {
			first = 1
		}
		out.Kind, out.Level = tree.KindOrderedList, first
	}
	out.Origin = r.record(parent, e, tree.RoleContainer, out.Kind)
	for i := 0; i < len(e.children); i++ {
		switch c := e.children[i]; {
		case c.isEmpty():
			r.record(out.Origin, c, tree.RoleOpaque, 0)
		case c.name == "li":
			item := r.container(out.Origin, c, tree.KindItem)
			item.Level = checkboxState(c)
			item.Children = r.blocks(nil, c.children, item.Origin)
			out.Children = append(out.Children, item)
		default: // such as a list directly inside a list; it belongs to the previous item
			if len(out.Children) == 0 {
				out.Children = append(out.Children, tree.Node{Kind: tree.KindItem})
			}
			if out.Origin != nil {
				out.Origin.Role = tree.RoleOpaque
			}
			end := i + 1
			for end < len(e.children) && e.children[end].name != "li" {
				end++
			}
			last := &out.Children[len(out.Children)-1]
			last.Children, i = r.blocks(last.Children, e.children[i:end], nil), end-1
		}
	}
	return out
}

// checkboxState finds a task's checkbox at the start of an item.
func checkboxState(e *element) int {
	for _, c := range e.children {
		switch {
		case c.isEmpty():
		case c.name == "input" && c.get("type") == "checkbox":
			_, checked := c.attr("checked")
			return tree.TaskLevel(checked)
		case c.name == "p" || c.name == "label":
			return checkboxState(c)
		default:
			return 0
		}
	}
	return 0
}

func (r *reader) inlines(out []tree.Node, elements []*element) []tree.Node {
	for _, e := range elements {
		out = r.inline(out, e)
	}
	return out
}

func (r *reader) inline(out []tree.Node, e *element) []tree.Node {
	switch {
	case e.name == "":
		if e.text == "" {
			return out
		}
		return append(out, tree.Text(collapse(e.text)))
	case e.isHidden():
		return out
	case blockTags[e.name] || e.name == "option": // inside a heading
		return append(r.inlines(append(out, tree.Break()), e.children), tree.Break())
	case e.name == "span" && len(e.attrs) == 0 && len(e.children) == 1 && e.children[0].text == "\u00a0":
		return append(out, tree.Node{Kind: tree.KindText, Text: " ", Level: keptSpace})
	}
	switch e.name {
	case "br":
		return append(out, tree.Break())
	case "img":
		return r.image(out, e)
	case "code", "tt", "kbd", "samp":
		return append(out, tree.Node{Kind: tree.KindCode, Text: textContent(e)})
	case "iframe", "video", "audio", "embed", "object", "svg", "math", "canvas":
		return append(out, r.embedded(e))
	}
	if s := styleOf(e); s != (tree.Style{}) {
		if children := r.inlines(make([]tree.Node, 0, len(e.children)), e.children); len(children) > 0 || len(e.children) == 0 {
			return append(out, s.Apply(children)...)
		}
		return out
	}
	start := len(out)
	out = r.inlines(out, e.children)
	if prefix, ok := tree.ScriptPrefixes[e.name]; ok {
		out = markScript(out, start, prefix)
	}
	// The element adds something that canonical text lacks, such as a color or a relative link.
	if len(out) == start+1 && r.info.Root != nil {
		if n := out[start]; n.Kind == tree.KindText && n.Text == strings.TrimSpace(n.Text) {
			out[start] = r.info.RecordAtom(n, r.sourceOf(e))
		}
	}
	return out
}

// markScript marks out[start:] as a superscript or subscript, so that 10³ does not read
// as 103.
func markScript(out []tree.Node, start int, prefix string) []tree.Node {
	switch children := out[start:]; {
	case len(children) == 1 && children[0].Kind == tree.KindText:
		children[0].Text = tree.ScriptText(prefix, children[0].Text)
	case len(children) > 0:
		out = append(slices.Insert(out, start, tree.Text(prefix+"(")), tree.Text(")"))
	}
	return out
}

func (r *reader) image(out []tree.Node, e *element) []tree.Node {
	isPixel := func(name string) bool { return e.get(name) == "0" || e.get(name) == "1" }
	image := tree.Node{Kind: tree.KindImage, Target: e.get("src"), Text: e.get("alt")}
	if isPixel("width") && isPixel("height") && image.Text == "" { // a spacer, or a tracker
		return out
	}
	if image.Text == "" && image.Target != "" && urls.Normalize(image.Target) == "" && tree.AttachmentName(image.Target) == "" {
		image.Text = "[image]" // such as a data: URL
	}
	return append(out, r.info.RecordAtom(image, r.sourceOf(e)))
}

// embedded returns the words of a video, a frame or a drawing, linked to its source.
func (r *reader) embedded(e *element) tree.Node {
	label := strings.Join(strings.Fields(cmp.Or(strings.TrimSpace(textContent(e)), e.get("title"))), " ")
	to := cmp.Or(e.get("src"), e.get("data"))
	for _, c := range e.children {
		if c.name == "source" {
			to = cmp.Or(to, c.get("src"))
		}
	}
	to = urls.Normalize(to)
	n := r.info.RecordAtom(tree.Text(cmp.Or(label, to, "["+e.name+"]")), r.sourceOf(e))
	if n.Origin != nil {
		n.Origin.Link = to
	}
	return tree.Style{Link: to}.Apply([]tree.Node{n})[0]
}

// textContent returns the verbatim text below e.
func textContent(e *element) string {
	var b strings.Builder
	var walk func(e *element)
	walk = func(e *element) {
		if e.isHidden() {
			return
		}
		if e.name == "br" || blockTags[e.name] && b.Len() > 0 && !strings.HasSuffix(b.String(), "\n") {
			b.WriteByte('\n')
		}
		b.WriteString(cmp.Or(e.text, e.get("alt")))
		for _, c := range e.children {
			walk(c)
		}
		if blockTags[e.name] && !strings.HasSuffix(b.String(), "\n") {
			b.WriteByte('\n')
		}
	}
	walk(e)
	return b.String()
}

// codeLanguage reads class="language-go" from the element or its code child.
func codeLanguage(e *element) string {
	for class := range strings.FieldsSeq(e.get("class")) {
		if name, ok := strings.CutPrefix(class, "language-"); ok {
			return name
		}
	}
	if len(e.children) > 0 && e.children[0].name == "code" {
		return codeLanguage(e.children[0])
	}
	return ""
}

// collapse replaces runs of white space with one space, as browsers do.
func collapse(s string) string {
	var b strings.Builder
	space := false
	for _, c := range s {
		if c == ' ' || c == '\n' || c == '\r' || c == '\t' || c == '\f' {
			space = true
			continue
		}
		if space {
			b.WriteByte(' ')
			space = false
		}
		b.WriteRune(c)
	}
	if space {
		b.WriteByte(' ')
	}
	return b.String()
}
