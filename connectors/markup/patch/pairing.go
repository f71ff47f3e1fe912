package patch

import (
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/tree"
	"github.com/entente-sync/entente/crdt/value/align"
)

// Pair is a block before and after an edit. old is nil for an insertion, and new for a
// deletion.
type Pair struct {
	Old, New *tree.Node
	Same     bool
}

// PairBlocks aligns two sequences of blocks: equal blocks first, then those that share
// the most words, and the rest in order.
func PairBlocks(m *align.Matcher, oldNodes, newNodes []tree.Node) []Pair {
	out := make([]Pair, 0, max(len(oldNodes), len(newNodes)))
	i0, j0 := 0, 0
	for i, j := range m.Match(Fingerprints(oldNodes), Fingerprints(newNodes)) {
		if j >= 0 {
			out = append(pairChanged(m, out, oldNodes[i0:i], newNodes[j0:j]), Pair{&oldNodes[i], &newNodes[j], true})
			i0, j0 = i+1, j+1
		}
	}
	return pairChanged(m, out, oldNodes[i0:], newNodes[j0:])
}

func pairChanged(m *align.Matcher, out []Pair, oldNodes, newNodes []tree.Node) []Pair {
	if len(oldNodes) == 0 || len(newNodes) == 0 || len(oldNodes)+len(newNodes) == 2 {
		return pairInOrder(out, oldNodes, newNodes)
	}
	oldWords, oldOwner := wordsByBlock(oldNodes)
	newWords, newOwner := wordsByBlock(newNodes)
	// Matches rise in both sequences, so the words that two blocks share are consecutive.
	type link struct{ i, j, shared int }
	var links []link
	for w, v := range m.Match(oldWords, newWords) {
		if v < 0 {
			continue
		}
		if n := len(links); n == 0 || links[n-1].i != oldOwner[w] || links[n-1].j != newOwner[v] {
			links = append(links, link{oldOwner[w], newOwner[v], 0})
		}
		links[len(links)-1].shared += len(oldWords[w])
	}
	i0, j0 := 0, 0
	for n, l := range links {
		if l.i < i0 || l.j < j0 {
			continue
		}
		if n+1 < len(links) {
			if next := links[n+1]; (next.i == l.i || next.j == l.j) && next.shared > l.shared {
				continue
			}
		}
		out = append(pairInOrder(out, oldNodes[i0:l.i], newNodes[j0:l.j]), Pair{Old: &oldNodes[l.i], New: &newNodes[l.j]})
		i0, j0 = l.i+1, l.j+1
	}
	return pairInOrder(out, oldNodes[i0:], newNodes[j0:])
}

func pairInOrder(out []Pair, oldNodes, newNodes []tree.Node) []Pair {
	for i := range max(len(oldNodes), len(newNodes)) {
		var p Pair
		if i < len(oldNodes) {
			p.Old = &oldNodes[i]
		}
		if i < len(newNodes) {
			p.New = &newNodes[i]
		}
		out = append(out, p)
	}
	return out
}

// wordsByBlock returns the words of blocks, and for each word the index of its block.
func wordsByBlock(blocks []tree.Node) (all []string, owner []int) {
	for i := range blocks {
		tree.Walk(blocks[i:i+1], func(n *tree.Node) {
			if !n.IsBlock() || n.Kind == tree.KindCodeBlock {
				for w := range strings.FieldsFuncSeq(n.Text, scan.SeparatesWords) {
					all, owner = append(all, w), append(owner, i)
				}
			}
		})
	}
	return all, owner
}

// Fingerprints returns a string for each block. Two are equal if the blocks are, however
// atoms divide their text.
func Fingerprints(blocks []tree.Node) []string {
	out := make([]string, len(blocks))
	var buf []byte
	for i := range blocks {
		buf = appendFingerprint(buf[:0], &blocks[i])
		out[i] = string(buf)
	}
	return out
}

func appendFingerprint(b []byte, n *tree.Node) []byte {
	if n.Kind == tree.KindText {
		return append(b, n.Text...)
	}
	b = strconv.AppendInt(append(b, 0, byte(n.Kind)), int64(n.Level), 10)
	b = append(append(append(append(append(b, 1), n.Text...), 1), n.Target...), 1)
	for i := range n.Children {
		b = appendFingerprint(b, &n.Children[i])
	}
	return append(b, 2)
}

// passage is inline content as one string, so that it can be aligned and cut by offsets.
type passage struct {
	runs   []tree.Run
	text   string
	starts []int // the offset of each run, and len(text)
}

// newPassage joins runs. label returns the text that stands for an image.
func newPassage(runs []tree.Run, label func(image *tree.Run) string) passage {
	var b strings.Builder
	starts := make([]int, len(runs)+1)
	for i := range runs {
		switch r := &runs[i]; r.Kind {
		case tree.KindBreak:
			b.WriteByte(' ')
		case tree.KindImage:
			b.WriteString(label(r))
		default:
			b.WriteString(r.Text)
		}
		starts[i+1] = b.Len()
	}
	return passage{runs, b.String(), starts}
}

// imageText returns the text that a format without images shows for one.
func imageText(image *tree.Run) string {
	if strings.HasPrefix(image.Target, tree.AttachmentScheme) {
		return tree.AttachmentLabel(image.Text, tree.AttachmentName(image.Target))
	}
	return image.Target
}

// runAt returns the index of the run that contains an offset.
func (p *passage) runAt(offset int) int { return sort.SearchInts(p.starts, offset+1) - 1 }

// appendRange appends the runs between two offsets. An image belongs to the range in
// which it starts.
func (p *passage) appendRange(out []tree.Run, from, to int) []tree.Run {
	for i := p.runAt(from); from < to && i < len(p.runs) && p.starts[i] < to; i++ {
		r := p.runs[i]
		if r.Kind == tree.KindText || r.Kind == tree.KindCode {
			r.Text = p.text[max(from, p.starts[i]):min(to, p.starts[i+1])]
		} else if p.starts[i] < from {
			continue
		}
		out = append(out, r)
	}
	return out
}

// AllTerms returns the words of a tree. Images count as their text.
func AllTerms(blocks []tree.Node) []string {
	var out []string
	for _, leaf := range tree.AppendLeaves(nil, blocks) {
		text := newPassage(tree.FlatRuns([]tree.Node{*leaf}), func(image *tree.Run) string { return " " + imageText(image) + " " }).text
		out = slices.AppendSeq(out, strings.FieldsFuncSeq(text, scan.SeparatesWords))
	}
	return out
}
