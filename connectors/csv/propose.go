package csv

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv/reformat"
	"github.com/entente-sync/entente/connectors/csv/sheet"
	"github.com/entente-sync/entente/proto/platform/lists"
)

var (
	// keyName matches the titles of columns that usually identify a row, and codeName those of other columns
	// whose digits are no quantity. amountName matches those whose whole numbers may get decimal places.
	keyName    = regexp.MustCompile(`(?i)(^|[^\pL])(id|key|sku|code|no|n°|r[eé]f|r[eé]f[eé]rence|num[eé]ro|ean|gtin|isbn|e-?mail)($|[^\pL])|(nr\.?|number|nummer)$|(?-i:\p{Ll}I[dD]$)`)
	codeName   = regexp.MustCompile(`(?i)zip|post|plz|phone|t[eé]l|fax|mobil|iban|account|konto|barcode|upc|version|revision|release|(^|[^\pL])cp$`)
	amountName = regexp.MustCompile(`(?i)pri[cx]|preis|cost|kost|amount|betrag|montant|total|summe|weight|gewicht|poids|rate`)
	// commaPlaces matches a decimal comma and its places.
	commaPlaces = regexp.MustCompile(`,\d+`)
	// scientific matches a number with an exponent, but no code such as 12E3.
	scientific = regexp.MustCompile(`[.,]\d+[eE][+-]`)
)

// ProposeScope inspects the file, and returns the keys that its scope lacks, as they are written in a binding:
// delimiter, encoding, key and types/COLUMN. It also returns the fields under the completed scope, and notes
// for the user: the type of each column, and what the file leaves open. Like ReadHeader, it neither waits nor stores anything.
//
// types has the type that a pact needs for a column, without a format, and key has the columns of the pact's key.
// Both may be nil. flag precedes KEY=VALUE in the notes, such as "--scope ". It is empty if the user fills in a form instead. The error
// is a connectors.BadSetting if no column can be the key.
func (t *table) ProposeScope(ctx context.Context, types map[string]string, key []string, flag string) (
	scope map[string]string, schema connectors.Schema, notes []string, err error,
) {
	s, err := t.peek(ctx)
	if err != nil {
		return nil, schema, nil, t.classify("read "+t.File, err)
	}
	p := newProposal(s, flag)
	p.proposeDialect(t.given)
	completed := t.given
	if len(completed.Key) == 0 {
		if completed.Key, err = p.proposeKey(t.env.Name, key, t.GenerateKey); err != nil {
			return nil, schema, nil, err
		}
	}
	for _, name := range completed.Key {
		if !slices.Contains(p.names, name) {
			return nil, schema, nil, t.env.BadSetting("scope.key", "%s has no column %q, but %.60q", t.File, name, p.names)
		}
	}
	completed.Types = cloned(completed.Types)
	for _, name := range p.names {
		wanted := types[name]
		if wanted == "" && slices.Contains(completed.Key, name) {
			wanted = "text"
		}
		if completed.Types[name] != "" || wanted == "text" || strings.Contains(name, "/") {
			continue
		}
		if spec := p.proposeType(name, wanted); spec != "" {
			completed.Types[name], p.scope["types/"+name] = spec, spec
		}
	}
	if t.TimeZone == "" && slices.ContainsFunc(slices.Collect(maps.Values(p.scope)), func(s string) bool { return strings.HasPrefix(s, "datetime ") }) {
		p.note("times without an offset count as UTC; if they are local, name their zone%s", p.example("time_zone", "Europe/Berlin"))
	}
	f, err := parseScope(t.env.Name, completed)
	if err != nil {
		return nil, schema, nil, err
	}
	return p.scope, f.schema(p.names), append([]string{p.describeColumns(f)}, p.notes...), nil
}

// describeColumns returns a note with the type and the format of each column.
func (p *proposal) describeColumns(f *format) string {
	columns := lists.Map(p.names, func(name string) string {
		if slices.Contains(f.Key, name) {
			return fmt.Sprintf("%q: %s (key)", name, f.codec(name).name)
		}
		return fmt.Sprintf("%q: %s", name, f.codec(name).name)
	})
	return fmt.Sprintf("the columns of %s are read as %s. A cell that does not fit waits in the inbox; to choose another type, %s",
		f.File, strings.Join(columns, "; "), p.advice("types/COLUMN", "text"))
}

// proposal collects the result of ProposeScope.
type proposal struct {
	sheet *sheet.Sheet
	names []string
	rows  int
	cells map[string][]string // by column, without empty ones
	lines map[string][]int    // of those cells
	// numbers and dates are the notations that the unambiguous columns agree on.
	numbers, dates notation
	// lists has the columns whose commas may separate values; see possibleLists.
	lists []string

	flag  string // see ProposeScope
	scope map[string]string
	notes []string
}

