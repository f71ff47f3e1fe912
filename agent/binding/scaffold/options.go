package scaffold

import (
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/crdt/pact"
)

// This file proposes the table that pairs a pact's values with the options of a local field, such as done with Resolved. It
// starts at matchOptions, which compares the words directly and through their synonyms.

// row lists the local options that match one pact value.
type row struct {
	value string
	// certain lists the options that surely mean the value. The first option is written, and all are read.
	certain []string
	// possible lists the options that may mean the value, for the user to confirm.
	possible []string
	// fallback is an option of another row, which can be written if this row has no option of its own.
	fallback string
}

// table is a proposed mapping between the values of a pact field and the options of a local field.
type table struct {
	rows      []row
	unmatched []string // options that match no pact value
	// numeric means that the options are plain numbers, whose order is unknown.
	numeric bool
}

// The distances between a value and an option.
const (
	distanceEqual     = 0 // the same word
	distanceSynonym   = 1 // the same primary meaning; secondary meanings add to it
	distanceUnrelated = 9
)

// distance returns how far apart the meanings of a pact value and a local option are, from distanceEqual to distanceUnrelated.
func distance(value, option string) int {
	value, option = normalize(value), normalize(option)
	if value == option && value != "" {
		return distanceEqual
	}
	best := distanceUnrelated
	for i, a := range optionSynonyms[value] {
		for j, d := range optionSynonyms[option] {
			if a == d {
				best = min(best, distanceSynonym+i+j)
			}
		}
	}
	return best
}

// ValuesOf returns the possible values of an enum or bool field.
func ValuesOf(f *pact.Field) []string {
	if f.Type == pact.TypeBool {
		return []string{"true", "false"}
	}
	return f.Choices()
}

// matchOptions returns a table with one row per value. An option is certain for a row only if it
// matches no other row equally well.
func matchOptions(values, localOptions []string) table {
	out := table{rows: make([]row, len(values)), numeric: len(localOptions) > 0}
	for i, v := range values {
		out.rows[i].value = v
	}
	for _, option := range localOptions {
		out.numeric = out.numeric && !strings.ContainsFunc(option, func(r rune) bool { return !unicode.IsDigit(r) })
	}
	rest := slices.Clone(localOptions)
	for _, level := range []int{distanceEqual, distanceSynonym} {
		rest = slices.DeleteFunc(rest, func(option string) bool { return out.assign(option, level) })
	}
	for _, option := range rest {
		if !out.suggest(option) {
			out.unmatched = append(out.unmatched, option)
		}
	}
	for i := range out.rows {
		if r := &out.rows[i]; len(r.certain)+len(r.possible) == 0 {
			r.fallback = out.fallbackFor(r.value)
		}
	}
	out.numeric = out.numeric && !slices.ContainsFunc(out.rows, func(r row) bool { return slices.Contains(r.certain, r.value) })
	return out
}

// assign adds option as certain to the row whose distance from it is level, if there is exactly one such row. It reports whether
// it has added the option.
func (t *table) assign(option string, level int) bool {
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
	// An option with several meanings, such as "open", is certain only for a row that has no
	// certain option yet.
	if r := &t.rows[at]; len(r.certain) == 0 || len(optionSynonyms[normalize(option)]) == 1 {
		r.certain = append(r.certain, option)
		return true
	}
	return false
}

// suggest adds option as possible to the nearest row, and prefers rows without a certain option. It
// returns false if no row is related.
func (t *table) suggest(option string) bool {
	at, least := -1, 2*distanceUnrelated
	for i, r := range t.rows {
		d := 2 * distance(r.value, option)
		if len(r.certain) > 0 {
			d += distanceUnrelated
		}
		if d < least {
			at, least = i, d
		}
	}
	if at < 0 {
		return false
	}
	t.rows[at].possible = append(t.rows[at].possible, option)
	return true
}

// fallbackFor returns the option that the nearest other row writes, or "".
func (t *table) fallbackFor(value string) string {
	fallback, least := "", distanceUnrelated
	for _, r := range t.rows {
		if len(r.certain) == 0 {
			continue
		}
		if d := distance(value, r.certain[0]); d < least {
			fallback, least = r.certain[0], d
		}
	}
	return fallback
}

// matchedRows counts the rows that have a certain option.
func (t *table) matchedRows() int {
	n := 0
	for _, r := range t.rows {
		if len(r.certain) > 0 {
			n++
		}
	}
	return n
}
