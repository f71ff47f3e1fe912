package markup

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors/markup/commonmark"
	"github.com/entente-sync/entente/connectors/markup/patch"
	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/tree"
	"github.com/entente-sync/entente/crdt/value/align"
)

// MergeEdit applies an edit that was made in a system to the CommonMark that was written to it.
// before is the system's form of markdown, and after is the edited text. Content that the format
// cannot express, such as an image in ADF or a table in a list item, stays in the parts that the
// edit did not touch. If before is not a form of markdown, the result is that of Read. MergeEdit
// returns the errors of Read.
func MergeEdit(f Format, markdown, before, after string) (_ string, err error) {
	defer recoverAsError(&err)
	if f == Plain {
		return Merge(markdown, before, after)
	}
	newNodes, err := parse(f, after)
	if err != nil {
		return "", err
	}
	rich, richErr := parse(Markdown, markdown)
	oldNodes, oldErr := parse(f, before)
	if richErr == nil && oldErr == nil && !tree.Equal(rich, oldNodes) {
		// The result must show exactly the words that the user left. That also fails if
		// before has words that markdown lacks.
		merged, err := commonmark.RenderWithin(tree.Normalize(rebase(&align.Matcher{}, rich, oldNodes, newNodes)), len(markdown)+len(after))
		if err == nil && rendersAs(f, merged, newNodes) {
			return merged, nil
		}
	}
	return commonmark.RenderWithin(newNodes, len(after))
}

// rendersAs reports whether markdown, written in a format, has the words of blocks.
func rendersAs(f Format, markdown string, blocks []tree.Node) bool {
	text, err := Write(f, markdown, "")
	if err != nil {
		return false
	}
	got, err := parse(f, text)
	return err == nil && slices.Equal(patch.AllTerms(got), patch.AllTerms(blocks))
}

// rebase applies the edit from oldNodes to newNodes to rich, of which oldNodes is a lossy copy.
func rebase(m *align.Matcher, rich, oldNodes, newNodes []tree.Node) []tree.Node {
	// edited[i] pairs oldNodes[i] with its new version, and inserted[i] holds the blocks inserted
	// before it.
	edited, inserted := make([]patch.Pair, 0, len(oldNodes)), make([][]tree.Node, len(oldNodes)+1)
	for _, x := range patch.PairBlocks(m, oldNodes, newNodes) {
		if x.Old != nil {
			edited = append(edited, x)
		} else {
			inserted[len(edited)] = append(inserted[len(edited)], *x.New)
		}
	}
	var out []tree.Node
	at := 0
	for copies := patch.PairBlocks(m, rich, oldNodes); len(copies) > 0; {
		// A group is some rich blocks and their copies. A format can split and join blocks.
		n := groupSize(copies)
		var originals []tree.Node
		end := at
		for _, x := range copies[:n] {
			if x.Old != nil {
				originals = append(originals, *x.Old)
			}
			if x.New != nil {
				end++
			}
		}
		copies = copies[n:]
		out, inserted[at] = append(out, inserted[at]...), nil
		var results []tree.Node
		untouched := true
		for i := at; i < end; i++ {
			untouched = untouched && edited[i].Same && len(inserted[i]) == 0
			results = append(append(results, inserted[i]...), patch.NewSides(edited[i:i+1])...)
		}
		switch {
		case untouched:
			out = append(out, originals...)
		case len(originals) == 1 && end-at == 1 && len(results) == 1 && isContainer(&oldNodes[at]) &&
			originals[0].Kind == oldNodes[at].Kind && patch.SameShape(&oldNodes[at], &results[0]) && oldNodes[at].Kind != tree.KindRow:
			originals[0].Children = rebase(m, originals[0].Children, oldNodes[at].Children, results[0].Children)
			out = append(out, originals[0])
		default:
			out = append(out, applyWordEdits(m, originals, oldNodes[at:end], results)...)
		}
		at = end
	}
	return append(out, inserted[at]...)
}

func isContainer(b *tree.Node) bool { return len(b.Children) > 0 && !tree.HasInlines(b) }

// groupSize returns the number of leading pairs that belong together: one, or a run of
// changed pairs in which not every block has a counterpart.
func groupSize(pairs []patch.Pair) int {
	isWhole := func(x patch.Pair) bool { return x.Old != nil && x.New != nil }
	if pairs[0].Same || isWhole(pairs[0]) && (len(pairs) == 1 || isWhole(pairs[1])) {
		return 1
	}
	n := 1
	for n < len(pairs) && !pairs[n].Same && !(isWhole(pairs[n]) && isWhole(pairs[n-1])) {
		n++
	}
	return n
}

// applyWordEdits applies the edit from oldNodes to newNodes to the text of rich if it changes only
// words, each within one text node. Otherwise it returns newNodes.
func applyWordEdits(m *align.Matcher, rich, oldNodes, newNodes []tree.Node) []tree.Node {
	oldLeaves, newLeaves := leavesOf(oldNodes), leavesOf(newNodes)
	if !slices.Equal(skeleton(oldNodes), skeleton(newNodes)) {
		return newNodes
	}
	rich = tree.Clone(rich)
	richLeaves := leavesOf(rich)
	// The terms of all text nodes, with a separator after each node.
	split := func(leaves []*tree.Node) (all []string, first []int) {
		for _, leaf := range leaves {
			own, _ := scan.Terms(leaf.Text)
			first, all = append(first, len(all)), append(append(all, own...), "")
		}
		return all, append(first, len(all))
	}
	oldTerms, oldFirst := split(oldLeaves)
	richTerms, richFirst := split(richLeaves)
	places := m.Match(oldTerms, richTerms)
	for i, leaf := range oldLeaves {
		updated, _ := scan.Terms(newLeaves[i].Text)
		updated = append(updated, "")
		base, from, next := oldFirst[i], 0, 0
		for k, j := range m.Match(oldTerms[base:oldFirst[i+1]], updated) {
			if j < 0 || leaf.Text == newLeaves[i].Text {
				continue
			}
			if (k > from || j > next) && !replaceTerms(richTerms, places, base+from, base+k, from == 0, updated[next:j]) {
				return newNodes
			}
			from, next = k+1, j+1
		}
	}
	for i, leaf := range richLeaves {
		leaf.Text = strings.Join(richTerms[richFirst[i]:richFirst[i+1]], "")
	}
	return rich
}

// replaceTerms replaces the terms that places[from:to] point to. An empty range is an
// insertion after the previous term, or before the next one at the start of a node.
func replaceTerms(terms []string, places []int, from, to int, atStart bool, with []string) bool {
	switch {
	case from == to && atStart:
		if places[from] >= 0 {
			terms[places[from]] = strings.Join(with, "") + terms[places[from]]
		}
		return places[from] >= 0
	case from == to:
		if places[from-1] >= 0 {
			terms[places[from-1]] += strings.Join(with, "")
		}
		return places[from-1] >= 0
	case slices.Contains(places[from:to], -1):
		return false
	}
	for _, at := range places[from:to] {
		terms[at] = ""
	}
	terms[places[from]] = strings.Join(with, "")
	return true
}

// skeleton returns the fingerprints of blocks without their text.
func skeleton(blocks []tree.Node) []string {
	blocks = tree.Clone(blocks)
	for _, leaf := range leavesOf(blocks) {
		leaf.Text = "."
	}
	return patch.Fingerprints(blocks)
}
