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
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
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
	case spec == "integer":
		c = codec{kind: connectors.FieldNumber, parse: parseInteger, format: func(v value.Value) (string, bool) {
			text, _ := formatScalar(v)
			_, ok := parseInteger(text)
			return text, ok
		}}
	case spec == "json":
		c = codec{kind: connectors.FieldJSON, parse: literal.ParseJSON, format: func(v value.Value) (string, bool) {
			text, err := sqlkit.JSON.Format(v)
			return text, err == nil
		}}
	case spec == "ref":
		c = codec{kind: connectors.FieldRef, parse: parseRef, format: formatRef}
	case name == "decimal":
		c, err = decimalCodec(cmp.Or(arg, "0."))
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

var decimalFormat = regexp.MustCompile(`^0([.,])(0*)$`)

// decimalCodec pads to the places of a format such as 0,00, and never rounds. It leaves thousands
// separators to column.interpret.
func decimalCodec(format string) (codec, error) {
	m := decimalFormat.FindStringSubmatch(format)
	if m == nil {
		return codec{}, errors.New("write the format of a decimal like 0.00 or 0,00")
	}
	point, places := m[1], len(m[2])
	return codec{
		kind: connectors.FieldNumber, notation: notation{known: true, european: point == ","},
		parse: func(s string) (value.Value, bool) {
			v, ok := value.ParseDecimal(strings.Replace(s, point, ".", 1))
			return v, ok && (point == "." || !strings.Contains(s, "."))
		},
		format: func(v value.Value) (string, bool) {
			text, _ := formatScalar(v)
			number, ok := value.ParseDecimal(text)
			whole, fraction, _ := strings.Cut(number.AsDecimal(), ".")
			fraction += strings.Repeat("0", max(0, places-len(fraction)))
			return strings.TrimSuffix(whole+point+fraction, point), ok
		},
	}, nil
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
		notation: notation{known: example.HasOpenOrder(), european: strings.HasPrefix(format, "D"), separator: example.Separator},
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
	c, text := f.codec(column), f.unescape(cell)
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
	if !f.KeepFormulas && isFormula(cell) {
		cell = "'" + cell
	}
	if _, readable := f.decode(column, cell); !ok || !readable {
		return "", fmt.Errorf("the value does not fit the column's type, %q", c.name)
	}
	return cell, nil
}

func (f *format) unescape(cell string) string {
	if !f.KeepFormulas && isFormula(cell) {
		return strings.TrimPrefix(cell, "'")
	}
	return cell
}

// isFormula reports whether a spreadsheet could run text as a formula (OWASP, "CSV Injection"). Leading
// apostrophes are ignored, so that a text that already has one gets another, and reading can always
// remove one. Signed numbers and phone numbers cannot call a function, and are left alone.
func isFormula(text string) bool {
	text = strings.TrimLeft(text, "' ")
	first, _ := utf8.DecodeRuneInString(text)
	if first == '+' || first == '-' {
		return strings.Trim(text[1:], "0123456789 .,()/-") != ""
	}
	return strings.ContainsRune("=@\t\r\n＝＋－＠", first)
}
