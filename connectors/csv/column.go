package csv

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv/reformat"
	"github.com/entente-sync/entente/crdt/value"
)

// notation is how a locale writes numbers or dates.
type notation struct {
	known bool
	// european means a decimal comma, or that the day precedes the month.
	european bool
	// separator is that of a date's parts.
	separator string
}

// column interprets the cells of one column in one version of the file.
type column struct {
	codec
	format *format
	title  string
	synced bool // the title is neither empty nor repeated
	old    int  // position in the baseline, or -1
	lacks  func(rune) bool
	// saved is the one notation in which this version's cells are read; see learnNotations. dateLayout is the layout of
	// dates in it, or "" if they have the format of the scope.
	saved      notation
	dateLayout string
	// exact means that the synced cells have exactly the format of the scope. mixed means that a new cell fits only the
	// other notation. In both cases, a cell is not trusted to be in the saved notation.
	exact, mixed bool
}

var (
	errNotation  = errors.New("can be read in two ways")
	errMisfit    = errors.New("does not have the type")
	errShortened = errors.New("has a number that a spreadsheet has shortened; format the column as text, and enter the number again")
)

// explain returns the end of a sentence about a cell for which interpret has failed.
func (c *column) explain(text string, err error) string {
	const remedy = "correct the cell, or change the column's type in the rules (scope.types)"
	n, isNumber := reformat.ParseNumber(text, c.saved.european)
	switch {
	case errors.Is(err, errShortened):
		return err.Error()
	case errors.Is(err, errNotation) && c.mixed:
		return fmt.Sprintf("%v, because other cells do not have the type %q; correct those first", err, c.name)
	case errors.Is(err, errNotation):
		return fmt.Sprintf("%v, and does not show that it has the type %q; %s", err, c.name, remedy)
	case c.kind == connectors.FieldNumber && isNumber && n.Unit != "" && n.Unit != c.unit:
		return fmt.Sprintf("%v %q, because it has another unit; %s", err, c.name, remedy)
	case c.kind == connectors.FieldNumber && isNumber && isCode(text, c.width):
		return fmt.Sprintf("%v %q, which would drop its leading zero or plus sign; %s", err, c.name, remedy)
	}
	return fmt.Sprintf("%v %q; %s", err, c.name, remedy)
}

// hasNotation reports whether the column has numbers or dates.
func (c *column) hasNotation() bool { return c.kind == connectors.FieldNumber || c.isDate() }

func (c *column) isDate() bool {
	return c.kind == connectors.FieldDate || c.kind == connectors.FieldTime
}

// shown returns the text that the previous version had in a row. In a text, every character counts, so a text has only
// one spelling.
func (c *column) shown(row *knownRow) string {
	if text, ok := row.Shown[c.title]; ok && (c.hasNotation() || c.kind == connectors.FieldBool) {
		return text
	}
	return row.Cells[c.old]
}

// keeps reports whether text is the cell that a row of the previous version had, or what a spreadsheet may make of that.
func (c *column) keeps(row *knownRow, text string) bool {
	return text == c.shown(row) || c.means(text, row.Cells[c.old])
}

// means reports whether text is what a spreadsheet may make of a cell in the format of the scope.
func (c *column) means(text, cell string) bool {
	if v, valid := c.format.decode(c.title, cell); valid && !v.IsNull() && c.hasNotation() && (c.shows(text, false, v) || c.shows(text, true, v)) {
		return true
	}
	return reformat.Explains(c.format.unescape(c.title, cell), c.format.unescape(c.title, text), c.lacks)
}

// isWhole reports whether a text cannot be the start of a longer cell in the column's format.
func (c *column) isWhole(text string) bool {
	v, valid := c.format.decode(c.title, text)
	written, err := c.format.encode(c.title, v)
	return valid && !v.IsNull() && (c.kind == connectors.FieldBool || err == nil && written == text && (c.isDate() || c.places > 1))
}

