package scaffold

import (
	"slices"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/proto/pact"
)

// row is what was found among a system's options for one value of the pact.
type row struct {
	value    string
	certain  []string // the first is written, all are read
	possible []string // a person must say
	// fallback is an option of another row that may be written for the value, if
	// nothing else is there.
	fallback string
}

// table is a proposed map between the values of a pact's field and the options of
// a local one.
type table struct {
	rows      []row
	unmatched []string // options that mean nothing to the pact
	// numeric: the options are bare numbers, so that nobody knows which end is up.
	numeric bool
}

// How near an option is to a value.
const (
	distanceEqual     = 0 // the same word
	distanceSynonym   = 1 // each first of all means the same
	distanceUnrelated = 9 // nothing in common; in between one of them may mean it
)

func distance(value, option string) int {
	value, option = normalize(value), normalize(option)
	if value == option && value != "" {
		return distanceEqual
	}
	best := distanceUnrelated
	for i, a := range optionSynonyms[value] {
		for j, b := range optionSynonyms[option] {
			if a == b {
				best = min(best, distanceSynonym+i+j)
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

// matchOptions finds a row for each value. An option joins a row only if it can mean no
// other one; what remains is left to a person.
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

// assign puts an option into the one row that is that near.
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
	// "open" is new where nothing else is, and may be work in progress elsewhere.
	if r := &t.rows[at]; len(r.certain) == 0 || len(optionSynonyms[normalize(option)]) == 1 {
		r.certain = append(r.certain, option)
		return true
	}
	return false
}

// suggest notes an option where it may belong: with the nearest value, one without an
// option first.
func (t *table) suggest(option string) bool {
	at, least := -1, 2*distanceUnrelated
	for i, r := range t.rows {
		b := 2 * distance(r.value, option)
		if b >= 2*distanceUnrelated {
			continue
		}
		if len(r.certain) > 0 {
			b += distanceUnrelated
		}
		if b < least {
			at, least = i, b
		}
	}
	if at < 0 {
		return false
	}
	t.rows[at].possible = append(t.rows[at].possible, option)
	return true
}

// fallbackFor is the written option of the nearest other row.
func (t *table) fallbackFor(value string) string {
	fallback, least := "", distanceUnrelated
	for _, r := range t.rows {
		if len(r.certain) == 0 {
			continue
		}
		if b := distance(value, r.certain[0]); b < least {
			fallback, least = r.certain[0], b
		}
	}
	return fallback
}

// matchedRows counts the values that have an option for sure.
func (t *table) matchedRows() int {
	n := 0
	for _, r := range t.rows {
		if len(r.certain) > 0 {
			n++
		}
	}
	return n
}
