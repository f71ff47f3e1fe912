package patch

import (
	"strings"

	"github.com/entente-sync/entente/connectors/markup/tree"
)

// Text writes newNodes in Markdown, Textile or wiki markup. Top-level blocks that are among
// oldNodes keep their source. In the others, atoms are restored. If isUnsafe is not nil and reports
// true for the result, the whole text is rewritten.
func Text(read tree.ReadFunc, render tree.WriteFunc, isUnsafe func(text string, previous *tree.Origin) bool, oldNodes, newNodes []tree.Node, previous *tree.SourceInfo) string {
	write := func(blocks []tree.Node, atoms []*tree.Origin) string {
		return RestoreAtoms(render(blocks, previous), atoms)
	}
	notes := previous.Comments
	previous.Comments = nil // they are among the parts that are kept
	parts, atoms := Plan(Options{Read: read}, previous.Root, oldNodes, tree.Clone(newNodes))
	var b strings.Builder
	var kept []tree.Node
	for i := 0; i < len(parts); i++ {
		o, blocks := parts[i].Origin, parts[i].Blocks
		if i > 0 && (o == nil || parts[i-1].Origin == nil || parts[i-1].Origin.Index != o.Index-1) {
			for range 2 - min(2, b.Len()-len(strings.TrimRight(b.String(), "\n"))) {
				b.WriteByte('\n')
			}
		}
		if o != nil {
			b.WriteString(o.Source)
			kept = append(kept, parts[i].parsed...)
			continue
		}
		for ; i+1 < len(parts) && parts[i+1].Origin == nil; i++ {
			blocks = append(blocks, parts[i+1].Blocks...)
		}
		b.WriteString(write(blocks, atoms))
	}
	text := strings.TrimRight(b.String(), "\n")
	if len(parts) <= 1 || keepsBlocks(read, text, kept) && (isUnsafe == nil || !isUnsafe(text, previous.Root)) {
		return text
	}
	previous.Comments = notes
	return write(newNodes, MarkAtoms(oldNodes, tree.AppendLeaves(nil, newNodes)))
}

// keepsBlocks reports whether a text still has the blocks that were kept. It may not,
// because a block can run into its new neighbor: two lists merge, or a tag that was never
// closed finds its end in new content.
func keepsBlocks(read tree.ReadFunc, text string, kept []tree.Node) bool {
	blocks, err := tree.Parse(read, text, &tree.SourceInfo{})
	want := Fingerprints(kept)
	for _, got := range Fingerprints(blocks) {
		if len(want) > 0 && want[0] == got {
			want = want[1:]
		}
	}
	return err == nil && len(want) == 0
}
