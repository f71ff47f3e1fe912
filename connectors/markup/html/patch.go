package html

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors/markup/patch"
	"github.com/entente-sync/entente/connectors/markup/tree"
)

// Patch writes newNodes as an edit of the previous HTML text, which was parsed as oldNodes.
func Patch(oldNodes, newNodes []tree.Node, previous *tree.SourceInfo) string {
	// The checkbox of a task is not part of its words, so a changed task is rewritten.
	accepts := func(_ *tree.Origin, b *tree.Node) bool { return b.Kind != tree.KindItem || b.Level == 0 }
	parts, atoms := patch.Plan(patch.Options{Read: Read, EditsAtoms: true, Accepts: accepts}, previous.Root, oldNodes, tree.Clone(newNodes))
	w := patcher{atoms: atoms}
	w.parts(parts, false)
	// Source that is kept can swallow what follows it, such as a comment that never ends.
	if got, err := tree.Parse(Read, w.String(), &tree.SourceInfo{}); err == nil && slices.Equal(patch.AllTerms(got), patch.AllTerms(newNodes)) {
		return w.String()
	}
	atoms = patch.MarkAtoms(oldNodes, tree.AppendLeaves(nil, newNodes))
	return patch.RestoreAtoms(Write(newNodes, previous), atoms)
}

type patcher struct {
	strings.Builder
	atoms []*tree.Origin
}

// parts writes the children of an element. bare omits the tags of a paragraph that is
// its only content.
func (p *patcher) parts(parts []patch.Part, bare bool) {
	for i := range parts {
		switch c := &parts[i]; {
		case c.Rebuilt:
			p.WriteString(c.Origin.Open)
			p.parts(c.Children, len(c.Children) == 1 && c.Origin.Close != "</blockquote>" && c.Origin.Close != "</body>")
			p.WriteString(c.Origin.Close)
		case c.Origin == nil:
			p.write(c.Blocks, bare)
		case c.Blocks == nil:
			p.WriteString(c.Origin.Source)
		default:
			p.WriteString(c.Origin.Open)
			p.write([]tree.Node{tree.Paragraph(c.Blocks[0].Children...)}, true)
			p.WriteString(c.Origin.Close)
		}
	}
}

func (p *patcher) write(blocks []tree.Node, bare bool) {
	var w writer
	switch blocks = tree.LocalizeAttachments(tree.ImageByNameWithAlt, blocks); blocks[0].Kind {
	case tree.KindItem:
		w.items(blocks)
	case tree.KindRow:
		for i := range blocks {
			w.element("tr", "", func() { w.cells("td", blocks[i].Children) })
		}
	case tree.KindCell:
		w.cells("td", blocks)
	default:
		w.blocks(blocks, bare && len(blocks) == 1)
	}
	p.WriteString(patch.RestoreAtoms(w.String(), p.atoms))
}
