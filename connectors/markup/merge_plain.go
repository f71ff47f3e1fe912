package markup

import (
	"slices"
	"sort"
	"strings"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors/markup/commonmark"
	"github.com/entente-sync/entente/connectors/markup/tree"
)

// Merge applies an edit that was made in a plain text system to the rich text. before
// is the result of writing markdown as Plain, and after is the edited text. Changed
// words are replaced in place and keep their marks and links, and lines added to a
// list become items. An edit that cannot be placed that way loses the formatting of
// its own paragraph only. Merge returns ErrSize or ErrComplex.
func Merge(markdown, before, after string) (_ string, err error) {
	defer recoverAsError(&err)
	blocks, err := parse(Markdown, markdown)
	if err != nil {
		return "", err
	}
	if _, err := parse(Plain, after); err != nil {
		return "", err
	}
	m := merger{leaves: leavesOf(blocks), after: trimLines(after)}
	m.render(blocks)
	switch rendered := trimLines(m.before); {
	case rendered != trimLines(before):
		return Read(Plain, after) // not an edit of this text
	case rendered == m.after:
		return commonmark.RenderWithin(blocks, len(markdown))
	}
	if blocks, err = m.merge(blocks); err != nil {
		return "", err
	}
	size := max(len(markdown), len(after))
	if err := tree.CheckTree(blocks, size); err != nil {
		return "", err
	}
	return commonmark.RenderWithin(tree.Normalize(blocks), size)
}

// trimLines undoes the changes that systems make to the ends of lines.
func trimLines(s string) string {
	lines := strings.Split(strings.ReplaceAll(s, "\r\n", "\n"), "\n")
	for i := range lines {
		lines[i] = strings.TrimRight(lines[i], " \t\u00a0")
	}
	return strings.Trim(strings.ReplaceAll(strings.Join(lines, "\n"), "\u00a0", " "), "\n")
}

// merger maps each position of the plain text to its place in the tree.
type merger struct {
	leaves []*tree.Node
	before string
	owner  []int32 // for each byte of before: its leaf, or -1
	offset []int32 // for each byte: its offset in the leaf
	ends   []int   // the end of each top-level block in before
	after  string
}

// leavesOf returns the text nodes of a tree, in order.
func leavesOf(blocks []tree.Node) (out []*tree.Node) {
	tree.Walk(blocks, func(n *tree.Node) {
		if n.Kind == tree.KindText || n.Kind == tree.KindCode || n.Kind == tree.KindCodeBlock {
			out = append(out, n)
		}
	})
	return out
}

// render produces the same text as writePlain, and records the leaf of each byte.
func (m *merger) render(blocks []tree.Node) {
	texts := make([]string, len(m.leaves))
	for i, leaf := range m.leaves {
		texts[i] = leaf.Text
		leaf.Text = string(tree.LeafStart) + leaf.Text + string(tree.LeafEnd)
	}
	var out strings.Builder
	m.owner, m.offset = make([]int32, 0, len(m.after)), make([]int32, 0, len(m.after))
	next := int32(0)
	for i := range blocks {
		if i > 0 {
			m.put(&out, "\n\n", -1, 0)
		}
		updated, at := int32(-1), 0
		for _, c := range strings.ReplaceAll(tree.PlainBlock(&blocks[i]), "\u00a0", " ") {
			switch c {
			case tree.LeafStart:
				updated, at, next = next, 0, next+1
			case tree.LeafEnd:
				updated = -1
			default:
				size := 0
				if updated >= 0 {
					size = sizeAs(texts[updated][at:], c)
				}
				if size == 0 { // indentation does not belong to the leaf
					m.put(&out, string(c), -1, 0)
					continue
				}
				m.put(&out, string(c), updated, at)
				at += size
			}
		}
		m.ends = append(m.ends, out.Len())
	}
	for i, leaf := range m.leaves {
		leaf.Text = texts[i]
	}
	m.before = out.String()
}

// sizeAs returns the size in bytes of the first character of s if it is rendered as c,
// or else 0.
func sizeAs(s string, c rune) int {
	first, size := utf8.DecodeRuneInString(s)
	if s == "" || first != c && (first != '\u00a0' || c != ' ') {
		return 0
	}
	return size
}

func (m *merger) put(out *strings.Builder, s string, owner int32, at int) {
	out.WriteString(s)
	for i := range len(s) {
		m.owner, m.offset = append(m.owner, owner), append(m.offset, int32(at+i))
	}
}

// merge applies the edits. A block whose structure an edit affects is parsed again,
// together with its neighbors if the edit joined or split them.
func (m *merger) merge(blocks []tree.Node) ([]tree.Node, error) {
	edits := m.edits()
	needsReparse := make([]bool, len(blocks))
	joined := make([]bool, len(blocks)) // with the block before
	added := map[int][]tree.Node{}      // after a block
	var inPlace []edit
	for _, e := range edits {
		if m.isWithinLeaf(e) {
			inPlace = append(inPlace, e)
			continue
		}
		if i := m.insertedAfter(e); i >= 0 {
			more, _ := readPlain(e.text, nil) // never fails
			added[i] = append(added[i], more...)
			continue
		}
		for i := sort.SearchInts(m.ends, e.from); i < len(blocks) && e.to >= m.start(i); i++ {
			needsReparse[i], joined[i] = true, joined[i] || i > 0 && e.from < m.start(i)
		}
	}
	m.apply(inPlace)
	out := make([]tree.Node, 0, len(blocks))
	for i := 0; i < len(blocks); {
		end := i + 1
		for end < len(blocks) && joined[end] {
			end++
		}
		if needsReparse[i] {
			parsed, err := m.reparse(blocks, i, end, edits)
			if err != nil {
				return nil, err
			}
			out = append(out, parsed...)
		} else {
			out = append(append(out, blocks[i]), added[i]...)
		}
		i = end
	}
	if len(blocks) == 0 {
		return readPlain(m.after, nil)
	}
	return out, nil
}