// read returns the number or date that a text has in one notation. A year of two digits is close to that of near.
func (c *column) read(text string, european bool, near value.Value) (value.Value, bool) {
	if !c.isDate() {
		n, ok := reformat.ParseNumber(text, european)
		if !ok || n.Unit != "" && n.Unit != c.unit || isCode(text, c.width) {
			return value.Null(), false
		}
		if c.isInteger {
			return parseInteger(n.String())
		}
		return value.ParseDecimal(n.String())
	}
	year := 2000
	if !near.IsNull() {
		year = near.AsTime().Year()
	}
	m, parsed := reformat.ParseMoment(text)
	t, ok := m.Time(european, year, c.zone)
	ok = ok && parsed && (european || !m.IsDotted())
	if c.kind == connectors.FieldDate {
		return value.Date(t), ok && t.Equal(t.Truncate(24*time.Hour))
	}
	return value.Time(t), ok
}

// shows reports whether a text has the value v in one notation, apart from digits that a spreadsheet hides.
func (c *column) shows(text string, european bool, v value.Value) bool {
	if !c.isDate() {
		exact, _ := formatScalar(v)
		original, _ := reformat.ParseNumber(exact, false)
		n, ok := reformat.ParseNumber(text, european)
		return ok && n.Unit != "%" && n.Shows(original)
	}
	m, _ := reformat.ParseMoment(text)
	read, ok := c.read(text, european, v)
	hidden := v.AsTime().Sub(read.AsTime())
	return ok && (hidden == 0 || m.HasClock && hidden > 0 && hidden < m.Precision())
}

// interpret returns a new or edited text in the format of the scope. before is the cell's previous meaning, and is
// returned if the text has the same value.
func (c *column) interpret(text, before string) (string, error) {
	if reformat.IsShortened(text) && (c.kind != connectors.FieldNumber || c.isInteger) && c.format.Access != WriteOnly && !c.means(text, before) {
		return "", errShortened
	}
	if !c.hasNotation() && c.kind != connectors.FieldBool {
		return text, nil // version.record reports a text that is not valid
	}
	was, wasValid := c.format.decode(c.title, before)
	if !wasValid {
		was = value.Null()
	}
	v, err := c.parse(text, was)
	switch {
	case err != nil:
		return "", err
	case wasValid && v.Equal(was):
		return before, nil
	case c.isDeclared(text, v):
		return text, nil
	}
	cell, err := c.format.encode(c.title, v)
	if err != nil {
		return "", errMisfit
	}
	return cell, nil
}

// parse returns the truth value, number or date in a text. A text that does not have exactly the format of the scope must
// have only one reading, or else be in the notation that the rest of the column proves. was is the cell's previous value.
func (c *column) parse(text string, was value.Value) (value.Value, error) {
	declared, valid := c.format.decode(c.title, text)
	if truth, ok := reformat.ParseBool(text); ok && !valid && c.kind == connectors.FieldBool {
		return value.Bool(truth), nil
	}
	if valid && (declared.IsNull() || c.kind == connectors.FieldBool || c.saved == c.notation && !c.mixed) {
		return declared, nil
	}
	if c.kind == connectors.FieldBool {
		return declared, errMisfit
	}
	v, ok := c.read(text, c.saved.european, was)
	other, otherOK := c.read(text, !c.saved.european, was)
	isAmbiguous := ok && otherOK && !v.Equal(other)
	if c.isInteger && !c.saved.known {
		if isAmbiguous = c.exact && strings.ContainsAny(text, ".,"); !ok { // 1.200 may also be a fraction
			v, ok = other, otherOK
		}
	}
	m, _ := reformat.ParseMoment(text)
	isLocal := c.isDate() && (m.HasOpenOrder() || m.IsDotted())
	switch {
	case ok && !was.IsNull() && v.Equal(was) && !c.mixed:
		return v, nil
	case isAmbiguous && (!c.saved.known || c.mixed || c.exact && !valid):
		return v, errNotation
	case valid && (!ok || v.Equal(declared)):
		return declared, nil
	case !ok, isLocal && (!c.saved.known || m.Separator != c.saved.separator), isLocal && c.exact && !m.HasCentury():
		return v, errMisfit
	case c.isInteger && strings.ContainsAny(text, "eE") && !reformat.IsShortened(text): // a code such as 12E3
		return v, errMisfit
	}
	return v, nil
}