func newProposal(s *sheet.Sheet, flag string) *proposal {
	p := &proposal{sheet: s, names: uniqueNames(s.Columns), cells: map[string][]string{}, lines: map[string][]int{}, flag: flag, scope: map[string]string{}}
	rows := make([][]string, len(s.Rows))
	for i := range s.Rows {
		if s.Rows[i].Problem == "" {
			rows[i] = s.Cells(&s.Rows[i])
		}
	}
	for _, i := range findTotals(rows, func(int) bool { return true }) {
		rows[i] = nil
		p.note("line %d looks like a line of totals; it is not synced, and waits in the inbox", s.Rows[i].Line)
	}
	spaced := 0 // rows
	for i, cells := range rows {
		if cells != nil {
			p.rows++
		}
		if len(cells) > 1 && strings.HasPrefix(cells[1], " ") {
			spaced++
		}
		for column, cell := range cells {
			if cell = strings.TrimSpace(cell); cell != "" {
				p.cells[s.Columns[column]] = append(p.cells[s.Columns[column]], cell)
				p.lines[s.Columns[column]] = append(p.lines[s.Columns[column]], s.Rows[i].Line)
			}
		}
	}
	if 2*spaced > p.rows {
		p.note("a space follows the delimiter, and is synced as a part of each text; to avoid that, save the file without those spaces")
	}
	var numbers, dates tally
	p.lists = p.possibleLists()
	for _, name := range p.names {
		if !slices.Contains(p.lists, name) {
			numbers.vote(fitNotations(p.cells[name], isNumber))
		}
		dates.vote(fitNotations(p.cells[name], isDate))
	}
	p.numbers, p.dates = numbers.unanimous(), dates.unanimous()
	if dates.american == 0 && p.numbers.known && p.numbers.european { // no locale with a decimal comma puts the month first
		p.dates = p.numbers
	}
	return p
}

// possibleLists returns the columns of a comma-delimited file that are numbers only with a decimal comma, unless the
// file has evidence of one: most cells of a column have the same two or more places, or most cells of several
// columns have a comma. Locales with a decimal comma rarely use that delimiter, so "2,4" is more likely a list.
func (p *proposal) possibleLists() (names []string) {
	if p.sheet.Delimiter != "," {
		return nil
	}
	fractional := 0 // columns
	for _, name := range p.names {
		cells := p.cells[name]
		if american, european := fitNotations(cells, isNumber); american || !european {
			continue
		}
		commas, byPlaces := 0, map[int]int{}
		for _, cell := range cells {
			if fraction := commaPlaces.FindString(cell); fraction != "" {
				places := len(fraction) - 1
				commas++
				if byPlaces[places]++; places >= 2 && 2*byPlaces[places] > len(cells) {
					return nil
				}
			}
		}
		if 2*commas > len(cells) {
			fractional++
		}
		if commas > 0 {
			names = append(names, name)
		}
	}
	if fractional > 1 {
		return nil
	}
	return names
}

func (p *proposal) note(format string, args ...any) {
	p.notes = append(p.notes, fmt.Sprintf(format, args...))
}

func delimiterName(delimiter string) string { return strings.Replace(delimiter, "\t", "tab", 1) }

func (p *proposal) proposeDialect(given Scope) {
	if name := delimiterName(p.sheet.Delimiter); given.Delimiter == "" {
		p.scope["delimiter"] = name
		if p.sheet.Rival != "" {
			p.note("the delimiter may be %q instead of %q; if so, %s", delimiterName(p.sheet.Rival), name, p.advice("delimiter", delimiterName(p.sheet.Rival)))
		}
	}
	if charset := p.sheet.Charset; given.Encoding == "" {
		p.scope["encoding"] = charset.Name()
		if !charset.IsUnicode() {
			p.note("the file is not in Unicode, and is read as %s (Western European); if its letters are others, "+
				"add their encoding%s", charset.Name(), p.example("encoding", "windows-1250"))
		}
	}
}

// proposeKey returns the key columns. wanted has those of a pact's key, or is empty.
func (p *proposal) proposeKey(system string, wanted []string, generated bool) (key []string, err error) {
	unique := lists.Without(p.names, func(name string) bool {
		return len(p.cells[name]) < p.rows || hasDuplicates(p.cells[name]) || strings.Contains(name, ",")
	})
	named := lists.Filter(unique, keyName.MatchString)
	switch {
	case slices.Contains(p.names, "id") && (generated || len(wanted) == 0):
		key = []string{"id"}
	case len(wanted) > 0 && !generated:
		key = wanted
	case len(named) > 0:
		key = named[:1]
		if len(named) > 1 {
			p.note("the key is %q, but %q may identify a row too; to choose, %s", named[0], named[1:], p.advice("key", "COLUMN"))
		}
	case len(unique) > 0 && (unique[0] == p.names[0] || len(unique) == 1):
		key = unique[:1]
		p.note("the key is %q, only because its values are unique now; if they can change or repeat, %s", key[0], p.advice("key", "COLUMN"))
	default:
		return nil, connectors.BadSetting(system, "scope.key", "no column clearly identifies a row; choose one or several of %.60q%s", p.names, p.example("key", "A,B"))
	}
	p.scope["key"] = strings.Join(key, ",")
	return key, nil
}