// start returns the offset of a top-level block in before.
func (m *merger) start(block int) int {
	if block == 0 {
		return 0
	}
	return m.ends[block-1] + len("\n\n")
}

// edits returns the differences. An insertion between two blocks can be aligned in
// several ways; it is shifted so that its empty line comes first.
func (m *merger) edits() []edit {
	const shiftMax = 256 // each step copies the text
	edits := diffWords(m.before, m.after)
	for i, e := range edits {
		moved := e
		splits := strings.Contains(e.text, "\n\n")
		for splits && moved.from == moved.to && moved.from > max(0, e.from-shiftMax) && !strings.HasPrefix(moved.text, "\n\n") &&
			moved.text[len(moved.text)-1] == m.before[moved.from-1] {
			moved.text = moved.text[len(moved.text)-1:] + moved.text[:len(moved.text)-1]
			moved.from, moved.to = moved.from-1, moved.to-1
		}
		if strings.HasPrefix(moved.text, "\n\n") && (i == 0 || edits[i-1].to <= moved.from) {
			edits[i] = moved
		}
	}
	return edits
}

// insertedAfter returns the block after which an edit inserts paragraphs, or -1 for any other
// edit.
func (m *merger) insertedAfter(e edit) int {
	if e.from != e.to || !strings.HasPrefix(e.text, "\n\n") {
		return -1
	}
	if i, found := slices.BinarySearch(m.ends, e.from); found {
		return i
	}
	return -1
}

// isWithinLeaf reports whether an edit changes only the words of one text node.
func (m *merger) isWithinLeaf(e edit) bool {
	leaf := m.leafAt(e)
	if leaf < 0 || m.insertedAfter(e) >= 0 || strings.Contains(e.text, "\n") && m.leaves[leaf].Kind != tree.KindCodeBlock {
		return false
	}
	for i := e.from; i < e.to; i++ {
		if m.owner[i] != leaf {
			return false
		}
	}
	return true
}

// leafAt returns the text node of an edit's first byte or, for an insertion, the one
// that ends there.
func (m *merger) leafAt(e edit) int32 {
	if e.from == e.to && e.from > 0 && m.owner[e.from-1] >= 0 {
		return m.owner[e.from-1]
	}
	if e.from < len(m.owner) {
		return m.owner[e.from]
	}
	return -1
}

// apply makes edits that are each within one text node.
func (m *merger) apply(edits []edit) {
	for len(edits) > 0 {
		at := m.leafAt(edits[0])
		leaf, copied := m.leaves[at], 0
		var b strings.Builder
		for ; len(edits) > 0 && m.leafAt(edits[0]) == at; edits = edits[1:] {
			var from, to int
			switch e := edits[0]; {
			case e.from < e.to:
				from, to = int(m.offset[e.from]), m.offsetAfter(e.to-1)
			case e.from > 0 && m.owner[e.from-1] == at:
				from = m.offsetAfter(e.from - 1)
				to = from
			}
			b.WriteString(leaf.Text[copied:max(copied, from)] + edits[0].text)
			copied = max(copied, to)
		}
		leaf.Text = b.String() + leaf.Text[copied:]
	}
}

// offsetAfter returns the offset after byte i of before, within its text node.
func (m *merger) offsetAfter(i int) int {
	text := m.leaves[m.owner[i]].Text
	at := int(m.offset[i]) + 1
	for at < len(text) && !utf8.RuneStart(text[at]) {
		at++
	}
	return at
}

// reparse parses the edited text of the blocks from..to. Lists and quotes look the
// same in plain text and in CommonMark. Unchanged lines keep their marks.
func (m *merger) reparse(blocks []tree.Node, from, to int, edits []edit) ([]tree.Node, error) {
	begin := 0
	if from > 0 {
		begin = mapOffset(m.ends[from-1]+2, edits, false)
	}
	text := m.after[min(begin, len(m.after)):max(begin, min(mapOffset(m.ends[to-1], edits, true), len(m.after)))]
	read := readPlain
	for _, b := range blocks[from:to] {
		if b.Kind != tree.KindParagraph && b.Kind != tree.KindCodeBlock {
			read = commonmark.Read
		}
	}
	out, err := read(text, &tree.SourceInfo{})
	if err != nil {
		return nil, err
	}
	out = tree.Normalize(out)
	known := map[string][]tree.Node{}
	for _, b := range tree.AppendLeaves(nil, blocks[from:to]) {
		if tree.HasInlines(b) {
			known[trimLines(tree.PlainInlines(b.Children))] = slices.Clone(b.Children)
		}
	}
	for _, b := range tree.AppendLeaves(nil, out) {
		if children, ok := known[trimLines(tree.PlainInlines(b.Children))]; ok && tree.HasInlines(b) {
			b.Children = children
		}
	}
	return out, nil
}
