package csv

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv/reformat"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// learnNotations chooses the one notation in which the numbers or dates of each column are read. It is that of the scope,
// unless a spreadsheet in another locale has rewritten the whole column. The cells whose values are known prove that. A column
// without such cells follows the others of its kind.
func (v *version) learnNotations(old *baseline) {
	tallies, pooled := make([]tally, len(v.layout)), map[bool]*tally{false: {}, true: {}}
	for i := range v.layout {
		if c := &v.layout[i]; c.hasNotation() && c.old >= 0 {
			tallies[i] = v.tallyColumn(i, old)
			pooled[c.isDate()].add(tallies[i])
		}
	}
	for i := range v.layout {
		c, t := &v.layout[i], &tallies[i]
		if !c.hasNotation() {
			continue
		}
		c.saved, c.exact = c.notation, len(old.Rows) > 0 && t.respelled == 0
		all := pooled[c.isDate()]
		if t.american+t.european == 0 && all.unanimous().known && (v.isRedelimited() || c.isDate() && c.notation.separator != all.separator) {
			t = all
		}
		switch proven := t.unanimous(); {
		case proven.known && t.respelled > 0:
			c.saved, c.exact = proven, false
		case !proven.known && !c.isDate() && v.isRedelimited():
			c.saved.known = false
		}
		if c.isDate() && c.saved != c.notation {
			c.dateLayout = c.layoutOf(c.saved)
		}
		c.mixed = slices.ContainsFunc(v.keys, func(key connectors.Key) bool {
			cells, row := v.entries[key].cells, old.Rows[key]
			return cells != nil && (row == nil || c.old < 0 || cells[i] != c.shown(row)) && c.contradicts(cells[i])
		})
	}
}

// tallyColumn counts the notations of the known cells in the column with an index. If the scope names no unit, the column
// gets the one that its synced cells have, which only version 0.3 has accepted.
func (v *version) tallyColumn(i int, old *baseline) (t tally) {
	const enough = 500 // cells
	c := &v.layout[i]
	var units []string
	for _, key := range v.keys {
		e, row := v.entries[key], old.Rows[key]
		if t.cells >= enough {
			break
		}
		if e.cells == nil || row == nil {
			continue
		}
		if shown, ok := row.Shown[c.title]; ok && !c.isDate() && unitOf(shown) != "" {
			units = lists.Add(units, unitOf(shown))
		}
		if !c.isDate() && !strings.ContainsAny(e.cells[i], ".,") {
			continue
		}
		if was, valid := v.decode(c.title, row.Cells[c.old]); valid && !was.IsNull() {
			t.count(c, e.cells[i], was, e.cells[i] == c.shown(row))
		}
	}
	if c.unit == "" && len(units) == 1 {
		c.unit = units[0]
	}
	return t
}

// isRedelimited reports whether the file has another delimiter than the scope, and so comes from another locale.
func (v *version) isRedelimited() bool { return v.sheet.Delimiter != v.Delimiter }

// readCells sets the meaning of each well-formed row.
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
			e = v.readRow(e, was)
		}
		v.entries[key] = e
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

// readRow returns e with the meaning of its row. was is nil for a new row. A changed cell is doubtful if a spreadsheet may have
// made the change. A cell that does not fit its column keeps its earlier meaning, so that each version examines it again.
func (v *version) readRow(e entry, was *knownRow) entry {
	var row *knownRow
	if was == nil {
		row = &knownRow{Cells: make([]string, len(v.layout))}
	} else {
		row = v.rearranged(was)
	}
	for i, text := range e.cells {
		c := &v.layout[i]
		isKnown := was != nil && c.old >= 0
		if !c.synced || isKnown && text == c.shown(was) {
			continue
		}
		before := row.Cells[i]
		cell, err := c.interpret(text, before)
		if err != nil {
			problem := v.at(e.row, "column %q %s", c.title, c.explain(text, err))
			if slices.Contains(v.Key, c.title) {
				return entry{row: e.row, cells: e.cells, problem: problem}
			}
			e.misfits = withEntry(e.misfits, c.title, problem)
			continue
		}
		if cell != before {
			row.unmark(c.title)
			if isKnown && (c.means(text, before) || text == " "+before || reformat.LosesCharacters(before, text, c.lacks)) {
				row.Doubtful = append(row.Doubtful, c.title)
			}
		}
		row.set(i, c.title, cell, text)
	}
	e.known = row
	return e
}

// isReplaced reports whether text stands for a cell that the agent has overwritten in a row.
func (c *column) isReplaced(row *knownRow, text string) bool {
	return slices.ContainsFunc(row.Replaced[c.title], func(earlier replacedCell) bool { return c.means(text, earlier.Cell) })
}