// contradicts reports whether a text fits only the notation that the column does not have.
func (c *column) contradicts(text string) bool {
	if _, valid := c.format.decode(c.title, text); valid && c.saved == c.notation {
		return false
	}
	if m, _ := reformat.ParseMoment(text); !c.saved.known || c.isDate() && m.Separator != c.saved.separator {
		return false
	}
	_, fits := c.read(text, c.saved.european, value.Null())
	_, fitsOther := c.read(text, !c.saved.european, value.Null())
	return !fits && fitsOther && !c.isInteger
}

// display returns a cell in the notation that the file has now, so that the next spreadsheet reads it correctly.
func (c *column) display(cell string) string {
	v, valid := c.format.decode(c.title, cell)
	switch {
	case !valid || v.IsNull():
	case c.isDate() && c.dateLayout != "":
		return v.AsTime().In(c.zone).Format(c.dateLayout)
	case c.kind == connectors.FieldNumber && c.saved.known && c.saved.european:
		return strings.Replace(cell, ".", ",", 1)
	case c.kind == connectors.FieldNumber && c.saved.known:
		return strings.Replace(cell, ",", ".", 1)
	}
	return cell
}

// tally counts the cells that have their known value in only one notation.
type tally struct {
	american, european int
	cells              int // also those that fit both or neither
	// respelled counts the cells that have their known value, but not in the format of the scope. An edit cannot explain those.
	respelled int
	separator string
}

// count adds a cell that had the value v, and has the given text now. isUnchanged means that it had that text too.
func (t *tally) count(c *column, text string, v value.Value, isUnchanged bool) {
	t.cells++
	american, european := c.shows(text, false, v), c.shows(text, true, v)
	declared, valid := c.format.decode(c.title, text)
	m, _ := reformat.ParseMoment(text)
	switch {
	case valid && declared.Equal(v):
		american, european = american || c.notation.known && !c.notation.european, european || c.notation.known && c.notation.european
	case !american && !european:
	case c.isDate() && !m.HasOpenOrder() && !m.IsDotted(): // it has only one reading, and proves nothing
		c.dateLayout = c.layoutOf(notation{})
	case !valid || isUnchanged:
		t.respelled++
	}
	if c.isDate() && american != european {
		t.separator = m.Separator
	}
	t.vote(american, european)
}

func (t *tally) add(other tally) {
	t.american, t.european, t.respelled = t.american+other.american, t.european+other.european, t.respelled+other.respelled
	t.separator = cmp.Or(t.separator, other.separator)
}

// vote counts a cell or a column that fits only one of the notations.
func (t *tally) vote(american, european bool) {
	if american && !european {
		t.american++
	} else if european && !american {
		t.european++
	}
}

// unanimous returns the notation, which is known if it has all votes.
func (t *tally) unanimous() notation {
	return notation{known: (t.american > 0) != (t.european > 0), european: t.european > 0, separator: t.separator}
}

// isDeclared reports whether a text has the value v in the format of the scope.
func (c *column) isDeclared(text string, v value.Value) bool {
	declared, valid := c.format.decode(c.title, text)
	return valid && declared.Equal(v)
}

// layoutOf returns the layout of dates in a notation. For an unknown one it is that of ISO 8601, which every spreadsheet reads.
func (c *column) layoutOf(n notation) string {
	layout := strings.Join([]string{"01", "02", "2006"}, n.separator)
	if !n.known {
		layout = time.DateOnly
	} else if n.european {
		layout = strings.Join([]string{"02", "01", "2006"}, n.separator)
	}
	if c.kind == connectors.FieldTime {
		layout += " " + time.TimeOnly
	}
	return layout
}
