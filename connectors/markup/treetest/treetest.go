// Package treetest generates random documents for property tests.
//
// Within connectors, it may import tree.
package treetest

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/connectors/markup/tree"
)

// RunWithFixedSeed runs the tests with a fixed random seed, because the inputs span six whole languages and
// a new seed can find a new case. Use -rapid.seed=N to search further.
func RunWithFixedSeed(m *testing.M) {
	flag.Parse()
	if f := flag.Lookup("rapid.seed"); f.Value.String() == f.DefValue {
		if err := f.Value.Set("1"); err != nil {
			panic(err)
		}
	}
	os.Exit(m.Run())
}

// markupFragments holds fragments of text that are markup in some format.
var markupFragments = []string{
	"a", "b c", "word", " ", "  ", "*", "**", "_", "~~", "~", "`", "``", "[", "]", "(", ")", "!", "<", ">", "<b>", "</b>", "<br>", "&", "&amp;", "\\", "|", "||",
	"#", "# ", "1. ", "- ", "+ ", "* ", "---", "===", "h1. ", "bq. ", "{code}", "{{x}}", "@", "@ann", "x@y.z", "\"", ":", ".", "-", "+", "=", "é", "日本", "🙂", "\u00a0",
	"https://a.b/c_d", "[x]", "[ ] ", "[!NOTE]", "<pre>", "<!-- x -->", "{", "}", "^", "%", "?", "\t", "$",
	"#30", "r12", "user:", "[[", "OPS-12", ":)", "(x)", "www.a.b", "https://a.b/@ann", "[~ann]", "{quote}", "==", "??", "x%x%", "</code>", "p. ", ";", ",",
}

// DrawText draws a text made of markup fragments.
func DrawText(t *rapid.T) string {
	s := ""
	for range rapid.IntRange(1, 5).Draw(t, "pieces") {
		s += rapid.SampledFrom(markupFragments).Draw(t, "piece")
	}
	return s
}

var addresses = []string{"https://example.com/", "http://a.b/c?d=e&f=(g)", "mailto:ann@example.com", "javascript:alert(1)", "https://x.y/_a_*b*", "/local", ""}

// DrawInlines draws inline nodes at the given nesting depth.
func DrawInlines(t *rapid.T, depth int) []tree.Node {
	out := make([]tree.Node, rapid.IntRange(1, 4).Draw(t, "inlines"))
	for i := range out {
		k := rapid.SampledFrom([]tree.Kind{tree.KindText, tree.KindText, tree.KindText, tree.KindBreak, tree.KindCode, tree.KindStrong, tree.KindEmph, tree.KindStrike, tree.KindLink, tree.KindImage}).Draw(t, "kind")
		n := &out[i]
		n.Kind = k
		switch k {
		case tree.KindText, tree.KindCode:
			n.Text = DrawText(t)
		case tree.KindImage:
			n.Text, n.Target = DrawText(t), rapid.SampledFrom(addresses).Draw(t, "to")
		case tree.KindBreak:
		default:
			if k == tree.KindLink {
				n.Target = rapid.SampledFrom(addresses).Draw(t, "to")
			}
			if depth < 3 {
				n.Children = DrawInlines(t, depth+1)
			}
		}
	}
	return out
}

// DrawBlocks draws blocks at the given nesting depth. They are not normalized.
func DrawBlocks(t *rapid.T, depth int) []tree.Node {
	out := make([]tree.Node, rapid.IntRange(1, 3).Draw(t, "blocks"))
	for i := range out {
		k := tree.Kind(rapid.IntRange(int(tree.KindParagraph), int(tree.KindTable)).Draw(t, "block"))
		if depth > 2 {
			k = tree.KindParagraph
		}
		n := &out[i]
		n.Kind = k
		switch k {
		case tree.KindParagraph, tree.KindHeading:
			n.Level, n.Children = rapid.IntRange(0, 7).Draw(t, "level"), DrawInlines(t, 0)
		case tree.KindCodeBlock:
			n.Text, n.Target = DrawText(t)+"\n"+DrawText(t), rapid.SampledFrom([]string{"", "go", "c++"}).Draw(t, "language")
		case tree.KindTable:
			for range rapid.IntRange(1, 3).Draw(t, "rows") {
				row := tree.Node{Kind: tree.KindRow}
				for range rapid.IntRange(1, 3).Draw(t, "cells") {
					row.Children = append(row.Children, tree.Node{Kind: tree.KindCell, Children: DrawInlines(t, 1)})
				}
				n.Children = append(n.Children, row)
			}
		case tree.KindBulletList, tree.KindOrderedList:
			n.Level = rapid.IntRange(0, 3).Draw(t, "first")
			for range rapid.IntRange(1, 3).Draw(t, "items") {
				n.Children = append(n.Children, tree.Node{Kind: tree.KindItem, Level: rapid.IntRange(0, 2).Draw(t, "box"), Children: DrawBlocks(t, depth+1)})
			}
		case tree.KindPanel:
			n.Text, n.Children = rapid.SampledFrom(tree.Panels).Draw(t, "panel"), DrawBlocks(t, depth+1)
		case tree.KindRule:
		default:
			n.Children = DrawBlocks(t, depth+1)
		}
	}
	return out
}

var kinds = [...]string{"", "br", "code", "b", "i", "s", "a", "img", "p", "h", "quote", "panel", "fence", "rule", "ul", "ol", "li", "table", "tr", "td"}

// Dump formats a tree for failure messages.
func Dump(nodes []tree.Node) string {
	var b strings.Builder
	for i := range nodes {
		n := &nodes[i]
		if n.Kind == tree.KindText {
			fmt.Fprintf(&b, "%q ", n.Text)
			continue
		}
		fmt.Fprintf(&b, "%s(%s%s%s%s) ", kinds[n.Kind], strings.Repeat("+", n.Level), n.Text, n.Target, Dump(n.Children))
	}
	return strings.TrimSpace(b.String())
}
