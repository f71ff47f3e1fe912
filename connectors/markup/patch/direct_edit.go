package patch

import (
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/connectors/markup/inert"
	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/tree"
	"github.com/entente-sync/entente/crdt/value/align"
)

// maxDirectEdits limits how many parts of a text editSource is tried on, because it parses each.
const maxDirectEdits = 32

// editSource applies an edit of ordinary words directly to the source of some blocks, and so keeps all
// its markup: colors, the options of a panel, raw HTML. It reports false unless the result parses
// as newNodes.
func editSource(m *align.Matcher, opts Options, source string, oldNodes, newNodes []tree.Node) (string, bool) {
	before, after := codeAndText(oldNodes), codeAndText(newNodes)
	// Plain words can be the arguments of a macro or of a link.
	if strings.Contains(before.text, "{{") || strings.Contains(before.text, "[[") || strings.Contains(before.text, `:"`) {
		return "", false
	}
	oldTerms, oldStarts := scan.Terms(before.text)
	newTerms, newStarts := scan.Terms(after.text)
	sourceTerms, sourceStarts := scan.Terms(source)
	inSource := m.Match(oldTerms, sourceTerms)

	var b strings.Builder
	copied, i0, j0 := 0, 0, 0
	for i, j := range append(m.Match(oldTerms, newTerms), len(newTerms)) {
		if j < 0 {
			continue
		}
		if i > i0 || j > j0 {
			var from, to int
			switch {
			case i > i0 && inSource[i0] >= 0 && inSource[i-1]-inSource[i0] == i-1-i0:
				from, to = sourceStarts[inSource[i0]], sourceStarts[inSource[i-1]+1]
			case i == i0 && i > 0 && inSource[i-1] >= 0:
				from, to = sourceStarts[inSource[i-1]+1], sourceStarts[inSource[i-1]+1]
			default:
				return "", false
			}
			touched := before.appendRange(nil, max(0, oldStarts[i0]-1), oldStarts[i])
			if from < copied || !isOrdinary(after.text, newStarts[j0], newStarts[j]) ||
				!opts.EditsAtoms && slices.ContainsFunc(touched, func(r tree.Run) bool { return r.Origin != nil }) {
				return "", false
			}
			b.WriteString(source[copied:from] + after.text[newStarts[j0]:newStarts[j]])
			copied = to
		}
		i0, j0 = i+1, j+1
	}
	b.WriteString(source[copied:])
	got, err := tree.Parse(opts.Read, b.String(), &tree.SourceInfo{})
	return b.String(), err == nil && slices.Equal(Fingerprints(got), Fingerprints(newNodes))
}

// codeAndText returns the content of all leaves of a tree.
func codeAndText(blocks []tree.Node) passage {
	var runs []tree.Run
	for _, leaf := range tree.AppendLeaves(nil, blocks) {
		runs = tree.AppendRuns(runs, []tree.Node{*leaf}, 0, "")
	}
	return newPassage(runs, imageText)
}

// isOrdinary reports whether text[from:to], and the words that it touches, are letters,
// digits and sentence punctuation in which no system finds a reference.
func isOrdinary(text string, from, to int) bool {
	from = strings.LastIndexByte(text[:from], ' ') + 1
	if n := strings.IndexByte(text[to:], ' '); n >= 0 {
		text = text[:to+n]
	}
	for field := range strings.FieldsSeq(text[from:]) {
		field = strings.TrimRight(field, ".,:;!?")
		if strings.ContainsFunc(field, func(c rune) bool { return !scan.IsWordRune(c) && !unicode.IsMark(c) }) || field != "" && inert.IsTrackerTrigger(field, 0) {
			return false
		}
	}
	return true
}
