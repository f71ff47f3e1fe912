package rest

import (
	"cmp"
	"encoding/json"
	"errors"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // Windows and small containers have no zone database

	"github.com/entente-sync/entente/connectors/rest/jsonpath"
	"github.com/entente-sync/entente/crdt/value"
)

// Time formats that are not layouts.
const (
	unixSeconds = "unix"
	unixMillis  = "unix_ms"
)

// commonLayouts are read in addition to the configured one. They are unambiguous.
var commonLayouts = []string{
	time.RFC3339, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05", time.DateTime, "2006-01-02 15:04:05Z07:00",
	"2006-01-02 15:04:05Z07", "2006-01-02 15:04:05 Z0700", time.RFC1123Z, time.DateOnly,
}

type timeFormat struct {
	layout string
	zone   *time.Location
}

// timeFormat returns the named format, or that of the connection for "".
func (c *compiler) timeFormat(setting, name string) timeFormat {
	switch {
	case name == "rfc3339":
		name = time.RFC3339
	case name != "" && name != unixSeconds && name != unixMillis && !strings.Contains(name, "06"):
		c.fail(setting, "unknown format %q; use rfc3339, unix, unix_ms, or write how the API would show 2006-01-02 15:04:05 -0700", name)
	}
	return timeFormat{cmp.Or(name, c.times.layout), c.times.zone}
}

func (f timeFormat) format(t time.Time) any {
	switch f.layout {
	case unixSeconds:
		return json.Number(strconv.FormatInt(t.Unix(), 10))
	case unixMillis:
		return json.Number(strconv.FormatInt(t.UnixMilli(), 10))
	}
	return t.In(f.zone).Format(f.layout)
}

var (
	digit  = regexp.MustCompile(`\d`)
	letter = regexp.MustCompile(`[^9TZ :/.,+-]`)
)

// parse returns the zero time for an empty value or the number 0.
func (f timeFormat) parse(v any) (time.Time, error) {
	text, ok := jsonpath.Text(v)
	switch {
	case !isSet(v):
		return time.Time{}, nil
	case !ok:
		return time.Time{}, errors.New("want a time, got " + jsonpath.Shape(v))
	}
	if d, ok := value.ParseDecimal(text); ok && (f.layout == unixSeconds || f.layout == unixMillis) {
		if f.layout == unixSeconds {
			d = shift(d, 3)
		}
		whole, _, _ := strings.Cut(d.AsDecimal(), ".")
		if ms, err := strconv.ParseInt(whole, 10, 48); err == nil {
			return time.UnixMilli(ms).UTC(), nil
		}
	}
	for _, layout := range append([]string{f.layout}, commonLayouts...) {
		if t, err := time.ParseInLocation(layout, text, f.zone); err == nil {
			return t, nil
		}
	}
	pattern := letter.ReplaceAllString(digit.ReplaceAllString(text[:min(len(text), 40)], "9"), "x")
	return time.Time{}, errors.New("a time of the form " + pattern + " does not match the format " + f.layout + "; set time_format")
}

func (p *picker) time(s *selector, f timeFormat) time.Time {
	t, err := f.parse(p.value(s))
	if err != nil {
		p.keep(&settingError{s.setting, err})
	}
	return t.UTC()
}

// shift multiplies a decimal by a power of ten, exactly. It returns null if the result is out of range.
func shift(d value.Value, places int) value.Value {
	text := d.AsDecimal()
	r, ok := new(big.Rat).SetString(text + "e" + strconv.Itoa(places))
	if !ok {
		return value.Null()
	}
	digits, _ := r.FloatPrec()
	d, _ = value.ParseDecimal(r.FloatString(digits))
	return d
}
