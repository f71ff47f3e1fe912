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

// placement is the range of the new text that an atom takes.
type placement struct {
	from, to int
	atom     *tree.Origin
}

// MarkAtoms finds the words of each atom of oldNodes in the leaves, replaces them with a
// marker, and returns the atoms by the index of their marker. An atom is restored at most
// once: at the position to which a word diff maps it, or else in inserted text, if it was
// moved.
func MarkAtoms(oldNodes []tree.Node, leaves []*tree.Node) []*tree.Origin {
	oldRuns, _ := joinLeaves(tree.AppendLeaves(nil, oldNodes))
	if !slices.ContainsFunc(oldRuns, func(r tree.Run) bool { return r.Origin != nil }) {
		return nil
	}
	// An image is the same image even if another system changed its alternative text.
	labels := map[string]string{}
	label := func(image *tree.Run) string {
		if _, ok := labels[image.Target]; !ok {
			labels[image.Target] = imageText(image)
		}
		return labels[image.Target]
	}
	newRuns, ends := joinLeaves(leaves)
	before := newPassage(oldRuns, label)
	after := newPassage(newRuns, label)
	placements := placeAtoms(&before, &after)

	var atoms []*tree.Origin
	from := 0
	for i, leaf := range leaves {
		end := after.starts[ends[i]]
		var runs []tree.Run
		for ; len(placements) > 0 && placements[0].from < end; placements = placements[1:] {
			at := placements[0]
			if at.to > end {
				continue
			}
			marker := newRuns[after.runAt(at.from)]
			marker.Kind, marker.Target, marker.Text = tree.KindText, "", string(tree.AtomStart)+strconv.Itoa(len(atoms))+string(tree.AtomEnd)
			if at.atom.Link != "" {
				marker.Link = ""
			}
			runs, atoms, from = append(after.appendRange(runs, from, at.from), marker), append(atoms, at.atom), at.to
		}
		if len(runs) > 0 {
			leaf.Children = tree.NestRuns(after.appendRange(runs, from, end))
		}
		from = end + 1
	}
	return atoms
}

// joinLeaves returns the runs of blocks with a break after each block, and the index of
// each of those breaks.
func joinLeaves(leaves []*tree.Node) (runs []tree.Run, ends []int) {
	size := len(leaves)
	for _, leaf := range leaves {
		size += tree.CountRuns(leaf.Children)
	}
	runs = make([]tree.Run, 0, size)
	for _, leaf := range leaves {
		runs = tree.AppendRuns(runs, leaf.Children, 0, "")
		runs, ends = append(runs, tree.Run{Kind: tree.KindBreak}), append(ends, len(runs))
	}
	return runs, ends
}

// placeAtoms returns the ranges of after that the atoms of before take, in order.
func placeAtoms(before, after *passage) []placement {
	oldTerms, oldStarts := scan.Terms(before.text)
	newTerms, newStarts := scan.Terms(after.text)
	places := align.Match(oldTerms, newTerms)
	consumed := make([]bool, len(after.text))
	var out []placement

	// span is an atom, and the terms that it overlaps.
	type span struct {
		placement
		first, end int
	}
	// place puts an atom at the new term j if the words there are the same.
	place := func(s span, j int) bool {
		if j < 0 || j+s.end-s.first > len(newTerms) || !slices.Equal(oldTerms[s.first:s.end], newTerms[j:j+s.end-s.first]) {
			return false
		}
		shift := newStarts[j] - oldStarts[s.first]
		at := placement{s.from + shift, s.to + shift, s.atom}
		if slices.Contains(consumed[at.from:at.to], true) || !after.canHold(at, before.runs[before.runAt(s.from)].Kind == tree.KindImage) {
			return false
		}
		for i := at.from; i < at.to; i++ {
			consumed[i] = true
		}
		out = append(out, at)
		return true
	}
	var moved []span
	for i := 0; i < len(before.runs); i++ {
		s := span{placement: placement{from: before.starts[i], atom: before.runs[i].Origin}}
		if s.atom == nil {
			continue
		}
		for i+1 < len(before.runs) && before.runs[i+1].Origin == s.atom {
			i++
		}
		s.to = before.starts[i+1]
		s.first, s.end = sort.SearchInts(oldStarts, s.from+1)-1, sort.SearchInts(oldStarts, s.to)
		if s.from < s.to && !place(s, places[s.first]) {
			moved = append(moved, s)
		}
	}

	// A moved atom is searched by its longest term, among the terms that are not in
	// unchanged text.
	unchanged := make([]bool, len(newTerms))
	for i, j := range places {
		if j >= 0 && before.runs[before.runAt(oldStarts[i])].Origin == nil {
			unchanged[j] = true
		}
	}
	inserted := map[string][]int{}
	for j, term := range newTerms {
		if len(moved) > 0 && !unchanged[j] && !consumed[newStarts[j]] {
			inserted[term] = append(inserted[term], j)
		}
	}
	steps := 16 * len(newTerms)
	for _, s := range moved {
		key := s.first
		for i := s.first; i < s.end; i++ {
			if len(oldTerms[i]) > len(oldTerms[key]) {
				key = i
			}
		}
		candidates := inserted[oldTerms[key]]
		for n := 0; n < len(candidates) && steps > 0; n++ {
			if steps -= s.end - s.first; place(s, candidates[n]-(key-s.first)) {
				copy(candidates[1:n+1], candidates[:n])
				inserted[oldTerms[key]] = candidates[1:]
				break
			}
		}
	}
	slices.SortFunc(out, func(a, b placement) int { return a.from - b.from })
	return out
}

// canHold reports whether an atom may replace a range. It may not if the range became
// code, cuts an image, or got another link.
func (p *passage) canHold(at placement, isImage bool) bool {
	for i := p.runAt(at.from); i < len(p.runs) && p.starts[i] < at.to; i++ {
		r := &p.runs[i]
		whole := p.starts[i] == at.from && p.starts[i+1] == at.to
		if r.Kind == tree.KindCode || r.Kind == tree.KindImage && (!whole || !isImage) || at.atom.Link != "" && r.Link != "" && r.Link != at.atom.Link {
			return false
		}
	}
	return true
}

// CutMarker cuts a written text at its first marker. atom is nil if it has none.
func CutMarker(text string, atoms []*tree.Origin) (before string, atom *tree.Origin, after string) {
	before, rest, _ := strings.Cut(text, string(tree.AtomStart))
	index, after, _ := strings.Cut(rest, string(tree.AtomEnd))
	if i, err := strconv.Atoi(index); err == nil && i >= 0 && i < len(atoms) {
		return before, atoms[i], after
	}
	return text, nil, ""
}

// RestoreAtoms replaces the markers in a written text with the source of their atoms.
func RestoreAtoms(text string, atoms []*tree.Origin) string {
	var b strings.Builder
	for text != "" {
		before, atom, after := CutMarker(text, atoms)
		b.WriteString(before)
		if atom != nil {
			if atom.Spaced && b.Len() > 0 && !strings.ContainsRune(" \n|>", scan.LastRune(b.String())) {
				b.WriteByte(' ')
			}
			b.WriteString(atom.Source)
		}
		text = after
	}
	return b.String()
}
