package service

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"

	"golang.org/x/text/width"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file finds the two columns of a list of pairs. The header decides. Where it leaves a choice, the cells must clearly
// favor one, because a wrong column links the records of different customers. An array of two has the local side first.

const (
	codeColumns = "link.columns"
	// maxTitleLines limits the lines in which the header is looked for.
	maxTitleLines = 20
	// sampleLines is the number of lines by which the columns are compared.
	sampleLines = 200
)

// pairList is a user's list of pairs.
type pairList struct {
	sides  [2]*pairIndex
	header []string            // nil if the list has none
	lines  []*adminv1.LinkPair // those below the header
	used   [2]int              // the columns of the records, from 0
}

// readPairList fails if several choices of columns fit.
func readPairList(lines []*adminv1.LinkPair, sides [2]*pairIndex, names [2]sideNames) (*pairList, error) {
	l := &pairList{sides: sides, lines: lines, used: [2]int{0, 1}}
	named := l.cutHeader(newHeaderPatterns(names))
	local, partner := l.columnWith("local"), l.columnWith("partner")
	if named[0] == nil && named[1] == nil && local >= 0 && partner >= 0 {
		// An export has this header, but it may be that of the other side.
		choices := l.choices([2][]int{{local, partner}, {local, partner}})
		l.used = [2]int{local, partner}
		if best, second := choices[0], choices[1]; best.hasBetterTitles(second) || best.pairs > 0 && second.pairs == 0 {
			l.used = best.numbers()
		}
		return l, nil
	}
	choices := l.choices(named)
	if len(choices) == 0 {
		return l, nil
	}
	best := choices[0]
	l.used = best.numbers()
	if i := slices.IndexFunc(choices[1:], best.isRivaledBy); i >= 0 && best.pairs > 0 {
		return nil, l.ambiguity(best, choices[1+i], names)
	}
	return l, nil
}

// cutHeader moves the header from l.lines to l.header, and drops the lines above it. It returns the columns that the header names.
func (l *pairList) cutHeader(patterns headerPatterns) (named [2][]int) {
	countSides := func(named [2][]int) int { return min(len(named[0]), 1) + min(len(named[1]), 1) }
	all := l.lines
	for i, line := range all[:min(len(all), maxTitleLines)] {
		own := lists.Filter(line.Cells, l.sides[0].mayName)
		others := lists.Filter(line.Cells, l.sides[1].mayName)
		numbers := len(lists.SortedSet(append(own, others...)))
		columns := patterns.namedColumns(line.Cells)
		isHeader := numbers == 0 && len(line.Cells) > 1 || countSides(columns) == 2
		switch {
		case len(own) > 0 && len(others) > 0 && numbers > 1: // the first pair
			return named
		case isHeader && countSides(columns) >= countSides(named):
			l.header, l.lines, named = line.Cells, all[i+1:], columns
		}
	}
	return named
}

// wholeNumber matches an integer in a column with decimal places. With three places, the point may separate thousands.
var wholeNumber = regexp.MustCompile(`^(\d+)[.,]00?$`)

// nameIn returns the name of a record in a cell. Unless the cell names one as it is, that undoes what spreadsheets do to numbers.
func (x *pairIndex) nameIn(cell string) string {
	if x.find(cell) != nil {
		return cell
	}
	return wholeNumber.ReplaceAllString(width.Fold.String(cell), "$1")
}

// mayName reports whether a text names a record in x, or looks as if it did.
func (x *pairIndex) mayName(text string) bool {
	text = x.nameIn(text)
	shape := nameShape(text)
	return shape != "" && x.shapes[shape] || x.find(text) != nil
}

func (l *pairList) columnWith(header string) int {
	return slices.IndexFunc(l.header, func(cell string) bool { return foldName(cell) == header })
}

// column returns the number of a column, from 1, and its header.
func (l *pairList) column(i int) (uint32, string) { return uint32(i + 1), cellAt(l.header, i) }

func cellAt(cells []string, i int) string {
	if i >= len(cells) {
		return ""
	}
	return cells[i]
}

// pairs returns the lines that have both records. A list that was joined from several may repeat its header.
func (l *pairList) pairs() (pairs []*adminv1.LinkPair) {
	for _, line := range l.lines {
		local, other := l.sides[0].nameIn(cellAt(line.Cells, l.used[0])), l.sides[1].nameIn(cellAt(line.Cells, l.used[1]))
		if local != "" && other != "" && !slices.Equal(line.Cells, l.header) {
			pairs = append(pairs, &adminv1.LinkPair{Line: line.Line, Local: local, Partner: other, Follows: line.Follows})
		}
	}
	return pairs
}

// pairColumn is a column as it would be read for one side.
type pairColumn struct {
	number int
	// records has an element for each line of the sample. A record counts only in its first line, because a column such as the
	// number of votes has the same few numbers in every line.
	records []*pairable
	found   int // the records that are not nil
	// hasNumbers means that a cell could be a record's number, and isCounter that the column seems to number the lines.
	hasNumbers, isCounter bool
}

