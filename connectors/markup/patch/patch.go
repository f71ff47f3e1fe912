// Package patch writes a document as an edit of a system's previous text, so that unchanged
// blocks keep their source and system-specific content survives.
//
// [Plan] aligns old and new blocks and returns the parts of the result, which a format then
// writes. [Text] does both for formats that only record the source of top-level blocks.
//
// Within connectors, it may import inert, scan and tree.
package patch

import (
	"slices"

	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/tree"
	"github.com/entente-sync/entente/crdt/value/align"
)

// Part is a piece of the patched text.
//
//   - With only an origin, it is that part of the previous text, unchanged.
//   - With only blocks, it is new content.
//   - With an origin and blocks, it is a paragraph or heading with new inline content.
//   - If rebuilt is set, it is the origin with other children.
type Part struct {
	Origin   *tree.Origin
	Blocks   []tree.Node
	Rebuilt  bool
	Children []Part
	// parsed holds the parsed blocks of an origin that is kept.
	parsed []tree.Node
}

// Options describes the format of the text that is patched.
type Options struct {
	// Read parses the format. If it is nil, edits are never applied directly to the source.
	Read tree.ReadFunc
	// EditsAtoms allows such a direct edit to touch the text of an atom.
	EditsAtoms bool
	// Accepts reports whether the format lets a container hold the children of a block.
	// It may be nil if the format records no containers.
	Accepts func(o *tree.Origin, b *tree.Node) bool
}

// planner finds the parts that turn the previous text into the new one.
type planner struct {
	Options
	matcher     align.Matcher
	directEdits int
	// replaced holds the blocks of the previous text that are not kept, in order.
	replaced []tree.Node
}

// Plan returns the parts that make up newNodes as children of root, and the atoms that their new
// content refers to. oldNodes are the parsed blocks of root.
func Plan(opts Options, root *tree.Origin, oldNodes, newNodes []tree.Node) ([]Part, []*tree.Origin) {
	p := &planner{Options: opts}
	parts, ok := p.children(root, PairBlocks(&p.matcher, oldNodes, newNodes))
	if !ok {
		parts, p.replaced = []Part{{Blocks: newNodes}}, oldNodes
	}
	return parts, MarkAtoms(p.replaced, newLeaves(nil, parts))
}

// newLeaves appends the blocks with inline content that the parts rewrite.
func newLeaves(out []*tree.Node, parts []Part) []*tree.Node {
	for i := range parts {
		out = newLeaves(tree.AppendLeaves(out, parts[i].Blocks), parts[i].Children)
	}
	return out
}

// children distributes pairs among the children of o. It reports false if an old block
// cannot be traced to a child.
func (p *planner) children(o *tree.Origin, pairs []Pair) ([]Part, bool) {
	var out []Part
	replaced, next := len(p.replaced), 0
	for len(pairs) > 0 {
		first := slices.IndexFunc(pairs, func(x Pair) bool { return x.Old != nil })
		if first < 0 {
			break
		}
		child := o.ChildContaining(pairs[first].Old)
		if child == nil || child.Index < next {
			p.replaced = p.replaced[:replaced]
			return nil, false
		}
		for _, invisible := range o.Children[next:child.Index] {
			out = append(out, Part{Origin: invisible})
		}
		next = child.Index + 1
		end := first + 1
		for i := end; i < len(pairs) && (pairs[i].Old == nil || o.ChildContaining(pairs[i].Old) == child); i++ {
			if pairs[i].Old != nil || o.Sealed {
				end = i + 1
			}
		}
		if o.Sealed {
			first = 0
		}
		out = append(appendNew(out, pairs[:first]), p.child(child, pairs[first:end])...)
		pairs = pairs[end:]
	}
	// Trailing end tags and comments stay before the blocks that were appended.
	for _, invisible := range o.Children[next:] {
		out = append(out, Part{Origin: invisible})
	}
	return appendNew(out, pairs), true
}

// appendNew appends a part with the new blocks of pairs, if there are any.
func appendNew(out []Part, pairs []Pair) []Part {
	if blocks := NewSides(pairs); len(blocks) > 0 {
		return append(out, Part{Blocks: blocks})
	}
	return out
}

// NewSides returns the new block of each pair that has one.
func NewSides(pairs []Pair) []tree.Node {
	blocks := make([]tree.Node, 0, len(pairs))
	for _, x := range pairs {
		if x.New != nil {
			blocks = append(blocks, *x.New)
		}
	}
	return blocks
}

// child returns the parts that take the place of o.
func (p *planner) child(o *tree.Origin, pairs []Pair) []Part {
	if !slices.ContainsFunc(pairs, func(x Pair) bool { return !x.Same }) {
		return []Part{{Origin: o, parsed: NewSides(pairs)}}
	}
	if source, ok := p.tryDirectEdit(o, pairs); ok {
		return []Part{{Origin: &tree.Origin{Index: o.Index, Source: source}, parsed: NewSides(pairs)}}
	}
	stays := o.Required || slices.ContainsFunc(pairs, func(x Pair) bool { return x.New != nil })
	if o.Role == tree.RoleWrapper && stays {
		if children, ok := p.children(o, pairs); ok {
			return []Part{{Origin: o, Rebuilt: true, Children: children}}
		}
	}
	if x := pairs[0]; o.Role == tree.RoleContainer && stays && len(pairs) == 1 && x.New != nil && x.Old.Kind == o.Kind && SameShape(x.Old, x.New) {
		if changed, ok := p.container(o, x.Old, x.New); ok {
			return []Part{changed}
		}
	}
	for _, x := range pairs {
		if x.Old != nil {
			p.replaced = append(p.replaced, *x.Old)
		}
	}
	return appendNew(nil, pairs)
}

