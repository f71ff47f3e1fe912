package csv

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // Windows and containers have no zone database
	"unicode"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv/formula"
	"github.com/entente-sync/entente/connectors/csv/reformat"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// codec converts between the cells of a column and values. Neither function sees an empty cell or null.
type codec struct {
	name   string // as in Scope.Types
	kind   connectors.FieldKind
	parse  func(string) (value.Value, bool)
	format func(value.Value) (string, bool)

	// For a number or a date, notation is that of format, and zone applies to times without an offset.
	notation notation
	zone     *time.Location

	// A number may have a currency symbol as its unit. It is padded to width digits before the decimal mark, and to places after it.
	unit          string
	width, places int
	isInteger     bool
}

var textCodec = codec{name: "text", kind: connectors.FieldText, parse: func(s string) (value.Value, bool) { return value.Text(s), true }, format: formatScalar}

func formatScalar(v value.Value) (string, bool) {
	if v.Kind() == value.KindTime {
		return v.AsTime().Format(time.RFC3339Nano), true
	}
	text, err := sqlkit.Text.Format(v)
	return text, err == nil
}

// parseType parses a value of Scope.Types.
func parseType(spec string, zone *time.Location) (c codec, err error) {
	name, arg, _ := strings.Cut(spec, " ")
	switch {
	case spec == "text":
		c = textCodec
	case name == "integer":
		c, err = numberCodec(cmp.Or(arg, "0"), true)
	case spec == "json":
		c = codec{kind: connectors.FieldJSON, parse: literal.ParseJSON, format: func(v value.Value) (string, bool) {
			text, err := sqlkit.JSON.Format(v)
			return text, err == nil
		}}
	case spec == "ref":
		c = codec{kind: connectors.FieldRef, parse: parseRef, format: formatRef}
	case name == "decimal":
		c, err = numberCodec(cmp.Or(arg, "0."), false)
	case name == "bool":
		c, err = boolCodec(arg)
	case name == "date":
		c, err = timeCodec(connectors.FieldDate, cmp.Or(arg, "YYYY-MM-DD"), time.UTC)
	case name == "datetime":
		c, err = timeCodec(connectors.FieldTime, arg, zone)
	case name == "set":
		c = setCodec(cmp.Or(arg, "|"))
	default:
		err = errors.New("unknown type; use text, integer, decimal, bool, date, datetime, set, json or ref")
	}
	c.name = spec
	return c, err
}

func parseInteger(s string) (value.Value, bool) {
	n, err := strconv.ParseInt(s, 10, 64)
	return value.Int(n), err == nil
}

func parseRef(s string) (value.Value, bool) {
	return value.Text(string(connectors.JoinKey([]string{s}))), true
}

func formatRef(v value.Value) (string, bool) {
	parts, ok := sqlkit.SplitKey(connectors.Key(v.AsText()), 1)
	return strings.Join(parts, ""), ok
}

var (
	// numberFormat matches a unit, the zeros of the whole part, a decimal mark with the zeros of the places, and a unit.
	numberFormat = regexp.MustCompile(`^(\p{Sc} ?)?(0+)(?:([.,])(0*))?( ?\p{Sc})?$`)
	// codeStart matches a number with a plus sign or a leading zero, and has its whole digits as a group.
	codeStart = regexp.MustCompile(`^[\s\p{Sc}-]*(?:\+|(0\d+))`)
)

// isCode reports whether a number would lose a plus sign, or leading zeros other than its padding to width digits.
func isCode(text string, width int) bool {
	m := codeStart.FindStringSubmatch(text)
	return m != nil && len(m[1]) != max(width, 1)
}

// unitOf returns the currency symbol in a text, or "".
func unitOf(text string) string {
	for _, r := range text {
		if unicode.Is(unicode.Sc, r) {
			return string(r)
		}
	}
	return ""
}

// numberCodec pads to the digits of a format such as 0,00 € or 00000, and never rounds. It leaves thousands
// separators to column.parse.
func numberCodec(format string, isInteger bool) (codec, error) {
	m := numberFormat.FindStringSubmatch(format)
	if m == nil || isInteger != (m[3] == "") || m[1] != "" && m[5] != "" {
		return codec{}, errors.New("write the format of a decimal like 0.00, 0,00 or $0.00, and that of an integer like 00000")
	}
	prefix, point, suffix := m[1], cmp.Or(m[3], "."), m[5]
	c := codec{
		kind: connectors.FieldNumber, notation: notation{known: !isInteger, european: point == ","},
		unit: unitOf(format), width: len(m[2]), places: len(m[4]), isInteger: isInteger,
	}
	c.parse = func(s string) (value.Value, bool) {
		if c.unit != "" {
			s = strings.Replace(strings.TrimSuffix(s, suffix), prefix, "", 1)
		}
		v, ok := value.ParseDecimal(strings.Replace(s, point, ".", 1))
		if isInteger {
			v, ok = parseInteger(s)
		}
		return v, ok && (point == "." || !strings.Contains(s, ".")) && !isCode(s, c.width)
	}
	c.format = func(v value.Value) (string, bool) {
		text, _ := formatScalar(v)
		number, ok := value.ParseDecimal(text)
		digits, sign := number.AsDecimal(), ""
		if rest, negative := strings.CutPrefix(digits, "-"); negative {
			digits, sign = rest, "-"
		}
		whole, fraction, _ := strings.Cut(digits, ".")
		whole = strings.Repeat("0", max(0, c.width-len(whole))) + whole
		fraction += strings.Repeat("0", max(0, c.places-len(fraction)))
		return sign + prefix + strings.TrimSuffix(whole+point+fraction, point) + suffix, ok
	}
	return c, nil
}

