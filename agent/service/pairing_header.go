package service

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file finds the columns that the header of a list of pairs gives to each side.

// The ranks of a side's names, the clearest first.
const (
	byID      = iota // its system, or its site if it has a partner
	byProduct        // such as Zendesk
	byScope          // such as its project
	byNoun           // such as ticket
	nameRanks
)

// sideNames has the names of one side by rank.
type sideNames [nameRanks][]string

// numberWords may accompany a side's name in the header of its records' numbers, as in "Zendesk ticket ID". Any other word, as in
// "Zendesk group", means that the column has something else.
var numberWords = []string{
	"id", "key", "no", "nr", "num", "number", "nummer", "numero", "numéro", "número", "ref", "reference", "url", "link", "address",
	"ticket", "issue", "record", "item", "incident", "case", "request", "customfield", "s",
}

// foldName returns the letters and digits of a name in lower case.
func foldName(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, name)
}

func foldNames(names ...[]string) []string {
	return lists.Without(lists.Map(slices.Concat(names...), foldName), func(name string) bool { return name == "" })
}

// headerPatterns has, for each side and rank, a pattern for results of foldName. It is nil if the side has no such name of its own.
type headerPatterns [2][nameRanks]*regexp.Regexp

func newHeaderPatterns(names [2]sideNames) (all headerPatterns) {
	for side, own := range names {
		other := names[1-side]
		further := "(" + strings.Join(foldNames(append(own[:], numberWords, other[byNoun])...), "|") + ")*"
		for rank := range own {
			shared := foldNames(other[:rank+1]...)
			if unique := lists.Without(foldNames(own[rank]), func(name string) bool { return slices.Contains(shared, name) }); len(unique) > 0 {
				all[side][rank] = regexp.MustCompile("^" + further + "(" + strings.Join(unique, "|") + ")" + further + "$")
			}
		}
	}
	return all
}

// namedColumns returns, for each side, the columns that have the clearest of its names in a header. A column that fits both
// sides, such as "Jira ticket" beside a help desk, goes to the side whose name is clearer.
func (h headerPatterns) namedColumns(header []string) (named [2][]int) {
	for rank := range nameRanks {
		found := named
		for side, patterns := range h {
			if len(named[side]) > 0 || patterns[rank] == nil {
				continue
			}
			for column, cell := range header {
				if patterns[rank].MatchString(foldName(cell)) && !slices.Contains(named[1-side], column) {
					found[side] = append(found[side], column)
				}
			}
		}
		named = found
	}
	return named
}
