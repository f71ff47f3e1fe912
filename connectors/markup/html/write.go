package html

import (
	"html"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/markup/tree"
)

// Write is the [tree.WriteFunc] of HTML.
func Write(blocks []tree.Node, _ *tree.SourceInfo) string {
	var w writer
	w.blocks(tree.LocalizeAttachments(tree.ImageByNameWithAlt, blocks), false)
	return w.String()
}

type writer struct{ strings.Builder }

// blocks writes one block per line. bare omits the tags of a single paragraph.
func (w *writer) blocks(blocks []tree.Node, bare bool) {
	for i := range blocks {
		if i > 0 {
			w.WriteByte('\n')
		}
		if bare && i == 0 && blocks[i].Kind == tree.KindParagraph && (len(blocks) == 1 || blocks[1].Kind != tree.KindParagraph) {
			w.inlines(blocks[i].Children)
			continue
		}
		w.block(&blocks[i])
	}
}

func (w *writer) element(name, attributes string, children func()) {
	w.WriteString("<" + name + attributes + ">")
	children()
	w.WriteString("</" + name + ">")
}

func (w *writer) block(b *tree.Node) {
	all := func() { w.blocks(b.Children, false) }
	switch b.Kind {
	case tree.KindParagraph:
		w.element("p", "", func() { w.inlines(b.Children) })
	case tree.KindHeading:
		w.element("h"+strconv.Itoa(b.Level), "", func() { w.inlines(b.Children) })
	case tree.KindQuote:
		w.element("blockquote", "", all)
	case tree.KindPanel:
		w.element("blockquote", ` data-panel="`+strings.ToLower(b.Text)+`"`, all)
	case tree.KindCodeBlock:
		class := ""
		if b.Target != "" {
			class = ` class="language-` + html.EscapeString(b.Target) + `"`
		}
		w.WriteString("<pre><code" + class + ">" + html.EscapeString(b.Text) + "</code></pre>")
	case tree.KindRule:
		w.WriteString("<hr>")
	case tree.KindBulletList:
		w.element("ul", "", func() { w.items(b.Children) })
	case tree.KindOrderedList:
		start := ""
		if b.Level != 1 {
			start = ` start="` + strconv.Itoa(b.Level) + `"`
		}
		w.element("ol", start, func() { w.items(b.Children) })
	case tree.KindTable:
		w.table(b)
	}
}

func (w *writer) items(items []tree.Node) {
	for i := range items {
		w.element("li", "", func() {
			w.WriteString([...]string{"", `<input type="checkbox" disabled> `, `<input type="checkbox" checked disabled> `}[items[i].Level])
			w.blocks(items[i].Children, true)
		})
	}
}

func (w *writer) table(b *tree.Node) {
	w.element("table", "", func() {
		for i := range b.Children {
			cell := map[bool]string{true: "th", false: "td"}[i == 0]
			w.element("tr", "", func() { w.cells(cell, b.Children[i].Children) })
		}
	})
}

func (w *writer) cells(name string, cells []tree.Node) {
	for i := range cells {
		w.element(name, "", func() { w.inlines(cells[i].Children) })
	}
}

func (w *writer) inlines(children []tree.Node) {
	for i := range children {
		k := &children[i]
		inner := func() { w.inlines(k.Children) }
		switch k.Kind {
		case tree.KindText:
			w.WriteString(protectSpaces(html.EscapeString(k.Text)))
		case tree.KindBreak:
			w.WriteString("<br>")
		case tree.KindCode:
			w.element("code", "", func() { w.WriteString(html.EscapeString(k.Text)) })
		case tree.KindStrong:
			w.element("strong", "", inner)
		case tree.KindEmph:
			w.element("em", "", inner)
		case tree.KindStrike:
			w.element("del", "", inner)
		case tree.KindImage:
			w.WriteString(`<img src="` + html.EscapeString(k.Target) + `" alt="` + html.EscapeString(k.Text) + `">`)
		case tree.KindLink:
			w.element("a", ` href="`+html.EscapeString(k.Target)+`"`, inner)
		}
	}
}

// protectSpaces keeps consecutive spaces from collapsing. The span, which editors also write,
// distinguishes such a space from a non-breaking space that a user typed.
func protectSpaces(s string) string { return strings.ReplaceAll(s, "  ", " <span>\u00a0</span>") }
