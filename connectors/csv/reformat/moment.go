package reformat

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Moment is a date, a part of one, a time of day, or a date with a time, in any locale's format.
type Moment struct {
	// Separator is the text between the first two parts of the date.
	Separator string
	HasClock  bool

	parts, widths        []int // of the date, as they are written; a month's name has the width 0
	hour, minute, second int
	hasSeconds           bool
	fraction, offset     string
}

var (
	clockSyntax = regexp.MustCompile(`(?i)(?:^|[ T,]+)(\d{1,2}):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?[ \x{a0}\x{202f}]?([AP]M)?(Z|[+-]\d\d:?\d\d)?$`)
	dateSyntax  = regexp.MustCompile(`^(\d{1,4}|\pL{3,10})([-/., ]{0,2})(\d{1,4}|\pL{3,10})(?:([-/., ]{0,2})(\d{1,4}))?\.?$`)
	// minutesOnly is how Excel shows a time that has a fraction of a second.
	minutesOnly = regexp.MustCompile(`^(\d\d):(\d\d)[.,]\d$`)
)

// monthNames has English, German, French, Spanish, Italian, Dutch and Portuguese.
var monthNames = [12]string{
	"january januar janvier enero gennaio januari janeiro jänner",
	"february februar février febrero febbraio februari fevereiro",
	"march märz mrz mars marzo maart mrt março",
	"april avril abril aprile",
	"may mai mayo maggio mei maio",
	"june juni juin junio giugno junho",
	"july juli juillet julio luglio julho",
	"august août agosto augustus",
	"september septembre septiembre settembre setembro",
	"october oktober octobre octubre ottobre outubro",
	"november novembre noviembre novembro",
	"december dezember décembre diciembre dicembre dezembro",
}

// monthOf returns the month that starts with a word, or 0.
func monthOf(word string) int {
	word = " " + strings.ToLower(word)
	return 1 + slices.IndexFunc(monthNames[:], func(names string) bool { return strings.Contains(" "+names, word) })
}

func atoi(digits string) int {
	n, _ := strconv.Atoi(digits) // 0 for a part that is absent
	return n
}

// ParseMoment splits text into its parts. It does not check that they make a date.
func ParseMoment(text string) (m Moment, ok bool) {
	const longest = 48
	if text = strings.TrimSpace(text); len(text) > longest {
		return m, false
	}
	if c := clockSyntax.FindStringSubmatch(text); c != nil {
		m = Moment{HasClock: true, hour: atoi(c[1]), minute: atoi(c[2]), second: atoi(c[3]), hasSeconds: c[3] != "", fraction: c[4], offset: c[6]}
		if c[5] != "" {
			m.hour %= 12
		}
		if strings.EqualFold(c[5], "PM") {
			m.hour += 12
		}
		if text = strings.TrimSuffix(text, c[0]); text == "" {
			return m, true
		}
	}
	d := dateSyntax.FindStringSubmatch(text)
	if d == nil {
		return m, false
	}
	m.Separator = d[2]
	for i, part := range []string{d[1], d[3], d[5]} {
		n, err := strconv.Atoi(part)
		width := len(part)
		switch {
		case part == "":
			continue
		case err != nil:
			if n, width = monthOf(part), 0; n == 0 || slices.Contains(m.widths, 0) {
				return m, false
			}
		case i > 0 && d[2*i] == "" && m.widths[i-1] > 0: // one number
			return m, false
		}
		m.parts, m.widths = append(m.parts, n), append(m.widths, width)
	}
	return m, true
}

// date is one reading of a Moment. A day or year that is not given is -1.
type date struct {
	year, month, day int
	hasCentury       bool
}

// read returns the date whose parts are in an order such as "dmy".
func (m *Moment) read(order string) (d date, ok bool) {
	if len(order) != len(m.parts) {
		return d, false
	}
	d = date{year: -1, day: -1}
	for i, role := range order {
		switch n, width := m.parts[i], m.widths[i]; {
		case role == 'm' && width <= 2 && n >= 1 && n <= 12:
			d.month = n
		case role == 'd' && width > 0 && width <= 2 && n >= 1 && n <= 31:
			d.day = n
		case role == 'y' && width > 0 && width != 3:
			d.year, d.hasCentury = n, width == 4
		default:
			return d, false
		}
	}
	return d, true
}

func (m *Moment) readings() (all []date) {
	for _, order := range []string{"dmy", "mdy", "ymd", "dm", "md", "my", "ym"} {
		if d, ok := m.read(order); ok {
			all = append(all, d)
		}
	}
	return all
}

// HasOpenOrder reports whether only the locale determines if the day or the month comes first.
func (m *Moment) HasOpenOrder() bool {
	return len(m.parts) == 3 && m.widths[0] != 4 && !slices.Contains(m.widths, 0) && m.Separator != "."
}

