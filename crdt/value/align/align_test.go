package align_test

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/crdt/value/align"
)

// longest returns the length of a longest common subsequence, by dynamic programming.
func longest(a, b []string) int {
	row := make([]int, len(b)+1) // lengths for the preceding tokens of a
	for _, part := range a {
		before := 0
		for j := range b {
			here := max(row[j], row[j+1])
			if part == b[j] {
				here = before + 1
			}
			before, row[j+1] = row[j+1], here
		}
	}
	return row[len(b)]
}

// Matched tokens are equal, in order, and as many as possible.
func TestMatch(t *testing.T) {
	parts := rapid.SliceOfN(rapid.SampledFrom(strings.Split("abcd", "")), 0, 40)
	rapid.Check(t, func(t *rapid.T) {
		a, b := parts.Draw(t, "a"), parts.Draw(t, "b")
		last, matched := -1, 0
		indexes := align.Match(a, b)
		if len(indexes) != len(a) {
			t.Fatalf("%d indexes for %d tokens", len(indexes), len(a))
		}
		for i, j := range indexes {
			if j < 0 {
				continue
			}
			if j <= last || a[i] != b[j] {
				t.Fatalf("part %d is matched with %d, after %d: %v", i, j, last, indexes)
			}
			last, matched = j, matched+1
		}
		if want := longest(a, b); matched != want {
			t.Fatalf("%d parts are matched, %d could be", matched, want)
		}
	})
}

// For texts that differ too much, only the common prefix and suffix are matched.
func TestMatchFarApart(t *testing.T) {
	a, b := slices.Repeat([]string{"x"}, 3000), slices.Repeat([]string{"y"}, 3000)
	for _, text := range []*[]string{&a, &b} {
		*text = append(append([]string{"begin"}, *text...), "end")
	}
	a[1500], b[1500] = "same", "same"
	indexes := align.Match(a, b)
	if indexes[0] != 0 || indexes[3001] != 3001 || indexes[1500] != -1 {
		t.Errorf("%d %d %d", indexes[0], indexes[1500], indexes[3001])
	}
}