func isNumber(cell string, european bool) bool {
	n, ok := reformat.ParseNumber(cell, european)
	return ok && n.Unit != "%" && (!strings.ContainsAny(cell, "eE") || scientific.MatchString(cell) && !reformat.IsShortened(cell)) && !isCode(cell, 1)
}

func isDate(cell string, european bool) bool {
	m, parsed := reformat.ParseMoment(cell)
	_, ok := m.Time(european, 2000, time.UTC)
	return parsed && ok && m.IsOutput()
}

// fitNotations reports in which notations all cells are valid.
func fitNotations(cells []string, valid func(cell string, european bool) bool) (american, european bool) {
	return !slices.ContainsFunc(cells, func(cell string) bool { return !valid(cell, false) }),
		!slices.ContainsFunc(cells, func(cell string) bool { return !valid(cell, true) })
}

// proposeType returns the value of Scope.Types for a column, or "" for text. wanted is the type that a pact
// needs, or "".
func (p *proposal) proposeType(name, wanted string) string {
	cells := p.cells[name]
	if len(cells) == 0 && wanted == "" {
		return ""
	}
	accepts := func(types ...string) bool { return wanted == "" || slices.Contains(types, wanted) }
	if spec := boolType(cells, wanted == "bool"); spec != "" && accepts("bool") {
		return spec
	}
	if american, european := fitNotations(cells, isNumber); (american || european) && accepts("integer", "decimal") {
		return p.numberType(name, wanted, american, european)
	}
	if american, european := fitNotations(cells, isDate); (american || european) && accepts("date", "datetime") {
		return p.dateType(name, wanted, american, european)
	}
	if !codeName.MatchString(name) && !keyName.MatchString(name) {
		p.noteOutlier(name, "number", isNumber)
		p.noteOutlier(name, "date", isDate)
	}
	return ""
}

// noteOutlier notes the first cell that keeps a column from having the type of most of its cells.
func (p *proposal) noteOutlier(name, kind string, valid func(cell string, european bool) bool) {
	cells := p.cells[name]
	for _, european := range []bool{false, true} {
		isOutlier := func(cell string) bool { return !valid(cell, european) }
		if n := len(lists.Filter(cells, isOutlier)); n > 0 && 2*n < len(cells) {
			p.note("column %q stays text, because line %d has no %s like the others", name, p.lines[name][slices.IndexFunc(cells, isOutlier)], kind)
			return
		}
	}
}

func boolType(cells []string, wanted bool) string {
	words := [2]string{"false", "true"}
	for _, cell := range cells {
		switch truth, ok := reformat.ParseBool(cell); {
		case ok && truth:
			words[1] = cell
		case ok:
			words[0] = cell
		case wanted:
			plain, _ := boolCodec("") // it fails only for a format
			if _, ok := plain.parse(cell); ok {
				continue
			}
			fallthrough
		default:
			return ""
		}
	}
	for _, pair := range [][2]string{{"FALSE", "TRUE"}, {"FALSCH", "WAHR"}, {"FAUX", "VRAI"}} {
		if words[0] == pair[0] || words[1] == pair[1] {
			return "bool " + pair[1] + "/" + pair[0]
		}
	}
	return "bool"
}

