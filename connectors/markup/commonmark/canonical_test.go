package commonmark

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/connectors/markup/tree"
	"github.com/entente-sync/entente/connectors/markup/treetest"
)

func TestMain(m *testing.M) { treetest.RunWithFixedSeed(m) }

// The canonical text is unique, and preserves the blocks except for marks that
// CommonMark cannot express.
func TestCanonicalFormIsUnique(t *testing.T) {
	exact, all := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		blocks := tree.Normalize(treetest.DrawBlocks(t, 0))
		if again := tree.Normalize(blocks); !tree.Equal(again, blocks) {
			t.Fatalf("normalizing twice changes the tree:\n%s\n%s", treetest.Dump(blocks), treetest.Dump(again))
		}
		text := Render(blocks)
		read, err := tree.Parse(Read, text, &tree.SourceInfo{})
		if err != nil {
			t.Fatal(err)
		}
		if all++; tree.Equal(read, blocks) {
			exact++
		}
		if got, want := tree.BlockText(&tree.Node{Kind: tree.KindItem, Children: read}), tree.BlockText(&tree.Node{Kind: tree.KindItem, Children: blocks}); strings.Join(strings.Fields(got), "") != strings.Join(strings.Fields(want), "") {
			t.Fatalf("words changed from\n%q to\n%q in\n%s", want, got, text)
		}
		if again := Render(read); again != text {
			t.Fatalf("two canonical forms:\n%s\n----\n%s", text, again)
		}
	})
	t.Logf("%d of %d texts keep every mark", exact, all)
}

// Every block can be written, if necessary without marks.
func TestEveryBlockCanBeWritten(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		for _, b := range tree.Normalize(treetest.DrawBlocks(t, 0)) {
			bare := withoutMarks(&b)
			out := (&writer{escaping: escapeAll}).block(bare, false)
			read, err := tree.Parse(Read, out, &tree.SourceInfo{})
			if err != nil || !tree.Equal(read, []tree.Node{*bare}) {
				t.Fatalf("%v\n%s\n%s\n%s", err, treetest.Dump([]tree.Node{*bare}), treetest.Dump(read), out)
			}
		}
	})
}
