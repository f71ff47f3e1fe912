package csv

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/connectors/csv/reformat"
)

// totalWords has the labels of a line of totals, in lower case and with letters only.
var totalWords = strings.Fields(`total totals grandtotal subtotal sum summe gesamt gesamtsumme gesamtergebnis zwischensumme
	totalgénéral soustotal totale totaal totalt suma summa razem итого всего 合计 总计 合計 総計 합계`)

// findTotals returns the indexes of the rows that seem to add up others. Only those for which isNew is true are considered. Such
// a row has only numbers after its label. If the label is a word such as Total, the row is the last, has an empty cell, or has
// a sum of the rows above it. With another label, it has such a sum and lacks a cell that all those rows have. A nil row is malformed.
func findTotals(rows [][]string, isNew func(i int) bool) (totals []int) {
	hadGap := map[int]bool{} // by column
	for i, cells := range rows {
		hasGap, hasFirstGap := false, false
		for column, cell := range cells {
			if strings.TrimSpace(cell) == "" {
				hasGap, hasFirstGap, hadGap[column] = true, hasFirstGap || !hadGap[column], true
			}
		}
		label := slices.IndexFunc(cells, func(cell string) bool { return strings.TrimSpace(cell) != "" })
		if i == 0 || label < 0 || !isNew(i) {
			continue
		}
		word := strings.Map(func(r rune) rune {
			if !unicode.IsLetter(r) {
				return -1
			}
			return unicode.ToLower(r)
		}, cells[label])
		isLabeled := slices.Contains(totalWords, word)
		if !isLabeled && (!hasFirstGap || word == "") || !hasOnlyNumbers(cells[label+1:]) {
			continue
		}
		if isLabeled && (hasGap || i == len(rows)-1) || hasSum(cells, rows[:i]) {
			totals = append(totals, i)
		}
	}
	return totals
}

func hasOnlyNumbers(cells []string) bool {
	return !slices.ContainsFunc(cells, func(cell string) bool {
		_, withPoint := reformat.ParseNumber(cell, false)
		_, withComma := reformat.ParseNumber(cell, true)
		return !withPoint && !withComma && strings.TrimSpace(cell) != ""
	})
}

// hasSum reports whether one of the cells is the sum of at least three numbers above it. Two add up by chance.
func hasSum(cells []string, above [][]string) bool {
	for column, cell := range cells {
		for _, comma := range []bool{false, true} {
			total := approximate(cell, comma)
			if total == 0 {
				continue
			}
			sum, terms := 0.0, 0
			for _, row := range above {
				if column >= len(row) {
					continue
				}
				if n := approximate(row[column], comma); n != 0 {
					sum, terms = sum+n, terms+1
				}
			}
			if terms >= 3 && math.Abs(sum-total) < 0.005 {
				return true
			}
		}
	}
	return false
}

// approximate returns the number in a cell, or 0.
func approximate(cell string, comma bool) float64 {
	n, _ := reformat.ParseNumber(cell, comma)
	f, _ := strconv.ParseFloat(n.String(), 64)
	return f
}

// holdTotals holds the new lines of totals, and returns the other lines. A row that has been synced is a record.
func (v *version) holdTotals(lines []line, c comparison) []line {
	rows := make([][]string, len(lines))
	for i, l := range lines {
		if l.row.Problem == "" {
			rows[i] = l.cells
		}
	}
	totals := findTotals(rows, func(i int) bool { return c.old.Rows[lines[i].key] == nil })
	var others []line
	for i, l := range lines {
		// A sum is outdated once the agent has changed one of its terms.
		wasTotal := c.old.Pending[l.key].Kind == pendingTotal && slices.Contains(rows[i], "")
		if !wasTotal && !slices.Contains(totals, i) {
			others = append(others, l)
			continue
		}
		if _, taken := v.entries[l.key]; taken || !l.keyed {
			l.key = lineKey(l.row.Line)
		}
		v.entries[l.key] = entry{row: l.row}
		v.hold(l.key, pending{Kind: pendingTotal}, c)
	}
	return others
}