// anyNumber matches a number with a prefix or with separators, such as ZD-7 or 1,204.
var anyNumber = regexp.MustCompile(`^[^\d\s]*\d[\d.,' ]*$`)

func (l *pairList) readColumn(x *pairIndex, number int) *pairColumn {
	c, seen := &pairColumn{number: number}, map[*pairable]bool{}
	counted := map[int]int{} // the lines by how much their number exceeds their index
	for i := 0; i < len(l.lines); i += len(l.lines)/sampleLines + 1 {
		cell := x.nameIn(cellAt(l.lines[i].Cells, number))
		var record *pairable
		if found := x.find(cell); found != nil && !seen[found[0]] {
			record, seen[found[0]] = found[0], true
		}
		c.records, c.hasNumbers = append(c.records, record), c.hasNumbers || anyNumber.MatchString(cell) || x.mayName(cell)
		if n, err := strconv.Atoi(cell); err == nil {
			counted[n-i]++
		}
	}
	c.found, c.isCounter = len(seen), 2*max(counted[0], counted[1], counted[2]) > len(c.records)
	return c
}

// columnChoice is a way to read the list.
type columnChoice struct {
	columns [2]*pairColumn
	// pairs counts the lines that name two records, and titled those whose records have the same title.
	pairs, titled int
}

func (c columnChoice) numbers() [2]int { return [2]int{c.columns[0].number, c.columns[1].number} }

func (c columnChoice) pair(line int) (pair [2]*pairable, ok bool) {
	pair = [2]*pairable{c.columns[0].records[line], c.columns[1].records[line]}
	return pair, pair[0] != nil && pair[1] != nil
}

// choices returns the ways to read the list with the named columns, the best first. A side without any may have every other column.
func (l *pairList) choices(named [2][]int) (all []columnChoice) {
	count := len(l.header)
	for _, line := range l.lines {
		count = max(count, len(line.Cells))
	}
	var columns [2][]*pairColumn
	for side, x := range l.sides {
		for i := range count {
			if slices.Contains(named[side], i) || named[side] == nil && !slices.Contains(named[1-side], i) {
				columns[side] = append(columns[side], l.readColumn(x, i))
			}
		}
	}
	for _, local := range columns[0] {
		for _, other := range columns[1] {
			if local.number != other.number {
				all = append(all, rateChoice(local, other))
			}
		}
	}
	slices.SortStableFunc(all, func(a, b columnChoice) int {
		return cmp.Or(b.titled-a.titled, b.pairs-a.pairs, b.columns[0].found+b.columns[1].found-a.columns[0].found-a.columns[1].found)
	})
	return all
}

func rateChoice(local, other *pairColumn) columnChoice {
	c := columnChoice{columns: [2]*pairColumn{local, other}}
	for line := range local.records {
		if pair, ok := c.pair(line); ok {
			if c.pairs++; pair[0].hasTitleOf(pair[1]) {
				c.titled++
			}
		}
	}
	return c
}

// hasBetterTitles reports whether the titles clearly favor c. If both systems have plain numbers, only they show which column is whose.
func (c columnChoice) hasBetterTitles(other columnChoice) bool {
	return c.titled > 2*other.titled && 2*c.titled >= c.pairs
}

// isRivaledBy reports whether other, which is rated no better than c, may be what the user means.
func (c columnChoice) isRivaledBy(other columnChoice) bool {
	if !other.columns[0].hasNumbers || !other.columns[1].hasNumbers || c.hasBetterTitles(other) || c.agreesWith(other) {
		return false
	}
	// The numbers of the lines name records in any system with plain numbers, so their matches prove nothing.
	needsCounter := slices.ContainsFunc(c.columns[:], func(column *pairColumn) bool {
		return column.isCounter && column.number != other.columns[0].number && column.number != other.columns[1].number
	})
	return needsCounter || 2*other.pairs > c.pairs
}

// agreesWith reports whether two choices name the same pairs, as the numbers and the URLs of the same records do.
func (c columnChoice) agreesWith(other columnChoice) (agrees bool) {
	for line := range c.columns[0].records {
		a, hasA := c.pair(line)
		if b, hasB := other.pair(line); hasA && hasB {
			if agrees = a == b; !agrees {
				return false
			}
		}
	}
	return agrees
}

// ambiguity returns the error for two choices that both fit.
func (l *pairList) ambiguity(a, b columnChoice, names [2]sideNames) error {
	sides := [2]string{"local", "partner"}
	for side, own := range names {
		isUnique := func(name string) bool { return !slices.Contains(names[1-side][byID], name) }
		sides[side] = cmp.Or(lists.Find(own[byID], isUnique), sides[side])
	}
	describe := func(c columnChoice) string {
		local, other := admin.PairColumn(l.column(c.columns[0].number)), admin.PairColumn(l.column(c.columns[1].number))
		return local + " for " + sides[0] + " with " + other + " for " + sides[1]
	}
	return adminrpc.Refusedf(codeColumns, "the list can be read in several ways, such as %s, or %s", describe(a), describe(b)).
		WithHint("in the first line, name one column %q and one %q", sides[0], sides[1])
}
