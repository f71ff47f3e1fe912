package scaffold

import (
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/proto/pact"
)

// row is what was found among a system's options for one value of the pact.
type row struct {
	value string
	sure  []string // the first is written, all are read
	maybe []string // a person must say
	// twin is an option of another row that may be written for the value, if
	// nothing else is there.
	twin string
}

// table is a proposed map between the values of a pact's field and the options of
// a local one.
type table struct {
	rows []row
	held []string // options that mean nothing to the pact
	// numbers: the options are bare numbers, so that nobody knows which end is up.
	numbers bool
}

// How near an option is to a value.
const (
	same    = 0 // the same word
	meaning = 1 // each first of all means the same
	distant = 9 // nothing in common; in between one of them may mean it
)

func distance(value, option string) int {
	value, option = plain(value), plain(option)
	if value == option && value != "" {
		return same
	}
	best := distant
	for i, a := range options[value] {
		for j, b := range options[option] {
			if a == b {
				best = min(best, meaning+i+j)
			}
		}
	}
	return best
}

// valuesOf lists what a field may be, where that is a list.
func valuesOf(f *pact.Field) []string {
	if f.Type == pact.TypeBool {
		return []string{"true", "false"}
	}
	return f.Values
}

// match finds a row for each value. An option joins a row only if it can mean no
// other one; what remains is left to a person.
func match(values, shown []string) table {
	out := table{rows: make([]row, len(values)), numbers: len(shown) > 0}
	for i, v := range values {
		out.rows[i].value = v
	}
	for _, option := range shown {
		out.numbers = out.numbers && !strings.ContainsFunc(option, func(r rune) bool { return !unicode.IsDigit(r) })
	}
	rest := slices.Clone(shown)
	for _, level := range []int{same, meaning} {
		rest = slices.DeleteFunc(rest, func(option string) bool { return out.place(option, level) })
	}
	for _, option := range rest {
		if !out.leave(option) {
			out.held = append(out.held, option)
		}
	}
	for i := range out.rows {
		if r := &out.rows[i]; len(r.sure)+len(r.maybe) == 0 {
			r.twin = out.twinOf(r.value)
		}
	}
	out.numbers = out.numbers && !slices.ContainsFunc(out.rows, func(r row) bool { return slices.Contains(r.sure, r.value) })
	return out
}

// place puts an option into the one row that is that near.
func (t *table) place(option string, level int) bool {
	at := -1
	for i, r := range t.rows {
		if distance(r.value, option) != level {
			continue
		}
		if at >= 0 {
			return false
		}
		at = i
	}
	if at < 0 {
		return false
	}
	// "open" is new where nothing else is, and may be work in progress elsewhere.
	if r := &t.rows[at]; len(r.sure) == 0 || len(options[plain(option)]) == 1 {
		r.sure = append(r.sure, option)
		return true
	}
	return false
}

// leave notes an option where it may belong: with the nearest value, one without an
// option first.
func (t *table) leave(option string) bool {
	at, least := -1, 2*distant
	for i, r := range t.rows {
		d := 2 * distance(r.value, option)
		if d >= 2*distant {
			continue
		}
		if len(r.sure) > 0 {
			d += distant
		}
		if d < least {
			at, least = i, d
		}
	}
	if at < 0 {
		return false
	}
	t.rows[at].maybe = append(t.rows[at].maybe, option)
	return true
}

// twinOf is the written option of the nearest other row.
func (t *table) twinOf(value string) string {
	twin, least := "", distant
	for _, r := range t.rows {
		if len(r.sure) == 0 {
			continue
		}
		if d := distance(value, r.sure[0]); d < least {
			twin, least = r.sure[0], d
		}
	}
	return twin
}

// found counts the values that have an option for sure.
func (t *table) found() int {
	n := 0
	for _, r := range t.rows {
		if len(r.sure) > 0 {
			n++
		}
	}
	return n
}
