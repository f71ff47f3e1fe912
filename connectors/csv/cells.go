package csv

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv/reformat"
)

// learnNotations finds out how this version writes the numbers and dates of each column, from the cells whose
// values are known. A column without such evidence follows the others of its kind, or else the scope.
func (v *version) learnNotations(old *baseline) {
	const enough = 500 // cells of a column
	tallies, pooled := make([]tally, len(v.layout)), map[bool]*tally{false: {}, true: {}}
	for i := range v.layout {
		c := &v.layout[i]
		if !c.hasNotation() || c.old < 0 {
			continue
		}
		for _, key := range v.keys {
			e, row := v.entries[key], old.Rows[key]
			if tallies[i].cells >= enough {
				break
			}
			if e.cells == nil || row == nil || !c.isDate() && !strings.ContainsAny(e.cells[i], ".,") {
				continue
			}
			if was, valid := v.decode(c.title, row.Cells[c.old]); valid && !was.IsNull() {
				tallies[i].count(c, e.cells[i], was)
			}
		}
		pooled[c.isDate()].add(tallies[i])
	}
	for i := range v.layout {
		c := &v.layout[i]
		if !c.hasNotation() {
			continue
		}
		c.saved = tallies[i].notation()
		if all := pooled[c.isDate()].notation(); !c.saved.known && all.known && (c.isDate() && c.notation.separator != all.separator || v.isRedelimited()) {
			c.saved = all
		}
		if !c.saved.known && (c.isDate() || !v.isRedelimited()) {
			c.saved = c.notation
		}
		if c.isDate() && c.saved != c.notation {
			c.dateLayout = c.layoutOf(c.saved, false)
		}
	}
}

// isRedelimited reports whether the file has another delimiter than the scope, and so comes from another locale.
func (v *version) isRedelimited() bool { return v.sheet.Delimiter != v.Delimiter }

// readCells sets the meaning of each well-formed row. A cell that was only reformatted keeps its meaning.
func (v *version) readCells(old *baseline) {
	v.learnNotations(old)
	sameColumns := slices.Equal(v.names, old.Columns)
	for _, key := range v.keys {
		e, was := v.entries[key], old.Rows[key]
		if e.problem != "" {
			continue
		}
		if was != nil && sameColumns && v.isUntouched(was, e.cells) {
			e.known = was
		} else {
			e.known, e.problem = v.readRow(e, was)
		}
		v.entries[key] = e
	}
	if v.sum != old.Sum {
		v.doubtLoneDamage(old)
	}
}

func (v *version) isUntouched(was *knownRow, cells []string) bool {
	for i, text := range cells {
		if c := &v.layout[i]; c.synced && text != c.shown(was) {
			return false
		}
	}
	return true
}

// readRow returns the meaning of a row, or its problem. was is nil for a new row.
func (v *version) readRow(e entry, was *knownRow) (row *knownRow, problem string) {
	if was == nil {
		row = &knownRow{Cells: make([]string, len(v.layout))}
	} else {
		row = v.rearranged(was)
	}
	for i, text := range e.cells {
		c := &v.layout[i]
		if !c.synced {
			continue
		}
		cell := row.Cells[i]
		// The key has identified the row, so it has not changed.
		if was == nil || c.old < 0 || !slices.Contains(v.Key, c.title) && !c.keeps(was, text) {
			var err error
			if earlier := c.replacedBy(row, text); earlier != nil {
				cell = earlier.Cell
			} else if cell, err = c.interpret(text, cell); err != nil {
				return nil, v.at(e.row, "column %q %v", c.title, err)
			}
			row.Stale = slices.DeleteFunc(row.Stale, func(name string) bool { return name == c.title })
		}
		row.set(i, c.title, cell, text)
	}
	return row, ""
}

// replacedBy returns the latest cell that the agent has overwritten in a row and that text stands for, or nil.
func (c *column) replacedBy(row *knownRow, text string) *replacedCell {
	for _, earlier := range slices.Backward(row.Replaced[c.title]) {
		if c.means(text, earlier.Cell) {
			return &earlier
		}
	}
	return nil
}

// doubtLoneDamage handles cells that have lost a leading zero or plus sign while as many others of their column
// have kept theirs. A spreadsheet would have changed all, so a person may have meant it. Such a cell counts as
// changed, but is marked as stale, which makes it a conflict.
func (v *version) doubtLoneDamage(old *baseline) {
	for i := range v.layout {
		c := &v.layout[i]
		if c.old < 0 || c.kind != connectors.FieldText || slices.Contains(v.Key, c.title) {
			continue
		}
		var damaged []entry
		intact := 0
		for _, key := range v.keys {
			switch e, was := v.entries[key], old.Rows[key]; {
			case e.known == nil || was == nil || !reformat.HasZeroOrPlus(c.shown(was)):
			case e.cells[i] == c.shown(was):
				intact++
			case e.known.Cells[i] == was.Cells[c.old] && !reformat.IsShortened(e.cells[i]):
				damaged = append(damaged, e)
			}
		}
		if intact < len(damaged) {
			continue
		}
		for _, e := range damaged {
			e.known.set(i, c.title, e.cells[i], e.cells[i])
			e.known.markStale(c.title)
		}
	}
}
