package plan

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/crdt/value/align"
)

// This file merges two concurrent edits of a text. The edits are first aligned with their base by lines. Lines that both edits
// have changed are then merged by words. Here, base is the text that both edits started from, and not a version as in the
// glossary.

// MergeText returns base with the changes of both a and b. If a and b have changed the same words differently, it instead returns
// the numbers of the affected lines of base, starting at 1. The result does not depend on the order of a and b.
func MergeText(base, a, b string) (merged string, clashes []int) {
	if a > b { // makes the result symmetric
		a, b = b, a
	}
	// All alignments share one matcher, so that the whole merge has one budget of work.
	m := &align.Matcher{}
	lines := func(at int, base, a, b []string) []string {
		if len(base) == 0 {
			return mergeInsertions(m, a, b)
		}
		refined := mergeTokens(m, words(base), words(a), words(b), func(_ int, _, _, _ []string) []string {
			if n := len(clashes); n == 0 || clashes[n-1] != at+1 {
				clashes = append(clashes, at+1)
			}
			return nil
		})
		return []string{strings.Join(refined, "")}
	}
	out := mergeTokens(m, split(base), split(a), split(b), lines)
	if len(clashes) > 0 {
		return "", clashes
	}
	return strings.Join(out, "\n"), nil
}

func split(text string) []string { return strings.Split(text, "\n") }

// words splits lines into tokens: words with their leading space, trailing punctuation, and line
// ends. Spaces are not tokens, so unrelated sentences are never aligned by their spaces alone.
func words(lines []string) (out []string) {
	for i, line := range lines {
		if i > 0 {
			out = append(out, "\n")
		}
		for line != "" {
			space := len(line) - len(strings.TrimLeft(line, " \t"))
			end := strings.IndexAny(line[space:], " \t") + space
			if end < space {
				end = len(line)
			}
			word := strings.TrimRight(line[:end], punctuation)
			for _, part := range []string{word, line[len(word):end]} {
				if part != "" {
					out = append(out, part)
				}
			}
			line = line[end:]
		}
	}
	return out
}

const punctuation = ".,;:!?)"

// mergeTokens merges a and b section by section, between the tokens of base that both kept. It
// calls clash for a section that both changed differently; at is the section's index in base.
func mergeTokens(m *align.Matcher, base, a, b []string, clash func(at int, base, a, b []string) []string) (out []string) {
	piece := func(at int, base, a, b []string) {
		switch {
		case slices.Equal(a, base):
			out = append(out, b...)
		case slices.Equal(b, base), slices.Equal(a, b):
			out = append(out, a...)
		default:
			out = append(out, clash(at, base, a, b)...)
		}
	}
	// inA[i] is the index in a of the token base[i], or negative if a has not kept that token. inB is the same for b.
	inA, inB := m.Match(base, a), m.Match(base, b)
	from, fromA, fromB := 0, 0, 0
	for i, part := range base {
		if inA[i] < 0 || inB[i] < 0 {
			continue
		}
		piece(from, base[from:i], a[fromA:inA[i]], b[fromB:inB[i]])
		out = append(out, part)
		from, fromA, fromB = i+1, inA[i]+1, inB[i]+1
	}
	piece(from, base[from:], a[fromA:], b[fromB:])
	return out
}

// mergeInsertions merges two insertions at the same place. Common lines appear once. Between them
// come the lines of both sides, the lexically smaller run first.
func mergeInsertions(m *align.Matcher, a, b []string) (out []string) {
	gap := func(a, b []string) {
		if slices.Compare(a, b) > 0 {
			a, b = b, a
		}
		out = append(append(out, a...), b...)
	}
	fromA, fromB := 0, 0
	for i, j := range m.Match(a, b) {
		if j < 0 {
			continue
		}
		gap(a[fromA:i], b[fromB:j])
		out = append(out, a[i])
		fromA, fromB = i+1, j+1
	}
	gap(a[fromA:], b[fromB:])
	return out
}