func boolCodec(format string) (codec, error) {
	yes, no := []string{"true", "yes", "y", "t", "1"}, []string{"false", "no", "n", "f", "0"}
	if format != "" {
		words := strings.Split(format, "/")
		if len(words) != 2 || slices.Contains(words, "") || strings.EqualFold(words[0], words[1]) {
			return codec{}, errors.New("write the format of a bool like Y/N")
		}
		yes, no = words[:1], words[1:]
	}
	return codec{
		kind: connectors.FieldBool,
		parse: func(s string) (value.Value, bool) {
			matches := func(word string) bool { return strings.EqualFold(word, s) }
			isTrue := slices.ContainsFunc(yes, matches)
			return value.Bool(isTrue), isTrue || slices.ContainsFunc(no, matches)
		},
		format: func(v value.Value) (string, bool) {
			if v.AsBool() {
				return yes[0], true
			}
			return no[0], v.Kind() == value.KindBool
		},
	}, nil
}

var (
	timeFormat   = regexp.MustCompile(`^(YYYY|MMM|MM?|DD?|HH|mm|ss|\.SSS|Z|[T ./:,-])+$`)
	timeToLayout = strings.NewReplacer(
		"YYYY", "2006", "MMM", "Jan", "MM", "01", "M", "1", "DD", "02", "D", "2", "HH", "15", "mm", "04", "ss", "05", "SSS", "000", "Z", "Z07:00")
)

// timeCodec uses RFC 3339 if format is empty.
func timeCodec(kind connectors.FieldKind, format string, zone *time.Location) (codec, error) {
	layout := time.RFC3339Nano
	if format != "" {
		layout = timeToLayout.Replace(format)
		if !timeFormat.MatchString(format) || !strings.Contains(format, "Y") || !strings.Contains(format, "M") || !strings.Contains(format, "D") {
			return codec{}, errors.New("write the format with YYYY, MM and DD, and optionally HH, mm, ss, .SSS and Z")
		}
	}
	convert := value.Time
	if kind == connectors.FieldDate {
		convert = value.Date
	}
	example, _ := reformat.ParseMoment(time.Date(2001, 2, 3, 4, 5, 6, 0, time.UTC).Format(layout))
	return codec{
		kind: kind, zone: zone,
		notation: notation{known: example.HasOpenOrder() || example.IsDotted(), european: strings.HasPrefix(format, "D"), separator: example.Separator},
		parse: func(s string) (value.Value, bool) {
			t, err := time.ParseInLocation(layout, s, zone)
			return convert(t), err == nil
		},
		format: func(v value.Value) (string, bool) {
			return v.AsTime().In(zone).Format(layout), v.Kind() == value.KindTime || v.Kind() == value.KindDate
		},
	}, nil
}

func setCodec(separator string) codec {
	return codec{
		kind: connectors.FieldSet,
		parse: func(s string) (value.Value, bool) {
			elements := strings.Split(s, separator)
			for i, e := range elements {
				elements[i] = strings.TrimSpace(e)
			}
			return connectors.SetOf(elements), true
		},
		format: func(v value.Value) (string, bool) {
			elements := connectors.Elements(v)
			splits := slices.ContainsFunc(elements, func(e string) bool { return e == "" || strings.Contains(e, separator) })
			return strings.Join(elements, separator), v.Kind() == value.KindList && !splits
		},
	}
}

func (f *format) codec(column string) codec {
	if c, ok := f.codecs[column]; ok {
		return c
	}
	return textCodec
}

// decode returns the value of a cell.
func (f *format) decode(column, cell string) (value.Value, bool) {
	c, text := f.codec(column), f.unescape(column, cell)
	if c.kind != connectors.FieldText && c.kind != connectors.FieldRef {
		text = strings.TrimSpace(text)
	}
	if text == "" {
		return value.Null(), true
	}
	return c.parse(text)
}

// encode returns the cell for a value. It refuses a cell that decode would reject.
func (f *format) encode(column string, v value.Value) (string, error) {
	if v.IsNull() {
		return "", nil
	}
	c := f.codec(column)
	cell, ok := c.format(v)
	if f.escapes(column) {
		cell = formula.Escape(cell, f.splitsAt(column))
	}
	if _, readable := f.decode(column, cell); !ok || !readable {
		return "", fmt.Errorf("the value does not fit the column's type, %q", c.name)
	}
	return cell, nil
}

// escapes reports whether the cells of a column get an apostrophe before a formula. A number such as -$5 is none.
func (f *format) escapes(column string) bool {
	return !f.KeepFormulas && f.codec(column).kind != connectors.FieldNumber
}

// splitsAt returns the delimiter for package formula. The commas of JSON precede negative numbers, which must stay valid.
func (f *format) splitsAt(column string) string {
	if f.codec(column).kind == connectors.FieldJSON {
		return ","
	}
	return f.Delimiter
}

func (f *format) unescape(column, cell string) string {
	if !strings.Contains(cell, "'") || !f.escapes(column) {
		return cell
	}
	return formula.Unescape(cell, f.splitsAt(column))
}