func (p *proposal) numberType(name, wanted string, american, european bool) string {
	const exactDigits = 11 // a spreadsheet shortens longer numbers, which are codes rather than quantities
	cells := p.cells[name]
	marked := slices.ContainsFunc(cells, func(cell string) bool { return strings.ContainsAny(cell, ".,") })
	long := !marked && slices.ContainsFunc(cells, func(cell string) bool { return len(cell) > exactDigits })
	if wanted == "" && (long || codeName.MatchString(name) || keyName.MatchString(name)) {
		return ""
	}
	prefix, suffix, sameUnit := commonUnit(cells)
	switch {
	case !sameUnit:
		p.note("column %q stays text, because its numbers have different units", name)
		return ""
	case slices.Contains(p.lists, name):
		p.note("column %q stays text, because its commas may separate the values of a list; "+
			"if they are decimal commas, %s", name, p.advice("types/"+name, "decimal 0,"))
		return ""
	case american != european:
	case p.numbers.known:
		european = p.numbers.european
	case marked:
		p.note("column %q stays text, because its numbers may have a decimal point or a decimal comma; "+
			"%s", name, p.advice("types/"+name, "decimal 0.", "decimal 0,"))
		return ""
	default:
		european = p.sheet.Delimiter == ";" // only for what the agent writes
	}
	point := "."
	if european {
		point = ","
	}
	places, whole, fractions := -1, true, map[string]bool{}
	for _, cell := range cells {
		_, fraction, found := strings.Cut(cell, point)
		digits := len(fraction) - len(strings.TrimLeft(fraction, "0123456789"))
		if whole = whole && !found; places < 0 || digits < places {
			places = digits
		}
		fractions[fraction[:digits]] = true
	}
	isAmount := amountName.MatchString(name) || prefix+suffix != ""
	if whole && (wanted == "integer" || wanted == "" && !isAmount) {
		return strings.TrimSuffix("integer "+prefix+"0"+suffix, " 0")
	}
	spec := "decimal " + prefix + "0" + point + strings.Repeat("0", max(places, 0)) + suffix
	if wanted == "" && !isAmount && hasMeaningfulZeros(lists.SortedKeys(fractions)) {
		p.note("column %q stays text, because its last zeros may count, as in the versions 1.1 and 1.10; if it has numbers, %s", name, p.advice("types/"+name, spec))
		return ""
	}
	return spec
}

// commonUnit returns the currency symbol that precedes or follows the numbers, with its space. same is false if there are several.
func commonUnit(cells []string) (prefix, suffix string, same bool) {
	for _, cell := range cells {
		unit := unitOf(cell)
		before, after, _ := strings.Cut(cell, unit)
		switch isSuffix := strings.ContainsAny(before, "0123456789"); {
		case unit == "" || unit == unitOf(prefix+suffix):
		case prefix+suffix != "":
			return "", "", false
		case isSuffix && before != strings.TrimSpace(before):
			suffix = " " + unit
		case isSuffix:
			suffix = unit
		case after != strings.TrimSpace(after):
			prefix = unit + " "
		default:
			prefix = unit
		}
	}
	return prefix, suffix, true
}

// hasMeaningfulZeros reports whether one of the fractions ends with a zero that is no padding, because another is shorter.
func hasMeaningfulZeros(fractions []string) bool {
	fractions = slices.DeleteFunc(fractions, func(fraction string) bool { return fraction == "" })
	if len(fractions) == 0 {
		return false
	}
	shortest := slices.MinFunc(fractions, func(a, b string) int { return len(a) - len(b) })
	return slices.ContainsFunc(fractions, func(fraction string) bool { return len(fraction) > len(shortest) && strings.HasSuffix(fraction, "0") })
}

func (p *proposal) dateType(name, wanted string, american, european bool) string {
	var moments []*reformat.Moment
	for _, cell := range p.cells[name] {
		m, _ := reformat.ParseMoment(cell)
		moments = append(moments, &m)
	}
	kind := cmp.Or(wanted, "date")
	if slices.ContainsFunc(moments, func(m *reformat.Moment) bool { return m.HasClock }) {
		kind = "datetime"
	}
	if len(moments) == 0 || slices.ContainsFunc(moments, (*reformat.Moment).HasOffset) {
		return kind
	}
	local := lists.Filter(moments, func(m *reformat.Moment) bool { return m.HasOpenOrder() || m.IsDotted() })
	separators := lists.SortedSet(lists.Map(local, func(m *reformat.Moment) string { return m.Separator }))
	if len(separators) > 1 {
		p.note("column %q stays text, because its dates are written in different ways", name)
		return ""
	}
	day, month, separator := "DD", "MM", strings.Join(separators, "")
	if slices.ContainsFunc(moments, func(m *reformat.Moment) bool { return !m.IsPadded() }) {
		day, month = "D", "M"
	}
	clock := ""
	if kind == "datetime" {
		clock = " HH:mm:ss"
	}
	dayFirst := kind + " " + strings.Join([]string{day, month, "YYYY"}, separator) + clock
	monthFirst := kind + " " + strings.Join([]string{month, day, "YYYY"}, separator) + clock
	var spec string
	switch {
	case len(local) == 0:
		spec = kind + " YYYY-MM-DD" + clock
	case separator == ".", european && (!american || p.dates.known && p.dates.european):
		spec = dayFirst
	case !european || p.dates.known:
		spec = monthFirst
	default:
		p.note("column %q stays text, because the day or the month may come first; %s", name, p.advice("types/"+name, dayFirst, monthFirst))
		return ""
	}
	switch {
	case !slices.ContainsFunc(moments, func(m *reformat.Moment) bool { return !m.HasCentury() }):
	case wanted == "":
		p.note("column %q stays text, because its years have two digits; to read them as 1950 to 2049, %s", name, p.advice("types/"+name, spec))
		return ""
	default:
		p.note("the years in column %q have two digits, and are read as 1950 to 2049", name)
	}
	return spec
}