// tryDirectEdit returns the source of o with the words of the new blocks, if only words changed.
func (p *planner) tryDirectEdit(o *tree.Origin, pairs []Pair) (string, bool) {
	if p.Read == nil || o.Role == tree.RoleWrapper || o.Role == tree.RoleContainer && o.Kind != tree.KindParagraph && o.Kind != tree.KindHeading || p.directEdits == maxDirectEdits {
		return "", false
	}
	var oldNodes, newNodes []tree.Node
	for _, x := range pairs {
		if x.Old == nil || x.New == nil {
			return "", false
		}
		oldNodes, newNodes = append(oldNodes, *x.Old), append(newNodes, *x.New)
	}
	p.directEdits++
	return editSource(&p.matcher, p.Options, o.Source, oldNodes, newNodes)
}

// SameShape reports whether two blocks differ only in their children.
func SameShape(a, b *tree.Node) bool {
	if a.Kind == tree.KindTable { // no format with containers has column alignment
		return b.Kind == tree.KindTable && len(a.Text) == len(b.Text)
	}
	return a.Kind == b.Kind && a.Level == b.Level && a.Text == b.Text
}

func (p *planner) container(o *tree.Origin, old, updated *tree.Node) (Part, bool) {
	if !p.Accepts(o, updated) {
		return Part{}, false
	}
	out, ok := Part{Origin: o, Rebuilt: true}, true
	switch old.Kind {
	case tree.KindParagraph, tree.KindHeading:
		p.replaced = append(p.replaced, *old)
		return Part{Origin: o, Blocks: []tree.Node{*updated}}, true
	case tree.KindRow:
		var pairs []Pair
		before, after := Fingerprints(old.Children), Fingerprints(updated.Children)
		for i := range before {
			same := before[i] == after[i]
			if old.Children[i].Origin != nil || !same { // padding has no origin
				pairs = append(pairs, Pair{&old.Children[i], &updated.Children[i], same})
			}
		}
		out.Children, ok = p.children(o, pairs)
	case tree.KindCell:
		oldNodes := tree.Normalize(o.Cell)
		if len(old.Children) == 0 {
			out.Children = []Part{{Blocks: []tree.Node{tree.Paragraph(updated.Children...)}}}
			break
		}
		out.Children, ok = p.children(o, PairBlocks(&p.matcher, oldNodes, spread(&p.matcher, oldNodes, updated.Children)))
	default:
		out.Children, ok = p.children(o, PairBlocks(&p.matcher, old.Children, updated.Children))
	}
	return out, ok
}

// spread is the inverse of [tree.OneLine]. line is an edit of blocks joined into one line, and
// spread distributes its text over the blocks again.
func spread(m *align.Matcher, blocks, line []tree.Node) []tree.Node {
	blocks = tree.Clone(blocks)
	leaves := tree.AppendLeaves(nil, blocks)
	if len(leaves) == 0 {
		return tree.Paragraphs(line)
	}
	var runs []tree.Run
	var leafOf []int // of each run; the break between two leaves belongs to the second
	for i, leaf := range leaves {
		own := tree.FlatRuns([]tree.Node{*leaf}) // between two breaks
		own = slices.CompactFunc(own[:len(own)-1], func(a, b tree.Run) bool { return a.Kind == tree.KindBreak && b.Kind == tree.KindBreak })
		if i == 0 {
			own = own[1:]
		}
		runs, leafOf = append(runs, own...), append(leafOf, slices.Repeat([]int{i}, len(own))...)
	}
	before, after := newPassage(runs, imageText), newPassage(tree.FlatRuns(line), imageText)
	oldTerms, oldStarts := scan.Terms(before.text)
	newTerms, newStarts := scan.Terms(after.text)
	parts := make([][]tree.Run, len(leaves))
	leaf, from := 0, 0
	for i, j := range m.Match(oldTerms, newTerms) {
		if j < 0 {
			continue
		}
		if r := before.runAt(oldStarts[i]); leafOf[r] != leaf || runs[r].Kind == tree.KindBreak {
			parts[leaf] = after.appendRange(parts[leaf], from, newStarts[j])
			leaf, from = leafOf[r], newStarts[j]
			if runs[r].Kind == tree.KindBreak {
				parts[leaf], from = append(parts[leaf], runs[r]), newStarts[j+1]
			}
		}
	}
	parts[leaf] = after.appendRange(parts[leaf], from, len(after.text))
	for i, leaf := range leaves {
		children := tree.NestRuns(parts[i])
		switch same := Fingerprints([]tree.Node{tree.Paragraph(tree.OneLine(children)...), tree.Paragraph(tree.OneLine([]tree.Node{*leaf})...)}); {
		case same[0] == same[1]:
		case leaf.Kind == tree.KindCodeBlock && !tree.IsBlank(children):
			leaf.Text = tree.InlineText(children)
		case leaf.Kind == tree.KindCodeBlock:
			*leaf = tree.Paragraph()
		default:
			leaf.Children = children
		}
	}
	return tree.Normalize(blocks)
}
