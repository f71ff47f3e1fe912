package csv

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv/sheet"
)

// pendingKind is the reason why the change of a row waits. No kind ends with time. The values are stored, and 1 is taken.
type pendingKind uint8

const (
	// pendingShort is a last line whose last cell may be cut off.
	pendingShort pendingKind = iota + 2
	// pendingLost is a row that the agent had added, and that the save of an outdated copy lacks. The agent adds it again.
	pendingLost
	// pendingBack is a row that the agent had removed, perhaps after the saving program had loaded the file.
	pendingBack
	// pendingTotal is a row that seems to add up others; see findTotals.
	pendingTotal
)

// pending is a row whose change is not synced yet. It is held like a malformed one.
type pending struct {
	Kind pendingKind
	// Outdated is set for a pendingLost. In a baseline of version 0.3, that kind without it is an ordinary missing row.
	Outdated bool
	// Cell is the last cell of a pendingShort.
	Cell string
}

// isConfirmable reports whether a marker makes the change count.
func (p pending) isConfirmable() bool { return p.Kind == pendingShort || p.Kind == pendingBack }

func (p pending) message(file string) string {
	confirm := ", or confirm the file as it is: create or touch " + file + markerSuffix
	switch p.Kind {
	case pendingShort:
		return "the file ends within this row's last cell, and may be cut off; complete the row and end it with a line break" + confirm
	case pendingLost:
		return "the file was saved from a copy that was opened before the agent added this row; the agent adds the row again"
	case pendingBack:
		return "the file has this deleted row again, and may have been opened before the agent removed it; remove the row" + confirm
	case pendingTotal:
	}
	return "the row looks like a line of totals, and is not synced; if it is a record, fill its empty cells and move it above the last row"
}

// decidePending holds the rows whose absence, return or end may be an accident. It sets v.doubted, and Pending, Removed
// and Ended of v.next.
func (v *version) decidePending(c comparison, l loading) {
	v.doubted = map[connectors.Key]bool{}
	lacksRows := false
	for _, key := range c.old.Keys {
		if _, present := v.entries[key]; present {
			continue
		}
		row := c.old.Rows[key]
		unseen := row != nil && row.Added > l.through // by the saving program, perhaps
		if lacksRows = true; c.old.Pending[key].Outdated || unseen && l.outdated {
			v.hold(key, pending{Kind: pendingLost, Outdated: true}, c)
		} else if !c.confirmed && (v.Complete == CompleteAuto || unseen) {
			v.doubted[key] = true
		}
	}
	isShort := v.holdShortLine(c, lacksRows)
	if v.next.Ended = c.old.Ended; v.sum != c.old.Sum && !isShort {
		v.next.Ended = !v.sheet.Unfinished
	}
	for key, p := range c.old.Pending {
		if v.entries[key].known != nil && p.Kind == pendingBack {
			v.hold(key, p, c)
		}
	}
	v.holdReturned(c, l)
}

// hold makes a row pending, unless a marker confirms its change. It reports whether it did.
func (v *version) hold(key connectors.Key, p pending, c comparison) bool {
	if c.confirmed && p.isConfirmable() {
		return false
	}
	e, present := v.entries[key]
	if !present {
		v.keys = append(v.keys, key)
	}
	if e.known, e.problem = nil, p.message(v.info.Name); e.row != nil {
		e.problem = v.at(e.row, "%s", e.problem)
	} else {
		e.problem = fmt.Sprintf("%s: %s", v.info.Name, e.problem)
	}
	v.entries[key], v.next.Pending[key] = e, p
	return true
}

// holdShortLine holds a last line without a line ending whose last cell may be cut off, and reports whether it did. The
// cell is suspected if it is the start of its previous text. Any other new text is suspected if the file lacks rows, or if it
// used to end with a line ending.
func (v *version) holdShortLine(c comparison, lacksRows bool) bool {
	if !v.sheet.Unfinished || v.OpenEnded || v.Complete != CompleteAuto || len(v.sheet.Rows) == 0 {
		return false
	}
	last, column := &v.sheet.Rows[len(v.sheet.Rows)-1], &v.layout[len(v.layout)-1]
	for _, key := range slices.Backward(v.keys) {
		e, was, before := v.entries[key], c.old.Rows[key], c.old.Pending[key]
		if e.known == nil || e.row.Line != last.Line {
			continue
		}
		text := e.cells[len(e.cells)-1]
		suspected := lacksRows || c.old.Ended
		if was != nil && column.old >= 0 {
			suspected = !column.keeps(was, text) && (suspected || strings.HasPrefix(column.shown(was), text))
		}
		suspected = suspected && v.sum != c.old.Sum && column.synced && !strings.HasSuffix(last.Text, `"`) && !column.isWhole(text)
		return (suspected || before.Kind == pendingShort && before.Cell == text) && v.hold(key, pending{Kind: pendingShort, Cell: text}, c)
	}
	return false
}

// heldEnd returns the file's last row if it must stay last, or nil. Rows are then added above it.
func (v *version) heldEnd() *sheet.Row {
	for key, p := range v.next.Pending {
		if row := v.entries[key].row; (p.Kind == pendingShort || p.Kind == pendingTotal) && row.Line == v.sheet.Rows[len(v.sheet.Rows)-1].Line {
			return row
		}
	}
	return nil
}

// holdReturned holds the rows that a save has brought back, and sets v.next.Removed.
func (v *version) holdReturned(c comparison, l loading) {
	removed := cloned(c.old.Removed)
	maps.DeleteFunc(removed, func(_ string, at int64) bool { return at <= l.through })
	if v.sum == c.old.Sum {
		v.next.Removed = removed
		return
	}
	for _, key := range v.keys {
		if len(removed) > 0 && c.old.Rows[key] == nil && v.entries[key].known != nil && removed[removalID(key)] != 0 {
			v.hold(key, pending{Kind: pendingBack}, c)
		}
	}
}
