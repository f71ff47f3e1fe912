package category

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Order is the order in which a system lists its priorities by default.
type Order bool

// The orders of priorities.
const (
	HighestFirst Order = false
	LowestFirst  Order = true
)

// level is an index into levels, or unnamed.
type level int

const (
	unnamed level = iota - 1
	low
	normal
	high
	urgent
)

var levels = []connectors.Category{connectors.CategoryLow, connectors.CategoryNormal, connectors.CategoryHigh, connectors.CategoryUrgent}

var (
	urgentWords = parse(`urgent*, highest, very high, blocker, immediate*, emergency, showstopper, höchste, sehr hoch, dringend, sofort,
		immédiat*, inmediata, imediata, la plus haute, muy alta`)
	criticalWords = parse(`critical, kritisch, critique, crític*`)
	highWords     = parse(`high, hoch, haut*, élevé*, alta, alto, hoog`)
	normalWords   = parse(`normal*, medium, moderate, standard, mittel, moyen*, media, média, gemiddeld`)
	lowWords      = parse(`low, lowest, minor, trivial, planning, niedrig*, gering*, bas, basse, faible, baja, baixa, bassa, laag`)

	number = regexp.MustCompile(`\d+`)
)

// Priorities groups the values of a priority field. A value whose name is not known gets its category
// from its position among the others. Names that all have a number, such as P1, are ordered by it,
// with the lowest number as the highest priority. The result is nil if the field has no values.
func Priorities(f *connectors.FieldSchema, order Order) map[connectors.Category][]string {
	if len(f.Values) == 0 {
		return nil
	}
	name := func(v string) string { return normalize(cmp.Or(f.ValueLabels[v], v)) }
	values := slices.Clone(f.Values)
	if !slices.ContainsFunc(values, func(v string) bool { return !number.MatchString(name(v)) }) {
		numberOf := func(v string) int { n, _ := strconv.Atoi(number.FindString(name(v))); return n }
		slices.SortStableFunc(values, func(a, b string) int { return cmp.Compare(numberOf(a), numberOf(b)) })
		order = HighestFirst
	}
	named := namedLevels(lists.Map(values, name))
	if known := lists.Without(named, func(l level) bool { return l == unnamed }); len(known) > 1 && known[0] != known[len(known)-1] {
		order = known[0] < known[len(known)-1]
	}
	if order == HighestFirst {
		slices.Reverse(values)
		slices.Reverse(named)
	}
	out := map[connectors.Category][]string{}
	for i, v := range values {
		c := levels[levelAt(named, i)]
		out[c] = append(out[c], v)
	}
	slices.Reverse(out[connectors.CategoryLow]) // the value that is nearest to normal is written
	return out
}

// namedLevels returns the level that each name implies. Major and Critical depend on the other names:
// in the scale from Trivial to Blocker, they are normal and high.
func namedLevels(names []string) []level {
	hasUrgent, hasNormal := slices.ContainsFunc(names, urgentWords.occurIn), slices.ContainsFunc(names, normalWords.occurIn)
	hasHigh := slices.ContainsFunc(names, highWords.occurIn)
	out := make([]level, len(names))
	for i, name := range names {
		isMajor, isCritical := phrases{"major"}.occurIn(name), criticalWords.occurIn(name)
		switch {
		case lowWords.occurIn(name):
			out[i] = low
		case urgentWords.occurIn(name), isCritical && (hasHigh || !hasUrgent):
			out[i] = urgent
		case highWords.occurIn(name), isCritical, isMajor && (hasNormal || !hasUrgent):
			out[i] = high
		case normalWords.occurIn(name), isMajor:
			out[i] = normal
		default:
			out[i] = unnamed
		}
	}
	return out
}

// levelAt returns the level of the priority at index i. named has the levels by name, lowest first.
func levelAt(named []level, i int) level {
	if named[i] != unnamed {
		return named[i]
	}
	middle := slices.Index(named, normal)
	if middle < 0 {
		middle = (len(named) - 1) / 2
	}
	byPosition := urgent
	switch above := len(named) - 1 - middle; {
	case i < middle:
		byPosition = low
	case i == middle:
		byPosition = normal
	case i-middle <= (above+1)/2:
		byPosition = high
	}
	floor, ceiling := slices.Max(append([]level{low}, named[:i]...)), urgent
	if next := slices.IndexFunc(named[i:], func(l level) bool { return l != unnamed }); next >= 0 {
		ceiling = named[i+next]
	}
	return min(max(byPosition, floor), ceiling)
}