// IsDotted reports whether the date is written like 31.12.2026, in which the day comes first.
func (m *Moment) IsDotted() bool {
	return len(m.parts) == 3 && m.widths[0] != 4 && !slices.Contains(m.widths, 0) && m.Separator == "."
}

// HasCentury reports whether the date has a year of four digits.
func (m *Moment) HasCentury() bool { return slices.Contains(m.widths, 4) }

// IsYearFirst reports whether the date starts with a year of four digits.
func (m *Moment) IsYearFirst() bool { return len(m.parts) == 3 && m.widths[0] == 4 }

// HasOffset reports whether the time has an offset from UTC.
func (m *Moment) HasOffset() bool { return m.offset != "" }

// IsPadded reports whether day and month are written with two digits.
func (m *Moment) IsPadded() bool { return !slices.Contains(m.widths, 1) }

// Time returns the time of a complete date. dayFirst applies if m.HasOpenOrder. A year of two digits is the
// one closest to near.
func (m *Moment) Time(dayFirst bool, near int, zone *time.Location) (time.Time, bool) {
	if len(m.parts) != 3 || m.widths[0] != 4 && m.widths[2] < 2 {
		return time.Time{}, false
	}
	order := "dmy"
	if m.IsYearFirst() {
		order = "ymd"
	} else if m.widths[0] == 0 || m.HasOpenOrder() && !dayFirst {
		order = "mdy"
	}
	d, ok := m.read(order)
	if !d.hasCentury {
		d.year += (near - d.year + 49) / 100 * 100
	}
	if m.offset != "" {
		at, err := time.Parse("Z0700", strings.ToUpper(strings.ReplaceAll(m.offset, ":", "")))
		zone, ok = at.Location(), ok && err == nil
	}
	t := time.Date(d.year, time.Month(d.month), d.day, m.hour, m.minute, m.second, atoi((m.fraction + "000000000")[:9]), zone)
	return t, ok && t.Day() == d.day && m.hour < 24 && m.minute < 60 && m.second < 60
}

// Precision returns the unit of the last digit of the time of day.
func (m *Moment) Precision() time.Duration {
	if !m.hasSeconds {
		return time.Minute
	}
	unit := time.Second
	for range m.fraction {
		unit /= 10
	}
	return unit
}

// IsOutput reports whether a spreadsheet would write a date like m, unlike 1-2 or the version 1.2.10.
func (m *Moment) IsOutput() bool {
	switch {
	case slices.Contains(m.widths, 0):
		return true
	case len(m.parts) != 3:
		return false
	case m.Separator == "." && m.widths[2] != 4:
		return m.IsPadded()
	}
	return m.widths[0] == 4 || m.widths[2] >= 2
}

// shows reports whether d can be the display of the date original.
func (d date) shows(original date) bool {
	sameYear := d.year%100 == original.year%100 && (d.year == original.year || !d.hasCentury || !original.hasCentury)
	switch {
	case d.month != original.month:
		return false
	case original.year < 0: // the spreadsheet adds the current year
		return d.day == original.day
	case original.day < 0:
		return sameYear && d.day <= 1
	}
	return sameYear && d.day == original.day
}

func showsMoment(before, after string) bool {
	a, ok := ParseMoment(before)
	if !ok {
		return false
	}
	if c := minutesOnly.FindStringSubmatch(after); c != nil && a.fraction != "" {
		if ahead := (atoi(c[1])*60 + atoi(c[2]) - a.minute*60 - a.second + 3600) % 3600; ahead <= 1 {
			return true
		}
	}
	b, ok := ParseMoment(after)
	return ok && a.hour == b.hour && a.minute == b.minute && a.offset == b.offset && (!b.hasSeconds || a.second == b.second) &&
		strings.HasPrefix(a.fraction+"000000000", b.fraction) && showsDate(&a, &b)
}

func showsDate(before, after *Moment) bool {
	named := slices.Contains(after.widths, 0)
	switch {
	case len(before.parts) == 0 || !after.IsOutput():
		return len(before.parts)+len(after.parts) == 0
	case named && len(after.parts) > len(before.parts):
		return false // a person has added the year
	case before.HasOpenOrder() && after.HasOpenOrder() && before.Separator == after.Separator && before.parts[0] != after.parts[0],
		before.Separator == "." && after.Separator == "." && !named && before.widths[0] == after.widths[0] && before.parts[0] != after.parts[0]:
		return false // a person has swapped day and month
	}
	originals := before.readings()
	return slices.ContainsFunc(after.readings(), func(d date) bool { return slices.ContainsFunc(originals, d.shows) })
}
