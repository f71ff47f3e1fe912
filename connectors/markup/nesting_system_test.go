//go:build servers && long

package markup

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/connectors/markup/commonmark"
	"github.com/entente-sync/entente/connectors/markup/tree"
)

// drawTextileBlocks draws blocks with plain content, in the nestings that Textile can express.
func drawTextileBlocks(t *rapid.T, depth int) []tree.Node {
	text := []tree.Node{tree.Text("a")}
	lines, fence := tree.Paragraph(tree.Text("b"), tree.Node{Kind: tree.KindBreak}, tree.Node{Kind: tree.KindCode, Text: "c"}), tree.Node{Kind: tree.KindCodeBlock, Text: "  d\n\n\n\n\n* e"}
	row := tree.Node{Kind: tree.KindRow, Children: []tree.Node{{Kind: tree.KindCell, Children: text}}}
	leaves := []tree.Node{
		tree.Paragraph(text...), tree.Paragraph(tree.Node{Kind: tree.KindCode, Text: "f"}), lines, fence,
		{Kind: tree.KindRule},
		{Kind: tree.KindHeading, Level: 2, Children: text},
		{Kind: tree.KindTable, Children: []tree.Node{row, row}},
		{Kind: tree.KindQuote, Children: []tree.Node{lines}},
		{Kind: tree.KindQuote, Children: []tree.Node{fence, lines, lines}},
	}
	blocks := rapid.SliceOfN(rapid.SampledFrom(leaves), 1, 3).Draw(t, "blocks")
	if depth < 3 && (depth == 0 || rapid.Bool().Draw(t, "has list")) {
		list := tree.Node{Kind: rapid.SampledFrom([]tree.Kind{tree.KindBulletList, tree.KindOrderedList}).Draw(t, "kind"), Level: 1}
		for range rapid.IntRange(1, 2).Draw(t, "items") {
			list.Children = append(list.Children, tree.Node{Kind: tree.KindItem, Children: drawTextileBlocks(t, depth+1)})
		}
		blocks[rapid.IntRange(0, len(blocks)-1).Draw(t, "position")] = list
	}
	return blocks
}

// The examples have few blocks in list items, so generated ones are checked too.
func TestBlocksInListsKeepMeaningInRedmine(t *testing.T) {
	generator := rapid.Custom(func(t *rapid.T) string { return commonmark.Render(tree.Normalize(drawTextileBlocks(t, 0))) })
	texts := make([]string, 300)
	for seed := range texts {
		texts[seed] = generator.Example(seed)
	}
	sources := convertAll(t, Markdown, Textile, texts)
	for i, v := range renderInRedmine(t, map[string][]string{"textile": sources})["textile"] {
		want := meaningOfHTML(t, renderInGitHub(t, texts[i], false))
		if difference := want.difference(meaningOfHTML(t, v.HTML)); difference != "" {
			t.Errorf("%s in %q", difference, sources[i])
		}
		if got, err := Read(Textile, sources[i]); err != nil || got != texts[i] {
			t.Errorf("%q reads back as %q, %v", texts[i], got, err)
		}
	}
}
